/** Joins JSON records that a person or a terminal has wrapped. */
import { stripVTControlCharacters } from 'node:util';
import { parseJsonObject } from './fields.ts';

const OBJECT_START = /\{ ?"/;
const OBJECT_END = /\},?\s*$/;
const NEW_RECORD = /^\s*\{ ?"|\{ ?"(?:level|ts|caller|msg)":/;
/** The container runtime's own splits are joined with their envelope. */
const CRI_PART = /^\S+ std(?:err|out) P /;
/** Assumed: no terminal is wider, and no pasted record is longer. */
const MAX_COLUMNS = 500;
const MAX_RECORD_LINES = 100;

/** Lines are joined only if they form valid JSON. Any other line, such as a truncated one, is passed on unchanged. */
export class WrappedRecords {
  #held: string[] = [];
  /** The terminal's width, once a record has filled two of its lines. */
  #columns: number | undefined;

  /** Holds back the lines of an unfinished record until the next call. */
  join(lines: readonly string[]): string[] {
    const joined: string[] = [];
    for (const line of lines) {
      if (this.#held.length > 0) {
        if (line === '') continue;
        if (this.#mayContinue(line)) {
          this.#held.push(line);
          const record = OBJECT_END.test(line) ? this.#assemble() : undefined;
          if (record === undefined) continue;
          joined.push(record);
          this.#held = [];
          continue;
        }
        joined.push(...this.flush());
      }
      (isUnfinished(line) ? this.#held : joined).push(line);
    }
    return joined;
  }

  flush(): string[] {
    return this.#held.splice(0);
  }

  #mayContinue(line: string): boolean {
    if (this.#held.length >= MAX_RECORD_LINES || NEW_RECORD.test(line)) return false;
    return /^\s*["}\],\d]/.test(stripVTControlCharacters(line)) || this.#held.at(-1)!.length === this.#held[0]!.length;
  }

  #assemble(): string | undefined {
    const held = this.#held.map((line) => stripVTControlCharacters(line));
    const trimmed = held.map((line) => line.trim());
    // JSON allows a line break only between tokens.
    if (endsWithObject(trimmed.join('\n'))) return trimmed.join('');
    // Inside a string, only a terminal's wrap is certain not to have replaced a space.
    const columns = held[0]!.length;
    const isEven = columns <= MAX_COLUMNS && held.slice(0, -1).every((line) => line.length === columns);
    if (!isEven || (held.length < 3 && columns !== this.#columns) || !endsWithObject(held.join(''))) return undefined;
    this.#columns = columns;
    return held.join('');
  }
}

function isUnfinished(line: string): boolean {
  return !line.endsWith('}') && OBJECT_START.test(line) && !OBJECT_END.test(line) && !CRI_PART.test(line);
}

function endsWithObject(text: string): boolean {
  return parseJsonObject(text.slice(text.search(OBJECT_START), text.lastIndexOf('}') + 1)) !== undefined;
}
