/** Recognizes the lines that a log has twice, or that a copy of it repeats, in bounded memory. */
import type { EventKind } from '../../judge/diagnosis/events.ts';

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
    line: () => string,
    about: { readonly atMs: number; readonly kind: EventKind | undefined; readonly writer: number },
    canBeSame: (writer: number) => boolean,
  ): number | undefined {
    const { atMs, kind, writer } = about;
    const slots = this.#hashes.length;
    const isFull = 2 * this.#count >= slots;
    if (!isFull || atMs <= this.#lastMs) {
      const hash = hashOf(line(), atMs);
      let slot = hash % slots;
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

/** 52 bits of two multiplicative hashes, and never 0. */
function hashOf(text: string, atMs: number): number {
  let [low, high] = [atMs | 0, (atMs / 2 ** 32) | 0];
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    low = Math.imul(low ^ code, 0x01000193);
    high = Math.imul(high ^ code, 0x5bd1e995) ^ (high >>> 15);
  }
  return (high >>> 12) * 2 ** 32 + ((low ^ (low >>> 16)) >>> 0) + 1;
}
