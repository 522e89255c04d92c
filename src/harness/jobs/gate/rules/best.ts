/** Compares candidates that were each gated against the same baseline. */
import type { GateDocument, MetricResult } from '../../../results/gate.ts';
import { MIN_PAIRS } from './levels.ts';
import { metricOf, type MetricName } from './metrics.ts';

type Gate = Pick<GateDocument, 'results'>;

/** A cost relative to the baseline's, with its 95% confidence interval. Lower is better. */
type Cost = Readonly<Record<'value' | 'low' | 'high', number>>;

const BASELINE: Cost = { value: 1, low: 1, high: 1 };

/** Undefined without a confidence interval, or if the measurement does not reflect etcd. */
function relativeCost({ metric, ratio, interval, pairs, obstacle }: MetricResult): Cost | undefined {
  if (ratio === undefined || interval === undefined || pairs < MIN_PAIRS.pass || obstacle) return undefined;
  const [low, high] = interval;
  return metricOf(metric).better === 'lower'
    ? { value: ratio, low, high }
    : { value: 1 / ratio, low: 1 / high, high: 1 / low };
}

/** A table has dozens of comparisons, so a difference must also exceed the metric's default threshold to count. */
function isLower(a: Cost | undefined, b: Cost | undefined, metric: MetricName): boolean {
  return (
    a !== undefined && b !== undefined && a.high < b.low && a.value * (1 + metricOf(metric).smallestEffect) < b.value
  );
}

export function compareWithBaseline(result: MetricResult): 'better' | 'worse' | undefined {
  const cost = relativeCost(result);
  if (result.verdict === 'fail' || isLower(BASELINE, cost, result.metric)) return 'worse';
  return result.improved || isLower(cost, BASELINE, result.metric) ? 'better' : undefined;
}

/** For each metric, the index of the candidate that beats all others. Candidates that failed for a fault do not compete. */
export function bestCandidates(gates: readonly Gate[]): Record<MetricName, number> {
  const sound = gates.filter(
    ({ results }) => !results.some((result) => result.metric === 'candidate' && result.verdict === 'fail'),
  );
  if (sound.length < 2) return {};
  const best = sound[0]!.results.flatMap(({ metric }) => {
    const costs = sound.map(({ results }) => results.filter((result) => result.metric === metric).map(relativeCost)[0]);
    const winner = sound.find((_, i) => costs.every((other, j) => i === j || isLower(costs[i], other, metric)));
    return winner ? [[metric, gates.indexOf(winner)] as const] : [];
  });
  return Object.fromEntries(best);
}
