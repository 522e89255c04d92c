/** Tells a gate that was too short from one that found something. */
import { MIN_PAIRS } from './levels.ts';
import { isUndecided } from './decide.ts';
import { isClusterMetric } from './metrics.ts';
import { bySeverity, changeOverThreshold, type MetricFigures } from './ranking.ts';
import { MIN_ROUNDS } from './rounds.ts';

/** The first stage that ended before an undecided metric had the samples for either verdict. */
export function findShortStage(results: readonly MetricFigures[]): 'pairs' | 'rounds' | undefined {
  const undecided = results.filter((result) => result.metric !== 'candidate' && isUndecided(result));
  if (undecided.some(({ metric, pairs }) => !isClusterMetric(metric) && pairs < MIN_PAIRS.fail)) return 'pairs';
  return undecided.some(({ pairs }) => pairs < MIN_ROUNDS) ? 'rounds' : undefined;
}

/** The undecided metrics whose change stands out from their noise, worst first. Among dozens, some look bad by chance. */
export function likelyRegressions<Result extends MetricFigures>(results: readonly Result[]): Result[] {
  return results.filter((result) => isUndecided(result) && standsOut(result)).sort(bySeverity);
}

function standsOut(result: MetricFigures): boolean {
  const { metric, pairs, worseIn, interval: [low, high] = [1, 1] } = result;
  if (pairs < (isClusterMetric(metric) ? MIN_ROUNDS : MIN_PAIRS.pass)) return false;
  return Boolean(worseIn) || (changeOverThreshold(result) > 1 && (low > 1 || high < 1));
}
