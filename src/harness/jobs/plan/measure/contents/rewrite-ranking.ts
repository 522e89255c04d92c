/** Keeps the objects whose updates wrote the most bytes. */
import type { ByteString } from '../../../../../common/base/bytes.ts';
import type { KeyParts } from '../../../../measure/capacity/sources/store.ts';
import { Writers } from './writer.ts';

interface RankedObject {
  readonly place: KeyParts;
  readonly writes: number;
  /** The size of the latest value. */
  readonly valueBytes: number;
  readonly writers: Writers;
}

const MAX_OBJECTS = 10;
/** Enough samples to distinguish an object's controller from one-time writers. */
const MAX_VALUES_PER_OBJECT = 20;

export class RewriteRanking {
  readonly #objects = new Map<ByteString, RankedObject>();
  /** The rewritten bytes that an object must exceed to enter the ranking. */
  #thresholdBytes = 0;

  /** Records a write. `writes` is the object's total, including this one. */
  add(key: ByteString, place: KeyParts, writes: number, value: Uint8Array): void {
    const ranked = this.#objects.get(key);
    if (ranked === undefined && rewrittenBytes(writes, value.length) <= this.#thresholdBytes) return;
    const writers = ranked?.writers ?? new Writers();
    if (writers.values < MAX_VALUES_PER_OBJECT) writers.add(value, 1);
    this.#objects.set(key, { place, writes, valueBytes: value.length, writers });
    if (this.#objects.size > MAX_OBJECTS) this.#dropSmallest();
  }

  /** The objects, by rewritten bytes in descending order. */
  list(): RankedObject[] {
    return [...this.#objects.values()].sort((a, b) => byRewrittenBytes(b, a));
  }

  #dropSmallest(): void {
    const ascending = [...this.#objects].sort(([, a], [, b]) => byRewrittenBytes(a, b));
    const [droppedKey] = ascending[0]!;
    const [, smallestKept] = ascending[1]!;
    this.#objects.delete(droppedKey);
    this.#thresholdBytes = rewrittenBytes(smallestKept.writes, smallestKept.valueBytes);
  }
}

/** Estimates the bytes of all writes after the first, from the size of the latest value. */
function rewrittenBytes(writes: number, valueBytes: number): number {
  return (writes - 1) * valueBytes;
}

function byRewrittenBytes(a: RankedObject, b: RankedObject): number {
  return rewrittenBytes(a.writes, a.valueBytes) - rewrittenBytes(b.writes, b.valueBytes);
}
