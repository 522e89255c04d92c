/**
 * Is the candidate worse? The one rule for the pairs and rounds of `gate`, and for `compare`: Fisher's randomization test on the
 * logarithms of the ratios. A fail is a one-sided test against the smallest effect, and a pass a test of non-inferiority.
 */
import type { Verdict } from '../../results/run/index.ts';
import { largest, pAboveZero, type PairedFigure } from '../../results/stats/index.ts';

/** Relative changes: 0.05 is 5 %. */
export interface Limits {
  /** The smallest change that matters. */
  readonly smallestEffect: number;
  /** The change that a pass must rule out. It is at least the smallest effect. */
  readonly margin: number;
}

export interface PairedMetric extends Limits {
  readonly name: string;
  readonly better: 'lower' | 'higher';
  /** The limit of a disk. Below it, no change matters. */
  readonly limitMs?: number;
  /** In the unit of the metric. A smaller figure counts as this much, because nobody feels twice of almost nothing. */
  readonly floor?: number;
  readonly pairs: readonly PairedFigure[];
}

export interface ErrorRates {
  /** The probability that any metric fails although none is worse by its smallest effect. */
  readonly falseAlarms: number;
  /** The probability that a metric passes although it is worse by its smallest effect. */
  readonly missed: number;
}

/** Of stored runs. Source: assumed; people stop trusting a check that raises a false alarm more often than once in a hundred. */
export const ERROR_RATES: ErrorRates = { falseAlarms: 0.01, missed: 0.05 };

/** The largest p-value that gives each verdict. */
export type Alpha = Readonly<Record<'fail' | 'pass', number>>;

/** Assumed: a pair that is over twice its limit is no ordinary noise. */
const OUTLIER_EXCESS = Math.log(2);
/** Stands for a cost that has fallen to zero, whose logarithm cannot be added up. */
const MIN_EXCESS = Math.log(0.001);

/** The first `screeningPairs` cannot fail it. */
export function judgeMetric(metric: PairedMetric, alpha: Alpha, screeningPairs = 0): Verdict {
  if (pWorse({ ...metric, pairs: metric.pairs.slice(screeningPairs) }) <= alpha.fail) return 'fail';
  const awaitsConfirmation = pWorse(metric) <= alpha.pass;
  return !awaitsConfirmation && pWithin(metric, metric.margin) <= alpha.pass ? 'pass' : 'inconclusive';
}

/** The p-value for "worse by more than the smallest effect". */
export function pWorse(metric: PairedMetric): number {
  return pAboveZero(logExcesses(metric).filter(Number.isFinite));
}

/** The p-value for "not worse by `effect`". A pair that only one side measured proves no regression, but counts against a pass. */
export function pWithin(metric: PairedMetric, effect: number): number {
  const all = logExcesses({ ...metric, smallestEffect: effect });
  return pAboveZero(all.map((excess) => (Number.isFinite(excess) ? -excess : -OUTLIER_EXCESS)));
}

/** No change is large enough to give a smaller one. */
export function minPValue(pairCount: number): number {
  return 2 ** -pairCount;
}

/** For each pair, the logarithm of the candidate's cost over its limit. Infinite if only one side has the figure. */
function logExcesses(metric: PairedMetric): number[] {
  return metric.pairs.flatMap((pair) => {
    const { baseline, candidate } = floored(pair, metric);
    if (!baseline && baseline === candidate) return [];
    if (baseline === undefined || candidate === undefined) return Infinity;
    const share =
      metric.better === 'lower' ? candidate / limitOf(baseline, metric) : baseline / limitOf(candidate, metric);
    return Math.max(MIN_EXCESS, Math.log(share));
  });
}

export function floored(
  { baseline, candidate }: PairedFigure,
  { floor = 0 }: Pick<PairedMetric, 'floor'>,
): PairedFigure {
  const raised = (value: number | undefined): number | undefined =>
    value === undefined ? value : Math.max(value, floor);
  return { baseline: raised(baseline), candidate: raised(candidate) };
}

/** The cost above which a candidate is worse than this baseline. */
export function limitOf(
  baseline: number,
  { floor = 0, smallestEffect, limitMs = 0 }: Omit<PairedMetric, 'pairs'>,
): number {
  return Math.max(Math.max(baseline, floor) * (1 + smallestEffect), limitMs);
}

/** How many pairs were over the limit, and the largest ratio. They describe a result, and decide nothing. */
export type Excesses = Readonly<Record<'worseIn' | 'worstRatio', number>>;

export function excesses(metric: PairedMetric, minExcess = 0): Excesses {
  const all = logExcesses(metric).filter(Number.isFinite);
  const worseIn = all.filter((excess) => excess > minExcess).length;
  return { worseIn, worstRatio: Math.exp(largest(all)) * (1 + metric.smallestEffect) };
}

/** Only if most pairs are within the limit and some far over it, which a mean would hide. */
export function outliers(metric: PairedMetric): Excesses | undefined {
  const far = excesses(metric, OUTLIER_EXCESS);
  return far.worseIn > 0 && 2 * excesses(metric).worseIn < logExcesses(metric).length ? far : undefined;
}
