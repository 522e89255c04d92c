/**
 * The production backend, built on LMDB. The main thread serves reads from LMDB's memory map and from the writes that
 * have not reached the file yet. It collects writes in batches, and another thread (`lmdb-writer.ts`) writes and syncs
 * each batch as one transaction, together with its Raft index, so that data and index agree after a crash. LMDB's own
 * asynchronous sync would write the pages on the main thread.
 *
 * Defragmentation and restoring a snapshot do not block reads and writes. While the file is copied, batches wait in
 * memory, where reads can see them. They are written once the new file is in use. Only opening the new file pauses the
 * member.
 */
import type {
  Backend,
  BackendBackup,
  BackendRestore,
  BackendSnapshot,
  Bucket,
  DefragmentOutcome,
  RevisionIdVisitor,
  RevisionVisitor,
} from '../../../common/base/backend.ts';
import type { ByteString } from '../../../common/base/bytes.ts';
import { assert, OperationError } from '../../../common/base/errors.ts';
import { Slab } from '../../../common/base/allocation.ts';
import { BackupThread } from './backup-thread.ts';
import { BatchBuilder, type BatchMessage } from './lmdb-batch.ts';
import { allocatedBytes, CONSISTENT_INDEX, openEnvironment, usedBytes, SharedEnvironment } from './lmdb-environment.ts';
import { checkedFile, dataFile, removeGeneration, settleDirectory } from './generations.ts';
import type { LmdbFile } from './lmdb-file.ts';
import { decodeConsistentIndex, encodeEntry, entryKey } from './lmdb-records.ts';
import { openLmdbSnapshot, LmdbView, VALUE_SLABS } from './lmdb-view.ts';
import type { WriterReply } from './lmdb-writer.ts';
import { SnapshotReader } from './snapshot-stream.ts';
import { WriterThread } from './writer-thread.ts';

interface LmdbBackendOptions {
  /** The newest revisions are also kept in memory, up to this many bytes of values. */
  readonly recentBytes: number;
  /** Memory for other revisions that are read repeatedly. */
  readonly readCacheBytes: number;
  /** A monotonic clock in milliseconds, used to measure pauses. */
  readonly nowMs: () => number;
}

const DEFAULT_OPTIONS: LmdbBackendOptions = {
  recentBytes: 1024 * 1024,
  readCacheBytes: 32 * 1024 * 1024,
  nowMs: () => performance.now(),
};

/** A snapshot is restored in batches of about this many operations. */
const RESTORE_BATCH_OPERATIONS = 10_000;

interface Commit {
  readonly number: number;
  readonly consistentIndex: number;
  readonly lastMain: number;
  readonly onWritten: (() => void)[];
}

/** Opens the backend in a directory, and creates it if it is missing. Throws OperationError if the file is damaged. */
export function openLmdbBackend(directory: string, options: Partial<LmdbBackendOptions> = {}): Backend {
  return new LmdbBackend(directory, { ...DEFAULT_OPTIONS, ...options });
}

class LmdbBackend implements Backend {
  private readonly directory: string;
  private readonly options: LmdbBackendOptions;
  private readonly writer: WriterThread;
  private generation: number;
  private view: LmdbView;
  private batch = new BatchBuilder();
  private readonly slab = new Slab(VALUE_SLABS, (bytes) => new Uint8Array(bytes));
  private lastMain = 0;
  /** Commits that have not reached the file yet, in order. */
  private commits: Commit[] = [];
  private commitNumber = 0;
  /** Write batches held back until the new database file is in use. Undefined if no copy is in progress. */
  private heldBatches: BatchMessage[] | undefined;
  /** Whether a defragmentation or a snapshot restore is writing a new database file. */
  private isRewriting = false;
  private isClosed = false;
  /** Set while `close` waits for a rewrite of the database file to finish. */
  private closeWriter: (() => void) | undefined;

  consistentIndex = 0;
  consistentTerm = 0;
  flushedIndex = 0;
  sizeBytes = 0;
  sizeInUseBytes = 0;
  onCommitted: ((durationMs: number) => void) | undefined;
  onFlushed: ((flushedIndex: number) => void) | undefined;
  onFailed: ((error: Error) => void) | undefined;

