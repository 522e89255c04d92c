/** Is the candidate worse? The one rule of `gate` and `compare`: Wilcoxon's signed-rank test on the ratios of the pairs, and a count of extreme ones. */
import { worstVerdict, type Verdict } from '../../results/run/index.ts';
import { holmAdjusted, largest, pShiftAbove, pShiftBelow, type PairedFigure } from '../../results/stats/index.ts';
import { isOneSided, SAME_CAUSE_FACTOR } from './faults.ts';

export interface PairedMetric {
  readonly name: string;
  readonly better: 'lower' | 'higher';
  /** The smallest relative change that matters: 0.05 is 5 %. */
  readonly smallestEffect: number;
  /** The limit of a disk. Below it, no change matters. */
  readonly limitMs?: number;
  /** In the unit of the metric. A smaller baseline counts as this much, because nobody feels twice of almost nothing. */
  readonly floor?: number;
  readonly pairs: readonly PairedFigure[];
}

export interface ErrorRates {
  /** The probability that any metric fails although none is worse by its smallest effect. */
  readonly falseAlarms: number;
  /** The probability that a metric passes although it is worse by its smallest effect. */
  readonly missed: number;
}

/** Source: assumed; people stop trusting a gate that raises a false alarm more often than once in a hundred. */
export const ERROR_RATES: ErrorRates = { falseAlarms: 0.01, missed: 0.05 };

export interface Judged {
  readonly verdict: Verdict;
  /** Only if the count of extreme pairs has decided. */
  readonly worseIn?: number;
  readonly worstRatio?: number;
}

/** For each metric: `fail` if it is worse by more than its smallest effect, `pass` if it is shown not to be. */
export function judgeMetrics(metrics: readonly PairedMetric[], { falseAlarms, missed }: ErrorRates): Judged[] {
  const excesses = metrics.map((metric) => metric.pairs.flatMap((pair) => excessOf(pair, metric) ?? []));
  const proven = excesses.map((excess) => excess.filter((one) => one < Infinity));
  const pWorse = holmAdjusted(proven.map((excess) => pShiftAbove(excess, 0)));
  return excesses.map((excess, i) => {
    // A pass needs no correction, because every metric must pass.
    const verdict = pWorse[i]! <= falseAlarms ? 'fail' : pShiftBelow(excess, 0) <= missed ? 'pass' : 'inconclusive';
    const extremes = judgeExtremes(metrics[i]!);
    return worstVerdict([verdict, extremes.verdict]) === verdict ? { verdict } : extremes;
  });
}

/** A pair is extreme beyond this many times the limit. Source: of the 257 recorded pairs of equal sides, none was in a metric that decides. */
const EXTREME_FACTOR = 2;
/** Assumed: one extreme pair, or fewer than one in twenty, can be a busy machine's. */
const LEAST_EXTREMES = { count: 2, share: 0.05 };

/** Ranks take a regression for noise if it shows in a few pairs, however large it is. So these are counted, as faults are. */
function judgeExtremes(metric: PairedMetric): Judged {
  const { compared, worse, better, worstRatio } = countExcesses(metric, EXTREME_FACTOR);
  const isFrequent = worse >= LEAST_EXTREMES.count && worse - better >= LEAST_EXTREMES.share * compared;
  const isSuspect = isFrequent && worse > SAME_CAUSE_FACTOR * better;
  return {
    verdict: !isSuspect ? 'pass' : isOneSided(worse, better) ? 'fail' : 'inconclusive',
    worseIn: worse,
    worstRatio,
  };
}

/** In how many pairs the candidate is over `factor` times its limit, and in how many the baseline would be if the sides were swapped. */
export function countExcesses(
  metric: PairedMetric,
  factor = 1,
): Record<'compared' | 'worse' | 'better' | 'worstRatio', number> {
  const pairs = metric.pairs.filter(({ baseline, candidate }) => baseline !== undefined && candidate !== undefined);
  const excesses = (of: readonly PairedFigure[]): number[] =>
    of.flatMap((pair) => excessOf(pair, metric) ?? []).filter((excess) => excess < Infinity);
  const own = excesses(pairs);
  const swapped = excesses(pairs.map(({ baseline, candidate }) => ({ baseline: candidate, candidate: baseline })));
  const [worse, better] = [own, swapped].map((all) => all.filter((excess) => excess > Math.log(factor)).length);
  const worstRatio = Math.exp(largest(own)) * (1 + metric.smallestEffect);
  return { compared: pairs.length, worse: worse!, better: better!, worstRatio };
}

/**
 * By how much a pair is worse than it may be, as a logarithm. What only one side measured is infinitely worse: it counts against a
 * pass, but is no proof of a regression.
 */
function excessOf({ baseline, candidate }: PairedFigure, metric: PairedMetric): number | undefined {
  if (!baseline && baseline === candidate) return undefined;
  if (baseline === undefined || candidate === undefined) return Infinity;
  const [cost, before] = metric.better === 'lower' ? [candidate, baseline] : [baseline, candidate];
  return Math.log(cost / limitOf(before, metric));
}

/** The cost above which a candidate is worse than this baseline. */
export function limitOf(
  baseline: number,
  { floor = 0, smallestEffect, limitMs = 0 }: Omit<PairedMetric, 'pairs'>,
): number {
  return Math.max(Math.max(baseline, floor) * (1 + smallestEffect), limitMs);
}

/** With a lower rate of false alarms no difference is large enough to fail: the smallest p-value of n pairs is 2^-n. */
export function leastFalseAlarms(pairCount: number, metricCount: number): number {
  return metricCount * 2 ** -pairCount;
}
