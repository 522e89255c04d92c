/** Explains why a metric is inconclusive although its 95% confidence interval suggests a verdict. */
import type { Ruling } from '../../../rules/ruling.ts';
import { MIN_PAIRS } from './levels.ts';
import { isClusterMetric, metricOf } from './metrics.ts';
import type { MetricFigures } from './ranking.ts';
import { maxAllowedCost } from './regression-test.ts';

export type MissingEvidence =
  | Ruling<'pairs-to-fail', { measured: number; needed: number }>
  | Ruling<'confidence-to-fail' | 'confidence-to-pass' | 'outliers'>;

/** Undefined if the metric has a verdict, or if its interval shows why it has none. */
export function findMissingEvidence(result: MetricFigures): MissingEvidence | undefined {
  const { verdict, obstacle, interval, pairs, baseline, smallestEffect, margin, acceptedMax } = result;
  if (verdict !== 'inconclusive' || obstacle || isClusterMetric(result.metric) || pairs < MIN_PAIRS.pass)
    return undefined;
  if (!interval || !baseline || smallestEffect === undefined || margin === undefined) return undefined;
  const metric = metricOf(result.metric);
  const allowedRatio = (effect: number): number =>
    maxAllowedCost(baseline, { ...metric, smallestEffect: effect, acceptedMax }) /
    Math.max(baseline, metric.floor ?? 0);
  const costs = interval.map((ratio) => (metric.better === 'lower' ? ratio : 1 / ratio));
  if (Math.min(...costs) > allowedRatio(smallestEffect)) {
    return pairs < MIN_PAIRS.fail
      ? { id: 'pairs-to-fail', measured: pairs, needed: MIN_PAIRS.fail }
      : { id: 'confidence-to-fail' };
  }
  if (Math.max(...costs) > allowedRatio(margin)) return undefined;
  return { id: result.worseIn ? 'outliers' : 'confidence-to-pass' };
}
