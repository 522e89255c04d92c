/** Applies the disk checks to the member metrics stored in a run. */
import { membersSharingDisk } from '../../results/run/describe.ts';
import {
  diskVerdictOf,
  isMeasured,
  type Latency,
  type MeasuredRun,
  type RunEvent,
  worstFirst,
} from '../../results/run/index.ts';
import { pickTimings, TIMING_CHECKS, TIMINGS } from '../../results/run/timings.ts';
import { waitedMs } from '../cpu-waits.ts';
import { longestMs } from '../disk/bounds.ts';
import { CHECKS, checksAffectedIn, lacksSamples, MEASUREMENT_DOUBTS, slowestFirst } from '../disk/checks.ts';
import { boundBlockedTime, judgeMemberDisk, type LongCall, type MemberDisk } from '../disk/members.ts';
import type { DiskCheck, Doubt } from '../disk/types.ts';
import { DEFAULT_THRESHOLDS, LONG_WORKLOAD_S } from '../thresholds.ts';
import { ALL_MEMBERS } from './members.ts';
import { runWaits } from './timeline.ts';
import { decidingStallMs } from '../silences.ts';

/** Maps each disk check to its `metric` path in a run's reasons. */
export const DISK_METRICS: Readonly<Record<string, string>> = {
  stall: 'server.walFsyncMs.max',
  ...Object.fromEntries(TIMINGS.map((timing) => [TIMING_CHECKS[timing], `server.${timing}.p99`])),
};

/** An election can stop a run before its first measured request. The members are still sampled after that. */
export function hasObservedMembers({ total, partial, isInterrupted }: MeasuredRun): boolean {
  return total.scheduled > 0 || (partial && !isInterrupted);
}

/** Commits are ignored with a disk model, because their writes go to this host's real disk at its own speed. */
function storedDisks(run: MeasuredRun, countsCommits = run.target.diskModel === undefined): MemberDisk[] {
  const { server, target, events = [], durationS } = run;
  if (!hasObservedMembers(run) || !isMeasured(server.walFsyncMs)) return [];
  const members = server.members ?? [{ ...server, name: undefined, windows: [], heldUp: undefined }];
  return members.map(({ name: member, windows = [], ...whole }) => {
    const isOwn = (item: { member?: string | undefined }): boolean => item.member === (member ?? item.member);
    const own = events.filter(isOwn);
    const hasCommits = countsCommits && (member !== undefined || isMeasured(server.backendCommitMs));
    // When the profile pauses a member, writes wait regardless of the disk.
    const hasWaits = !own.some(({ kind }) => kind === 'fault') && isMeasured(whole.walFsyncMs);
    const heldUp =
      whole.heldUp ?? boundBlockedTime(whole.walFsyncMs, durationS * (member === undefined ? target.members : 1));
    const timings = [{ ...whole, heldUp, fromS: undefined, toS: undefined }, ...windows].map((window) => ({
      ...(window.fromS !== undefined && { fromS: window.fromS, toS: window.toS }),
      ...pickTimings(window),
      backendCommitMs: hasCommits ? window.backendCommitMs : undefined,
      otherCommitsMs: window.fromS === undefined ? comparableCommits(run) : [],
      heldUp: hasWaits ? window.heldUp : undefined,
    }));
    const longest = longestMs(whole.walFsyncMs, timings[0]!.backendCommitMs) ?? [0, 0];
    const longCalls = timedCalls({ fromS: 0, toS: Infinity, ms: longest }, own, run, hasCommits);
    return { member, windows: timings, longCalls, waits: runWaits(run).filter(isOwn) };
  });
}

/** True if the members used the probed volume, without a neighbor or a disk model. */
export function usesProbedVolume({ disk, target: { kind, neighbour, diskModel, volume } }: MeasuredRun): boolean {
  if (disk === undefined || kind === 'endpoints' || (neighbour ?? diskModel) !== undefined) return false;
  return volume === undefined || volume.device === disk.volume.device;
}

/**
 * Returns comparable commit latencies from the probe and an assessment's earlier workloads. A prefilled database has larger commits,
 * so none are comparable then.
 */
function comparableCommits(run: MeasuredRun): Latency[] {
  const { disk, target, facts } = run;
  if (!usesProbedVolume(run) || (target.fill ?? target.snapshot) !== undefined) return [];
  return [disk?.backendCommitMs ?? [], facts?.earlierCommitsMs ?? []].flat();
}

