/** Ranks a gate's results for its headline, `reason`, table and chart. */
import type { MetricResult, Side } from '../../../results/gate.ts';
import type { Verdict } from '../../../results/run/index.ts';
import { MIN_PAIRS } from './levels.ts';
import { isClusterMetric, METRIC_NAMES, metricOf } from './metrics.ts';
import { MIN_ROUNDS } from './rounds.ts';

export type MetricFigures = Omit<MetricResult, 'text'>;

/** Whether a side's value is so small that only the difference between the sides has a meaning, and not their ratio. */
export function isBelowFloor({ metric, baseline = 0, candidate = 0 }: Pick<MetricFigures, 'metric' | Side>): boolean {
  return Math.min(baseline, candidate) < (metricOf(metric).floor ?? 0);
}

/** Returns the change relative to the threshold. A value above 1 exceeds the threshold. */
export function changeOverThreshold({
  metric,
  ratio = 1,
  baseline = 0,
  candidate = 0,
  smallestEffect = 1,
}: MetricFigures): number {
  const { better, floor = 0 } = metricOf(metric);
  const change = baseline < floor ? Math.max(candidate, floor) / floor : ratio;
  return (Math.log(change) * (better === 'lower' ? 1 : -1)) / Math.log1p(smallestEffect);
}

/** Sorts the worst result first. Failed cluster metrics keep their declared order, because an earlier one can explain the later ones. */
export function bySeverity(a: MetricFigures, b: MetricFigures): number {
  const areClusterFailures = [a, b].every(({ metric, verdict }) => isClusterMetric(metric) && verdict === 'fail');
  const place = ({ metric }: MetricFigures): number => METRIC_NAMES.findIndex((name) => name === metric);
  return areClusterFailures ? place(a) - place(b) : changeOverThreshold(b) - changeOverThreshold(a);
}

/** Returns the metrics that fail the gate, worst first. Candidate faults are not included. */
export function failedMetrics<Result extends MetricFigures>(results: readonly Result[]): Result[] {
  return results
    .filter(({ verdict, action, metric }) => verdict === 'fail' && action === 'fail' && metric !== 'candidate')
    .sort(bySeverity);
}

/** True for a fault or an incomparable metric, whose numbers do not show what is wrong. */
export function isFaultOrIncomparable({ metric, obstacle }: MetricFigures): boolean {
  return metric === 'candidate' || obstacle !== undefined;
}

/** Returns the result that kept the gate from passing. Undefined after a pass, or if nothing was measured. */
export function decidingResult<Result extends MetricFigures>(gate: {
  readonly verdict: Verdict;
  readonly results: readonly Result[];
}): Result | undefined {
  if (gate.verdict === 'pass') return undefined;
  const deciding = gate.results.filter(({ action, verdict }) => action === 'fail' && verdict === gate.verdict);
  return deciding.find(isFaultOrIncomparable) ?? likelyRegressions(deciding)[0] ?? deciding.sort(bySeverity)[0];
}

/** The undecided metrics whose change stands out from their noise, worst first. Among dozens, some look bad by chance. */
export function likelyRegressions<Result extends MetricFigures>(results: readonly Result[]): Result[] {
  return results
    .filter((result) => result.action === 'fail' && result.verdict === 'inconclusive' && standsOut(result))
    .sort(bySeverity);
}

function standsOut(result: MetricFigures): boolean {
  const { metric, pairs, worseIn, interval: [low, high] = [1, 1] } = result;
  if (pairs < (isClusterMetric(metric) ? MIN_ROUNDS : MIN_PAIRS.pass)) return false;
  return Boolean(worseIn) || (changeOverThreshold(result) > 1 && (low > 1 || high < 1));
}
