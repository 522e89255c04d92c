/** Compares pairs of stored runs: which metrics changed, and whether the change stands out from noise. */
import { metricAt, worstVerdict, type Run, type Verdict } from '../../../results/run/index.ts';
import { logRatios, ratioOf } from '../../../base/stats/index.ts';
import type { Ruling } from '../../../rules/ruling.ts';
import {
  differences,
  workloadDifferences,
  HOST_CONDITIONS,
  type Difference,
} from '../../../rules/regression/conditions.ts';
import { disturbanceNotes, type DisturbanceNote } from './disturbances.ts';
import { speedNotes, type SpeedNote } from './host-speed.ts';
import { newFaults, findConsistencyFailure, type RunFault } from './run-faults.ts';
import { CPU, listSecondaryMetrics, MEMORY, P50, P99, RATE, isWorthTesting, type RunMetric } from './run-figures.ts';
import {
  ERROR_RATES,
  judgeMetric,
  minPValue,
  judgeOutliers,
  type ErrorRates,
  type Excesses,
  type PairedMetric,
} from './regression-test.ts';

export type PairReason = { readonly verdict: Verdict } & (
  | RunFault
  | Difference
  | Ruling<'one-pair'>
  | Ruling<'saturated-runs' | 'partial-runs', { count: number; runs: number }>
  | Ruling<'few-pairs', { metric: PairedMetric; measured: number; needed: number }>
  | Ruling<'ratio', { metric: PairedMetric } & Partial<Excesses> & ReturnType<typeof ratioOf>>
  | Ruling<'error-rates', { pairs: number } & ErrorRates>
);

export type PairNote = Difference | SpeedNote | DisturbanceNote | Ruling<'machine-hint'>;

export interface ComparedRuns<Reason, Note> {
  readonly verdict: Verdict;
  readonly baselines: readonly Run[];
  readonly candidates: readonly Run[];
  readonly reasons: readonly Reason[];
  readonly notes: readonly Note[];
}

/**
 * The metrics and thresholds that a pass must meet. No threshold is below 5%, because results on hosted CI runners have a
 * coefficient of variation of 2.66%.
 */
const PRIMARY_METRICS = [
  { ...P50, step: 0.05 },
  { ...P99, step: 0.1 },
  { ...RATE, step: 0.05 },
];

/** With four pairs, one comparison in five could be a false alarm. */
const MIN_COMPARED_PAIRS = 5;

/** Compares `runs`, which alternate between baseline and candidate. With `isMachineChanged`, the two sides may be on different hosts. */
export function compareStored(runs: readonly Run[], isMachineChanged = false): ComparedRuns<PairReason, PairNote> {
  const baselines = runs.filter((_, i) => i % 2 === 0);
  const candidates = runs.filter((_, i) => i % 2 === 1);
  const pairs = baselines.length;
  const hosts = {
    overall: differences(runs, HOST_CONDITIONS),
    withinSides: [baselines, candidates].flatMap((side) => differences(side, HOST_CONDITIONS)),
  };
  const mismatches = [...findWorkloadMismatch(runs), ...(isMachineChanged ? hosts.withinSides : hosts.overall)];
  const isComparable = mismatches.length === 0;
  const errorRates = chooseErrorRates(pairs);
  const reasons: PairReason[] = [
    ...findConsistencyFailure(candidates),
    ...(isComparable ? judgePairs(baselines, candidates, errorRates) : mismatches),
  ];
  const verdict = worstVerdict(reasons.map((reason) => reason.verdict));
  if (isComparable && pairs >= MIN_COMPARED_PAIRS) reasons.push({ id: 'error-rates', verdict, pairs, ...errorRates });
  const notes = [
    ...hostChangeNotes(hosts, isMachineChanged),
    ...speedNotes(baselines, candidates),
    ...disturbanceNotes(baselines, candidates),
  ];
  return { verdict, baselines, candidates, reasons, notes };
}

/** Returns the differences of the earliest run whose workload is not that of the first. */
function findWorkloadMismatch(runs: readonly Run[]): Difference[] {
  return runs.map((run) => workloadDifferences(runs[0]!, run)).find((found) => found.length > 0) ?? [];
}

/** Returns the default error rates, or the closest ones at which this few pairs can still fail. */
function chooseErrorRates(pairs: number): ErrorRates {
  const reachable = PRIMARY_METRICS.length * minPValue(Math.max(pairs, MIN_COMPARED_PAIRS));
  return { ...ERROR_RATES, falseAlarms: Math.max(ERROR_RATES.falseAlarms, reachable) };
}

/** If each side ran on a host of its own, lists how the hosts differ, or hints that the change can be declared. */
function hostChangeNotes(
  { overall, withinSides }: Readonly<Record<'overall' | 'withinSides', Difference[]>>,
  isMachineChanged: boolean,
): PairNote[] {
  if (overall.length === 0 || withinSides.length > 0) return [];
  return isMachineChanged ? overall : [{ id: 'machine-hint' }];
}

function judgePairs(baselines: readonly Run[], candidates: readonly Run[], errorRates: ErrorRates): PairReason[] {
  const faults = newFaults(baselines, candidates);
  if (baselines.length === 1) return [...faults, { id: 'one-pair', verdict: 'inconclusive' }];
  const details = [CPU, MEMORY, ...listSecondaryMetrics(baselines, candidates)].filter((metric) =>
    isWorthTesting(metric, baselines, candidates),
  );
  const paired = ({ step, path, ...figure }: RunMetric): PairedMetric => ({
    ...figure,
    smallestEffect: step,
    margin: step,
    pairs: baselines.map((run, i) => ({ baseline: metricAt(run, path), candidate: metricAt(candidates[i]!, path) })),
  });
  return [
    ...faults,
    ...findUnusableRuns([...baselines, ...candidates]),
    ...judgeMetrics(PRIMARY_METRICS.map(paired), errorRates),
    // Test each secondary metric separately. With a multiple-testing correction, several regressions would mask each other.
    ...details.flatMap((metric) => judgeMetrics([paired(metric)], errorRates)),
  ];
}

function judgeMetrics(metrics: readonly PairedMetric[], errorRates: ErrorRates): PairReason[] {
  // Apply the Bonferroni correction to fails. A pass needs no correction, because every metric must pass.
  const alpha = { fail: errorRates.falseAlarms / metrics.length, pass: errorRates.missed };
  return metrics.map((metric) => {
    const measured = logRatios(metric.pairs).length;
    if (measured < MIN_COMPARED_PAIRS)
      return { id: 'few-pairs', verdict: 'inconclusive', metric, measured, needed: MIN_COMPARED_PAIRS };
    const verdict = judgeMetric(metric, alpha);
    return {
      id: 'ratio',
      verdict,
      metric,
      ...ratioOf(metric.pairs),
      ...(verdict !== 'pass' && judgeOutliers(metric).intermittent),
    };
  });
}

/** Reports runs whose metrics do not reflect the target: incomplete runs, and runs limited by the load generator. */
function findUnusableRuns(runs: readonly Run[]): PairReason[] {
  const counts = [
    { id: 'saturated-runs', count: runs.filter((run) => run.generator.saturated).length },
    { id: 'partial-runs', count: runs.filter((run) => run.partial).length },
  ] as const;
  return counts.flatMap((tally) => (tally.count > 0 ? { ...tally, verdict: 'inconclusive', runs: runs.length } : []));
}
