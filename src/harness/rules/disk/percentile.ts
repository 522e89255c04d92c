/** The rule for all p99 checks: count the samples at or above the limit, and compare their share with 1%. */
import type { Band, Latency, Verdict } from '../../results/run/index.ts';
import { quantileRanks, shareConfidence, sum } from '../../base/stats/index.ts';
import { DEFAULT_THRESHOLDS, type Thresholds } from '../thresholds.ts';
import { type Bounds, slowCount, listLatencyBins, totalMs } from './bounds.ts';

export const ALLOWED_SLOW_SHARE = 0.01;
export const DEFAULT_CONFIDENCE = 0.95;
/** Stands for the confidence if a distribution was computed, and so has no sampling error. No option or stored result can have this value. */
export const EXACT = Infinity;

export interface SlowCountResult {
  /** The lower and upper bound on the number of slow samples. They differ if the limit lies inside a histogram bucket. */
  readonly surely: number;
  readonly possibly: number;
  /** Pass if at most 1% of samples can be slow. Fail if significantly more than 1% are certainly slow. */
  readonly verdict: Verdict;
  /** More samples are unlikely to change the verdict. */
  readonly isSure: boolean;
  /** The verdict is inconclusive because too many samples share a bucket with the limit. More samples will not help. */
  readonly isInBucket: boolean;
  readonly passConfidence: number;
}

/**
 * Judges a count of slow samples. A slower sample never improves the verdict. `confidence` is two-sided. `weight` discounts samples that
 * are not independent.
 */
export function judgeCount(
  [surely, possibly]: Bounds,
  count: number,
  confidence = DEFAULT_CONFIDENCE,
  weight = 1,
): SlowCountResult {
  if (count === 0)
    return { surely, possibly, verdict: 'inconclusive', isSure: false, isInBucket: false, passConfidence: 0 };
  const isWithin = possibly <= ALLOWED_SLOW_SHARE * count;
  if (confidence === EXACT) {
    return {
      surely,
      possibly,
      verdict: isWithin ? 'pass' : 'fail',
      isSure: true,
      isInBucket: false,
      passConfidence: Number(isWithin),
    };
  }
  const independent = Math.floor(count * weight);
  const odds = (samples: number): { below: number; above: number } =>
    shareConfidence(Math.min(independent, Math.round(samples * weight)), independent, ALLOWED_SLOW_SHARE);
  const passConfidence = odds(possibly).below;
  const sure = (1 + confidence) / 2;
  const isSure = (isWithin ? passConfidence : odds(surely).above) >= sure;
  const verdict = isWithin ? 'pass' : isSure ? 'fail' : 'inconclusive';
  const isInBucket = verdict === 'inconclusive' && odds(possibly).above >= sure;
  return { surely, possibly, verdict, isSure, isInBucket, passConfidence };
}

export function judgeP99(latency: Latency, limitMs: number, confidence?: number): SlowCountResult {
  return judgeCount(slowCount(latency, limitMs), latency.count, confidence);
}

/** Returns a verdict that also needs statistical confidence to pass, for results that predict beyond the measured period. */
export function confidentVerdict(latency: Latency, limitMs: number, confidence?: number): Verdict {
  const { verdict, isSure } = judgeP99(latency, limitMs, confidence);
  return isSure ? verdict : 'inconclusive';
}

function minMsAtRank(latency: Latency, rank: number): number {
  return listLatencyBins(latency).find(({ count }) => (rank -= count) <= 0)?.fromMs ?? 0;
}

/** Returns the confidence interval of the p99 of individually timed samples, or null if it has no upper bound. */
export function p99IntervalMs(latency: Latency, confidence: number): [number, number] | null {
  if (latency.count === 0) return null;
  const { lower, upper } = quantileRanks(latency.count, 1 - ALLOWED_SLOW_SHARE, 1 - confidence);
  return upper > latency.count ? null : [lower === 0 ? 0 : minMsAtRank(latency, lower), minMsAtRank(latency, upper)];
}

/** Returns the minimum time that would have to be removed to bring the p99 within the limit: in total, and from the sample at the p99. */
export function excessTime(latency: Latency, limitMs: number): { totalMs: number; longestMs: number } {
  const judged = Math.ceil((1 - ALLOWED_SLOW_SHARE) * latency.count);
  const p99Ms = minMsAtRank(latency, judged);
  let left = judged;
  const byStepsMs = sum(listLatencyBins(latency), ({ fromMs, count }) => {
    const taken = Math.min(left, count);
    left -= taken;
    return taken * Math.max(0, fromMs - limitMs);
  });
  // The histogram's sum can give a tighter bound than its buckets. The slowest 1% are allowed to stay slow.
  const keptMs = (latency.count - judged) * (listLatencyBins(latency).at(-1)?.toMs ?? 0) || 0;
  const bySumMs = totalMs(latency)[0] - keptMs - judged * limitMs;
  return { totalMs: Math.max(byStepsMs, bySumMs), longestMs: p99Ms - limitMs };
}

/** The band of a WAL fsync p99. A value equal to a limit belongs to the worse band. */
export function classifyBand(walFsyncP99Ms: number, thresholds: Thresholds = DEFAULT_THRESHOLDS): Band {
  if (walFsyncP99Ms < thresholds.walFsyncHealthyP99.value) return 'healthy';
  if (walFsyncP99Ms < thresholds.walFsyncDegradedP99.value) return 'degraded';
  if (walFsyncP99Ms < thresholds.walFsyncCriticalP99.value) return 'critical';
  return 'emergency';
}
