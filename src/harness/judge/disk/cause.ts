/** Finds the likely cause of a failed disk check, and its remedy. The cause never changes a verdict. */
import type { Ruling } from '../ruling.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import type { DiskCheck, UnjudgedProbe, DiskRemedy } from './types.ts';
import { longestProbedMs } from './stored.ts';
import { DEVICE_WRITES_PER_SYNC, LARGE_COMMIT_WRITES, PAGE_BYTES, RECENT_BATCH_SIZES } from './writes.ts';

export type DiskCause =
  | Ruling<'slow-sync' | 'wakes-up' | 'low-throughput', { remedy: DiskRemedy; measured: number }>
  | Ruling<'low-iops', { remedy: DiskRemedy; measured: number; commitMs: number }>
  | Ruling<'stalls', { remedy: DiskRemedy; measured: number; count: number; everyS: number }>;

const { dominantShare, throughputHeadroom } = DEFAULT_THRESHOLDS;
const LARGE_COMMIT_BYTES = RECENT_BATCH_SIZES.at(-1)!.pages * PAGE_BYTES;

/** Returns the first disk characteristic that explains a large part of the exceeded limit, or of the stall. */
export function diskCause(
  probe: UnjudgedProbe,
  check: Pick<DiskCheck, 'id' | 'measured' | 'needed'>,
): DiskCause | undefined {
  const { traits, load, stalls, compaction, backendCommitMs, deviceUse } = probe;
  if (traits === undefined || load === undefined) return undefined;
  const { busySyncMs, idleSyncMs, bytesPerS, iops = Infinity } = traits;
  const [busyMs, idleMs, writeMs] = [busySyncMs.p50 ?? 0, idleSyncMs.p50 ?? 0, 1000 / iops];
  const missedMs = (check.id === 'stall' ? check.measured : check.needed) ?? 0;
  const explains = (ms: number): boolean => ms >= missedMs * dominantShare.value;
  // Subtract the time that low IOPS alone add to a small fsync.
  if (explains(busyMs - Math.max(DEVICE_WRITES_PER_SYNC, deviceUse?.writesPerSync ?? 0) * writeMs))
    return { id: 'slow-sync', measured: busyMs, remedy: 'faster-syncs' };
  if (explains(idleMs - busyMs)) return { id: 'wakes-up', measured: idleMs - busyMs, remedy: 'no-power-saving' };
  const largestMs = (1000 * Math.max(LARGE_COMMIT_BYTES, load.bytesPerS)) / bytesPerS;
  if (bytesPerS < load.bytesPerS * throughputHeadroom.value && explains(largestMs))
    return { id: 'low-throughput', measured: bytesPerS, remedy: 'more-throughput' };
  const commitMs = Math.max(compaction?.backendCommitMs.p90 ?? 0, backendCommitMs?.p90 ?? 0);
  if (Math.min(commitMs, LARGE_COMMIT_WRITES * writeMs) >= missedMs)
    return { id: 'low-iops', measured: iops, commitMs, remedy: 'more-iops' };
  const { count = 0, everyS } = stalls ?? {};
  return everyS ? { id: 'stalls', measured: longestProbedMs(probe), count, everyS, remedy: 'find-stalls' } : undefined;
}
