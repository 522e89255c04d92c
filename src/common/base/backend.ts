/**
 * The database in which a member keeps its applied state: ordered buckets of bytes that change in atomic batches.
 *
 * Reads see a write at once. `commit` ends a batch and records the last Raft entry in it. A committed batch is not durable
 * yet: only the batches up to `flushedIndex` certainly survive a crash, and only up to there may the log be released. After a
 * crash the backend holds the first N committed batches, and N covers at least every flushed one.
 *
 * The buckets and their keys are etcd's (server/storage/schema/bucket.go). The revision bucket is by far the largest, so it
 * has its own methods, which avoid building its 17-byte keys.
 */
import type { ByteString } from './bytes.ts';

export const BUCKETS = [
  'meta',
  'lease',
  'alarm',
  'cluster',
  'members',
  'members_removed',
  'auth',
  'authUsers',
  'authRoles',
] as const;

/** Every bucket except the revision bucket. `commit` writes the consistent index and its term to `meta`. */
export type Bucket = (typeof BUCKETS)[number];

/** An MVCC revision. `main` counts the requests that changed keys, and `sub` counts the changes within one request. */
export interface Revision {
  readonly main: number;
  readonly sub: number;
}

/** Return false to end the scan. `kv` belongs to the backend: do not change it, and copy what you keep. */
export type RevisionVisitor = (main: number, sub: number, tombstone: boolean, kv: Uint8Array) => boolean | void;

export type RevisionIdVisitor = (main: number, sub: number) => boolean | void;

export interface Backend {
  get(bucket: Bucket, key: ByteString): Uint8Array | undefined;
  put(bucket: Bucket, key: ByteString, value: Uint8Array): void;
  delete(bucket: Bucket, key: ByteString): void;
  /** All entries in key order. */
  scan(bucket: Bucket, visit: (key: ByteString, value: Uint8Array) => void): void;

  /** Memory for one value of the revision bucket. Fill it and pass it to `putRevision`, which then need not copy it. */
  allocate(length: number): Uint8Array;
  /** Adds a revision, which must be higher than every one before it. `kv` must not change afterwards. */
  putRevision(main: number, sub: number, tombstone: boolean, kv: Uint8Array): void;
  /** The encoded KeyValue. Its bytes never change, so the caller may keep them. */
  getRevision(main: number, sub: number): Uint8Array | undefined;
  /** Like `getRevision`, but the bytes are valid only until the next call of the backend, and are not cached. */
  peekRevision(main: number, sub: number): Uint8Array | undefined;
  /** Removes a revision. Does nothing if it does not exist. */
  deleteRevision(main: number, sub: number): void;
  /** Visits all revisions from (fromMain, fromSub) on, in order. The visitor must not write. */
  scanRevisions(fromMain: number, fromSub: number, visit: RevisionVisitor): void;
  /** Like `scanRevisions`, but does not read the values. */
  scanRevisionIds(fromMain: number, fromSub: number, visit: RevisionIdVisitor): void;

  /** Ends the batch, whose last Raft entry is (consistentIndex, term). Does not wait for the disk. */
  commit(consistentIndex: number, term: number): void;
  /** The number of writes since the last commit. */
  readonly pendingOperations: number;
  /** The index of the last Raft entry in the last committed batch; 0 in a new backend. */
  readonly consistentIndex: number;
  readonly consistentTerm: number;
  /** Batches up to this Raft entry survive a crash. */
  readonly flushedIndex: number;
  /** Called after a commit was written and synced. */
  onCommitted: ((durationMs: number) => void) | undefined;
  /** Called after `flushedIndex` has advanced. */
  onFlushed: ((flushedIndex: number) => void) | undefined;
  /** Called once if writing fails. The backend cannot go on, so the member must stop. */
  onFailed: ((error: Error) => void) | undefined;

  /** The size of the file (etcd's dbSize). */
  readonly sizeBytes: number;
  /** The size of the file without its free pages (etcd's dbSizeInUse). */
  readonly sizeInUseBytes: number;

  /** Opens a point-in-time view of the backend as of the last commit. There must be no uncommitted writes. */
  snapshot(): BackendSnapshot;
  /** Like `snapshot`, but in the format of `etcdctl snapshot save`: a bbolt file followed by its checksum. */
  backup(): BackendBackup;
  /**
   * Begins to receive a snapshot that will replace the content. The current content stays usable until `finish` is called,
   * and must not be used from then until `finish` is done. Throws OperationError during a defragmentation or another restore.
   */
  restore(): BackendRestore;
  /** Rewrites the file without its free pages while the member keeps running. The outcome says how long the backend paused. */
  defragment(done: (outcome: DefragmentOutcome) => void): void;
  /** Writes the committed batches and closes the file. Uncommitted writes are lost. */
  close(done: () => void): void;
}

export interface BackendSnapshot {
  /** The index of the last Raft entry whose changes are in the snapshot. */
  readonly consistentIndex: number;
  readonly consistentTerm: number;
  /** The next bytes of the snapshot stream, or undefined at its end. */
  next(): Uint8Array | undefined;
  /**
   * Releases the snapshot. Always call this, even after an error: an open snapshot keeps database pages from being
   * reused.
   */
  close(): void;
}

export interface BackendBackup {
  /** Passes the next block to `receive`, or undefined at the end. The last block is the SHA-256 of all others. */
  next(receive: (error: Error | undefined, block: BackupBlock | undefined) => void): void;
  /** Must always be called, even after an error or if the backup was not read to the end. */
  close(): void;
}

export interface BackupBlock {
  readonly bytes: Uint8Array;
  /** The size of the blocks after this one, without the checksum. */
  readonly remainingBytes: number;
}

export interface BackendRestore {
  /** Takes the next bytes of the snapshot stream, in chunks of any size. Throws OperationError if the stream is damaged. */
  write(chunk: Uint8Array): void;
  /**
   * Replaces the backend's content with the snapshot, durably. Throws OperationError if the stream is incomplete. A crash
   * before `done` is called leaves the old content.
   */
  finish(done: (error: Error | undefined) => void): void;
  /** Ends the restore without `finish` and removes what was written. */
  abort(): void;
}

export type DefragmentOutcome =
  | { readonly error: Error }
  | {
      readonly error: undefined;
      readonly sizeBeforeBytes: number;
      readonly sizeAfterBytes: number;
      readonly pauseMs: number;
    };
