/** Finds slow periods that a probe's p99 can hide: those during a compaction, and those with few but long fsyncs. */
import { sum } from '../../base/stats/index.ts';
import { listLatencyBins, slowCount } from './bounds.ts';
import { diskCause } from './cause.ts';
import { type DiskLimits, judgeDisk, likelyVerdict } from './checks.ts';
import { MIN_RECURRING_STALLS } from './stalls.ts';
import type { DiskCheck, UnjudgedProbe } from './types.ts';
import type { Window } from './windows.ts';

/** Returns the checks whose measured value is over the limit, with or without statistical confidence. */
export function listLikelyMisses(window: Window, limits: DiskLimits): DiskCheck[] {
  return judgeDisk([window], limits).filter((check) => likelyVerdict(check) === 'fail');
}

/** Whether the volume's measured IOPS or throughput explains a slow compaction. Each throttled commit holds up about one WAL fsync. */
export function isCompactionThrottled(probe: UnjudgedProbe, misses: readonly DiskCheck[]): boolean {
  const { compaction, budgetMs } = probe;
  if (!compaction || slowCount(compaction.walFsyncMs, budgetMs)[0] > compaction.backendCommitMs.count) return false;
  return misses.every((check) => 'provision' in (diskCause(probe, check, undefined) ?? {}));
}

/** The share of `spanS` spent in fsyncs that reach the limit without the host's delays. Isolated ones are left to the stall check. */
export function slowTimeShare({ walFsyncMs, hostSplit }: Window, spanS: number, limitMs: number): number {
  const latency = hostSplit?.net.walFsyncMs ?? walFsyncMs;
  const slow = latency?.count ? listLatencyBins(latency).filter(({ fromMs }) => fromMs >= limitMs) : [];
  if (sum(slow, ({ count }) => count) < MIN_RECURRING_STALLS) return 0;
  return Math.min(1, sum(slow, ({ fromMs, count }) => fromMs * count) / (1000 * spanS));
}
