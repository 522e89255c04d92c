/**
 * Models the backend writes of a Kubernetes etcd after compaction has scattered bbolt's free pages across the file. The probe reproduces
 * these writes, and plans size disks for them. A commit is a list of device writes, each given as a number of adjacent pages.
 *
 * Source: strace of etcd 3.6.16 under Kubernetes 1.34 with rollouts and Jobs, on files of 80 MB to 1.2 GB; see docs/internals/validation.md. The
 * intervals are from etcd's backend/backend.go and mvcc/kvstore_compaction.go.
 */
import { COMPACTION_BATCH_REVISIONS } from '../../../common/api/limits.ts';
import { PAGE_BYTES, type Size } from '../../../common/disk-models/commit-writes.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';

export * from '../../../common/disk-models/commit-writes.ts';

/** Storage overhead, because bbolt's leaf pages are not full. */
const STORED_BYTES_PER_BYTE = 1.15;

/** A write burst, such as a rollout, assumed to last ten seconds per minute. It ends before the compaction starts at mid-cycle. */
export const BURST = { everyS: 60, fromS: 10, lengthS: 10 };

/** A compaction sleeps after each batch. */
export const BATCH_SLEEP_MS = 10;
/** Source: the mix of objects that `plan` assumes. */
const DATABASE_BYTES_PER_REVISION = 3900;
/** A batch of old revisions removes only a few, each from a different leaf. */
const OLD_BATCH = [2, 1];
/** A batch from the last two intervals removes most revisions, and rewrites the leaves that still hold some. */
const RECENT_BATCH_WRITES = [35, 120, 50, 70, 90];
export const LARGE_COMMIT_WRITES = Math.max(...RECENT_BATCH_WRITES);
const MAX_LEAF_PAGES = 4;
/** The number of recent batches per 1,000 writes in an interval. */
const RECENT_BATCHES = 2;

const INTERVAL_S = DEFAULT_THRESHOLDS.apiserverCompaction.value;

/** Estimates the size of a workload's revision history. kube-apiserver keeps between one and two compaction intervals. */
export function historyBytes(bytesPerS: number): number {
  return Math.ceil(2 * INTERVAL_S * bytesPerS * STORED_BYTES_PER_BYTE);
}

export interface CompactionSize {
  /** Batches of old revisions. */
  readonly batches: number;
  /** Batches of recent revisions. */
  readonly rewrites: number;
}

export function countRecentBatches(writesPerS: number): number {
  return (RECENT_BATCHES * writesPerS * INTERVAL_S) / COMPACTION_BATCH_REVISIONS;
}

export function estimateCompaction(databaseBytes: number, writesPerS: number): CompactionSize {
  const rewrites = Math.ceil(countRecentBatches(writesPerS));
  const all = Math.ceil(databaseBytes / DATABASE_BYTES_PER_REVISION / COMPACTION_BATCH_REVISIONS);
  return { batches: Math.max(0, all - rewrites), rewrites };
}

/** Returns the writes that a compaction adds to its commit number `i`. Large commits come first, so that a short probe includes them. */
export function batchPages(size: CompactionSize, i: number, pageBytes = PAGE_BYTES): readonly number[] {
  const toHostPages = (pages: number): number => Math.ceil((pages * PAGE_BYTES) / pageBytes);
  if (i >= size.rewrites) return OLD_BATCH.map(toHostPages);
  return Array.from({ length: countBatchWrites(size, i, pageBytes) }, (_, write) =>
    toHostPages(1 + (write % MAX_LEAF_PAGES)),
  );
}

export function countBatchWrites({ rewrites }: CompactionSize, i: number, pageBytes = PAGE_BYTES): number {
  if (i >= rewrites) return OLD_BATCH.length;
  const maxLeaves = Math.ceil((COMPACTION_BATCH_REVISIONS * DATABASE_BYTES_PER_REVISION) / pageBytes);
  return Math.min(maxLeaves, RECENT_BATCH_WRITES[i % RECENT_BATCH_WRITES.length]!);
}

/** The recent batches of `batchPages`, spread evenly from the smallest to the largest. */
export const RECENT_BATCH_SIZES: readonly Size[] = Array.from({ length: 18 }, (_, i) => {
  const minWrites = Math.min(...RECENT_BATCH_WRITES);
  const writes = minWrites + ((LARGE_COMMIT_WRITES - minWrites) * i) / 17;
  return { writes, pages: (writes * (1 + MAX_LEAF_PAGES)) / 2 };
});

/** The time between two fsyncs, spent encoding and writing entries. */
const BETWEEN_SYNCS_S = 0.0002;

/**
 * Estimates the fsync rate under group commit. Writes that arrive during an fsync share the next one; if none arrived, the WAL waits for
 * the next write. Arrivals are random and fsync latencies are nearly exponential, which makes an idle WAL more likely than constant
 * latencies would.
 */
export function syncsPerS(writesPerS: number, syncS: number): number {
  if (writesPerS === 0) return 0;
  const busyS = syncS + BETWEEN_SYNCS_S;
  const idleShare = 1 / (1 + writesPerS * busyS);
  return 1 / (busyS + idleShare / writesPerS);
}
