/**
 * Statistical estimates, tests and confidence intervals.
 *
 * All functions are pure, and those that resample take a seeded `Random`. Intervals do not account for events that never occurred
 * during the measurement.
 */
export { ascending, interpolatedQuantile, median, robustDeviation, nearestRank } from './quantile.ts';
export { binomialUpperTail, quantileRanks, shareConfidence } from './quantile-interval.ts';
export { firstTrue } from './arithmetic.ts';
export { holmAdjusted } from './holm.ts';
export { logRatios, pAboveZero, ratioOf, type PairedFigure } from './paired.ts';
export { changePoints, steadyState, type ChangePoint } from './change-points.ts';
export { fitScalabilityLaw } from './scalability-law.ts';
export { geometricMean, largest, roundNumbers, shareOfTime, smallest, sum, sumIfKnown } from './arithmetic.ts';
