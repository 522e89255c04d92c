/**
 * Revisions in the backend, the key index in memory, and one write session at a time. The changes of a session are
 * visible to its own reads at once and share one main revision. A session without changes does not raise the revision.
 */
import { keyValueSize, writeKeyValue } from '../../common/api/key-value.ts';
import type { KeyValue } from '../../common/api/types.ts';
import type { Backend } from '../../common/base/backend.ts';
import type { ByteString } from '../../common/base/bytes.ts';
import { assert, AssertionError } from '../../common/base/errors.ts';
import { SequenceMap } from '../../common/base/sequence-map.ts';
import { KeyIndex, type KeyRange, NONE } from './key-index.ts';

/** One change of one key. */
export interface StoreEvent {
  readonly isDelete: boolean;
  readonly key: ByteString;
  /** The encoded KeyValue as the store keeps it. For a deletion it holds only the key and mod_revision. */
  readonly kv: Uint8Array;
  /** The main and sub revision of the key's previous value. `prevMain` is 0 if there was none. */
  readonly prevMain: number;
  readonly prevSub: number;
}

/** All changes of one revision, in order. */
export interface RevisionEvents {
  readonly revision: number;
  readonly events: readonly StoreEvent[];
}

const NO_BYTES = new Uint8Array(0);

/** An empty store is at revision 1, so the first write creates revision 2. */
export const FIRST_REVISION = 1;
/** `compactRevision` before the first compaction. Revision 0 can then still be compacted. */
const NEVER_COMPACTED = -1;

export class RevisionStore {
  readonly backend: Backend;
  readonly index = new KeyIndex();
  readonly reads = new OpenReads();
  /** The revision of the last completed write transaction. */
  currentRevision = FIRST_REVISION;
  /** Reads below this revision fail. Reads at it succeed. */
  compactRevision = NEVER_COMPACTED;

  private changes: StoreEvent[] = [];

  constructor(backend: Backend) {
    this.backend = backend;
  }

  /** The revision that reads see. A write transaction that has changed a key sees the revision that it is creating. */
  get readRevision(): number {
    return this.changes.length === 0 ? this.currentRevision : this.currentRevision + 1;
  }

  /** Stores a value. The caller has checked that the lease exists. */
  put(key: ByteString, value: Uint8Array, lease: bigint): void {
    const { index } = this;
    const main = this.currentRevision + 1;
    const sub = this.changes.length;
    const slot = index.find(key);
    let prevMain = 0;
    let prevSub = 0;
    let kv: Uint8Array;
    if (slot === undefined) {
      kv = this.encode({ key, createRevision: main, modRevision: main, version: 1, value, lease });
      index.create(key, main, sub);
    } else {
      const createRevision = index.createRevision(slot);
      kv = this.encode({ key, createRevision, modRevision: main, version: index.version(slot) + 1, value, lease });
      if (createRevision !== main) {
        const row = index.chains.newestAt(index.head(slot), main - 1);
        prevMain = index.chains.main(row);
        prevSub = index.chains.sub(row);
      }
      index.update(slot, main, sub);
    }
    this.backend.putRevision(main, sub, false, kv);
    this.changes.push({ isDelete: false, key, kv, prevMain, prevSub });
  }

  /** Deletes a key that has a value. */
  delete(key: ByteString, slot: number): void {
    const { index } = this;
    const main = this.currentRevision + 1;
    const sub = this.changes.length;
    const before = index.chains.newestAt(index.head(slot), main - 1);
    // If this request created the key, its previous revision may be a tombstone, which is not a previous value.
    const row = before !== NONE && index.chains.isTombstone(before) ? NONE : before;
    const stored = this.encode({ key, createRevision: 0, modRevision: 0, version: 0, value: NO_BYTES, lease: 0n });
    this.backend.putRevision(main, sub, true, stored);
    index.tombstone(key, main, sub);
    this.changes.push({
      isDelete: true,
      key,
      kv: deletionKeyValue(key, main),
      prevMain: row === NONE ? 0 : index.chains.main(row),
      prevSub: row === NONE ? 0 : index.chains.sub(row),
    });
  }

  /** Ends the write transaction and returns its events, or undefined if it changed nothing. */
  endSession(): RevisionEvents | undefined {
    if (this.changes.length === 0) return undefined;
    const events = this.changes;
    this.changes = [];
    this.currentRevision++;
    assert(Number.isSafeInteger(this.currentRevision), 'the revision is above 2^53 - 1');
    return { revision: this.currentRevision, events };
  }

  /** The current encoded KeyValue of a key. `slot` is the key's position in the index, from `KeyIndex.find`. */
  currentKeyValue(slot: number): Uint8Array {
    return this.keyValueAt(this.index.head(slot));
  }

  /** Reads the encoded KeyValue of one revision from the backend. `row` identifies the revision in the key index. */
  keyValueAt(row: number): Uint8Array {
    const { chains } = this.index;
    const main = chains.main(row);
    const sub = chains.sub(row);
    const kv = this.backend.getRevision(main, sub);
    // Not `assert`, which would build this message for every key.
    if (kv === undefined) throw new AssertionError(`revision ${main}/${sub} is in the index but not in the backend`);
    return kv;
  }

  /** Like `keyValueAt`, but the bytes are valid only until the next read or write. */
  peekKeyValueAt(row: number): Uint8Array {
    const { chains } = this.index;
    const kv = this.backend.peekRevision(chains.main(row), chains.sub(row));
    assert(kv !== undefined, 'a revision is in the index but not in the backend');
    return kv;
  }

  /** The keys of a range that have a value now, with their slots, in order. */
  liveKeys(range: KeyRange): [ByteString, number][] {
    const found: [ByteString, number][] = [];
    this.index.scanLive(range.start, range.end, (key, _row, slot) => {
      found.push([key, slot]);
    });
    return found;
  }

  private encode(kv: KeyValue): Uint8Array {
    const bytes = this.backend.allocate(keyValueSize(kv));
    writeKeyValue(kv, bytes, 0);
    return bytes;
  }
}

/** The KeyValue in the event of a deletion. */
export function deletionKeyValue(key: ByteString, modRevision: number): Uint8Array {
  const kv = { key, createRevision: 0, modRevision, version: 0, value: NO_BYTES, lease: 0n };
  const bytes = new Uint8Array(keyValueSize(kv));
  writeKeyValue(kv, bytes, 0);
  return bytes;
}

/**
 * The revisions that unfinished reads still need. A compaction waits until no read below its revision is left. New
 * reads below a compacted revision are refused, so the wait ends.
 */
export class OpenReads {
  private readonly readers = new SequenceMap<number>();

  open(revision: number): void {
    this.readers.set(revision, (this.readers.get(revision) ?? 0) + 1);
  }

  close(revision: number): void {
    const readers = this.readers.get(revision)!;
    if (readers === 1) this.readers.delete(revision);
    else this.readers.set(revision, readers - 1);
  }

  /** Whether an unfinished read needs a revision below `revision`. */
  hasBelow(revision: number): boolean {
    let isAny = false;
    this.readers.forEach((_readers, read) => {
      if (read < revision) isAny = true;
    });
    return isAny;
  }
}
