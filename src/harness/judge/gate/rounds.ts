/** How the time of a gate is divided between its pairs and the rounds in which both sides stay up. */

/** With fewer rounds, chance alone would decide too often. */
export const LEAST_ROUNDS = 3;

/** Starting six members, the warm-up and the audit. Source: measured on two CPUs. */
const UPKEEP_S = 8;
/** The shortest has one expiry of a lease, and the longest sees what happens every five minutes. */
const LOAD_S = { least: 12, most: 330 };
const SHORTEST_ROUND_S = UPKEEP_S + LOAD_S.least;

/** More time goes in equal parts to more rounds, which see what comes only in some, and to longer ones, which see rarer stalls. */
export function roundsIn(budgetS: number): { count: number; loadS: number } {
  const shortest = budgetS / SHORTEST_ROUND_S;
  const count = Math.max(1, Math.floor(Math.min(shortest, Math.max(LEAST_ROUNDS, Math.sqrt(shortest)))));
  return { count, loadS: Math.min(LOAD_S.most, Math.max(LOAD_S.least, Math.floor(budgetS / count) - UPKEEP_S)) };
}

export function budgetOfRoundsS(count: number): number {
  return SHORTEST_ROUND_S * count ** 2;
}

/** Without --time-budget. A given one is divided in the same proportion. */
export const BUDGET_S = { stage: budgetOfRoundsS(LEAST_ROUNDS), pairs: 300 };
export const DEFAULT_BUDGET_S = BUDGET_S.stage + BUDGET_S.pairs;
