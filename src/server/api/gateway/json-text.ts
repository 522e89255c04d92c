/** Parses JSON from the network: several values after each other, and integers that are too large for a double. */

/** Splits streamed text into JSON values. A top-level number, boolean or null must be followed by whitespace. */
export class JsonSplitter {
  /** The parts of the current value. */
  #pieces: string[] = [];
  #length = 0;
  #depth = 0;
  #inString = false;
  #escaped = false;

  /** The length of the incomplete value. */
  get pendingLength(): number {
    return this.#length;
  }

  /** Adds text and returns the values that are now complete. */
  push(text: string): string[] {
    const values: string[] = [];
    let rest = this.#length === 0 ? text.trimStart() : text;
    while (rest !== '') {
      const end = this.#scan(rest);
      this.#pieces.push(rest.slice(0, end));
      this.#length += end ?? rest.length;
      if (end === undefined) break;
      values.push(this.#take().trimEnd());
      rest = rest.slice(end).trimStart();
    }
    return values;
  }

  /** Call at the end of the input. Returns the remaining text, which may be an incomplete value. */
  end(): string | undefined {
    return this.#length === 0 ? undefined : this.#take();
  }

  /** The offset in `text` at which the current value ends, or undefined if the value continues past it. */
  #scan(text: string): number | undefined {
    for (let i = 0; i < text.length; i++) {
      if (this.#step(text.charCodeAt(i))) return i + 1;
    }
    return undefined;
  }

  /** Reads one character. True if it is the last one of the value. */
  #step(code: number): boolean {
    if (this.#inString) {
      if (this.#escaped) this.#escaped = false;
      else if (code === BACKSLASH) this.#escaped = true;
      else if (code === QUOTE) {
        this.#inString = false;
        return this.#depth === 0;
      }
      return false;
    }
    if (code === QUOTE) this.#inString = true;
    else if (code === OPEN_BRACE || code === OPEN_BRACKET) this.#depth++;
    else if (code === CLOSE_BRACE || code === CLOSE_BRACKET) return --this.#depth <= 0;
    return this.#depth === 0 && code <= SPACE;
  }

  #take(): string {
    const value = this.#pieces.join('');
    this.#pieces = [];
    this.#length = 0;
    this.#depth = 0;
    this.#inString = false;
    this.#escaped = false;
    return value;
  }
}

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
const OPEN_BRACKET = 0x5b;
const CLOSE_BRACKET = 0x5d;
const SPACE = 0x20;

/**
 * Maximum number of JSON fields in a request, enough for a transaction of 15,000 puts. Parsing many distinct field
 * names is slow and blocks all other clients.
 */
const MAX_NAMES = 50_000;

/**
 * Parses one value. Integers with 16 digits or more become strings, because JSON.parse would round them, for example lease IDs.
 * 64-bit fields accept strings too.
 */
export function parseJson(text: string): unknown {
  const { quoted, names } = quoteLongIntegers(text);
  let value: unknown;
  try {
    value = JSON.parse(quoted);
  } catch {
    throw new JsonError('the request is not valid JSON or is incomplete');
  }
  // etcd refuses duplicate fields. JSON.parse would use the last one.
  if (namesIn(value) < names) throw new JsonError('the request has a duplicate field');
  return value;
}

function namesIn(value: unknown): number {
  let count = 0;
  const open = [value];
  for (let at = open.pop(); at !== undefined; at = open.pop()) {
    if (typeof at !== 'object' || at === null) continue;
    const items = Object.values(at);
    if (!Array.isArray(at)) count += items.length;
    for (const item of items) open.push(item);
  }
  return count;
}

const LONG_INTEGER = /(?<![\d.eE+-])-?\d{16,}(?![\d.eE])/g;

/** Wraps long integers in quotes. Also counts the field names in the text, as `names`. */
function quoteLongIntegers(text: string): { quoted: string; names: number } {
  let quoted = '';
  let names = 0;
  let at = 0;
  while (at < text.length) {
    const open = text.indexOf('"', at);
    const end = open < 0 ? text.length : open;
    const outside = text.slice(at, end);
    for (let colon = outside.indexOf(':'); colon >= 0; colon = outside.indexOf(':', colon + 1)) names++;
    if (names > MAX_NAMES) throw new JsonError(`the request has more than ${MAX_NAMES} fields`);
    quoted += outside.replace(LONG_INTEGER, '"$&"');
    at = open < 0 ? end : endOfString(text, open);
    quoted += text.slice(end, at);
  }
  return { quoted, names };
}

/** The position after the string that starts at `open`. */
function endOfString(text: string, open: number): number {
  for (let from = open + 1; ;) {
    const quote = text.indexOf('"', from);
    if (quote < 0) return text.length;
    let backslash = quote - 1;
    while (text.charCodeAt(backslash) === BACKSLASH) backslash--;
    if ((quote - backslash) % 2 === 1) return quote + 1;
    from = quote + 1;
  }
}

/** The JSON is not a valid request. The answer is INVALID_ARGUMENT. */
export class JsonError extends Error {
  override readonly name = 'JsonError';
}
