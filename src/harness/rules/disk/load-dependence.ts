/** Decides whether a probe's finding depends on its load. Only then can a lighter load pass on the same disk. */
import { type Check, type Probe, type ProbeKnee } from '../../results/run/index.ts';
import type { SlowStep } from '../../results/run/knee.ts';
import { sum } from '../../base/stats/index.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { slowWakeUpMs } from './cause.ts';
import { lacksSamples } from './checks.ts';
import { isHostCheck } from './host.ts';
import { isStall, stallLimitMs } from './stalls.ts';
import { findBlockingCheck, longestProbedMs } from './stored.ts';

/**
 * A step's duration over the time that its size explains. Assumed: the WAL takes at most 60% of a saturated disk, and twice that
 * slowdown is no queue.
 */
const [MAX_QUEUE_RATIO, MIN_STALL_RATIO] = [2.5, 5];

/** The remedy for a failure that looks like a limit of the disk, but that no second trial confirmed. */
export const REPEAT_SEARCH = 'repeat-search';

export interface Fault {
  readonly id: NonNullable<ProbeKnee['fault']>;
  readonly check: Check;
}

export interface LoadFindings {
  /** A finding that no lighter load avoids. */
  readonly fault?: Fault;
  /** The length of a stall that only another measurement can attribute to the load or to the disk. */
  readonly unclearStallMs?: number;
}

/** `isDecisive` means that the probe's percentiles apply to the user's load. Those of a shorter or heavier trial do not. */
export function judgeLoadDependence(probe: Probe, isDecisive: boolean): LoadFindings {
  const checks = probe.checks.filter((check) => !isHostCheck(check));
  const missed = checks.filter(({ verdict }) => verdict !== 'pass');
  const unsafe = missed.find(({ id }) => id === 'safety');
  if (unsafe) return { fault: { id: 'durability', check: unsafe } };

  const stalled = missed.filter((check) => isCausedByStalls(probe, check, MAX_QUEUE_RATIO));
  const certain = stalled.find(
    (check) =>
      check.verdict === 'fail' &&
      (isDecisive || check.id === 'stall') &&
      isCausedByStalls(probe, check, MIN_STALL_RATIO),
  );
  if (certain) return { fault: { id: 'stall', check: certain } };
  if (slowWakeUpMs(probe.traits, probe.budgetMs) !== undefined)
    return { fault: { id: 'sleep', check: checks.find(({ id }) => id === 'wal-fsync')! } };
  if (stalled.length > 0) return { unclearStallMs: longestBeyond(listSlowSteps(probe), MAX_QUEUE_RATIO) };
  // Writes at full speed can stall a drive that etcd never would.
  const drainMs = longestBeyond(probe.slowDrainSteps ?? [], MIN_STALL_RATIO);
  return drainMs >= stallLimitMs() ? { unclearStallMs: drainMs } : {};
}

/** Whether a search found nothing against the disk but a load over its limit. The trials before an interrupt are complete. */
export function isOnlyOverloaded(probe: Probe): boolean {
  const { knee } = probe;
  const check = findBlockingCheck(probe);
  if (knee === undefined || (knee.fault ?? knee.error) !== undefined || check === undefined) return false;
  if (check.verdict === 'fail')
    return isLimitRemedy(check.remedy) || check.remedy === REPEAT_SEARCH || !isOneSlowPeriod(knee);
  // Beyond the disk's own limit, it does not matter whether the host added to the latency.
  const isBeyondLimit = !knee.headroom.isLowerBound && knee.headroom.factor < 1 && isLimitRemedy(knee.remedy);
  return lacksSamples(check) || check.doubt === 'interrupted' || (isBeyondLimit && check.id !== 'stall');
}

/** Whether one slow period explains all misses within the given load: there is only one, or no pass separates them and a pass follows. */
function isOneSlowPeriod({ points }: ProbeKnee): boolean {
  const misses = points.map(({ factor, verdict }) => factor <= 1 && verdict !== 'pass');
  const first = misses.indexOf(true);
  const last = misses.lastIndexOf(true);
  const passes = points.flatMap(({ verdict }, i) => (verdict === 'pass' && i > first ? i : []));
  return first === last || (passes[0] ?? 0) > last;
}

/** Whether a remedy is for a measured property of the disk, which limits the load at all times. */
export function isLimitRemedy(remedy: string | undefined): boolean {
  return remedy === 'more-iops' || remedy === 'more-throughput' || remedy === 'faster-syncs';
}

/** A trial with the given load can rule out one unclear stall over the limit, but not a second, or one that no load could cause. */
export function areStallsSuspect(trials: readonly LoadFindings[]): boolean {
  const stallsMs = trials.map(({ unclearStallMs = 0 }) => unclearStallMs).filter((ms) => ms >= stallLimitMs());
  return stallsMs.length > 1 || stallsMs.some((ms) => ms >= DEFAULT_THRESHOLDS.bulkStall.value);
}

/** Whether the probe's longest call is clearly a stall, even if it is within the limit. */
export function isLongestCallStall(probe: Probe): boolean {
  return (
    longestBeyond(listSlowSteps(probe), MIN_STALL_RATIO) >=
    DEFAULT_THRESHOLDS.dominantShare.value * longestProbedMs(probe)
  );
}

function isCausedByStalls(probe: Probe, { id, causeCode, measured = 0, needed = 0 }: Check, ratio: number): boolean {
  const steps = listSlowSteps(probe);
  if (id === 'stall') return Math.min(measured, longestBeyond(steps, ratio)) >= needed;
  const totalMs = (some: readonly SlowStep[]): number => sum(some, ({ durationMs }) => durationMs);
  const isMost = totalMs(listBeyond(steps, ratio)) > DEFAULT_THRESHOLDS.dominantShare.value * totalMs(steps);
  return causeCode === 'stalls' && isMost;
}

/** Commits are the largest writes, so a queue delays no other call for much longer than the longest commit. */
function listSlowSteps(probe: Probe): SlowStep[] {
  const { slowCommits = [], backendCommitMs, compaction } = probe;
  const durationMs = longestProbedMs(probe);
  const expectedMs = Math.max(backendCommitMs?.max ?? 0, compaction?.backendCommitMs.max ?? 0);
  return [...slowCommits, ...listBeyond([{ durationMs, expectedMs }], MAX_QUEUE_RATIO)];
}

function listBeyond(steps: readonly SlowStep[], ratio: number): SlowStep[] {
  return steps.filter(({ durationMs, expectedMs }) => isStall(durationMs) && durationMs >= ratio * expectedMs);
}

function longestBeyond(steps: readonly SlowStep[], ratio: number): number {
  return Math.max(0, ...listBeyond(steps, ratio).map(({ durationMs }) => durationMs));
}
