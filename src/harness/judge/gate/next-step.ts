/** Chooses the next steps to suggest after a gate. */
import type { GateDocument, MetricResult, Pair } from '../../results/gate.ts';
import { sum } from '../../results/stats/index.ts';
import type { Ruling } from '../ruling.ts';
import { isUndecided, zForPower } from './decide.ts';
import { MIN_PAIRS, pairsAlpha, SCREENING_PAIRS } from './levels.ts';
import { isClusterMetric, metricOf } from './metrics.ts';
import { BUDGET_S, budgetForRoundsS, DEFAULT_BUDGET_S, MIN_ROUNDS } from './rounds.ts';
import { OUTLIERS_TO_FAIL } from './regression-test.ts';

/** Longer time budgets are too impractical to suggest. */
const MAX_SUGGESTED_BUDGET_S = 2 * 3_600;
/** Assumed: the next gate sees different noise. A generous budget costs little, because the gate stops once it has a verdict. */
const BUDGET_RESERVE = 1.25;

/** A gate read from a history file has no `pairs`. */
type Gate = Pick<GateDocument, 'verdict' | 'durationS' | 'results'> & { readonly pairs?: readonly Pair[] };
type Remedy = 'run-again' | 'look' | 'bisect' | 'generator' | 'one-sided' | 'quieter';

export type NextStep =
  | Ruling<Remedy, { metrics: string[]; profile: string | undefined }>
  | Ruling<'more-rounds', { minutes: number; profile: string | undefined }>
  | Ruling<'more-pairs', { minutes: number; morePairs: number; moreS: number }>;

/** The estimated extra pairs and time needed to decide one metric. */
interface Estimate {
  readonly metric: string;
  readonly morePairs: number;
  readonly moreS: number;
  readonly isLikelyFail: boolean;
}

/** Lists the next steps, without duplicates. */
export function nextSteps(gate: Gate): NextStep[] {
  const steps = new Map<string, NextStep & { id: Remedy }>();
  for (const result of gate.results) {
    const id = remedyFor(result, gate);
    if (id === undefined) continue;
    const profile = id === 'bisect' ? result.profile : undefined;
    const key = `${id} ${profile}`;
    steps.set(key, { id, profile, metrics: [...(steps.get(key)?.metrics ?? []), result.metric] });
  }
  // After a failure, more time for the other metrics would not change the verdict.
  const undecided = gate.results.filter(
    (one) => gate.verdict !== 'fail' && one.metric !== 'candidate' && isUndecided(one),
  );
  const undecidedClusterMetric = undecided.findLast(({ metric }) => isClusterMetric(metric));
  const estimates = undecided.filter(({ metric }) => !isClusterMetric(metric)).map((one) => estimate(one, gate));
  return [
    ...steps.values(),
    ...(undecidedClusterMetric ? [moreRounds(undecidedClusterMetric)] : []),
    ...morePairs(estimates, gate),
  ];
}

function remedyFor({ metric, verdict, action, obstacle }: MetricResult, gate: Gate): Remedy | undefined {
  if (verdict === 'pass') return undefined;
  if (metric === 'candidate') return gate.verdict === 'fail' ? undefined : 'run-again';
  if (verdict === 'fail') return action === 'warn' ? 'look' : 'bisect';
  return action === 'warn' || gate.verdict === 'fail' ? undefined : obstacle;
}

function moreRounds({ pairs: rounds, profile }: MetricResult): NextStep {
  const neededS = budgetForRoundsS(rounds < MIN_ROUNDS ? MIN_ROUNDS : 2 * rounds);
  return { id: 'more-rounds', minutes: Math.ceil(Math.min(neededS, MAX_SUGGESTED_BUDGET_S) / 60), profile };
}

/** Suggests a time budget. One failed metric ends a gate, but a pass needs every metric to be decided. */
function morePairs(estimates: readonly Estimate[], gate: Gate): NextStep[] {
  const byTime = estimates.toSorted((a, b) => a.moreS - b.moreS);
  const feasible = byTime.filter(({ moreS }) => budgetS(moreS, gate) <= MAX_SUGGESTED_BUDGET_S);
  const deciding = feasible.find(({ isLikelyFail }) => isLikelyFail) ?? feasible.at(-1);
  const infeasible = deciding?.isLikelyFail ? [] : byTime.slice(feasible.length).map(({ metric }) => metric);
  const steps: NextStep[] = infeasible.length === 0 ? [] : [{ id: 'quieter', metrics: infeasible, profile: undefined }];
  if (deciding === undefined) return steps;
  const minutes = Math.ceil(budgetS(deciding.moreS, gate) / 60);
  return [...steps, { id: 'more-pairs', minutes, morePairs: deciding.morePairs, moreS: deciding.moreS }];
}

function hasRounds({ results }: Gate): boolean {
  return results.some(({ metric }) => isClusterMetric(metric));
}

function pairsDurationS(gate: Gate): number {
  const storedS = sum(gate.pairs ?? [], ({ durationS = NaN }) => durationS);
  return storedS || gate.durationS * (hasRounds(gate) ? BUDGET_S.pairs / DEFAULT_BUDGET_S : 1);
}

/**
 * Returns the `--time-budget` that gives the pairs `moreS` extra seconds. At the default budget and above, the cluster stage
 * takes its share.
 */
function budgetS(moreS: number, gate: Gate): number {
  const pairsS = BUDGET_RESERVE * (pairsDurationS(gate) + moreS);
  const getsRounds = hasRounds(gate) || 60 * Math.ceil(pairsS / 60) >= DEFAULT_BUDGET_S;
  return getsRounds ? DEFAULT_BUDGET_S * Math.max(1, pairsS / BUDGET_S.pairs) : pairsS;
}

/** Estimates the effort to reach the closer verdict, assuming that the change and the noise stay as measured. */
function estimate(result: MetricResult, gate: Gate): Estimate {
  const { metric, pairs, ratio = 1, noise = 0, smallestEffect = 0, margin = smallestEffect, worseIn = 0 } = result;
  const change = Math.log(metricOf(metric).better === 'lower' ? ratio : 1 / ratio);
  const pairsToClear = (distance: number, verdict: 'pass' | 'fail'): number => {
    if (distance <= 0) return Infinity;
    const pairsNeededAt = (count: number): number => ((zForPower(pairsAlpha(count)[verdict]) * noise) / distance) ** 2;
    // The significance level decays with the pair count, so a first estimate is needed to pick the level.
    return Math.max(
      MIN_PAIRS[verdict],
      pairsNeededAt(pairsNeededAt(pairs)) + (verdict === 'fail' ? SCREENING_PAIRS : 0),
    );
  };
  const toPass = worseIn > 1 ? Infinity : pairsToClear(Math.log1p(margin) - change, 'pass');
  const byOutliers = worseIn > 1 ? (pairs * OUTLIERS_TO_FAIL) / worseIn : Infinity;
  const toFail = Math.min(byOutliers, pairsToClear(change - Math.log1p(smallestEffect), 'fail'));
  const morePairs = Math.max(1, Math.ceil(Math.min(toPass, toFail)) - pairs);
  const last = gate.pairs?.findLast(({ candidate }) => metric in candidate);
  const pairS = last?.durationS ?? pairsDurationS(gate) / Math.max(1, pairs);
  return { metric, morePairs, moreS: morePairs * pairS, isLikelyFail: toFail < toPass && pairs > SCREENING_PAIRS };
}
