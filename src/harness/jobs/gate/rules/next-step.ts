/** Chooses the next steps to suggest after a gate. */
import type { GateDocument, MetricResult } from '../../../results/gate.ts';
import type { Ruling } from '../../../rules/ruling.ts';
import { isUndecided } from './decide.ts';
import { DEFAULT_BUDGET_S } from './rounds.ts';
import { needsUpgradeRules, UPGRADE_PRESET, type UpgradeEvidence } from './upgrade.ts';

/** Longer time budgets are too impractical to suggest. */
const MAX_SUGGESTED_BUDGET_S = 2 * 3_600;

type Gate = UpgradeEvidence &
  Pick<GateDocument, 'verdict' | 'budgetS' | 'partial' | 'results' | 'narrower' | 'command'>;
type Remedy = 'run-again' | 'look' | 'bisect' | 'generator' | 'one-sided' | 'quieter';

/** `rules` is the preset that the next gate should add. */
type Rerun = { readonly rules?: string };

export type NextStep =
  | Ruling<Remedy, { metrics: string[]; profile: string | undefined }>
  | Ruling<'more-time', Rerun & { minutes: number }>
  | Ruling<'narrower', Rerun & NonNullable<Gate['narrower']> & { command: string }>;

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
    (result) => gate.verdict !== 'fail' && result.metric !== 'candidate' && isUndecided(result),
  );
  // An interrupted gate did not use up its time.
  if (undecided.length === 0 || gate.partial) return [...steps.values()];
  const rerun = needsUpgradeRules(gate) ? { rules: UPGRADE_PRESET } : {};
  const narrower: NextStep[] = gate.narrower
    ? [{ id: 'narrower', ...gate.narrower, command: gate.command, ...rerun }]
    : [];
  return [...steps.values(), moreTime(gate, undecided, rerun), ...narrower];
}

function remedyFor({ metric, verdict, action, obstacle, configuration }: MetricResult, gate: Gate): Remedy | undefined {
  if (verdict === 'pass' || configuration !== undefined) return undefined;
  if (gate.verdict === 'fail')
    return verdict === 'fail' && action === 'fail' && metric !== 'candidate' ? 'bisect' : undefined;
  if (metric === 'candidate') return 'run-again';
  if (action === 'warn') return verdict === 'fail' ? 'look' : undefined;
  return obstacle;
}

/** Suggests twice the time budget, and at least the default. */
function moreTime({ budgetS }: Gate, undecided: readonly MetricResult[], rerun: Rerun): NextStep {
  const neededS = Math.max(DEFAULT_BUDGET_S, 2 * budgetS);
  return neededS > MAX_SUGGESTED_BUDGET_S
    ? { id: 'quieter', metrics: undecided.map(({ metric }) => metric), profile: undefined }
    : { id: 'more-time', minutes: Math.ceil(neededS / 60), ...rerun };
}
