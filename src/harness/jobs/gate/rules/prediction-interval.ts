/**
 * Tests whether one run is worse than a series of earlier runs, using Student's prediction interval on log values. A paired test
 * does not apply, and a rank among 20 runs cannot reach a false alarm rate of 1%.
 *
 * Source: Hahn and Meeker, "Statistical Intervals", on the prediction of a single future observation.
 */
import type { Verdict } from '../../../results/run/index.ts';
import { changePoints, holmAdjusted, sum, type ChangePoint } from '../../../base/stats/index.ts';
import { ERROR_RATES } from './regression-test.ts';
import { studentTail } from './student.ts';

/** Assumed: fewer runs are too few to estimate the variation. */
export const MIN_EARLIER_RUNS = 5;

/** A minimum deviation for metrics that never vary, such as the rate of an open loop. */
const MIN_DEVIATION = 0.001;

export interface SeriesMetric {
  readonly better: 'lower' | 'higher';
  /** The regression size that a pass must rule out, where 0.2 is 20%. A change of less than half this size never fails. */
  readonly step: number;
  /** All values must be positive. */
  readonly earlier: readonly number[];
  readonly newest: number | undefined;
}

export function judgeAgainstHistory(metrics: readonly SeriesMetric[]): Verdict[] {
  const tests = metrics.map(({ better, step, earlier, newest }) => {
    const count = earlier.length;
    if (newest === undefined || count < MIN_EARLIER_RUNS) return { pWorse: 1, pWithinStep: 1 };
    const logs = earlier.map(Math.log);
    const mean = sum(logs) / count;
    const variance = sum(logs.map((log) => (log - mean) ** 2)) / (count - 1);
    const deviation = Math.max(MIN_DEVIATION, Math.sqrt(variance * (1 + 1 / count)));
    const excess = (Math.log(newest) - mean) * (better === 'lower' ? 1 : -1);
    return {
      pWorse: excess > Math.log1p(step / 2) ? studentTail(excess / deviation, count - 1) : 1,
      pWithinStep: studentTail((Math.log1p(step) - excess) / deviation, count - 1),
    };
  });
  const pWorse = holmAdjusted(tests.map((test) => test.pWorse));
  return tests.map(({ pWithinStep }, i) => {
    if (pWorse[i]! <= ERROR_RATES.falseAlarms) return 'fail';
    return pWithinStep <= ERROR_RATES.missed ? 'pass' : 'inconclusive';
  });
}

/** With fewer values, the rank-sum test of `findSustainedChanges` cannot reach its significance. */
export const MIN_RESULTS_FOR_CHANGE = 9;

/** Finds where a metric moved by at least half its `step` and stayed there for three runs. */
export function findSustainedChanges(values: readonly number[], step: number): ChangePoint[] {
  return changePoints(values, { minimumEffect: step / 2, minimumSegment: 3, significance: 0.02 });
}

/** The values since the last change that has lasted long enough to be the new baseline. */
export function valuesSinceLastChange(values: readonly number[], step: number): number[] {
  const starts = findSustainedChanges(values, step).map(({ index }) => index);
  return values.slice(starts.findLast((start) => values.length - start >= MIN_EARLIER_RUNS));
}
