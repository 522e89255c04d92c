/** Tells whether a gate was too short for a verdict. */
import { MIN_PAIRS } from './levels.ts';
import { isUndecided } from './decide.ts';
import { isClusterMetric } from './metrics.ts';
import type { MetricFigures } from './ranking.ts';
import { MIN_ROUNDS } from './rounds.ts';

/** The first stage that ended before an undecided metric had the samples for either verdict. */
export function findShortStage(results: readonly MetricFigures[]): 'pairs' | 'rounds' | undefined {
  const undecided = results.filter((result) => result.metric !== 'candidate' && isUndecided(result));
  if (undecided.some(({ metric, pairs }) => !isClusterMetric(metric) && pairs < MIN_PAIRS.fail)) return 'pairs';
  return undecided.some(({ pairs }) => pairs < MIN_ROUNDS) ? 'rounds' : undefined;
}
