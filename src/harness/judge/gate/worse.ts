/** Is the candidate worse? The one rule of `gate` and `compare`: Wilcoxon's signed-rank test on the ratios of the pairs. */
import type { Verdict } from '../../results/run/index.ts';
import { holmAdjusted, pShiftAbove, pShiftBelow, type PairedFigure } from '../../results/stats/index.ts';

export interface PairedMetric {
  readonly name: string;
  readonly better: 'lower' | 'higher';
  /** The smallest relative change that matters: 0.05 is 5 %. */
  readonly smallestEffect: number;
  /** The limit of a disk. Below it, no change matters. */
  readonly limitMs?: number;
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

/** A verdict for each metric: `fail` if it is worse by more than its smallest effect, `pass` if it is shown not to be. */
export function worseVerdicts(metrics: readonly PairedMetric[], { falseAlarms, missed }: ErrorRates): Verdict[] {
  const excesses = metrics.map((metric) => metric.pairs.flatMap((pair) => excessOf(pair, metric) ?? []));
  const proven = excesses.map((excess) => excess.filter((one) => one < Infinity));
  const pWorse = holmAdjusted(proven.map((excess) => pShiftAbove(excess, 0)));
  return excesses.map((excess, i) => {
    if (pWorse[i]! <= falseAlarms) return 'fail';
    // Needs no correction, because every metric must pass.
    return pShiftBelow(excess, 0) <= missed ? 'pass' : 'inconclusive';
  });
}

/**
 * By how much a pair is worse than it may be, as a logarithm. What only one side measured is infinitely worse: it counts against a
 * pass, but is no proof of a regression.
 */
function excessOf({ baseline, candidate }: PairedFigure, metric: PairedMetric): number | undefined {
  if (!baseline && baseline === candidate) return undefined;
  if (baseline === undefined || candidate === undefined) return Infinity;
  const [cost, before] = metric.better === 'lower' ? [candidate, baseline] : [baseline, candidate];
  return Math.log(cost / Math.max(before * (1 + metric.smallestEffect), metric.limitMs ?? 0));
}

/** With a lower rate of false alarms no difference is large enough to fail: the smallest p-value of n pairs is 2^-n. */
export function leastFalseAlarms(pairCount: number, metricCount: number): number {
  return metricCount * 2 ** -pairCount;
}
