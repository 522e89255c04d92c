/** Formats one gate metric for the summary, the table and the chart. */
import { isClusterMetric, metricOf } from '../rules/metrics.ts';
import { bySeverity, changeOverThreshold, isBelowFloor } from '../rules/ranking.ts';
import { MIN_ROUNDS } from '../rules/rounds.ts';
import { maxAllowedCost } from '../rules/regression-test.ts';
import type { MetricResult } from '../../../results/gate.ts';
import { pluralize, formatNumber, formatPercent } from '../../../base/format/figures.ts';
import { changeText } from '../rules/decide.messages.ts';
import type { Mark } from '../../../report/blocks.ts';
import { shownMetric } from './shown-metric.ts';
import { ifKnown, joined } from '../../../report/parts/phrases.ts';

/** Marks in order of severity. */
const ORDER: readonly Mark[] = ['fail', 'inconclusive', 'warning', 'pass', 'info'];

export function hasValues({ baseline, candidate }: MetricResult): boolean {
  return baseline !== undefined && candidate !== undefined;
}

export function missingSamples({ metric, pairs, couldHaveSeen }: MetricResult): 'pairs' | 'rounds' | undefined {
  if (isClusterMetric(metric)) return pairs < MIN_ROUNDS ? 'rounds' : undefined;
  return couldHaveSeen === undefined ? 'pairs' : undefined;
}

/** Returns the absolute value below which a metric cannot regress, or 0 if it has none. */
export function absoluteThreshold({ metric, smallestEffect = 0, acceptedMax }: MetricResult): number {
  return maxAllowedCost(0, { ...metricOf(metric), smallestEffect, acceptedMax });
}

/** A metric whose baseline is below its noise floor or limit is judged by its value, not by its relative change. */
export function hasAbsoluteThreshold(result: MetricResult): boolean {
  const { baseline = 0, smallestEffect } = result;
  return smallestEffect !== undefined && baseline * (1 + smallestEffect) < absoluteThreshold(result);
}

export function showsDifference(result: MetricResult): boolean {
  return hasAbsoluteThreshold(result) || isBelowFloor(result);
}

/** The change from the baseline's value to the candidate's, in every table and chart. A share differs by percentage points. */
export function metricChangeText(result: MetricResult): string {
  const { metric, baseline = 0, candidate = 0, ratio } = result;
  if (ratio !== undefined && !showsDifference(result)) return roundedChangeText(ratio);
  const difference = shownMetric(metric).format(Math.abs(candidate - baseline));
  return `${candidate < baseline ? '-' : '+'}${difference.replace('%', ' points')}`;
}

export function isOverThreshold(result: MetricResult): boolean {
  return changeOverThreshold(result) > 1 && (result.candidate ?? 0) >= absoluteThreshold(result);
}

/** Whether a few pairs were far worse than the rest. */
export function hasOutliers({ metric, worseIn = 0 }: MetricResult): boolean {
  return worseIn > 0 && !isClusterMetric(metric);
}

/** A passing metric gets a warning if it was measured above its threshold or had outliers. A warn-only metric is never marked as failed. */
export function metricMark(result: MetricResult): Mark {
  const { verdict, action } = result;
  if (verdict === 'pass') return isOverThreshold(result) || hasOutliers(result) ? 'warning' : 'pass';
  if (action === 'fail') return verdict;
  return verdict === 'fail' || (isOverThreshold(result) && missingSamples(result) === undefined) ? 'warning' : 'info';
}

/** Sorts by mark, then by the size of the change relative to the threshold. */
export function worstMetricsFirst(results: readonly MetricResult[]): MetricResult[] {
  return results.toSorted((a, b) => ORDER.indexOf(metricMark(a)) - ORDER.indexOf(metricMark(b)) || bySeverity(a, b));
}

/** Formats a threshold or a margin, as a value if the metric is judged by its value. */
export function allowedText(result: MetricResult, effect: number | undefined): string {
  if (effect === undefined) return '–';
  const allowed = { ...result, smallestEffect: effect };
  return hasAbsoluteThreshold(allowed)
    ? `max ${shownMetric(result.metric).format(absoluteThreshold(allowed))}`
    : effectText(result.metric, effect);
}

/** Takes the place of a bound in the row of a metric that cannot fail the gate. */
export const WARN_ONLY = 'warn only';

export function metricLabel({ metric, verdict, member }: MetricResult): string {
  return metricOf(metric).name + (member === undefined || verdict === 'pass' ? '' : ` (${member})`);
}

export function formatSides({ metric, baseline = 0, candidate = 0 }: MetricResult): [string, string] {
  const { format } = shownMetric(metric);
  return [format(baseline), format(candidate)];
}

export function effectText(metric: string, effect: number): string {
  return metricOf(metric).better === 'lower' ? `+${formatPercent(effect)}` : changeText(1 / (1 + effect));
}

/** Formats a threshold, its floor and its accepted regression. */
export function fullThresholdText(result: MetricResult): string | undefined {
  const { metric, smallestEffect, acceptedUntil } = result;
  if (smallestEffect === undefined) return undefined;
  const floor = ifKnown(
    absoluteThreshold(result) || undefined,
    (value) => `and over ${shownMetric(metric).format(value)}`,
  );
  return joined([effectText(metric, smallestEffect), floor, acceptedUntil && `(accepted until ${acceptedUntil})`], ' ');
}

/** Formats a change, rounded to a whole percent at 10% and above. */
export function roundedChangeText(ratio: number): string {
  return changeText(Math.abs(ratio - 1) < 0.1 ? ratio : Math.round(100 * ratio) / 100);
}

/** The confidence interval. Undefined with too few pairs, or if the change is not a ratio. */
export function shownInterval(result: MetricResult): MetricResult['interval'] {
  return result.couldHaveSeen === undefined || showsDifference(result) ? undefined : result.interval;
}

/** Formats the confidence interval without its unit. */
export function boundsText(result: MetricResult): string | undefined {
  return shownInterval(result)
    ?.map((ratio) => roundedChangeText(ratio).replace('%', ''))
    .join(' to ');
}

/** Formats the confidence interval. Cluster metrics and intermittent regressions show a count instead. */
export function intervalText(result: MetricResult): string | undefined {
  const { metric, pairs, worseIn, worstRatio } = result;
  if (worseIn && isClusterMetric(metric)) return `over threshold in ${worseIn} of ${pluralize(pairs, 'round')}`;
  if (worseIn && isBelowFloor(result)) return `spiked in ${worseIn} of ${pluralize(pairs, 'pair')}`;
  if (worseIn) return `up to ${formatNumber(worstRatio ?? NaN)}× worse in ${worseIn} of ${pluralize(pairs, 'pair')}`;
  return ifKnown(boundsText(result), (bounds) => `${bounds}%`);
}
