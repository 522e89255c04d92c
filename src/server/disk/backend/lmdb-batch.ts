/**
 * A batch of writes on its way to the writer thread. It consists of a few flat arrays, so that passing it on costs the
 * same for any number of writes. The values are copied once, from the slabs of `allocate` into one block, and the block
 * is transferred without another copy.
 */

/** The batch as the writer thread receives it. */
export interface BatchMessage {
  readonly consistentIndex: number;
  readonly consistentTerm: number;
  /**
   * For each written revision: main, sub × 2 + 1 for a tombstone or sub × 2 otherwise, and the length of its value. The
   * values follow each other in `values`.
   */
  readonly mains: Float64Array;
  readonly flaggedSubs: Float64Array;
  readonly lengths: Uint32Array;
  readonly values: Uint8Array;
  /** For each deleted revision: main, sub. */
  readonly deletions: Float64Array;
  readonly entries: readonly EntryWrite[];
}

/**
 * A write to a bucket other than `key`. The key's first byte identifies the bucket. An undefined value deletes the
 * entry.
 */
export interface EntryWrite {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

/** A contiguous byte range in one buffer, holding values that were allocated consecutively. */
interface Run {
  readonly buffer: ArrayBufferLike;
  readonly start: number;
  end: number;
}

export class BatchBuilder {
  private mains: number[] = [];
  private flaggedSubs: number[] = [];
  private lengths: number[] = [];
  private runs: Run[] = [];
  private bytes = 0;
  private deletions: number[] = [];
  private entries: EntryWrite[] = [];

  get operations(): number {
    return this.mains.length + this.deletions.length / 2 + this.entries.length;
  }

  putRevision(main: number, sub: number, tombstone: boolean, kv: Uint8Array): void {
    this.mains.push(main);
    this.flaggedSubs.push(sub * 2 + (tombstone ? 1 : 0));
    this.lengths.push(kv.length);
    this.bytes += kv.length;
    const last = this.runs.at(-1);
    if (last !== undefined && last.buffer === kv.buffer && last.end === kv.byteOffset) last.end += kv.length;
    else this.runs.push({ buffer: kv.buffer, start: kv.byteOffset, end: kv.byteOffset + kv.length });
  }

  deleteRevision(main: number, sub: number): void {
    this.deletions.push(main, sub);
  }

  entry(write: EntryWrite): void {
    this.entries.push(write);
  }

  /** Returns the batch, whose arrays can be transferred, and empties the builder. */
  take(consistentIndex: number, consistentTerm: number): BatchMessage {
    const values = new Uint8Array(this.bytes);
    let at = 0;
    for (const { buffer, start, end } of this.runs) {
      values.set(new Uint8Array(buffer, start, end - start), at);
      at += end - start;
    }
    const message: BatchMessage = {
      consistentIndex,
      consistentTerm,
      mains: Float64Array.from(this.mains),
      flaggedSubs: Float64Array.from(this.flaggedSubs),
      lengths: Uint32Array.from(this.lengths),
      values,
      deletions: Float64Array.from(this.deletions),
      entries: this.entries,
    };
    this.mains = [];
    this.flaggedSubs = [];
    this.lengths = [];
    this.runs = [];
    this.bytes = 0;
    this.deletions = [];
    this.entries = [];
    return message;
  }
}