/** The run's histogram bounds the longest call, and the per-second samples show when the long calls happened. */
function timedCalls(whole: LongCall, events: readonly RunEvent[], run: MeasuredRun, hasCommits: boolean): LongCall[] {
  const calls = events.flatMap(({ kind, t, member, durationMs = 0, call }): LongCall[] => {
    if (kind !== 'slow-fsync' || (call === 'commit' && !hasCommits)) return [];
    const { metrics = {} } = run.samples?.find((sample) => sample.member === member && sample.t === t) ?? {};
    const minMs = metrics[`${call === 'commit' ? 'backendCommit' : 'walFsync'}LongestOverMs`] ?? whole.ms[0];
    const maxMs = Math.min(durationMs, whole.ms[1]);
    return [{ fromS: t - 1, toS: t, ms: [Math.min(minMs, maxMs), maxMs] }];
  });
  const isPlanned = ({ fromS, toS, ms }: LongCall): boolean =>
    events.some(({ kind, t }) => kind === 'fault' && t >= fromS - ms[1] / 1000 && t <= toS);
  const isTimed = calls.some(({ ms }) => ms[1] >= whole.ms[0]);
  const short: LongCall = { ...whole, ms: [0, Math.min(whole.ms[1], DEFAULT_THRESHOLDS.heartbeatDefault.value)] };
  return [isTimed ? short : whole, ...calls.filter((call) => !isPlanned(call))];
}

/** Returns the disk checks keyed by member name. They assume etcd's default timeouts, because writes wait even with longer ones. */
export function checksByMember(run: MeasuredRun): Map<string, DiskCheck[]> {
  const members = membersSharingDisk(run);
  const checks = checksAffectedIn('percentile');
  // Only a probe can suggest that the disk would be sufficient for a single member.
  const isInDoubt = members !== undefined && run.disk !== undefined && diskVerdictOf(run.disk) !== 'fail';
  const doubts: Doubt[] = isInDoubt ? [{ code: 'shared', checks, rulesOut: ['fail'], members }] : [];
  const judged = storedDisks(run).map((disk) => {
    const found = judgeMemberDisk(disk, { isStrict: run.facts?.isStrict }, doubts);
    return [disk.member ?? ALL_MEMBERS, found.map((check) => withRemedy(check, run))] as const;
  });
  return new Map(judged);
}

/** Returns the worst member's result for each check, worst check first. */
export function memberChecks(run: MeasuredRun): DiskCheck[] {
  const all = worstFirst([...checksByMember(run).values()].flat().sort(slowestFirst));
  return worstFirst(Object.keys(CHECKS).flatMap((id) => all.find((check) => check.id === id) ?? []));
}

function withRemedy(check: DiskCheck, { disk, target, durationS }: MeasuredRun): DiskCheck {
  if (!MEASUREMENT_DOUBTS.includes(check.doubt) || check.doubt === 'not-measured') return check;
  const isUntimed = disk === undefined || (check.id === 'write-wait' && check.doubt === 'bucket');
  if (isUntimed && target.diskModel === undefined) return { ...check, remedy: 'time-each-sync' };
  const isShort = lacksSamples(check) && durationS < LONG_WORKLOAD_S - 1;
  return isShort ? { ...check, remedy: 'longer-load' } : { ...check, hasNoReserve: true };
}

/** True if members sharing a disk missed a disk limit that a single member might meet. */
export function overloadsSharedDisk(run: MeasuredRun): boolean {
  return memberChecks(run).some(({ doubt }) => doubt === 'shared');
}

/**
 * Returns an upper bound for the longest fsync, ignoring fsyncs that were mostly CPU wait. Commits are excluded because they do not
 * delay heartbeats.
 */
export function longestFsyncMs(run: MeasuredRun): number {
  const diskBoundMs = storedDisks(run, false).flatMap(({ longCalls, waits }) =>
    longCalls.flatMap(({ fromS, toS, ms: [, maxMs] }) => {
      const cpuMs = waitedMs(waits, fromS - maxMs / 1000, toS);
      return cpuMs < DEFAULT_THRESHOLDS.dominantShare.value * maxMs ? Math.min(maxMs, run.server.walFsyncMs.max!) : [];
    }),
  );
  return decidingStallMs(diskBoundMs);
}
