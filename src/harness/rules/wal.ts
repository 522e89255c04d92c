/**
 * The peak size of etcd's WAL directory, and the `--snapshot-count` that keeps it small.
 *
 * etcd deletes a WAL segment only if a snapshot covers it, and if `--max-wals` newer ones exist. Sources, the same in etcd 3.5 to 3.7:
 * `ReleaseLockTo` in wal/wal.go, and `purgeFileInterval` and `DefaultSnapshotCount` in etcdserver/server.go.
 */
import { KEPT_SEGMENTS, SEGMENT_BYTES } from '../../common/api/limits.ts';
import type { Sizing } from '../results/run/index.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

const PURGE_INTERVAL_S = 30;
/** etcd ends a segment only after a whole batch. Assumed: a batch has up to this many entries. */
const BATCH_ENTRIES = 10;
const SNAPSHOT_COUNTS = [10_000, 5_000, 2_000, 1_000, 500, 200, 100];
export const SNAPSHOT_COUNT_BEFORE_3_6 = 100_000;

export interface WalInput {
  readonly writesPerS: number;
  readonly walBytesPerS: number;
  /** Creating or rewriting all objects of one type can log more than the usual writes do. */
  readonly objects?: readonly Readonly<Record<'count' | 'valueBytes', number>>[];
  readonly version?: string | undefined;
  /** The current `--snapshot-count`, if known. */
  readonly snapshotCount?: number | undefined;
  /** The user cannot change the count, so the WAL is sized for the current one. */
  readonly isSnapshotCountFixed?: boolean | undefined;
  /** Lowers the count even if the WAL is small, because etcd before 3.6 keeps that many entries in memory. */
  readonly savesMemory?: boolean | undefined;
}

/** etcd 3.6 lowered the default snapshot count, and trims the log in memory without waiting for a snapshot. */
export function isBefore36(version: string | undefined): boolean {
  return !/^v?3\.([6-9]|\d\d)\b/.test(version ?? '');
}

/** Supported Kubernetes releases come with etcd 3.6 or later, so an unknown version counts as that. */
export function defaultSnapshotCount(version = '3.6'): number {
  return isBefore36(version) ? SNAPSHOT_COUNT_BEFORE_3_6 : DEFAULT_THRESHOLDS.snapshotCount.value;
}

export function minSnapshotCount(writesPerS: number): number {
  return DEFAULT_THRESHOLDS.snapshotIntervalMin.value * writesPerS;
}

/** Lowers the snapshot count until the entries between two snapshots fit into the segments that etcd keeps anyway. */
export function sizeWal(input: WalInput): Pick<Sizing, 'snapshotCount' | 'replacedSnapshotCount' | 'walBytes'> {
  const { snapshotCount: current = defaultSnapshotCount(input.version), writesPerS } = input;
  if (input.isSnapshotCountFixed) return { snapshotCount: current, walBytes: peakWalBytes(current, input) };
  const minCount = minSnapshotCount(writesPerS);
  const counts = [current, ...SNAPSHOT_COUNTS.filter((count) => count < current && count >= minCount)];
  const maxCount = input.savesMemory ? DEFAULT_THRESHOLDS.snapshotCount.value : current;
  const snapshotCount =
    counts.find((count) => count <= maxCount && loggedBytes(count, input) <= KEPT_SEGMENTS * SEGMENT_BYTES) ??
    counts.at(-1)!;
  const [walBytes, currentWalBytes] = [peakWalBytes(snapshotCount, input), peakWalBytes(current, input)];
  return walBytes < currentWalBytes || (input.savesMemory && snapshotCount < current)
    ? { snapshotCount, replacedSnapshotCount: { count: current, walBytes: currentWalBytes }, walBytes }
    : { snapshotCount: current, walBytes };
}

function peakWalBytes(snapshotCount: number, input: WalInput): number {
  const segmentsFor = (bytes: number): number => Math.ceil(bytes / SEGMENT_BYTES);
  // The segment that contains the snapshot is kept too.
  const kept = Math.max(KEPT_SEGMENTS, segmentsFor(loggedBytes(snapshotCount, input)) + 1);
  const unpurged = Math.max(1, segmentsFor(PURGE_INTERVAL_S * input.walBytesPerS));
  const preallocatedBytes = SEGMENT_BYTES;
  return Math.ceil((kept + unpurged) * (SEGMENT_BYTES + loggedBytes(BATCH_ENTRIES, input)) + preallocatedBytes);
}

/** The total size of `entries` consecutive WAL entries. */
function loggedBytes(entries: number, { writesPerS, walBytesPerS, objects = [] }: WalInput): number {
  const averageBytes = writesPerS > 0 ? (entries * walBytesPerS) / writesPerS : 0;
  return objects.reduce(
    (max, { count, valueBytes }) => Math.max(max, Math.min(entries, count) * valueBytes),
    averageBytes,
  );
}
