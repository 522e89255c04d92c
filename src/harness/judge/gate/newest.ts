/** Compares the latest run with earlier runs of the same workload. */
import { figureAt, worstVerdict, type Run, type Verdict } from '../../results/run/index.ts';
import { median } from '../../results/stats/index.ts';
import type { Ruling } from '../ruling.ts';
import type { ComparedRuns } from './compare.ts';
import { differences, isAlike, loadDifferences, MACHINE, type Difference } from './conditions.ts';
import { cpuUsAtSpeedOf, slowdownOf, speedNotes, type SpeedNote } from './machine-speed.ts';
import { newFaults, wrongAnswer, type RunFault } from './run-faults.ts';
import { CPU, detailsOf, MEMORY, P50, P99, RATE, standsOut, type RunFigure } from './run-figures.ts';
import { LEAST_EARLIER, presentLevel, spreadVerdicts, type SeriesMetric } from './spread.ts';

/** `isDelayed`: an overloaded load generator affected the metric. `isCorrected`: the earlier values were adjusted for host speed. */
type Nightly = RunFigure & SeriesMetric & { readonly isDelayed: boolean; readonly isCorrected: boolean };

export type NightReason = { readonly verdict: Verdict } & (
  | RunFault
  | Ruling<'short-history', { measured: number; needed: number }>
  | Ruling<'cut-short'>
  | Ruling<'overloaded' | 'unmeasured' | 'few-runs', { metric: Nightly }>
  | Ruling<'spread', { metric: Nightly; measured: number; doubt?: 'machine-speed' | 'hiccup' }>
);

export type NightNote = Difference | SpeedNote | Ruling<'other-machines'> | Ruling<'left-out', { count: number }>;

/** A pass must rule out a regression of one `step` in each of these metrics. */
const NIGHTLY = [CPU, P50, P99, RATE, MEMORY];

/** Assumed: a month of nightly runs. Older runs add more drift than information. */
const MOST_EARLIER = 30;

/** `history` may contain `newest` and later runs. With `isMachineChanged`, compares with the runs from the previous host. */
export function compareWithHistory(
  history: readonly Run[],
  newest: Run,
  isMachineChanged = false,
): ComparedRuns<NightReason, NightNote> {
  const before = history
    .filter(({ startedAt }) => startedAt < newest.startedAt)
    .sort((a, b) => a.startedAt.localeCompare(b.startedAt));
  const ofProfile = before.filter(({ profile }) => profile.name === newest.profile.name);
  const ofLoad = ofProfile.filter(
    (run) => !run.partial && run.target.kind === newest.target.kind && loadDifferences(run, newest).length === 0,
  );
  const elsewhere = ofLoad.findLast((run) => !isAlike(run, newest, MACHINE));
  const machine = isMachineChanged ? (elsewhere ?? newest) : newest;
  const earlier = ofLoad.filter((run) => isAlike(run, machine, MACHINE)).slice(-MOST_EARLIER);
  const notes: NightNote[] = elsewhere === undefined ? [] : differences([elsewhere, newest], MACHINE);
  if (elsewhere !== undefined && !isMachineChanged) notes.push({ id: 'other-machines' });
  if (ofLoad.length < ofProfile.length) notes.push({ id: 'left-out', count: ofProfile.length - ofLoad.length });
  notes.push(...speedNotes(earlier, [newest]));
  const reasons = [...wrongAnswer([newest]), ...judgeNewest(earlier, newest)];
  const verdict = worstVerdict(reasons.map((reason) => reason.verdict));
  return { verdict, baselines: earlier, candidates: [newest], reasons, notes };
}

function judgeNewest(earlier: readonly Run[], newest: Run): NightReason[] {
  if (earlier.length < LEAST_EARLIER) {
    return [{ id: 'short-history', verdict: 'inconclusive', measured: earlier.length, needed: LEAST_EARLIER }];
  }
  const faults = newFaults(earlier, [newest]);
  if (newest.partial) return [...faults, { id: 'cut-short', verdict: 'inconclusive' }];
  const measured = NIGHTLY.filter(({ path }) => [...earlier, newest].some((run) => figureAt(run, path)));
  const details = detailsOf(earlier).filter((one) => standsOut(one, earlier, [newest]));
  return [...faults, ...judgeFigures(measured, earlier, newest), ...judgeFigures(details, earlier, newest)];
}

/** A single latency spike can multiply a tail metric. Such runs are excluded from the variation, and do not fail on that metric alone. */
function isTail(path: string): boolean {
  return path.endsWith('.p99');
}

/** Returns the largest factor by which a slower host can change a metric. An open loop has a fixed rate, which is unaffected. */
function effectOf(slowdown: number, { path, isCorrected }: Nightly, run: Run): number {
  if (path === RATE.path) return run.profile.loop === 'closed' ? 1 / slowdown : 1;
  return path === MEMORY.path || isCorrected ? 1 : slowdown;
}

function overNights(figure: RunFigure, runs: readonly Run[], newest: Run): Nightly {
  const { path, step } = figure;
  // An overloaded generator distorts client-side metrics, but not those that the members report.
  const isDelayed = (run: Run): boolean => run.generator.saturated && !path.startsWith('server.');
  // If an open-loop run passed anyway, its metrics are only slightly pessimistic.
  const isDistorted = (run: Run): boolean =>
    isDelayed(run) && (run.verdict !== 'pass' || run.profile.loop === 'closed');
  const usable = (run: Run): number | undefined => (isDistorted(run) ? undefined : figureAt(run, path) || undefined);
  const corrected = figure === CPU ? cpuUsAtSpeedOf(newest, runs) : undefined;
  const level = presentLevel(corrected ?? runs.flatMap((run) => usable(run) ?? []), step);
  const earlier = isTail(path) ? level.filter((ms) => ms <= (1 + step) * median(level)) : level;
  return { ...figure, earlier, newest: usable(newest), isDelayed: isDelayed(newest), isCorrected: Boolean(corrected) };
}

function judgeFigures(figures: readonly RunFigure[], runs: readonly Run[], newest: Run): NightReason[] {
  const metrics = figures.map((figure) => overNights(figure, runs, newest));
  // The members of a running cluster are on other hosts.
  const slowdown = newest.target.kind === 'endpoints' ? 1 : slowdownOf(runs, [newest]);
  const atUsualSpeed = spreadVerdicts(
    metrics.map((one) => ({ ...one, newest: one.newest && one.newest / effectOf(slowdown, one, newest) })),
  );
  return spreadVerdicts(metrics).map((verdict, i) => {
    const metric = metrics[i]!;
    const undecided = { verdict: 'inconclusive', metric } as const;
    if (metric.isDelayed && verdict !== 'pass') return { id: 'overloaded', ...undecided };
    if (metric.newest === undefined) return { id: 'unmeasured', ...undecided };
    if (metric.earlier.length < LEAST_EARLIER) return { id: 'few-runs', ...undecided };
    const spread = { id: 'spread', ...undecided, measured: metric.newest } as const;
    if (verdict !== 'inconclusive' && verdict !== atUsualSpeed[i]) return { ...spread, doubt: 'machine-speed' };
    if (verdict === 'fail' && isTail(metric.path) && newest.verdict !== 'fail') return { ...spread, doubt: 'hiccup' };
    return { ...spread, verdict };
  });
}