  constructor(directory: string, options: LmdbBackendOptions) {
    this.directory = directory;
    this.options = options;
    this.generation = settleDirectory(directory);
    this.view = this.openView(checkedFile(dataFile(directory, this.generation)));
    this.writer = new WriterThread({ directory, generation: this.generation }, (error) => {
      this.closeWriter?.();
      this.onFailed?.(error);
    });
  }

  get(bucket: Bucket, key: ByteString): Uint8Array | undefined {
    return this.view.buckets[bucket].get(key);
  }

  put(bucket: Bucket, key: ByteString, value: Uint8Array): void {
    this.view.put(bucket, key, value.slice());
    this.batch.entry(encodeEntry(bucket, key, value));
  }

  delete(bucket: Bucket, key: ByteString): void {
    this.view.delete(bucket, key);
    this.batch.entry({ key: entryKey(bucket, key), value: undefined });
  }

  scan(bucket: Bucket, visit: (key: ByteString, value: Uint8Array) => void): void {
    this.view.buckets[bucket].scan('', undefined, visit);
  }

  allocate(length: number): Uint8Array {
    return this.slab.take(length);
  }

  putRevision(main: number, sub: number, tombstone: boolean, kv: Uint8Array): void {
    this.lastMain = main;
    this.view.recent.append(main, sub, tombstone, kv);
    this.batch.putRevision(main, sub, tombstone, kv);
  }

  getRevision(main: number, sub: number): Uint8Array | undefined {
    return this.view.getRevision(main, sub);
  }

  peekRevision(main: number, sub: number): Uint8Array | undefined {
    return this.view.peekRevision(main, sub);
  }

  deleteRevision(main: number, sub: number): void {
    this.view.deleteRevision(main, sub, this.commitNumber + 1);
    this.batch.deleteRevision(main, sub);
  }

  scanRevisions(fromMain: number, fromSub: number, visit: RevisionVisitor): void {
    this.view.scanRevisions(fromMain, fromSub, visit);
  }

  scanRevisionIds(fromMain: number, fromSub: number, visit: RevisionIdVisitor): void {
    this.view.scanRevisionIds(fromMain, fromSub, visit);
  }

  get pendingOperations(): number {
    return this.batch.operations;
  }

  commit(consistentIndex: number, consistentTerm: number): void {
    assert(!this.isClosed, 'the backend is closed');
    this.consistentIndex = consistentIndex;
    this.consistentTerm = consistentTerm;
    this.commitNumber++;
    this.commits.push({ number: this.commitNumber, consistentIndex, lastMain: this.lastMain, onWritten: [] });
    const batch = this.batch.take(consistentIndex, consistentTerm);
    if (this.heldBatches === undefined) this.sendBatch(batch);
    else this.heldBatches.push(batch);
  }

  snapshot(): BackendSnapshot {
    assert(this.pendingOperations === 0, 'commit before taking a snapshot');
    const { consistentIndex, consistentTerm } = this;
    return { consistentIndex, consistentTerm, ...openLmdbSnapshot(this.view, { consistentIndex, consistentTerm }) };
  }

  backup(): BackendBackup {
    assert(this.pendingOperations === 0, 'commit before making a backup');
    const thread = new BackupThread();
    // The backup thread reads the file, so wait until all commits have reached it.
    this.whenWritten(() => {
      const { shared } = this.view;
      shared.acquire();
      thread.start(dataFile(this.directory, this.generation), () => shared.release());
    });
    return thread;
  }

  restore(): BackendRestore {
    this.claimRewrite();
    let batch = new BatchBuilder();
    const flush = (index: number, term: number): void => {
      this.writer.post({ what: 'write next', batch: batch.take(index, term) });
      batch = new BatchBuilder();
    };
    const flushFull = (): void => {
      if (batch.operations >= RESTORE_BATCH_OPERATIONS) flush(0, 0);
    };
    const reader = new SnapshotReader({
      revision: (main, sub, tombstone, kv) => {
        batch.putRevision(main, sub, tombstone, kv);
        flushFull();
      },
      entry: (bucket, key, value) => {
        batch.entry(encodeEntry(bucket, key, value));
        flushFull();
      },
    });
    this.writer.ask({ what: 'begin next' }, () => undefined);
    return {
      write: (chunk) => reader.write(chunk),
      finish: (done) => {
        const { consistentIndex, consistentTerm } = reader.finish();
        flush(consistentIndex, consistentTerm);
        this.writer.ask({ what: 'adopt next' }, (reply) => {
          this.batch = new BatchBuilder();
          this.useNextGeneration(reply, () => (this.view = this.openView(undefined)));
          this.onFlushed?.(this.flushedIndex);
          done(undefined);
        });
      },
      abort: () => {
        // No need to wait: the writer thread works in order, so it deletes the partial file before starting another.
        this.writer.ask({ what: 'drop next' }, () => undefined);
        this.isRewriting = false;
      },
    };
  }

