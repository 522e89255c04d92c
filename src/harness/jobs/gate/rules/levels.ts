/** The significance levels of a gate. test/harness/jobs/gate/error-rates.long.test.ts checks the error rates that result from them. */
import { MIN_ROUNDS } from './rounds.ts';
import { minPValue, type Alpha } from './regression-test.ts';

/**
 * The first pairs only select suspects, and are excluded from the fail test. Otherwise the same noise could both flag and fail a
 * metric.
 */
export const SCREENING_PAIRS = 2;

/** The minimum number of pairs that can reach each significance level. */
export const MIN_PAIRS = { pass: 6, fail: SCREENING_PAIRS + 8 };

export type Stage = 'pairs' | 'rounds';

/** A level is `first` for up to `from` samples, and then falls with their number to the power of `decay`. */
type Level = Readonly<Record<'first' | 'from' | 'decay', number>>;

const PAIRS_PASS: Level = { first: 0.02, from: MIN_PAIRS.pass, decay: 1.5 };
/** The strictest level that three rounds can reach. False alarms are rare only because the cluster metrics have wide thresholds. */
const ALL_ROUNDS: Level = { first: minPValue(MIN_ROUNDS), from: MIN_ROUNDS, decay: 1.5 };

/** Chosen by simulation, for the overall error rates in docs/reference/gate.md. */
const LEVELS: Readonly<Record<Stage, Record<keyof Alpha, Level>>> = {
  pairs: { pass: PAIRS_PASS, fail: { first: 0.005, from: MIN_PAIRS.fail, decay: 1 }, doubt: PAIRS_PASS },
  // Three rounds all fall within the margin by chance in one of eight gates, so any mean above the threshold also prevents a pass.
  rounds: { pass: ALL_ROUNDS, fail: ALL_ROUNDS, doubt: { first: 0.5, from: MIN_ROUNDS, decay: 0 } },
};

/** The test tries at most 4,096 sign patterns, so it could hardly reach a lower level. */
const MIN_ALPHA = minPValue(11);

/**
 * Returns the significance levels for a metric with `count` pairs or rounds. The gate tests again and again, and each test is
 * another chance of an error. Decaying levels keep the overall error rate nearly independent of the time budget.
 */
export function significanceLevels(stage: Stage, count: number): Required<Alpha> {
  const at = ({ first, from, decay }: Level): number => Math.max(MIN_ALPHA, first * Math.min(1, from / count) ** decay);
  const { pass, fail, doubt } = LEVELS[stage];
  return { pass: at(pass), fail: at(fail), doubt: at(doubt) };
}
