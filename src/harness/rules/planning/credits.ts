/** Burst credits: whether a load uses them up, and whether a probe measured the volume without them. */
import type { DiskModel, Speed } from '../../../common/disk-models/index.ts';
import { baselineSpeed, creditLimits, hasUsedCredits, burstDurationS } from '../disk/credits.ts';
import { BACKEND_COMMITS_PER_S } from '../disk/writes.ts';
import { type WriteLoad, writeRatesWithBursts } from './load.ts';
import { SAFETY_FACTOR } from './need.ts';
import { baseShare } from './predicted-latency.ts';

/** Burst credits never run out while the average load, with its margin, stays within the baseline. */
export function doCreditsLast(baseline: Speed, load: WriteLoad): boolean {
  const usedShare = baseShare(baseline, writeRatesWithBursts(load));
  // The prediction assumes a write in every commit interval, which holds only with Kubernetes' Leases.
  const busyShare = load.pods === undefined ? Math.min(1, load.writesPerS / BACKEND_COMMITS_PER_S) : 1;
  return SAFETY_FACTOR * busyShare * usedShare <= 1;
}

/** Whether the disk was probed on burst credits that this load uses up. Such a probe says nothing about the speed that remains. */
export function restsOnCredits(model: DiskModel, load: WriteLoad): boolean {
  const limits = creditLimits(model.limits);
  if (model.confidence !== 'measured' || limits.length === 0) return false;
  const drainedS = model.volume?.limit?.conditions?.drainedS ?? 0;
  if (drainedS >= burstDurationS(limits)) return false;
  const { mibPerS } = baselineSpeed(model.limits.filter(({ credits }) => credits === 0));
  const measured = { iops: model.volume?.iops ?? Infinity, mibPerS };
  const used = limits.filter((limit) => hasUsedCredits(limit, measured));
  return used.length > 0 && !doCreditsLast(baselineSpeed(used), load);
}