  defragment(done: (outcome: DefragmentOutcome) => void): void {
    try {
      this.claimRewrite();
    } catch (error) {
      done({ error: error as Error });
      return;
    }
    const sizeBeforeBytes = this.sizeBytes;
    // The defragmented copy includes all batches sent to the writer thread so far. Hold back later batches.
    this.heldBatches = [];
    this.writer.ask({ what: 'copy to next' }, () => {
      this.writer.ask({ what: 'adopt next' }, (reply) => {
        const pauseMs = this.useNextGeneration(reply, () => {
          this.view.shared = new SharedEnvironment(openEnvironment(dataFile(this.directory, this.generation)));
        });
        done({ error: undefined, sizeBeforeBytes, sizeAfterBytes: this.sizeBytes, pauseMs });
      });
    });
  }

  close(done: () => void): void {
    this.isClosed = true;
    this.view.beforeWrite();
    this.closeWriter = () => {
      this.closeWriter = undefined;
      // LMDB cleans up when the thread ends, so the environment must stay open until then.
      this.writer.close(() => this.view.shared.retire(done));
    };
    // If write batches are waiting for a new database file, defer closing until they are written.
    if (this.heldBatches === undefined || this.writer.hasFailed) this.closeWriter();
  }

  private openView(unwrittenFile: LmdbFile | undefined): LmdbView {
    const environment = openEnvironment(dataFile(this.directory, this.generation));
    const view = new LmdbView(environment, unwrittenFile, this.options.readCacheBytes);
    const stored = view.buckets.meta.get(CONSISTENT_INDEX);
    view.buckets.meta.delete(CONSISTENT_INDEX);
    if (stored !== undefined && this.commits.length === 0) {
      const { index, term } = decodeConsistentIndex(stored);
      this.consistentIndex = this.flushedIndex = index;
      this.consistentTerm = term;
    }
    this.sizeBytes = allocatedBytes(environment);
    this.sizeInUseBytes = usedBytes(environment);
    return view;
  }

  /** Calls back when all commits so far are in the file. */
  private whenWritten(done: () => void): void {
    const last = this.commits.at(-1);
    if (last === undefined) done();
    else last.onWritten.push(done);
  }

  private claimRewrite(): void {
    if (this.isRewriting)
      throw new OperationError('the backend file is already being rewritten; try again when that has finished');
    this.isRewriting = true;
  }

  /** Switches reads to the new database file, which `open` opens. Returns the pause in milliseconds. */
  private useNextGeneration(reply: WriterReply, open: () => void): number {
    const startMs = this.options.nowMs();
    const old = this.view.shared;
    const oldGeneration = this.generation++;
    open();
    this.noteSizes(reply);
    const pauseMs = this.options.nowMs() - startMs;
    this.isRewriting = false;
    old.retire(() => removeGeneration(this.directory, oldGeneration));
    const { heldBatches } = this;
    this.heldBatches = undefined;
    for (const batch of heldBatches ?? []) this.sendBatch(batch);
    this.closeWriter?.();
    return pauseMs;
  }

  private sendBatch(batch: BatchMessage): void {
    this.view.beforeWrite();
    this.writer.ask({ what: 'write', batch }, (reply) => {
      const commit = this.commits.shift()!;
      this.noteSizes(reply);
      if (reply.what === 'written') this.onCommitted?.(reply.commitMs);
      this.view.committed(commit.number, commit.lastMain, this.options.recentBytes);
      this.flushedIndex = commit.consistentIndex;
      this.onFlushed?.(this.flushedIndex);
      for (const done of commit.onWritten) done();
    });
  }

  private noteSizes(reply: WriterReply): void {
    if (!('sizeBytes' in reply)) return;
    this.sizeBytes = reply.sizeBytes;
    this.sizeInUseBytes = reply.sizeInUseBytes;
  }
}
