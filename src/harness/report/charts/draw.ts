import type * as Vega from 'vega';
import type * as VegaLite from 'vega-lite';
import type { Config, TopLevelSpec } from 'vega-lite';
import { printable } from '../formats/characters.ts';
import { escapeText } from '../html.ts';
import { encodePoints, type Point, type Scale } from './points.ts';

/** A chart for an HTML report. Each chart is drawn for a desktop and for a phone, and has a data table. */
export interface Chart {
  readonly title: string;
  /** Explains the axes, because the drawing has no axis titles. */
  readonly caption: string;
  readonly legend: readonly LegendEntry[];
  /** Alternative text for screen readers. */
  readonly description: string;
  /** Height of the plot, without `top`, the space above it. */
  readonly height: number | Readonly<Record<WidthName, number>>;
  readonly top?: number;
  /** Returns the Vega-Lite specification. */
  readonly spec: (width: WidthName) => object;
  /** The places that show values on hover, in the order of the arrow keys. */
  readonly points: (width: WidthName) => readonly Point[];
  /** The measurement whose time is on the x axis. Charts of the same object share a cursor. */
  readonly timeline?: object;
  /** The chart is never placed next to another one. */
  readonly isFullWidth?: boolean;
  readonly table: { columns: readonly string[]; rows: readonly (readonly string[])[]; note?: string | undefined };
}

export interface LegendEntry {
  readonly label: string;
  readonly mark: 'line' | 'area' | 'circle' | 'dot' | 'letter';
  readonly colorName: ColorName;
  readonly dash?: readonly number[];
  readonly letter?: string;
}

/** CSS variables, so that one drawing fits the light, the dark and the printed page. */
export const COLOR = {
  text: 'var(--ink-soft)',
  grid: 'var(--line)',
  axis: 'var(--line-strong)',
  accent: 'var(--series-1)',
  second: 'var(--series-2)',
  third: 'var(--series-3)',
  fourth: 'var(--series-4)',
  fifth: 'var(--series-5)',
  sixth: 'var(--series-6)',
  fail: 'var(--fail)',
  shade: 'var(--shade)',
  surface: 'var(--surface)',
  ink: 'var(--ink)',
} as const;

export type ColorName = keyof typeof COLOR;

export interface LineStyle {
  readonly colorName: ColorName;
  readonly dash: readonly number[];
  readonly widthPx?: number;
}

/** Dash patterns distinguish the lines without color. */
export const SERIES: readonly LineStyle[] = [
  { colorName: 'accent', dash: [] },
  { colorName: 'second', dash: [7, 4] },
  { colorName: 'third', dash: [2, 3] },
  { colorName: 'fourth', dash: [10, 3, 2, 3] },
  { colorName: 'fifth', dash: [14, 5] },
  { colorName: 'sixth', dash: [5, 2, 2, 2, 2, 2] },
];

/** Chart widths in px for a whole row, for half a row, and for phones. */
export const WIDTHS = { wide: 912, half: 526, narrow: 344 } as const;
export type WidthName = keyof typeof WIDTHS;
/** Space in px for the axis labels. */
export const MARGINS = { left: 52, right: 22 } as const;

// No font is available here to measure labels, so the padding is fixed, and the caption has the units and axis names.
const CONFIG: Config = {
  background: 'transparent',
  font: 'sans-serif',
  view: { stroke: null },
  axis: {
    title: null,
    labelColor: COLOR.text,
    labelFontSize: 12,
    labelPadding: 6,
    labelOverlap: false,
    gridColor: COLOR.grid,
    domainColor: COLOR.axis,
    tickColor: COLOR.axis,
    tickSize: 4,
  },
  axisY: { domain: false, ticks: false },
  axisX: { grid: false },
  line: { strokeWidth: 2, strokeCap: 'round', strokeJoin: 'round' },
};

