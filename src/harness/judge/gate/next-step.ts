/** What to do about the metrics of a gate. */
import { shellWord } from '../../../common/base/shell.ts';
import { countOf, type Verdict } from '../../results/run/index.ts';
import type { MetricResult } from '../../results/gate.ts';

/** A longer gate than this is no advice. */
const LONGEST_ADVISED_S = 2 * 3_600;

interface Gate {
  readonly verdict: Verdict;
  readonly durationS: number;
  readonly results: readonly MetricResult[];
}

const BUDGETS_MINUTES = [5, 10, 20, 30, 60, 120];

/** Each step once. One longer gate measures all metrics, so only the longest is asked for. */
export function nextSteps(gate: Gate): string[] {
  const steps = gate.results.map((result) => ({ metric: result.metric, step: nextStep(result, gate) }));
  const neededS = Math.max(0, ...steps.map(({ step }) => (typeof step === 'number' ? step : 0)));
  const minutes = BUDGETS_MINUTES.find((each) => each * 60 >= neededS) ?? BUDGETS_MINUTES.at(-1)!;
  const texts = new Set(steps.flatMap(({ step }) => (typeof step === 'string' && step !== '' ? step : [])));
  const withKeys = [...texts].map((text) => {
    const keys = steps.filter(({ step }) => step === text).map(({ metric }) => metric);
    return `${text} (for ${keys.length > MOST_KEYS ? countOf(keys.length, 'metric') : keys.join(', ')})`;
  });
  return [...withKeys, ...(neededS > 0 ? [`Measure longer: --time-budget ${minutes}m`] : [])];
}

const MOST_KEYS = 4;

/** A number is the seconds that a gate needs to decide it. Empty if there is nothing to do. */
function nextStep(
  { metric, verdict, action, profile, couldHaveSeen, smallestEffect, obstacle }: MetricResult,
  document: Gate,
): string | number {
  if (verdict === 'pass') return '';
  if (metric === 'candidate') return document.verdict === 'fail' ? '' : 'Run the gate again';
  if (verdict === 'fail') {
    if (action === 'warn') return 'Look at it: this metric only warns';
    const only = profile === undefined ? '' : `--profile ${shellWord(profile)} `;
    return `To find the commit, let git bisect run this gate with ${only}--bisect`;
  }
  // After a failure, more time for the other metrics would change nothing.
  if (action === 'warn' || document.verdict === 'fail') return '';
  if (obstacle === 'generator') return 'Use a machine with more CPUs, or set action: warn in --rules';
  if (obstacle === 'one-sided') return 'Set up both sides alike, or set action: off in --rules';
  const { durationS } = document;
  if (couldHaveSeen === undefined) return 4 * durationS;
  // The interval shrinks with the square root of the time. With twice the smallest effect in sight, equal builds pass.
  const excess = Math.log1p(couldHaveSeen) - Math.log1p(smallestEffect!);
  const neededS = durationS * (excess / Math.log1p(smallestEffect!)) ** 2;
  if (neededS > LONGEST_ADVISED_S) return 'Use a quieter machine, or raise smallestEffect in the rules';
  return Math.max(neededS, 2 * durationS);
}
