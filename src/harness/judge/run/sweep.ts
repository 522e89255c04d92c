/** Finds the sweeps among runs, and judges them. Saturation is what a sweep is for, so it fails no sweep. */
import { parseAnyQuantity } from '../../../common/base/units.ts';
import type { SweepPoint } from '../../results/documents.ts';
import { type Conditions, nameByDifferences, parameterKey, runConditions } from '../../results/run/conditions.ts';
import { firstResponseLimit, listViolations, volumeFaultCode, worstVerdict } from '../../results/run/index.ts';
import type { Run, Threshold, Verdict } from '../../results/run/index.ts';
import { cpuShortage, originOf } from '../cpu-waits.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { thresholdRulings } from './reasons.ts';
import { runWaits } from './timeline.ts';

export interface Point extends SweepPoint {
  readonly run: Run;
}

/** Runs that differ only in one parameter. */
export interface Sweep {
  readonly parameter: string;
  /** What the points have in common. */
  readonly conditions: Conditions;
  /** In ascending order of their values. */
  readonly points: readonly [Point, ...Point[]];
  /** The values of --sweep that have no run. */
  readonly notMeasured: readonly string[];
}

/** Splits the runs into sweeps of one parameter, oldest first. Undefined if a run is not part of one, or repeats a point. */
export function findSweeps(runs: readonly Run[]): Sweep[] | undefined {
  const parameter = findSweptParameter(runs);
  if (parameter === undefined) return undefined;
  const sorted = runs.toSorted((a, b) => a.startedAt.localeCompare(b.startedAt));
  const shared = sorted.map((run): Conditions => ({ ...runConditions(run), [parameterKey(parameter)]: undefined }));
  const keys = nameByDifferences(shared).map((name, i) => sorted[i]!.sweep?.startedAt ?? name);
  const groups = [...new Set(keys)].map((key) => sorted.filter((_, i) => keys[i] === key));
  const isSweep = (group: readonly Run[]): boolean =>
    countValues(group, parameter) === group.length && (group.length > 1 || group[0]!.sweep !== undefined);
  if (!groups.every(isSweep)) return undefined;
  return groups.map((group) => {
    const points = group.map((run) => toPoint(run, parameter)).sort((a, b) => a.amount - b.amount);
    return {
      parameter,
      conditions: shared[sorted.indexOf(group[0]!)]!,
      points: [points[0]!, ...points.slice(1)],
      notMeasured: (group[0]!.sweep?.values ?? []).filter((value) => !points.some((point) => point.value === value)),
    };
  });
}

/** The parameter of --sweep, or else the numeric parameter with the most values. Every run must set it. */
function findSweptParameter(runs: readonly Run[]): string | undefined {
  const named = runs.flatMap(({ sweep }) => sweep?.parameter ?? []);
  const candidates = named.length > 0 ? [...new Set(named)] : Object.keys(runs[0]?.cluster?.parameters ?? {});
  if (named.length > 0 && candidates.length > 1) return undefined;
  return candidates
    .filter((name) => runs.every((run) => amountOf(run, name) !== undefined))
    .sort((a, b) => countValues(runs, b) - countValues(runs, a))[0];
}

function amountOf({ cluster }: Run, parameter: string): number | undefined {
  const value = cluster?.parameters?.[parameter];
  return typeof value === 'string' ? parseAnyQuantity(value) : undefined;
}

function countValues(runs: readonly Run[], parameter: string): number {
  return new Set(runs.map((run) => amountOf(run, parameter))).size;
}

function toPoint(run: Run, parameter: string): Point {
  const { total, server } = run;
  const slo = judgeSlo(run);
  return {
    run,
    value: run.cluster!.parameters![parameter]!,
    amount: amountOf(run, parameter)!,
    ratePerS: total.ratePerS,
    p50Ms: total.responseMs.p50,
    p99Ms: total.responseMs.p99,
    errors: total.errors,
    walFsyncP99Ms: server.walFsyncMs.p99,
    isComplete: !run.partial && isValid(run),
    slo,
    limitedBy: findOwnLimit(run, slo),
  };
}

/** Nothing is known about a target that completed no request, or whose volume failed. */
function isValid(run: Run): boolean {
  return run.total.completed > 0 && volumeFaultCode(run) === undefined;
}

