/**
 * What readers of the backend see: the LMDB file as of its last commit, and the revisions and deletions since then. The
 * newest revisions stay in memory as a cache. The small buckets are in memory completely.
 */
import { type Bucket, type RevisionIdVisitor, type RevisionVisitor, BUCKETS } from '../../../common/base/backend.ts';
import type { ByteString } from '../../../common/base/bytes.ts';
import { Slab, type SlabSizes } from '../../../common/base/allocation.ts';
import { REVISIONS, revisionKeys, type Environment, type RevisionId, SharedEnvironment } from './lmdb-environment.ts';
import type { LmdbFile } from './lmdb-file.ts';
import { checkedEntry, checkedRevision, RECORD_OVERHEAD_BYTES } from './lmdb-records.ts';
import { emptyBuckets, RevisionTable } from './memory-tables.ts';
import { SnapshotWriter } from './snapshot-stream.ts';

/** Deleted revisions that may still be in the LMDB file, and the number of the last commit that deletes any of them. */
interface Deletions {
  commit: number;
  readonly names: Set<number | string>;
}

/** Slab sizes for stored values, which are a few hundred bytes each in Kubernetes. */
export const VALUE_SLABS: SlabSizes = { slabBytes: 1024 * 1024, largestPieceBytes: 64 * 1024 };

/** Limits the sets of pending deletions, because every read has to search all of them. */
const MAX_DELETION_SETS = 8;

export class LmdbView {
  shared: SharedEnvironment;
  readonly recent = new RevisionTable();
  readonly buckets = emptyBuckets();
  /** A direct reader for the file, usable until the first write. Its full scans are faster than LMDB's. */
  private unwrittenFile: LmdbFile | undefined;
  /** The revisions deleted by commits that have not reached the LMDB file yet. */
  private deletions: Deletions[] = [];
  private readonly copies = new Slab(VALUE_SLABS, (bytes) => new Uint8Array(bytes));
  private readonly reads: ReadCache;
  private readonly id: RevisionId = { main: 0, sub: 0 };

  /** Reads the small buckets. Throws OperationError if one of their records is damaged. */
  constructor(environment: Environment, unwrittenFile: LmdbFile | undefined, readCacheBytes: number) {
    this.reads = new ReadCache(readCacheBytes);
    this.unwrittenFile = unwrittenFile;
    this.shared = new SharedEnvironment(environment);
    for (const { key, value } of environment.entries.getRange({})) {
      const entry = checkedEntry(key, value);
      this.buckets[entry.bucket].set(entry.key, entry.value);
    }
  }

  /** Closes the direct file reader. Call before the LMDB file is written to or closed. */
  beforeWrite(): void {
    this.unwrittenFile?.close();
    this.unwrittenFile = undefined;
  }

  get environment(): Environment {
    return this.shared.environment;
  }

  getRevision(main: number, sub: number): Uint8Array | undefined {
    if (main >= this.recent.firstMain) return this.recent.get(main, sub);
    const name = nameOf(main, sub);
    if (this.isDeleted(name)) return undefined;
    return this.reads.get(name) ?? this.readRevision(main, sub, name);
  }

  peekRevision(main: number, sub: number): Uint8Array | undefined {
    if (main >= this.recent.firstMain) return this.recent.get(main, sub);
    return this.isDeleted(nameOf(main, sub)) ? undefined : this.peekInFile(main, sub);
  }

  private readRevision(main: number, sub: number, name: number | string): Uint8Array | undefined {
    const stored = this.peekInFile(main, sub);
    if (stored === undefined) return undefined;
    const kv = this.copies.copy(stored);
    this.reads.set(name, kv);
    return kv;
  }

  /** The bytes are in a buffer that the next read overwrites. */
  private peekInFile(main: number, sub: number): Uint8Array | undefined {
    this.id.main = main;
    this.id.sub = sub;
    const record = this.environment.revisions.getBinaryFast(this.id);
    return record && new Uint8Array(record.buffer, record.byteOffset + 1, record.length - RECORD_OVERHEAD_BYTES);
  }

