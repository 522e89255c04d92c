/** The revisions of every key, in memory. */
import type { ByteString } from '../../common/base/bytes.ts';
import { assert } from '../../common/base/errors.ts';
import { OrderedMap } from '../../common/base/ordered-map.ts';

/** The keys [start, end). Without `end` the range reaches to the last key. */
export interface KeyRange {
  readonly start: ByteString;
  readonly end: ByteString | undefined;
}

/**
 * The range that etcd's (key, range_end) describes. An empty range_end means exactly `key`, and `\0` means all keys
 * from `key` on. A range_end at or below `key` gives an empty range.
 */
export function keyRange(key: ByteString, rangeEnd: ByteString): KeyRange {
  if (rangeEnd === '') return { start: key, end: key + '\0' };
  return { start: key, end: rangeEnd === '\0' ? undefined : rangeEnd };
}

/**
 * Receives a key, the ID of its visible revision in RevisionChains (`row`), and its position in the index's per-key
 * arrays (`slot`). Returning false ends the scan.
 */
type RowVisitor = (key: ByteString, row: number, slot: number) => boolean | void;

/**
 * Keys whose newest revision is a value are in one tree, and keys whose newest revision is a tombstone in another. So a
 * range can be counted without a scan, and deleted keys do not slow down reads.
 *
 * A generation is one life of a key, from its creation to its tombstone. The create revision and the version of the
 * current generation are kept per key. Older generations exist only as rows in the key's chain of revisions. All
 * numbers are in columns, so that the garbage collector has to trace only the keys.
 */
export class KeyIndex {
  readonly chains = new RevisionChains();
  private readonly live = new OrderedMap<number>();
  private readonly dead = new OrderedMap<number>();
  private readonly heads = new Int32Column();
  private readonly createRevisions = new FloatColumn();
  private readonly versions = new FloatColumn();
  private slots = 0;
  private freeSlots: number[] = [];

  /** The number of keys that have a value now. */
  get liveKeys(): number {
    return this.live.size;
  }

  /** The key's slot, which is its position in the per-key arrays. Undefined if the key does not currently exist. */
  find(key: ByteString): number | undefined {
    return this.live.get(key);
  }

  /** The newest revision of the key at position `slot`, as a row number in RevisionChains. */
  head(slot: number): number {
    return this.heads.get(slot);
  }

  createRevision(slot: number): number {
    return this.createRevisions.get(slot);
  }

  version(slot: number): number {
    return this.versions.get(slot);
  }

  /** Adds a revision to a key that has a value. */
  update(slot: number, main: number, sub: number): void {
    this.heads.set(slot, this.chains.add(main, sub, false, this.heads.get(slot)));
    this.versions.set(slot, this.versions.get(slot) + 1);
  }

  /** Records the creation of a key that is new or was deleted, at version 1. */
  create(key: ByteString, main: number, sub: number): number {
    return this.startGeneration(key, main, sub, main, 1);
  }

  /** Adds a revision that was read from the backend. Call it in revision order. */
  restore(key: ByteString, main: number, sub: number, createRevision: number, version: number): void {
    const slot = this.live.get(key);
    if (slot === undefined) {
      this.startGeneration(key, main, sub, createRevision, version);
    } else {
      this.heads.set(slot, this.chains.add(main, sub, false, this.heads.get(slot)));
      this.createRevisions.set(slot, createRevision);
      this.versions.set(slot, version);
    }
  }

  /** Records the deletion of an existing key by adding a tombstone revision. */
  tombstone(key: ByteString, main: number, sub: number): void {
    const slot = this.live.delete(key)!;
    this.heads.set(slot, this.chains.add(main, sub, true, this.heads.get(slot)));
    this.dead.set(key, slot);
  }

  /** Adds a tombstone that was read from the backend. The values before it may have been compacted. */
  restoreTombstone(key: ByteString, main: number, sub: number): void {
    if (this.live.get(key) !== undefined) {
      this.tombstone(key, main, sub);
      return;
    }
    const known = this.dead.get(key);
    const slot = known ?? this.takeSlot();
    this.heads.set(slot, this.chains.add(main, sub, true, known === undefined ? NONE : this.heads.get(slot)));
    this.dead.set(key, slot);
  }

  /** The number of keys in [start, end) that have a value now. */
  countLive(start: ByteString, end: ByteString | undefined): number {
    return this.live.countRange(start, end);
  }

  /** Visits the keys of [start, end) that have a value now, in order. */
  scanLive(start: ByteString, end: ByteString | undefined, visit: RowVisitor): void {
    this.live.scan(start, end, (key, slot) => visit(key, this.heads.get(slot), slot));
  }

  /** Visits the keys of [start, end) that had a value at `revision`, in order. */
  scanAt(start: ByteString, end: ByteString | undefined, revision: number, visit: RowVisitor): void {
    this.scanAll(start, end, (key, slot) => {
      const row = this.valueRowAt(slot, revision);
      return row === NONE ? undefined : visit(key, row, slot);
    });
  }

  /** The row of the value that `key` had at `revision`, or NONE. */
  rowAt(key: ByteString, revision: number): number {
    const slot = this.live.get(key) ?? this.dead.get(key);
    return slot === undefined ? NONE : this.valueRowAt(slot, revision);
  }

  /** The row of the value that the key in this slot had at `revision`, or NONE. */
  valueRowAt(slot: number, revision: number): number {
    const row = this.chains.newestAt(this.heads.get(slot), revision);
    return row === NONE || this.chains.isTombstone(row) ? NONE : row;
  }

