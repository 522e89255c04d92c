/** Compares the latest run with earlier runs of the same workload. */
import { metricAt, worstVerdict, type Run, type Verdict } from '../../../results/run/index.ts';
import { median } from '../../../base/stats/index.ts';
import type { Ruling } from '../../../rules/ruling.ts';
import type { ComparedRuns } from './compare.ts';
import {
  differences,
  haveSameConditions,
  workloadDifferences,
  HOST_CONDITIONS,
  type Difference,
} from '../../../rules/regression/conditions.ts';
import { disturbanceNotes, type DisturbanceNote } from './disturbances.ts';
import { speedAdjustedCpuUs, hostSlowdown, speedNotes, type SpeedNote } from './host-speed.ts';
import { newFaults, findConsistencyFailure, type RunFault } from './run-faults.ts';
import { CPU, listSecondaryMetrics, MEMORY, P50, P99, RATE, isWorthTesting, type RunMetric } from './run-figures.ts';
import {
  MIN_EARLIER_RUNS,
  valuesSinceLastChange,
  judgeAgainstHistory,
  type SeriesMetric,
} from './prediction-interval.ts';

/** `isDelayed`: an overloaded load generator affected the metric. `isCorrected`: the earlier values were adjusted for host speed. */
type NightlyMetric = RunMetric & SeriesMetric & { readonly isDelayed: boolean; readonly isCorrected: boolean };

export type NightReason = { readonly verdict: Verdict } & (
  | RunFault
  | Ruling<'short-history', { measured: number; needed: number }>
  | Ruling<'cut-short'>
  | Ruling<'overloaded' | 'unmeasured' | 'few-runs', { metric: NightlyMetric }>
  | Ruling<'spread', { metric: NightlyMetric; measured: number; doubt?: 'machine-speed' | 'hiccup' }>
);

export type NightNote =
  Difference | SpeedNote | DisturbanceNote | Ruling<'other-machines'> | Ruling<'left-out', { count: number }>;

/** A pass must rule out a regression of one `step` in each of these metrics. */
const NIGHTLY_METRICS = [CPU, P50, P99, RATE, MEMORY];

/** Assumed: a month of nightly runs. Older runs add more drift than information. */
const MAX_EARLIER_RUNS = 30;

/** `history` may contain `newest` and later runs. With `isMachineChanged`, compares with the runs from the previous host. */
export function compareWithHistory(
  history: readonly Run[],
  newest: Run,
  isMachineChanged = false,
): ComparedRuns<NightReason, NightNote> {
  const before = history
    .filter(({ startedAt }) => startedAt < newest.startedAt)
    .sort((a, b) => a.startedAt.localeCompare(b.startedAt));
  const sameProfile = before.filter(({ profile }) => profile.name === newest.profile.name);
  const sameWorkload = sameProfile.filter(
    (run) => !run.partial && run.target.kind === newest.target.kind && workloadDifferences(run, newest).length === 0,
  );
  const otherHostRun = sameWorkload.findLast((run) => !haveSameConditions(run, newest, HOST_CONDITIONS));
  const machine = isMachineChanged ? (otherHostRun ?? newest) : newest;
  const earlier = sameWorkload
    .filter((run) => haveSameConditions(run, machine, HOST_CONDITIONS))
    .slice(-MAX_EARLIER_RUNS);
  const notes: NightNote[] = otherHostRun === undefined ? [] : differences([otherHostRun, newest], HOST_CONDITIONS);
  if (otherHostRun !== undefined && !isMachineChanged) notes.push({ id: 'other-machines' });
  if (sameWorkload.length < sameProfile.length)
    notes.push({ id: 'left-out', count: sameProfile.length - sameWorkload.length });
  notes.push(...speedNotes(earlier, [newest]), ...disturbanceNotes(earlier, [newest]));
  const reasons = [...findConsistencyFailure([newest]), ...judgeNewest(earlier, newest)];
  const verdict = worstVerdict(reasons.map((reason) => reason.verdict));
  return { verdict, baselines: earlier, candidates: [newest], reasons, notes };
}

