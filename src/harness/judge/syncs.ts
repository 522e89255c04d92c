/** Whether syncs are fast enough: at most 1 % of them may take longer than the limit. */
import { histogramFrom } from '../results/histogram.ts';
import { type Band, isMeasured, type Latency, type Probe, type Verdict } from '../results/run/index.ts';
import { lastTrue, type QuantileInterval, shareConfidence, sum } from '../results/stats/index.ts';
import { DEFAULT_THRESHOLDS, type Thresholds } from './thresholds.ts';

/** Syncs that were timed in order can have an interval of their p99, or show which of them one hiccup slowed. */
export type Syncs = Latency & {
  readonly interval?: Pick<QuantileInterval, 'low' | 'high'>;
  readonly hiccups?: Probe['hiccups'];
};

export const SLOW_SHARE = 0.01;
const MISS_CONFIDENCE = 0.95;
/** Slow syncs come in groups, and a histogram does not show them. Assumed: as informative as independent samples of this share. */
const INDEPENDENT_SHARE = 0.01;
/** One hiccup slows the commit that it meets, and the next one, which has more to write. */
const SLOW_PER_HICCUP = 2;
/** Assumed: among fewer than 20 syncs for each slow one, a hiccup cannot be told from a slow disk. */
const HICCUP_SHARE = 0.05;

/** The verdict on syncs that were timed one by one: the whole interval of their p99 must lie on one side of the budget. */
export function budgetVerdict(interval: Pick<QuantileInterval, 'low' | 'high'>, budget: number): Verdict {
  if (interval.high < budget) return 'pass';
  if (interval.low >= budget) return 'fail';
  return 'inconclusive';
}

/**
 * In a histogram of etcd, the limits of 10 and 25 ms lie inside a bucket, whose syncs count as slow for a pass and as fast for
 * a fail. A fail must also be more than chance, and where a member's own work adds to its syncs, clearly over the limit.
 *
 * A run or a diagnosis speaks of the time that it watched. A probe promises a `confidence` for the disk itself, which takes more syncs.
 */
export function syncVerdict(latency: Syncs, limitMs: number, confidence?: number): Verdict {
  const { count, buckets, interval } = latency;
  if (!isMeasured(latency)) return 'inconclusive';
  if (interval !== undefined) return budgetVerdict(interval, limitMs);
  if (buckets === undefined) return fewSyncsVerdict(latency, limitMs, confidence !== undefined);
  const possiblyOver = count - (buckets.findLast(({ leMs }) => leMs !== null && leMs <= limitMs)?.count ?? 0);
  const [weight, sure] = confidence === undefined ? [1, MISS_CONFIDENCE] : [INDEPENDENT_SHARE, (1 + confidence) / 2];
  const odds = (slow: number): { below: number; above: number } =>
    shareConfidence(slow * weight, Math.floor(count * weight), SLOW_SHARE);
  if (confidence === undefined && possiblyOver <= Math.min(SLOW_PER_HICCUP, HICCUP_SHARE * count)) return 'pass';
  if (possiblyOver <= SLOW_SHARE * count) {
    return confidence === undefined || odds(possiblyOver).below >= sure ? 'pass' : 'inconclusive';
  }
  const tooSlowMs = confidence === undefined ? CLEARLY_OVER_SHARE * limitMs : limitMs;
  return odds(certainlyOver(latency, tooSlowMs)).above >= sure ? 'fail' : 'inconclusive';
}

/** Assumed: with a p99 of two thirds of its limit, etcd's may be half as high again. */
export const WELL_WITHIN_SHARE = 2 / 3;

export function isWellWithin(valueMs: number, limitMs: number): boolean {
  return valueMs < WELL_WITHIN_SHARE * limitMs;
}

/** Assumed: two probes of one disk differ by this much, so a p99 that is less over its limit can pass next time. */
const CLEARLY_OVER_SHARE = 1.2;
/** How sure a probe must be to end before its five minutes. A wrong No in one of ten probes would already be a flip. */
const SURE_TO_END = { below: 0.9, above: 0.995 };

/**
 * The verdict on timed syncs that are too few for an interval of their p99, such as the commits of a minute. On a disk that is otherwise
 * well within the limit, one hiccup is one slow sync, however many it slowed. `isEarly`: more syncs can be had.
 */
function fewSyncsVerdict(syncs: Syncs, limitMs: number, isEarly: boolean): Verdict {
  const { count, hiccups: { count: hiccups = 0, slowedCommits = 0 } = {} } = syncs;
  const histogram = histogramFrom(syncs);
  const msAt = (rank: number): number => histogram.getValueAtPercentile((100 * (rank - 0.5)) / count) / 1000;
  const from = (ms: number): number => count - lastTrue(0, count, (rank) => rank === 0 || msAt(rank) < ms);
  const isOtherwiseQuick = from(WELL_WITHIN_SHARE * limitMs) - slowedCommits <= SLOW_SHARE * count;
  const repeated = isOtherwiseQuick ? slowedCommits - hiccups : 0;
  const [slow, clearlySlow] = [from(limitMs) - repeated, from(CLEARLY_OVER_SHARE * limitMs) - repeated];
  const allowed = Math.max(SLOW_SHARE * count, Math.min(SLOW_PER_HICCUP + 1, count / 2));
  if (slow === 0 || slow + 1 <= allowed) {
    return !isEarly || shareConfidence(slow, count, SLOW_SHARE).below >= SURE_TO_END.below ? 'pass' : 'inconclusive';
  }
  const isSure =
    shareConfidence(clearlySlow, count, SLOW_SHARE).above >= (isEarly ? SURE_TO_END.above : MISS_CONFIDENCE);
  return isSure && clearlySlow - 1 > allowed ? 'fail' : 'inconclusive';
}

/** How much time these timed syncs would have to save, all together, for a p99 within the limit. */
export function excessMs(latency: Latency, limitMs: number): number {
  const histogram = histogramFrom(latency);
  const overMs = (percentile: number): number =>
    Math.max(0, histogram.getValueAtPercentile(percentile) / 1000 - limitMs);
  // Each hundredth of the syncs counts with its median.
  return (sum(Array.from({ length: 99 }, (_, i) => overMs(i + 0.5))) * latency.count) / 100;
}

/** How many durations certainly exceeded a limit: those above the next bound of the histogram. */
export function certainlyOver({ count, buckets = [] }: Latency, limitMs: number): number {
  return count - (buckets.find(({ leMs }) => leMs === null || leMs >= limitMs)?.count ?? count);
}

/** The band of a WAL fsync p99. A value equal to a limit belongs to the worse band. */
export function bandOf(walFsyncP99Ms: number, thresholds: Thresholds = DEFAULT_THRESHOLDS): Band {
  if (walFsyncP99Ms < thresholds.walFsyncHealthyP99.value) return 'healthy';
  if (walFsyncP99Ms < thresholds.walFsyncDegradedP99.value) return 'degraded';
  if (walFsyncP99Ms < thresholds.walFsyncCriticalP99.value) return 'critical';
  return 'emergency';
}
