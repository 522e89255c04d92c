/** What to do about the metrics of a gate. */
import type { GateDocument, MetricResult } from '../../results/gate.ts';
import type { Ruling } from '../ruling.ts';
import { neededErrors, PAIRS_ALPHA, SCREENING_PAIRS } from './decide.ts';
import { isOfStage, metricOf } from './metrics.ts';
import { BUDGET_S, budgetOfRoundsS, DEFAULT_BUDGET_S, LEAST_ROUNDS } from './rounds.ts';

/** A longer gate than this is no advice. */
const LONGEST_ADVISED_S = 2 * 3_600;

type Gate = Pick<GateDocument, 'verdict' | 'durationS' | 'results'>;
type Remedy = 'run-again' | 'look' | 'bisect' | 'generator' | 'one-sided' | 'quieter';

export type NextStep =
  | Ruling<Remedy, { metrics: string[]; profile: string | undefined }>
  | Ruling<'longer', { minutes: number; profile?: string | undefined }>;

const BUDGETS_MINUTES = [5, 10, 20, 30, 60, 120];

/** Each step once. One longer gate measures all pairs, and one all rounds, so only the longest of each is asked for. */
export function nextSteps(gate: Gate): NextStep[] {
  const steps = new Map<string, NextStep & { id: Remedy }>();
  const longer: NextStep[] = [];
  let neededS = 0;
  for (const result of gate.results) {
    const id = remedyOrSeconds(result, gate);
    if (typeof id === 'number') neededS = Math.max(neededS, id);
    else if (id === 'more-rounds') longer[0] = moreRounds(result);
    else if (id !== undefined) {
      const profile = id === 'bisect' ? result.profile : undefined;
      const key = `${id} ${profile}`;
      steps.set(key, { id, profile, metrics: [...(steps.get(key)?.metrics ?? []), result.metric] });
    }
  }
  const minutes = BUDGETS_MINUTES.find((each) => each * 60 >= neededS) ?? BUDGETS_MINUTES.at(-1)!;
  if (neededS > 0) longer.push({ id: 'longer', minutes });
  return [...steps.values(), ...longer];
}

function moreRounds({ pairs: rounds, profile }: MetricResult): NextStep {
  const neededS = budgetOfRoundsS(rounds < LEAST_ROUNDS ? LEAST_ROUNDS : 2 * rounds);
  return { id: 'longer', minutes: Math.ceil(Math.min(neededS, LONGEST_ADVISED_S) / 60), profile };
}

/** A number is the seconds that a gate needs to decide it. Undefined if there is nothing to do. */
function remedyOrSeconds(
  result: MetricResult,
  { verdict: whole, durationS, results }: Gate,
): Remedy | 'more-rounds' | number | undefined {
  const { metric, verdict, action, pairs, obstacle } = result;
  if (verdict === 'pass') return undefined;
  if (metric === 'candidate') return whole === 'fail' ? undefined : 'run-again';
  if (verdict === 'fail') return action === 'warn' ? 'look' : 'bisect';
  // After a failure, more time for the other metrics would change nothing.
  if (action === 'warn' || whole === 'fail') return undefined;
  if (obstacle !== undefined) return obstacle;
  if (isOfStage(metric)) return 'more-rounds';
  const scaledS = durationS * Math.max(2, neededPairs(result) / Math.max(1, pairs));
  // From the default budget on, the rounds take their part of it.
  const gainsRounds = scaledS > BUDGET_S.pairs && !results.some((one) => isOfStage(one.metric));
  const neededS = gainsRounds ? (scaledS * DEFAULT_BUDGET_S) / BUDGET_S.pairs : scaledS;
  return neededS > LONGEST_ADVISED_S ? 'quieter' : neededS;
}

/** For the nearer of both verdicts, if the change and its noise stay as they were measured. */
function neededPairs({
  metric,
  ratio = 1,
  noise = 0,
  smallestEffect = 0,
  margin = smallestEffect,
}: MetricResult): number {
  const change = Math.log(metricOf(metric).better === 'lower' ? ratio : 1 / ratio);
  const pairsToClear = (distance: number, alpha: number): number =>
    distance <= 0 ? Infinity : Math.max(-Math.log2(alpha), ((neededErrors(alpha) * noise) / distance) ** 2);
  const toPass = pairsToClear(Math.log1p(margin) - change, PAIRS_ALPHA.pass);
  const toFail = SCREENING_PAIRS + pairsToClear(change - Math.log1p(smallestEffect), PAIRS_ALPHA.fail);
  return Math.ceil(Math.min(toPass, toFail));
}
