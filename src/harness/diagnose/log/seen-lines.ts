/** Recognizes the lines that a log has twice, or that a copy of it repeats, in bounded memory. */
import type { EventKind } from '../../results/diagnosis/events.ts';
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
  /** Of the lines that the full table did not take, only the times are known. */
  readonly #beyond = new Map<EventKind | undefined, Span>();
  #isInCopy = false;

  /** Each line takes 20 bytes, because the table stays half empty. */
  constructor(mostLines: number) {
    this.#hashes = new Float64Array(2 * mostLines);
    this.#writers = new Uint16Array(2 * mostLines);
  }

  /**
   * The writer that had this line before, or undefined if it is new. Two members can log the same in the same
   * millisecond, so `canBeSame` must agree.
   */
  firstWriterOf(
    line: Pick<Entry, 'message' | 'fields'>,
    about: { readonly atMs: number; readonly kind: EventKind | undefined; readonly writer: number },
    canBeSame: (writer: number) => boolean,
  ): number | undefined {
    const { atMs, kind, writer } = about;
    const slots = this.#hashes.length;
    const isFull = 2 * this.#count >= slots;
    if (!isFull || atMs <= this.#lastMs) {
      const hash = hashOf(line, atMs);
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
    // A copy that has reached the end of the table goes on as far as its original.
    const span = this.#beyond.get(kind) ?? { fromMs: Infinity, toMs: -Infinity, writer };
    if (this.#isInCopy && atMs >= span.fromMs && atMs <= span.toMs && canBeSame(span.writer)) return span.writer;
    this.#isInCopy = false;
    span.fromMs = Math.min(span.fromMs, atMs);
    span.toMs = Math.max(span.toMs, atMs);
    this.#beyond.set(kind, span);
    return undefined;
  }
}

/** The ends of the values have the microseconds, the durations and the ids. Hashing more would slow a large log down. */
const HASHED_LENGTH = 16;

/** 52 bits of two multiplicative hashes, and never 0. */
function hashOf({ message, fields }: Pick<Entry, 'message' | 'fields'>, atMs: number): number {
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
