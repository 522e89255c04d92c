/**
 * Functions that run in the browser. Each one is sent as text, so it may only use the globals of the browser. The ones that
 * are used are declared here.
 */
interface Box {
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
  readonly width: number;
}

interface PageElement {
  readonly id: string;
  readonly tagName: string;
  readonly textContent: string | null;
  readonly parentElement: PageElement | null;
  readonly childNodes: Iterable<{ readonly nodeType: number; readonly textContent: string | null }>;
  readonly scrollWidth: number;
  readonly clientWidth: number;
  getAttribute(name: string): string | null;
  setAttribute(name: string, value: string): void;
  getBoundingClientRect(): Box;
  getClientRects(): { readonly length: number };
  closest(selector: string): PageElement | null;
  querySelectorAll(selector: string): Iterable<PageElement>;
}

interface Canvas2d {
  fillStyle: string;
  clearRect(x: number, y: number, width: number, height: number): void;
  fillRect(x: number, y: number, width: number, height: number): void;
  getImageData(x: number, y: number, width: number, height: number): { readonly data: Iterable<number> };
}

declare const document: {
  readonly documentElement: PageElement;
  querySelectorAll(selector: string): Iterable<PageElement>;
  createRange(): { selectNodeContents(node: PageElement): void; getClientRects(): Iterable<Box> };
  createElement(name: 'canvas'): { getContext(kind: '2d', options: object): Canvas2d };
};

declare function getComputedStyle(element: PageElement): {
  readonly color: string;
  readonly fill: string;
  readonly backgroundColor: string;
};

/** Opens everything that is folded. */
export function unfold(): void {
  for (const details of document.querySelectorAll('details.more, details.run')) details.setAttribute('open', '');
}

/** The right edge in px of the columns with these titles, in the first table that has them all. */
export function columnEdges(titles: readonly string[]): number[] {
  for (const table of document.querySelectorAll('table')) {
    const headers = [...table.querySelectorAll('thead th')].map(({ textContent }) => textContent ?? '');
    const cells = [...table.querySelectorAll('tbody tr:first-child > *')].filter((_, i) =>
      titles.includes(headers[i]!),
    );
    if (cells.length === titles.length) return cells.map((cell) => cell.getBoundingClientRect().right);
  }
  return [];
}

/** The names of the tables that scroll sideways. */
export function overflowingTables(): (string | null)[] {
  return [...document.querySelectorAll('.scroll')]
    .filter((one) => one.scrollWidth > one.clientWidth + 1)
    .map((one) => one.getAttribute('aria-label'));
}

/** The width in px that the content needs. */
export function contentWidth(): number {
  return document.documentElement.scrollWidth;
}

/** The elements whose content is cut off, scrolls sideways, or leaves the header. */
export function cutOffElements(): string[] {
  const isCutOff = (element: PageElement): boolean => {
    const frame = element.closest('header') ?? document.documentElement;
    const leavesFrame = element.getBoundingClientRect().right > frame.getBoundingClientRect().right + 1;
    return leavesFrame || (element.clientWidth > 0 && element.scrollWidth > element.clientWidth + 1);
  };
  return [...document.querySelectorAll('nav, nav *, header, header *:not(svg *), .scroll, .facts, pre')]
    .filter(isCutOff)
    .map((element) => `${element.tagName}: ${(element.textContent ?? '').trim().slice(0, 60)}`);
}

/** The texts that wrap into three or more lines of fewer than `minChars` characters on average. */
export function squeezedTexts(minChars: number): string[] {
  return [...document.querySelectorAll('h1, p, dd, th, td, small, .actions li')].flatMap((element) => {
    const range = document.createRange();
    range.selectNodeContents(element);
    const boxes = [...range.getClientRects()].filter(({ width }) => width > 0).sort((a, b) => a.top - b.top);
    // The boxes of one line differ by a few pixels if their fonts do.
    const lines = boxes.filter((box, i) => i === 0 || box.top > boxes[i - 1]!.top + 8).length;
    const text = (element.textContent ?? '').trim();
    return lines >= 3 && text.length < minChars * lines ? text : [];
  });
}

