/** Parses the fields of a JSON, logfmt or CSV line. */

export type Fields = Readonly<Record<string, unknown>>;

export function asString(value: unknown): string | undefined {
  return typeof value === 'string' ? value : undefined;
}

/** Returns the first of the named fields that is a non-empty string. */
export function firstString(fields: Fields, names: readonly string[]): string | undefined {
  for (const name of names) {
    const value = fields[name];
    if (typeof value === 'string' && value !== '') return value;
  }
  return undefined;
}

/** `json` must start with a brace. */
export function parseJsonObject(json: string): Fields | undefined {
  // A failed parse costs as much as 20 successful ones.
  if (!json.endsWith('}')) return undefined;
  try {
    return JSON.parse(json) as Fields;
  } catch {
    return undefined;
  }
}

/** Recovers the fields of a line that a pager truncated. A truncated value is dropped, because `120ms` can become `120m`. */
export function parseTruncatedJson(line: string): Fields {
  const pairs = [...line.slice(0, 4_000).matchAll(/"([\w -]{1,40})": ?"((?:[^"\\]|\\.)*)("?)/g)];
  const whole = pairs.filter(([, name, , end]) => end !== '' || name === 'msg' || name === 'error');
  return Object.fromEntries(whole.map(([, name, value]) => [name!, value]));
}

/** Unescapes a Go or JSON string, up to its closing quote if it has one. */
export function unquote(text: string): string {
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

/** k0s forwards at most 16 KiB at a time, and quoting can double that. */
const MAX_LOGFMT_LENGTH = 40_000;

/** Parses a logfmt line such as `time="…" level=info msg="…"`. */
export function parseLogfmt(line: string): Fields {
  const pairs = line.slice(0, MAX_LOGFMT_LENGTH).matchAll(/(?:^| )([\w.@-]{1,40})=(?:"((?:[^"\\]|\\.)*)"?|(\S*))/g);
  return Object.fromEntries([...pairs].map(([, name, quoted, plain]) => [name!, plain ?? unquote(quoted!)]));
}

/** Splits a CSV row into cells. A cell that continues on the next line is cut off at the end of this one. */
export function parseCsvRow(row: string, separator: string): string[] {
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