  /** Verifies the checksum of every record that is read from the file. */
  scanRevisions(fromMain: number, fromSub: number, visit: RevisionVisitor): void {
    const until = this.recent.firstMain;
    if (this.unwrittenFile !== undefined && fromMain === 0 && until === Infinity && this.deletions.length === 0) {
      scanFile(this.unwrittenFile, visit);
      return;
    }
    const rows = this.environment.revisions.getRange({ start: { main: fromMain, sub: fromSub } });
    const goesOn = this.scanOlder(fromMain, rows, keyOf, ({ key: { main, sub }, value }) => {
      const { tombstone, kv } = checkedRevision(value, main, sub);
      return visit(main, sub, tombstone, kv);
    });
    if (goesOn) this.recent.scan(fromMain, fromSub, visit);
  }

  /** Like `scanRevisions`, but visits only the revision numbers, without reading or verifying values. */
  scanRevisionIds(fromMain: number, fromSub: number, visit: RevisionIdVisitor): void {
    const ids = this.environment.revisions.getKeys({ start: { main: fromMain, sub: fromSub } });
    const goesOn = this.scanOlder(fromMain, ids, itself, ({ main, sub }) => visit(main, sub));
    if (goesOn) this.recent.scan(fromMain, fromSub, visit);
  }

  /**
   * Visits the revisions in the file that are older than those in memory and not deleted. Returns false if the visitor
   * ended the scan.
   */
  private scanOlder<Row>(
    fromMain: number,
    rows: Iterable<Row>,
    idOf: (row: Row) => RevisionId,
    visit: (row: Row) => boolean | void,
  ): boolean {
    const until = this.recent.firstMain;
    // Avoids reading the file when everything is in memory.
    if (fromMain >= until) return true;
    for (const row of rows) {
      const { main, sub } = idOf(row);
      if (main >= until) break;
      if (!this.isDeleted(nameOf(main, sub)) && visit(row) === false) return false;
    }
    return true;
  }

  deleteRevision(main: number, sub: number, commit: number): void {
    if (main >= this.recent.firstMain) this.recent.remove(main, sub);
    const name = nameOf(main, sub);
    this.reads.delete(name);
    let last = this.deletions.at(-1);
    if (last === undefined || (last.commit < commit && this.deletions.length < MAX_DELETION_SETS)) {
      last = { commit, names: new Set() };
      this.deletions.push(last);
    }
    last.commit = commit;
    last.names.add(name);
  }

  private isDeleted(name: number | string): boolean {
    for (const { names } of this.deletions) if (names.has(name)) return true;
    return false;
  }

  /** The deleted revisions that are still in the file, as `nameOf` keys. */
  deletedNow(): Set<number | string> {
    const all = new Set<number | string>();
    for (const { names } of this.deletions) for (const name of names) all.add(name);
    return all;
  }

  /** Call when all commits up to `commit` are in the LMDB file. Trims the revisions and deletions kept in memory. */
  committed(commit: number, lastMain: number, recentBytes: number): void {
    this.environment.root.resetReadTxn();
    this.recent.dropOldest(recentBytes, lastMain);
    while (this.deletions.length > 0 && this.deletions[0]!.commit <= commit) this.deletions.shift();
  }

  put(bucket: Bucket, key: ByteString, value: Uint8Array): void {
    this.buckets[bucket].set(key, value);
  }

  delete(bucket: Bucket, key: ByteString): void {
    this.buckets[bucket].delete(key);
  }
}

const keyOf = ({ key }: { readonly key: RevisionId }): RevisionId => key;
const itself = (id: RevisionId): RevisionId => id;

function scanFile(file: LmdbFile, visit: RevisionVisitor): void {
  file.scan(REVISIONS, (key, record) => {
    const { main, sub } = revisionKeys.readKey(key, 0);
    const { tombstone, kv } = checkedRevision(record, main, sub);
    return visit(main, sub, tombstone, kv);
  });
}