function judgeNewest(earlier: readonly Run[], newest: Run): NightReason[] {
  if (earlier.length < MIN_EARLIER_RUNS) {
    return [{ id: 'short-history', verdict: 'inconclusive', measured: earlier.length, needed: MIN_EARLIER_RUNS }];
  }
  const faults = newFaults(earlier, [newest]);
  if (newest.partial) return [...faults, { id: 'cut-short', verdict: 'inconclusive' }];
  const measured = NIGHTLY_METRICS.filter(({ path }) => [...earlier, newest].some((run) => metricAt(run, path)));
  const details = listSecondaryMetrics(earlier, [newest]).filter((metric) => isWorthTesting(metric, earlier, [newest]));
  return [...faults, ...judgeMetrics(measured, earlier, newest), ...judgeMetrics(details, earlier, newest)];
}

/** A single latency spike can multiply a tail metric. Such runs are excluded from the variation, and do not fail on that metric alone. */
function isTail(path: string): boolean {
  return path.endsWith('.p99');
}

/** Returns the largest factor by which a slower host can change a metric. An open loop has a fixed rate, which is unaffected. */
function slowdownFactor(slowdown: number, { path, isCorrected }: NightlyMetric, run: Run): number {
  if (path === RATE.path) return run.profile.loop === 'closed' ? 1 / slowdown : 1;
  return path === MEMORY.path || isCorrected ? 1 : slowdown;
}

function buildNightlyMetric(figure: RunMetric, runs: readonly Run[], newest: Run): NightlyMetric {
  const { path, step } = figure;
  // An overloaded generator distorts client-side metrics, but not those that the members report.
  const isDelayed = (run: Run): boolean => run.generator.saturated && !path.startsWith('server.');
  // If an open-loop run passed anyway, its metrics are only slightly pessimistic.
  const isDistorted = (run: Run): boolean =>
    isDelayed(run) && (run.verdict !== 'pass' || run.profile.loop === 'closed');
  const usable = (run: Run): number | undefined => (isDistorted(run) ? undefined : metricAt(run, path) || undefined);
  const corrected = figure === CPU ? speedAdjustedCpuUs(newest, runs) : undefined;
  const level = valuesSinceLastChange(corrected ?? runs.flatMap((run) => usable(run) ?? []), step);
  const earlier = isTail(path) ? level.filter((ms) => ms <= (1 + step) * median(level)) : level;
  return { ...figure, earlier, newest: usable(newest), isDelayed: isDelayed(newest), isCorrected: Boolean(corrected) };
}

function judgeMetrics(figures: readonly RunMetric[], runs: readonly Run[], newest: Run): NightReason[] {
  const metrics = figures.map((figure) => buildNightlyMetric(figure, runs, newest));
  // The members of a running cluster are on other hosts.
  const slowdown = newest.target.kind === 'endpoints' ? 1 : hostSlowdown(runs, [newest]);
  const atUsualSpeed = judgeAgainstHistory(
    metrics.map((metric) => ({
      ...metric,
      newest: metric.newest && metric.newest / slowdownFactor(slowdown, metric, newest),
    })),
  );
  return judgeAgainstHistory(metrics).map((verdict, i) => {
    const metric = metrics[i]!;
    const undecided = { verdict: 'inconclusive', metric } as const;
    if (metric.isDelayed && verdict !== 'pass') return { id: 'overloaded', ...undecided };
    if (metric.newest === undefined) return { id: 'unmeasured', ...undecided };
    if (metric.earlier.length < MIN_EARLIER_RUNS) return { id: 'few-runs', ...undecided };
    const spread = { id: 'spread', ...undecided, measured: metric.newest } as const;
    if (verdict !== 'inconclusive' && verdict !== atUsualSpeed[i]) return { ...spread, doubt: 'machine-speed' };
    if (verdict === 'fail' && isTail(metric.path) && newest.verdict !== 'fail') return { ...spread, doubt: 'hiccup' };
    return { ...spread, verdict };
  });
}