/** An SVG without scripts, styles or fonts. Screen readers read `title` and `description`. */
export async function draw(chart: Chart, width: WidthName, id: string): Promise<string> {
  const { spec, title, description, height, top = 16 } = chart;
  const padding = { ...MARGINS, top, bottom: 24 };
  const size = {
    width: WIDTHS[width] - padding.left - padding.right,
    height: typeof height === 'number' ? height : height[width],
  };
  const whole = { ...spec(width), ...size, padding, autosize: 'none' };
  const { svg, x, y } = await cachedPlot(whole as TopLevelSpec);
  const name = `${id}-${width}`;
  const points = encodePoints(chart.points(width), chart.table.rows, {
    x: { startPx: padding.left, wholePx: [0, WIDTHS[width]], scale: x },
    y: { startPx: top, wholePx: [top, top + size.height], scale: y },
  });
  const box = `0 0 ${WIDTHS[width]} ${top + size.height + padding.bottom}`;
  const head = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="${box}" role="img" aria-labelledby="${name}-t ${name}-d" data-points="${escapeText(points)}">`;
  const label = `<title id="${name}-t">${escapeText(title)}</title><desc id="${name}-d">${escapeText(description)}</desc>`;
  return `${head}${printable(label + svgContent(svg, name))}</svg>`;
}

interface Plot extends Readonly<Record<'x' | 'y', Scale>> {
  readonly svg: string;
}

/** Enough for all pages of an assessment. */
const MAX_CACHED_PLOTS = 100;
const plots = new Map<string, Plot>();

/** The pages of one result share many charts, and drawing takes most of the time to write them. */
async function cachedPlot(spec: TopLevelSpec): Promise<Plot> {
  const key = JSON.stringify(spec);
  const plot = plots.get(key) ?? (await renderPlot(spec));
  plots.set(key, plot);
  if (plots.size > MAX_CACHED_PLOTS) plots.delete(plots.keys().next().value!);
  return plot;
}

/** Vega doubles a command's startup time, so it is loaded for the first chart, or earlier while a command waits. */
export function loadChartLibrary(): Promise<[typeof Vega, typeof VegaLite]> {
  return Promise.all([import('vega'), import('vega-lite')]);
}

async function renderPlot(spec: TopLevelSpec): Promise<Plot> {
  const [vega, { compile }] = await loadChartLibrary();
  const compiled = compile(spec, { config: CONFIG }).spec;
  const view = new vega.View(vega.parse(compiled), { renderer: 'none', logLevel: vega.Error });
  try {
    const svg = await view.toSVG();
    // A chart without a scale positions its marks in px.
    const scale = (axis: string): Scale =>
      compiled.scales?.some(({ name }) => name === axis) ? (view.scale(axis) as Scale) : Number;
    return { svg, x: scale('x'), y: scale('y') };
  } finally {
    view.finalize();
  }
}

function svgContent(svg: string, id: string): string {
  return svg
    .replace(/^<svg[^>]*>/, '')
    .replace(/<\/svg>\s*$/, '')
    .replaceAll(/<path class="(?:fore|back)ground"[^>]*\/>/g, '')
    .replaceAll(/<\w+ [^>]*>/g, (tag) => normalizeTag(tag, id))
    .replaceAll(/<g>\s*<\/g>/g, '');
}

function normalizeTag(tag: string, id: string): string {
  return (
    tag
      .replaceAll(
        / (?:aria-[a-z]+|role|class|pointer-events|stroke-miterlimit|font-family|opacity|fill-opacity)="(?:[^"]*)"/g,
        (attribute) => (/^ (?:fill-)?opacity="(?!1")/.test(attribute) ? attribute : ''),
      )
      // Rounded to a hundredth of a pixel, because further digits differ between machines.
      .replaceAll(/-?\d+\.\d{3,}(?:e-?\d+)?/g, (number) => String(Number(Number(number).toFixed(2))))
      // Vega numbers its ids across all charts of a process.
      .replaceAll(/\b(clip|gradient)\d+(?:_\d+)?\b/g, (name) => `${id}-${name.replace(/\d.*/, '')}`)
  );
}