/** The distinct widths in px of the tables and labeled values below the header. */
export function tableWidths(): number[] {
  const tables = [...document.querySelectorAll('main > section :is(.scroll, .facts):not(figure *)')];
  return [...new Set(tables.map((table) => Math.round(table.getBoundingClientRect().width)))];
}

export function pageGround(): string {
  return getComputedStyle(document.documentElement).backgroundColor;
}

/** Duplicate ids, and references to missing ids. */
export function brokenIds(): string[] {
  const ids = [...document.querySelectorAll('[id]')].map((element) => element.id);
  const twice = ids.filter((id, i) => ids.indexOf(id) !== i);
  const named = [...document.querySelectorAll('[aria-labelledby]')].flatMap((element) =>
    (element.getAttribute('aria-labelledby') ?? '').split(' '),
  );
  const linked = [...document.querySelectorAll('a[href^="#"]')].map((link) =>
    (link.getAttribute('href') ?? '').slice(1),
  );
  return [...twice, ...[...named, ...linked].filter((id) => !ids.includes(id))];
}

/** Labels that are outside their drawing or overlap another label. */
export function labelFaults(): string[] {
  const faults: string[] = [];
  for (const svg of document.querySelectorAll('figure svg[role="img"]')) {
    const frame = svg.getBoundingClientRect();
    if (frame.width === 0) continue;
    const labels = [...svg.querySelectorAll('text')].map((text) => ({
      text: text.textContent ?? '',
      box: text.getBoundingClientRect(),
    }));
    labels.forEach(({ text, box }, i) => {
      if (box.left < frame.left - 1 || box.right > frame.right + 1) faults.push(`${text} leaves its chart`);
      for (const other of labels.slice(i + 1)) {
        const beside = box.right <= other.box.left + 1 || other.box.right <= box.left + 1;
        // The box of a line is taller than its letters.
        const apart = beside || box.bottom <= other.box.top + 3 || other.box.bottom <= box.top + 3;
        if (!apart) faults.push(`${text} covers ${other.text}`);
      }
    });
  }
  return faults;
}

/** Texts with less than `least` contrast (WCAG ratio) to their background. */
export function lowContrast(least: number): string[] {
  const canvas = document.createElement('canvas').getContext('2d', { willReadFrequently: true });
  const rgba = (colour: string): number[] => {
    canvas.clearRect(0, 0, 1, 1);
    canvas.fillStyle = colour;
    canvas.fillRect(0, 0, 1, 1);
    return [...canvas.getImageData(0, 0, 1, 1).data];
  };
  const luminance = (colour: number[]): number => {
    const linear = colour.slice(0, 3).map((byte) => {
      const part = byte / 255;
      return part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4;
    });
    return 0.2126 * (linear[0] ?? 0) + 0.7152 * (linear[1] ?? 0) + 0.0722 * (linear[2] ?? 0);
  };
  const groundOf = (element: PageElement): number[] => {
    for (let at: PageElement | null = element; at !== null; at = at.parentElement) {
      const colour = rgba(getComputedStyle(at).backgroundColor);
      if (colour[3] === 255) return colour;
    }
    return [255, 255, 255, 255];
  };
  const faults = new Set<string>();
  for (const element of document.querySelectorAll('body *')) {
    const own = [...element.childNodes].some((node) => node.nodeType === 3 && node.textContent?.trim());
    if (!own || element.closest('desc, title') || element.getClientRects().length === 0) continue;
    const style = getComputedStyle(element);
    const ink = luminance(rgba(element.tagName === 'text' ? style.fill : style.color));
    const ground = luminance(groundOf(element));
    const contrast = (Math.max(ink, ground) + 0.05) / (Math.min(ink, ground) + 0.05);
    if (contrast < least) faults.add(`${contrast.toFixed(2)}: ${(element.textContent ?? '').trim().slice(0, 60)}`);
  }
  return [...faults];
}
