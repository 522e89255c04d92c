/** Detects duplicate lines, within a log or across copies of it, in bounded memory. */
import type { EventKind } from '../../../../results/diagnosis/events.ts';
import type { Entry } from './formats.ts';

interface Span {
  fromMs: number;
  toMs: number;
  readonly writer: number;
}

export class SeenLines {
  readonly #hashes: Float64Array;
  readonly #writers: Uint16Array;
  #count = 0;
  #lastMs = -Infinity;
  /** Once the table is full, only the time range of further lines is kept. */
  readonly #beyond = new Map<EventKind | undefined, Span>();
  #isInCopy = false;

  /** Each line takes 20 bytes, because the hash table is kept half empty. */
  constructor(maxLines: number) {
    this.#hashes = new Float64Array(2 * maxLines);
    this.#writers = new Uint16Array(2 * maxLines);
  }

  /**
   * Returns the writer that logged this line before, or undefined if the line is new. Two members can log the same line
   * in the same millisecond, so `canBeSame` must confirm the match.
   */
  findFirstWriter(
    line: Pick<Entry, 'message' | 'fields'>,
    about: { readonly atMs: number; readonly kind: EventKind | undefined; readonly writer: number },
    canBeSame: (writer: number) => boolean,
  ): number | undefined {
    const { atMs, kind, writer } = about;
    const slots = this.#hashes.length;
    const isFull = 2 * this.#count >= slots;
    if (!isFull || atMs <= this.#lastMs) {
      const hash = hashLine(line, atMs);
      let slot = (hash >>> 0) % slots;
      for (; this.#hashes[slot] !== 0; slot = (slot + 1) % slots) {
        if (this.#hashes[slot] !== hash || !canBeSame(this.#writers[slot]!)) continue;
        this.#isInCopy = true;
        return this.#writers[slot];
      }
      if (!isFull) {
        this.#hashes[slot] = hash;
        this.#writers[slot] = writer;
        this.#count++;
        this.#lastMs = Math.max(this.#lastMs, atMs);
        this.#isInCopy = false;
        return undefined;
      }
    }
    // A copy that runs past the end of the table is assumed to continue as far as its original.
    const span = this.#beyond.get(kind) ?? { fromMs: Infinity, toMs: -Infinity, writer };
    if (this.#isInCopy && atMs >= span.fromMs && atMs <= span.toMs && canBeSame(span.writer)) return span.writer;
    this.#isInCopy = false;
    span.fromMs = Math.min(span.fromMs, atMs);
    span.toMs = Math.max(span.toMs, atMs);
    this.#beyond.set(kind, span);
    return undefined;
  }
}

/** The microseconds, durations and IDs are at the end of each value. Hashing more would slow down large logs. */
const HASHED_LENGTH = 16;

/** Combines two multiplicative hashes into 52 bits. Never returns 0. */
function hashLine({ message, fields }: Pick<Entry, 'message' | 'fields'>, atMs: number): number {
  let low = atMs | 0;
  let high = (atMs / 2 ** 32) | 0;
  const values = Object.values(fields);
  for (let at = -1; at < values.length; at++) {
    const value = at === -1 ? message : values[at];
    const text = typeof value === 'string' ? value : typeof value === 'number' ? String(value) : '';
    for (let i = at === -1 ? 0 : Math.max(0, text.length - HASHED_LENGTH); i < text.length; i++) {
      const code = text.charCodeAt(i);
      low = Math.imul(low ^ code, 0x01000193);
      high = Math.imul(high ^ code, 0x5bd1e995) ^ (high >>> 15);
    }
  }
  return (high >>> 12) * 2 ** 32 + ((low ^ (low >>> 16)) >>> 0) + 1;
}
