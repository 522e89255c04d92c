/** Which result of a gate is named first: in its headline, its `reason`, its rows and its chart. */
import type { MetricResult } from '../../results/gate.ts';
import type { Verdict } from '../../results/run/index.ts';
import { isOfStage, METRIC_NAMES, metricOf } from './metrics.ts';

export type MetricFigures = Omit<MetricResult, 'text'>;

/** Its change as a part of its limit: above 1, it is worse by more than that. */
export function shareOfLimit({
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

/** For sorting: the worst comes first. Of those that failed in the stage, it is the one that can explain the others. */
export function byBlame(a: MetricFigures, b: MetricFigures): number {
  const areOfStage = [a, b].every(({ metric, verdict }) => isOfStage(metric) && verdict === 'fail');
  const place = ({ metric }: MetricFigures): number => METRIC_NAMES.findIndex((name) => name === metric);
  return areOfStage ? place(a) - place(b) : shareOfLimit(b) - shareOfLimit(a);
}

/** The metrics that fail the gate, the worst first. A fault of the candidate is none. */
export function failedMetrics<Result extends MetricFigures>(results: readonly Result[]): Result[] {
  return results
    .filter(({ verdict, action, metric }) => verdict === 'fail' && action === 'fail' && metric !== 'candidate')
    .sort(byBlame);
}

/** Its figures do not show what is wrong. */
export function isProblem({ metric, obstacle }: MetricFigures): boolean {
  return metric === 'candidate' || obstacle !== undefined;
}

/** The result that a gate did not pass for. Undefined after a pass, and if nothing was measured. */
export function decidingResult<Result extends MetricFigures>(gate: {
  readonly verdict: Verdict;
  readonly results: readonly Result[];
}): Result | undefined {
  if (gate.verdict === 'pass') return undefined;
  const deciding = gate.results.filter(({ action, verdict }) => action === 'fail' && verdict === gate.verdict);
  return deciding.find(isProblem) ?? deciding.sort(byBlame)[0];
}
