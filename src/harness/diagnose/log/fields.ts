/** Reads the named values of a line: JSON, logfmt or a row of a table. */

export type Fields = Readonly<Record<string, unknown>>;

export function textOf(value: unknown): string | undefined {
  return typeof value === 'string' ? value : undefined;
}

/** The first of these that is a text and not empty. */
export function firstText(fields: Fields, names: readonly string[]): string | undefined {
  for (const name of names) {
    const value = fields[name];
    if (typeof value === 'string' && value !== '') return value;
  }
  return undefined;
}

/** `json` starts with a brace. */
export function objectOf(json: string): Fields | undefined {
  // A failed parse costs as much as twenty good ones.
  if (!json.endsWith('}')) return undefined;
  try {
    return JSON.parse(json) as Fields;
  } catch {
    return undefined;
  }
}

/** A pager cuts lines at the edge of the terminal. A cut figure is left out, because `120ms` can become `120m`. */
export function fieldsLeftIn(line: string): Fields {
  const pairs = [...line.slice(0, 4_000).matchAll(/"([\w -]{1,40})": ?"((?:[^"\\]|\\.)*)("?)/g)];
  const whole = pairs.filter(([, name, , end]) => end !== '' || name === 'msg' || name === 'error');
  return Object.fromEntries(whole.map(([, name, value]) => [name!, value]));
}

/** The content of a string of Go or JSON, up to its closing quote if it has one. */
export function unquoted(text: string): string {
  const escapes: Readonly<Record<string, string>> = { t: '\t', n: ' ', r: ' ' };
  let end = text.indexOf('"');
  while (end > 0 && isEscaped(text, end)) end = text.indexOf('"', end + 1);
  return (end === -1 ? text : text.slice(0, end)).replace(/\\(.)/g, (_, char: string) => escapes[char] ?? char);
}

function isEscaped(text: string, at: number): boolean {
  let before = at;
  while (text[before - 1] === '\\') before--;
  return (at - before) % 2 === 1;
}

/** k0s passes on at most 16 KiB at a time, and quoting can double that. */
const LONGEST_PAIRS = 40_000;

/** `time="…" level=info msg="…"`. */
export function logfmtOf(line: string): Fields {
  const pairs = line.slice(0, LONGEST_PAIRS).matchAll(/(?:^| )([\w.@-]{1,40})=(?:"((?:[^"\\]|\\.)*)"?|(\S*))/g);
  return Object.fromEntries([...pairs].map(([, name, quoted, plain]) => [name!, plain ?? unquoted(quoted!)]));
}

/** The cells of one row of CSV. A cell that goes on in the next line ends with this one. */
export function cellsOf(row: string, separator: string): string[] {
  const cells: string[] = [];
  for (let at = 0; at <= row.length;) {
    let end = at;
    if (row[at] === '"') {
      end = row.indexOf('"', at + 1);
      while (end !== -1 && row[end + 1] === '"') end = row.indexOf('"', end + 2);
      if (end === -1) end = row.length;
    }
    const found = row.indexOf(separator, end);
    const next = found === -1 ? row.length : found;
    cells.push(end === at ? row.slice(at, next).trim() : row.slice(at + 1, end).replaceAll('""', '"'));
    at = next + 1;
  }
  return cells;
}
