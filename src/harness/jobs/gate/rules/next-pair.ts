/** Chooses what the next pair measures, so that time is spent where it can change the verdict. */
import type { Pair } from '../../../results/gate.ts';
import { measuredRules, testMetric, type TestOutcome } from './decide.ts';
import { MIN_PAIRS, SCREENING_PAIRS } from './levels.ts';
import { isKeyMetric, type MetricName, type Rule } from './metrics.ts';
import { excesses, judgeOutliers, meanExcess, minPValue, pWorse } from './regression-test.ts';

/** A metric is a suspect if all screening pairs exceeded its threshold, or if more pairs give equally strong evidence. */
const SUSPECT_ALPHA = minPValue(SCREENING_PAIRS);
/** Assumed: twice the pairs that a clear regression needs are enough to confirm a noisy one, or to see a slow start recur. */
const MAX_PRIORITY_PAIRS = SCREENING_PAIRS + 2 * (MIN_PAIRS.fail - SCREENING_PAIRS);
/** Assumed: after this share of the time budget, ruling out the margin is enough. The rest is a reserve for noisy hosts. */
const NARROWING_SHARE = 0.5;

export interface NextPair {
  readonly step: 'screening' | 'confirming' | 'measuring';
  readonly metrics: readonly MetricName[];
}

/** The scheduler's view of one metric. The status only changes after a pair that measured the metric. */
export interface MetricStatus extends Pick<Rule, 'metric' | 'action'>, TestOutcome {
  readonly isSuspect: boolean;
  /** Whether more than one start of the candidate was far slower. */
  readonly isRecurring: boolean;
  /** Whether every pair so far exceeded the threshold. Such a metric fails within `MIN_PAIRS.fail` pairs, or stops being one. */
  readonly isAlwaysWorse: boolean;
  /** Whether the metric has passed and more pairs would not tighten its bound. */
  readonly isSettled: boolean;
  /** The change as a multiple of the threshold, or zero if it is within the margin. */
  readonly severity: number;
}

export function metricStatuses(pairs: readonly Pair[], rules: readonly Rule[]): MetricStatus[] {
  return measuredRules(pairs, rules).map((rule) => {
    const { metric, action, smallestEffect, margin } = rule;
    const tested = testMetric(rule, pairs, 'pairs');
    const outliers = judgeOutliers(rule);
    const mayRecur = outliers.intermittent !== undefined && tested.count < MAX_PRIORITY_PAIRS;
    const change = meanExcess(rule) + Math.log1p(smallestEffect);
    return {
      metric,
      action,
      isSuspect: pWorse(rule) <= SUSPECT_ALPHA,
      isRecurring: outliers.verdict !== 'pass',
      isAlwaysWorse: tested.count < MIN_PAIRS.fail && excesses(rule).worseIn === tested.count,
      isSettled: tested.ruledOut === smallestEffect && !mayRecur,
      severity: change > Math.log1p(margin) ? change / Math.log1p(smallestEffect) : 0,
      ...tested,
    };
  });
}

/**
 * Returns undefined if the gate should stop. `timeShare` is the share of the pairs' time budget that would be used after the next
 * pair. With `isExhaustive`, the gate continues after a regression, and measures every metric often enough for a confidence
 * interval.
 */
export function nextPair(
  all: readonly MetricStatus[],
  pairCount: number,
  timeShare: number,
  isExhaustive = false,
): NextPair | undefined {
  if (timeShare > 1) return undefined;
  const choose = (step: NextPair['step'], chosen: typeof all): NextPair | undefined =>
    chosen.length === 0 ? undefined : { step, metrics: chosen.map(({ metric }) => metric) };
  if (pairCount < (isExhaustive ? MIN_PAIRS.pass : SCREENING_PAIRS)) return choose('screening', all);
  if (!isExhaustive && all.some(({ action, verdict }) => action === 'fail' && verdict === 'fail')) return undefined;

  const open = all.filter(({ obstacle, verdict }) => obstacle === undefined && verdict !== 'fail');
  const deciding = open.filter(({ action }) => action === 'fail');
  const likely = deciding.filter(({ isAlwaysWorse }) => isAlwaysWorse);
  // One confirmed regression ends the gate, so the clearest goes first.
  const maxSeverity = isExhaustive ? 0 : Math.max(...likely.map(({ severity }) => severity));
  const clearest = likely.filter(({ severity }) => severity >= maxSeverity);
  const noisy = deciding.filter(
    ({ isSuspect, isRecurring, count }) => (isSuspect && count < MAX_PRIORITY_PAIRS) || (isRecurring && !isExhaustive),
  );
  // A noisy suspect can take all the time, so it shares its pairs with the main metrics until they have enough for a verdict.
  const waiting = deciding.filter(({ metric, count }) => isKeyMetric(metric) && count < MIN_PAIRS.pass);
  const undecided = deciding.filter((state) => state.isSuspect || state.verdict === 'inconclusive');
  // Warn-only metrics get spare time if they are suspects or have too few pairs.
  const unsettled = open.filter((state) =>
    state.action === 'fail' ? !state.isSettled : state.isSuspect || state.count < MIN_PAIRS.pass,
  );
  return (
    choose('confirming', clearest) ??
    choose('confirming', noisy.length === 0 ? [] : [...new Set([...noisy, ...waiting])]) ??
    choose('measuring', undecided) ??
    choose('measuring', timeShare <= NARROWING_SHARE ? unsettled : [])
  );
}
