/** Stored Runs side by side: which figures changed, and whether that can be told from noise. */
import { UsageError } from '../../../common/base/errors.ts';
import {
  countOf,
  figureAt,
  formatInstant,
  formatShare,
  targetText,
  worstVerdict,
  type Run,
} from '../../results/run/index.ts';
import { logRatios, ratioOf } from '../../results/stats/index.ts';
import { differences, loadDifferences, MACHINE, MACHINE_HINT } from './conditions.ts';
import type { Comparison, Reason } from '../../results/gate.ts';
import { speedNotes } from './machine-speed.ts';
import { newFaults, wrongAnswer } from './run-faults.ts';
import { comparedFigures, CPU, detailsOf, MEMORY, P50, P99, RATE, standsOut, type RunFigure } from './run-figures.ts';
import {
  ERROR_RATES,
  leastFalseAlarms,
  worseText,
  worseVerdicts,
  type ErrorRates,
  type PairedMetric,
} from './worse.ts';

/** A pass rules out these changes. None is below 5 %, because results on hosted CI runners vary by 2.66 % (coefficient of variation). */
const DECIDING = [
  { ...P50, step: 0.05 },
  { ...P99, step: 0.1 },
  { ...RATE, step: 0.05 },
];

/** With four pairs, one comparison in five could be a false alarm. */
const LEAST_PAIRS = 5;

/** `runs`: baseline, candidate, baseline, candidate and so on. `isMachineChanged`: each side may have its own machine. */
export function compareStored(runs: readonly Run[], isMachineChanged = false): Comparison {
  if (runs.length < 2 || runs.length % 2 === 1) {
    throw new UsageError('compare needs pairs of runs, BASELINE CANDIDATE...: to show any number, use etcdmark report');
  }
  const [baselines, candidates] = [runs.filter((_, i) => i % 2 === 0), runs.filter((_, i) => i % 2 === 1)];
  const pairCount = baselines.length;
  const machines = differences(runs, MACHINE);
  const withinSides = [baselines, candidates].flatMap((side) => differences(side, MACHINE));
  const loads = runs.map((run) => loadDifferences(runs[0]!, run)).find((found) => found.length > 0) ?? [];
  const unlike = [...loads, ...(isMachineChanged ? withinSides : machines)];
  // The rates of a gate, or the nearest with which so few pairs can fail.
  const reachable = leastFalseAlarms(Math.max(pairCount, LEAST_PAIRS), DECIDING.length);
  const errorRates = { ...ERROR_RATES, falseAlarms: Math.max(ERROR_RATES.falseAlarms, reachable) };
  const reasons = [
    ...wrongAnswer(candidates),
    ...(unlike.length > 0 ? unlike.map(undecided) : judgePairs(baselines, candidates, errorRates)),
  ];
  const verdict = worstVerdict(reasons.map((reason) => reason.verdict));
  const isJudged = unlike.length === 0 && pairCount >= LEAST_PAIRS;
  if (isJudged) reasons.push({ verdict, text: errorRatesText(pairCount, errorRates) });
  const changed = machines.length > 0 && withinSides.length === 0 ? (isMachineChanged ? machines : [MACHINE_HINT]) : [];
  const notes = [...changed, ...speedNotes(baselines, candidates)];
  return {
    schemaVersion: 1,
    kind: 'comparison',
    verdict,
    baseline: runText(baselines[0]!),
    candidate: runText(candidates[0]!),
    figures: comparedFigures(baselines, candidates),
    reasons,
    ...(notes.length > 0 && { notes }),
    ...(isJudged ? { errorRates } : {}),
  };
}

const ONE_PAIR =
  'One pair of runs cannot show whether a difference is noise. Name at least five pairs, or use etcdmark gate.';

export function undecided(text: string): Reason {
  return { verdict: 'inconclusive', text };
}

function judgePairs(baselines: readonly Run[], candidates: readonly Run[], errorRates: ErrorRates): Reason[] {
  const faults = newFaults(baselines, candidates);
  if (baselines.length === 1) return [...faults, undecided(ONE_PAIR)];
  const details = [CPU, MEMORY, ...detailsOf(baselines)].filter((one) => standsOut(one, baselines, candidates));
  const paired = ({ step, path, ...figure }: RunFigure): PairedMetric => ({
    ...figure,
    smallestEffect: step,
    pairs: baselines.map((run, i) => ({ baseline: figureAt(run, path), candidate: figureAt(candidates[i]!, path) })),
  });
  return [
    ...faults,
    ...unusable([...baselines, ...candidates]),
    ...judgeFigures(DECIDING.map(paired), errorRates),
    // Each alone: corrected for their number, several bad ones would excuse each other.
    ...details.flatMap((one) => judgeFigures([paired(one)], errorRates)),
  ];
}

function judgeFigures(metrics: readonly PairedMetric[], errorRates: ErrorRates): Reason[] {
  return worseVerdicts(metrics, errorRates).map((verdict, i) => {
    const metric = metrics[i]!;
    const count = logRatios(metric.pairs).length;
    if (count >= LEAST_PAIRS) {
      const change = { name: metric.name, ratio: ratioOf(metric.pairs).ratio };
      return { verdict, text: worseText(metric, verdict, 'inconclusive: measure more pairs'), change };
    }
    return undecided(
      `${metric.name}: measured in ${countOf(count, 'pair')}; at least ${LEAST_PAIRS} pairs are needed.`,
    );
  });
}

function errorRatesText(pairCount: number, { falseAlarms, missed }: ErrorRates): string {
  return `With ${pairCount} pairs, the error rate is at most ${formatShare(falseAlarms)} for a false alarm and ${formatShare(missed)} for a false pass in response times and rate.`;
}

/** Runs whose figures do not show the target. */
function unusable(runs: readonly Run[]): Reason[] {
  return [
    { count: runs.filter((run) => run.generator.saturated).length, what: 'had the load generator as bottleneck' },
    { count: runs.filter((run) => run.partial).length, what: 'were cut short' },
  ].flatMap(({ count, what }) => (count === 0 ? [] : undecided(`${count} of ${runs.length} runs ${what}.`)));
}

export function runText(run: Run): string {
  return `${run.profile.name} on ${targetText(run)}, ${formatInstant(run.startedAt)}`;
}