/** A unique Map key for a revision. It is a plain number in the common case that `sub` is 0. */
export function nameOf(main: number, sub: number): number | string {
  return sub === 0 ? main : `${main}/${sub}`;
}

const FRAME_BYTES = 256 * 1024;

interface Unwritten {
  readonly main: number;
  readonly sub: number;
  readonly tombstone: boolean;
  readonly kv: Uint8Array;
}

/**
 * Streams a snapshot of the backend's current content, which must be the state at the Raft entry `at`. The snapshot
 * reads the LMDB file in a read transaction, and keeps references to the revisions that have not reached the file yet.
 */
export function openLmdbSnapshot(
  view: LmdbView,
  at: { readonly consistentIndex: number; readonly consistentTerm: number },
): { next(): Uint8Array | undefined; close(): void } {
  const { shared } = view;
  const { revisions, root } = shared.environment;
  shared.acquire();
  const transaction = root.useReadTransaction();
  const deleted = view.deletedNow();
  const writer = new SnapshotWriter(FRAME_BYTES);
  const stored = [...revisions.getKeys({ reverse: true, limit: 1, transaction })][0];
  const unwritten: Unwritten[] = [];
  view.recent.scan(stored === undefined ? 0 : stored.main + 1, 0, (main, sub, tombstone, kv) => {
    unwritten.push({ main, sub, tombstone, kv });
  });
  for (const bucket of BUCKETS)
    view.buckets[bucket].scan('', undefined, (key, value) => writer.entry(bucket, key, value));

  let position: RevisionId | undefined = { main: 0, sub: 0 };
  let isOver = false;
  const fillFromFile = (start: RevisionId): RevisionId | undefined => {
    for (const { key, value } of revisions.getRange({ start, transaction })) {
      if (writer.isFull) return key;
      if (deleted.has(nameOf(key.main, key.sub))) continue;
      const { tombstone, kv } = checkedRevision(value, key.main, key.sub);
      writer.revision(key.main, key.sub, tombstone, kv);
    }
    return undefined;
  };
  return {
    next: () => {
      if (isOver) return undefined;
      if (position !== undefined && !writer.isFull) position = fillFromFile(position);
      while (position === undefined && !writer.isFull && unwritten.length > 0) {
        const { main, sub, tombstone, kv } = unwritten.shift()!;
        writer.revision(main, sub, tombstone, kv);
      }
      const chunk = writer.take();
      if (chunk !== undefined) return chunk;
      isOver = true;
      return writer.end(at.consistentIndex, at.consistentTerm);
    },
    close: () => {
      transaction.done();
      shared.release();
    },
  };
}

/**
 * Values that were read from the file. The cache has two generations: the younger one takes every value that is read,
 * and replaces the older one when it is full. Values that were not read for a whole generation are dropped. Revisions
 * never change, so the cache is never out of date.
 */
export class ReadCache {
  private readonly generationBytes: number;
  private young = new Map<number | string, Uint8Array>();
  private old = new Map<number | string, Uint8Array>();
  private youngBytes = 0;

  constructor(maxBytes: number) {
    this.generationBytes = maxBytes / 2;
  }

  get(name: number | string): Uint8Array | undefined {
    const found = this.young.get(name);
    if (found !== undefined) return found;
    const older = this.old.get(name);
    if (older !== undefined) this.set(name, older);
    return older;
  }

  set(name: number | string, value: Uint8Array): void {
    if (this.youngBytes + value.length > this.generationBytes) {
      this.old = this.young;
      this.young = new Map();
      this.youngBytes = 0;
    }
    this.young.set(name, value);
    this.youngBytes += value.length;
  }

  delete(name: number | string): void {
    const value = this.young.get(name);
    if (value !== undefined) this.youngBytes -= value.length;
    this.young.delete(name);
    this.old.delete(name);
  }
}
