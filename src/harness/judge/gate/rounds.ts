/** Splits a gate's time budget between the pairs and the cluster rounds. */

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

export function budgetForRoundsS(count: number): number {
  return SHORTEST_ROUND_S * count ** 2;
}

/** The default time budgets. A `--time-budget` is split in the same proportion. */
export const BUDGET_S = { stage: budgetForRoundsS(MIN_ROUNDS), pairs: 300 };
export const DEFAULT_BUDGET_S = BUDGET_S.stage + BUDGET_S.pairs;
