/** Revisions and small buckets in memory. The LMDB backend and the in-memory backend of the tests both use them. */
import { type RevisionVisitor, BUCKETS, type Bucket } from '../../../common/base/backend.ts';
import { OrderedMap } from '../../../common/base/ordered-map.ts';

/** Removed entries are cleaned up when there are more than this and when they are the majority. */
const COMPACT_ABOVE = 1024;

export class RevisionTable {
  private mains: number[] = [];
  /** Each entry's sub-revision and tombstone flag, packed as sub × 2, plus 1 for a tombstone. */
  private flaggedSubs: number[] = [];
  private kvs: (Uint8Array | undefined)[] = [];
  /** The index of the first entry. Entries before it have been dropped. */
  private start = 0;
  private removed = 0;
  /** The size of all values. */
  bytes = 0;

  /** The number of entries. */
  get size(): number {
    return this.mains.length - this.start - this.removed;
  }

  /** The lowest main revision in the table, or Infinity if it is empty. */
  get firstMain(): number {
    return this.mains[this.start] ?? Infinity;
  }

  append(main: number, sub: number, tombstone: boolean, kv: Uint8Array): void {
    this.mains.push(main);
    this.flaggedSubs.push(sub * 2 + (tombstone ? 1 : 0));
    this.kvs.push(kv);
    this.bytes += kv.length;
  }

  get(main: number, sub: number): Uint8Array | undefined {
    const at = this.lowerBound(main, sub);
    return this.isAt(at, main, sub) ? this.kvs[at] : undefined;
  }

  /** Does nothing if the revision is not in the table. */
  remove(main: number, sub: number): void {
    const at = this.lowerBound(main, sub);
    const kv = this.isAt(at, main, sub) ? this.kvs[at] : undefined;
    if (kv === undefined) return;
    this.bytes -= kv.length;
    this.kvs[at] = undefined;
    this.removed++;
    if (this.removed > COMPACT_ABOVE && this.removed * 2 > this.mains.length) this.dropRemoved();
  }

  /** Visits the entries from (main, sub) on. */
  scan(main: number, sub: number, visit: RevisionVisitor): void {
    for (let at = this.lowerBound(main, sub); at < this.mains.length; at++) {
      const kv = this.kvs[at];
      if (kv === undefined) continue;
      const flaggedSub = this.flaggedSubs[at]!;
      if (visit(this.mains[at]!, Math.floor(flaggedSub / 2), flaggedSub % 2 === 1, kv) === false) return;
    }
  }

  /** Drops the oldest main revisions up to `upToMain` until the values take at most `keepBytes`. */
  dropOldest(keepBytes: number, upToMain: number): void {
    const { mains, kvs } = this;
    while (this.bytes > keepBytes && this.firstMain <= upToMain) {
      const main = this.firstMain;
      for (; mains[this.start] === main; this.start++) {
        const kv = kvs[this.start];
        if (kv === undefined) this.removed--;
        else this.bytes -= kv.length;
        kvs[this.start] = undefined;
      }
    }
    if (this.start > COMPACT_ABOVE && this.start * 2 > mains.length) this.cutFront();
  }

  clone(): RevisionTable {
    const copy = new RevisionTable();
    this.scan(0, 0, (main, sub, tombstone, kv) => copy.append(main, sub, tombstone, kv));
    return copy;
  }

  private isAt(at: number, main: number, sub: number): boolean {
    return at < this.mains.length && this.mains[at] === main && Math.floor(this.flaggedSubs[at]! / 2) === sub;
  }

  private lowerBound(main: number, sub: number): number {
    let low = this.start;
    let high = this.mains.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const at = this.mains[middle]!;
      if (at < main || (at === main && this.flaggedSubs[middle]! < sub * 2)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  private cutFront(): void {
    this.mains = this.mains.slice(this.start);
    this.flaggedSubs = this.flaggedSubs.slice(this.start);
    this.kvs = this.kvs.slice(this.start);
    this.start = 0;
  }

  private dropRemoved(): void {
    this.cutFront();
    const keep: number[] = [];
    for (let i = 0; i < this.kvs.length; i++) if (this.kvs[i] !== undefined) keep.push(i);
    this.mains = keep.map((i) => this.mains[i]!);
    this.flaggedSubs = keep.map((i) => this.flaggedSubs[i]!);
    this.kvs = keep.map((i) => this.kvs[i]);
    this.removed = 0;
  }
}

export type BucketMaps = Readonly<Record<Bucket, OrderedMap<Uint8Array>>>;

export function emptyBuckets(): BucketMaps {
  return Object.fromEntries(BUCKETS.map((bucket) => [bucket, new OrderedMap<Uint8Array>()])) as BucketMaps;
}