export function hasLostData({ audit }: Run): boolean {
  return audit !== undefined && listViolations(audit).length > 0;
}

/** The thresholds from --slo. */
export function givenThresholds({ profile }: Run): Threshold[] {
  return (profile.thresholds ?? []).filter(({ source }) => source?.startsWith('--slo '));
}

/** A point meets the SLO if it meets every threshold, including those on errors. Undefined without an SLO. */
function judgeSlo(run: Run): Verdict | undefined {
  if (givenThresholds(run).length === 0 && firstResponseLimit(run.profile.thresholds) === undefined) return undefined;
  if (hasLostData(run)) return 'fail';
  if (!isValid(run)) return 'inconclusive';
  const isAsMeasured = run.facts?.onlyThresholds === true;
  return worstVerdict(
    thresholdRulings(run).flatMap((ruling) => {
      if (!isAsMeasured || ruling.id !== 'limit') return ruling.verdict;
      if (!run.profile.thresholds?.includes(ruling.threshold)) return [];
      return ruling.confounder ? 'fail' : ruling.verdict;
    }),
  );
}

/** What limited the point, other than the target. A member's own CPU limit or single thread is part of the target. */
function findOwnLimit(run: Run, slo: Verdict | undefined): SweepPoint['limitedBy'] {
  if ((slo ?? 'pass') === 'pass' && hasDeliveredRate(run)) return undefined;
  if (isLimitedByHostCpu(run, slo)) return 'cpu';
  return run.generator.saturated ? 'generator' : undefined;
}

/** False for a workload without a rate. */
function hasDeliveredRate({ schedule, profile, total }: Run): boolean {
  const plannedPerS = schedule?.plannedPerS ?? profile.ratePerS ?? 0;
  return plannedPerS > 0 && total.ratePerS >= DEFAULT_THRESHOLDS.minCompletedShare.value * plannedPerS;
}

/** A small shortage can raise a p99, but does not limit throughput. */
function isLimitedByHostCpu(run: Run, slo: Verdict | undefined): boolean {
  const shortage = cpuShortage(runWaits(run));
  if (shortage === undefined || (originOf(shortage) !== 'host' && shortage.id !== 'crowded')) return false;
  if (100 * shortage.share >= DEFAULT_THRESHOLDS.cpuDenied.value) return true;
  return (
    slo === 'inconclusive' && thresholdRulings(run).some((ruling) => ruling.id === 'limit' && ruling.doubt === 'cpu')
  );
}

/** The complete point with the highest throughput. */
export function findPeak(points: readonly Point[]): Point | undefined {
  return points.filter(({ isComplete }) => isComplete).sort((a, b) => b.ratePerS - a.ratePerS)[0];
}

/** Source: assumed; a smaller gain between two single runs may be noise. */
const RISING_FACTOR = 1.1;

/** True if throughput peaked at the last complete point and was still rising, so that the real peak may be higher. */
export function isStillRising(points: readonly Point[]): boolean {
  const [last, before] = points.filter(({ isComplete }) => isComplete).reverse();
  return before !== undefined && last === findPeak(points) && last!.ratePerS > RISING_FACTOR * before.ratePerS;
}

export interface SweepRuling {
  readonly verdict: Verdict;
  readonly reason: 'audit' | 'partial' | 'slo' | 'ok';
}

/** The worst ruling of the sweeps. A profile's own latency threshold is reported, but only --slo decides. */
export function judgeSweeps(sweeps: readonly Sweep[]): SweepRuling {
  if (sweeps.some(({ points }) => points.some(({ run }) => hasLostData(run))))
    return { verdict: 'fail', reason: 'audit' };
  if (sweeps.some(({ points, notMeasured }) => notMeasured.length > 0 || points.some((point) => !point.isComplete)))
    return { verdict: 'inconclusive', reason: 'partial' };
  const missed = sweeps.filter(
    ({ points }) => givenThresholds(points[0].run).length > 0 && !points.some(({ slo }) => slo === 'pass'),
  );
  if (missed.length === 0) return { verdict: 'pass', reason: 'ok' };
  const isCertain = missed.some(({ points }) => points.every(({ slo }) => slo === 'fail'));
  return { verdict: isCertain ? 'fail' : 'inconclusive', reason: 'slo' };
}