  /**
   * Visits every known key of [start, end) in order, deleted keys included. The visitor may drop the key that it
   * receives.
   */
  scanAll(
    start: ByteString,
    end: ByteString | undefined,
    visit: (key: ByteString, slot: number) => boolean | void,
  ): void {
    if (this.dead.countRange(start, end) === 0) {
      this.live.scan(start, end, visit);
      return;
    }
    const live = this.live.seek(start);
    const dead = this.dead.seek(start);
    for (;;) {
      const a = live.key;
      const b = dead.key;
      const cursor = a === undefined || (b !== undefined && b < a) ? dead : live;
      const key = cursor.key;
      if (key === undefined || (end !== undefined && key >= end)) return;
      if (visit(key, cursor.value) === false) return;
      cursor.advance();
    }
  }

  /** Removes a key that has no revision left. */
  drop(key: ByteString, slot: number): void {
    this.dead.delete(key);
    this.freeSlots.push(slot);
  }

  /** Detaches a deleted key's list of revisions. The caller must free them in RevisionChains. */
  clearHead(slot: number): void {
    this.heads.set(slot, NONE);
  }

  private startGeneration(key: ByteString, main: number, sub: number, createRevision: number, version: number): number {
    const known = this.dead.delete(key);
    const slot = known ?? this.takeSlot();
    this.heads.set(slot, this.chains.add(main, sub, false, known === undefined ? NONE : this.heads.get(slot)));
    this.createRevisions.set(slot, createRevision);
    this.versions.set(slot, version);
    this.live.set(key, slot);
    return slot;
  }

  private takeSlot(): number {
    const free = this.freeSlots.pop();
    if (free !== undefined) return free;
    const slot = this.slots++;
    this.heads.grow(this.slots);
    this.createRevisions.grow(this.slots);
    this.versions.grow(this.slots);
    return slot;
  }
}

export const NONE = -1;

/** Bit 30 of the sub-revision's column says that the row is a tombstone. */
const TOMBSTONE = 1 << 30;
const MAX_SUB = TOMBSTONE - 1;

/**
 * The revisions of all keys as linked chains in columns of numbers: 16 bytes per revision and no objects. A chain runs
 * from a key's newest revision to its oldest. Rows are numbered from 0, and NONE ends a chain.
 */
class RevisionChains {
  private readonly mains = new FloatColumn();
  private readonly flaggedSubs = new Int32Column();
  private readonly olderRows = new Int32Column();
  private rows = 0;
  /** The head of the free list of rows, which is linked through `olderRows`. */
  private free = NONE;

  /** Prepends a revision to the linked list that starts at `older`, and returns its row number. */
  add(main: number, sub: number, tombstone: boolean, older: number): number {
    assert(sub <= MAX_SUB, `sub-revision ${sub} is above ${MAX_SUB}`);
    let row = this.free;
    if (row === NONE) {
      row = this.rows++;
      this.mains.grow(this.rows);
      this.flaggedSubs.grow(this.rows);
      this.olderRows.grow(this.rows);
    } else {
      this.free = this.olderRows.get(row);
    }
    this.mains.set(row, main);
    this.flaggedSubs.set(row, tombstone ? sub | TOMBSTONE : sub);
    this.olderRows.set(row, older);
    return row;
  }

  /** Frees a row. Nothing may refer to it any more. */
  release(row: number): void {
    this.olderRows.set(row, this.free);
    this.free = row;
  }

  main(row: number): number {
    return this.mains.get(row);
  }

  sub(row: number): number {
    return this.flaggedSubs.get(row) & MAX_SUB;
  }

  isTombstone(row: number): boolean {
    return (this.flaggedSubs.get(row) & TOMBSTONE) !== 0;
  }

  /** The row of the next older revision of the same key. */
  older(row: number): number {
    return this.olderRows.get(row);
  }

  /** Unlinks all revisions older than the one in `row`. */
  endAt(row: number): void {
    this.olderRows.set(row, NONE);
  }

  /** The row of the newest revision at or below `revision` in the linked list that starts at `head`, or NONE. */
  newestAt(head: number, revision: number): number {
    let row = head;
    while (row !== NONE && this.mains.get(row) > revision) row = this.olderRows.get(row);
    return row;
  }
}

const PIECE_BITS = 14;
const PIECE_ROWS = 1 << PIECE_BITS;
const PIECE_MASK = PIECE_ROWS - 1;

/**
 * Columns of numbers in typed arrays, which the garbage collector does not trace. They grow in pieces, so that growing
 * copies nothing.
 */
class FloatColumn {
  private readonly pieces: Float64Array[] = [];

  get(row: number): number {
    return this.pieces[row >>> PIECE_BITS]![row & PIECE_MASK]!;
  }

  set(row: number, value: number): void {
    this.pieces[row >>> PIECE_BITS]![row & PIECE_MASK] = value;
  }

  /** Makes room for rows below `rows`. */
  grow(rows: number): void {
    while (this.pieces.length * PIECE_ROWS < rows) this.pieces.push(new Float64Array(PIECE_ROWS));
  }
}

class Int32Column {
  private readonly pieces: Int32Array[] = [];

  get(row: number): number {
    return this.pieces[row >>> PIECE_BITS]![row & PIECE_MASK]!;
  }

  set(row: number, value: number): void {
    this.pieces[row >>> PIECE_BITS]![row & PIECE_MASK] = value;
  }

  grow(rows: number): void {
    while (this.pieces.length * PIECE_ROWS < rows) this.pieces.push(new Int32Array(PIECE_ROWS));
  }
}
