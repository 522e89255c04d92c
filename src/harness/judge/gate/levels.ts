/** The significance levels of a gate. test/harness/gate/error-rates.long.test.ts checks the error rates that result from them. */
import { MIN_ROUNDS } from './rounds.ts';
import { minPValue, type Alpha } from './regression-test.ts';

/**
 * The first pairs only select suspects, and are excluded from the fail test. Otherwise the same noise could both flag and fail a
 * metric.
 */
export const SCREENING_PAIRS = 2;

/** The minimum number of pairs that can reach each significance level. */
export const MIN_PAIRS = { pass: 6, fail: SCREENING_PAIRS + 8 };

/**
 * The significance level of the first test, and the exponent by which it decays with the pair count. Chosen by simulation, so
 * that over all repeated tests at most 5% of candidates at a margin pass, and at most 2.5% of those at a threshold fail.
 */
const LEVELS = { pass: { first: 0.02, decay: 1.5 }, fail: { first: 0.005, decay: 1 } };
/** The test tries at most 4,096 sign patterns, so it could hardly reach a lower level. */
const MIN_ALPHA = minPValue(11);

/**
 * Returns the significance levels for a metric with `count` pairs. The gate tests after every pair, and each test is another
 * chance of an error. Decaying levels keep the overall error rate nearly independent of the time budget.
 */
export function pairsAlpha(count: number): Alpha {
  const level = (verdict: keyof Alpha): number =>
    Math.max(MIN_ALPHA, LEVELS[verdict].first * Math.min(1, MIN_PAIRS[verdict] / count) ** LEVELS[verdict].decay);
  return { pass: level('pass'), fail: level('fail') };
}

/** The strictest levels that three rounds can reach. False alarms are rare only because the cluster metrics have wide thresholds. */
export const ROUNDS_ALPHA: Alpha = { fail: minPValue(MIN_ROUNDS), pass: minPValue(MIN_ROUNDS) };
