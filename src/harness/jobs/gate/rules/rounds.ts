/** Splits a gate's time budget between the pairs and the cluster rounds. */
import type { MetricResult } from '../../../results/gate.ts';

/** With fewer rounds, chance alone would decide the verdict too often. */
export const MIN_ROUNDS = 3;

/** Overhead per round: starting six members, the warm-up and the consistency check. Source: measured on two CPUs. */
const ROUND_OVERHEAD_S = 8;
/** The shortest round includes one lease expiry. The longest covers tasks that run every five minutes. */
const LOAD_S = { min: 12, max: 330 };
const SHORTEST_ROUND_S = ROUND_OVERHEAD_S + LOAD_S.min;

/** Splits extra time evenly between more rounds, which catch intermittent problems, and longer rounds, which catch rarer stalls. */
export function planRounds(budgetS: number): { count: number; loadS: number } {
  const shortest = budgetS / SHORTEST_ROUND_S;
  const count = Math.max(1, Math.floor(Math.min(shortest, Math.max(MIN_ROUNDS, Math.sqrt(shortest)))));
  return {
    count,
    loadS: Math.min(LOAD_S.max, Math.max(LOAD_S.min, Math.floor(budgetS / count) - ROUND_OVERHEAD_S)),
  };
}

/**
 * The workload time of the next round. A periodic stall shows in any round of full length, so after rounds without a sign of a
 * regression, half the length is enough to confirm them.
 */
export function nextRoundLoadS(fullLoadS: number, results: readonly Pick<MetricResult, 'worseIn'>[]): number {
  const isClean = results.length > 0 && results.every(({ worseIn }) => !worseIn);
  return isClean ? Math.max(LOAD_S.min, Math.ceil(fullLoadS / 2)) : fullLoadS;
}

/** The default time budgets. A `--time-budget` is split in the same proportion. */
export const BUDGET_S = { stage: SHORTEST_ROUND_S * MIN_ROUNDS ** 2, pairs: 300 };
export const DEFAULT_BUDGET_S = BUDGET_S.stage + BUDGET_S.pairs;
