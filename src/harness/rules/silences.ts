/** Finds the elections that a leader survived, and for how long it had been silent. */
import { wasSuspended } from '../results/run/faults.ts';
import { filterByKind, isNear, type MemberEvent } from '../results/diagnosis/events.ts';
import type { MemberInfo } from '../results/diagnosis/schema.ts';
import { LEADER_READ_EVERY_MS, MAX_SILENCE_MS, type MemberSample } from '../results/diagnosis/timeline.ts';
import { latencyFromBuckets } from '../results/run/buckets.ts';
import type { MeasuredRun } from '../results/run/index.ts';
import { largest } from '../base/stats/index.ts';
import { longestMs } from './disk/bounds.ts';
import { runSamples } from './run/timeline.ts';
import { timeoutsOf, type Timeouts } from './settings.ts';

export interface Silence {
  /** 0 if the length was not seen. */
  readonly ms: number;
  /** The election timeout that was in force, and proved too short. */
  readonly electionMs: number;
}

/** The timeouts in force at an election. `delayMs` is the delay that was logged with it. */
export type TimeoutsAt = (t: number, delayMs?: number) => Timeouts;

/** A silence that caused an election lasted at least one timeout, even if it was not seen. */
export function isOutage({ ms, electionMs }: Silence): boolean {
  return ms === UNSEEN_MS ? electionMs >= MAX_SILENCE_MS : ms > MAX_SILENCE_MS;
}

/** The longest stall that a timeout should cover. If only outages could cause an election, returns the longest of those. */
export function decidingStallMs(stallsMs: readonly number[]): number {
  const coveredMs = largest(
    stallsMs.filter((ms) => ms <= MAX_SILENCE_MS),
    0,
  );
  return coveredMs >= timeoutsOf({}).electionMs / 2 ? coveredMs : largest(stallsMs, 0);
}

/** An upper bound for a sample's longest WAL fsync, or a lower bound if its histogram has none. */
export function sampledSyncMs({ syncs, longestSyncMs = 0 }: MemberSample): number {
  const [minMs = 0, maxMs = longestSyncMs] = longestMs(syncs && latencyFromBuckets(syncs)) ?? [];
  return Number.isFinite(maxMs) ? maxMs : minMs;
}

/** The length of a silence that only its election revealed. */
const UNSEEN_MS = 0;
/** Assumed: a member reports a silence, or logs its own stop or start, within this time of the election. */
const NEAR_ELECTION_S = 15;
/** Members are sampled at different times, so one can report a change this much later than another. */
const SAMPLE_SKEW_S = 2;

/** The shortest observed delay that can explain an election. A silence can begin before a read, and after a heartbeat was due. */
export function minSilenceMs({ heartbeatMs, electionMs }: Timeouts): number {
  return Math.max(electionMs / 2, electionMs - heartbeatMs - LEADER_READ_EVERY_MS);
}

/** The times at which any member was asked to hand over the leadership. Only that member counts the request. */
export function handoverTimes(samples: readonly Pick<MemberSample, 't' | 'handovers'>[]): number[] {
  return samples.flatMap(({ t, handovers }) => (handovers ? t : []));
}

/**
 * The silences in one member's answered samples. `changes` are the times of all leader changes. A leader that was asked to hand over
 * was not silent, however slow its reads were. One that was watched and kept answering shut down or exited.
 */
export function sampledSilences(
  samples: readonly MemberSample[],
  changes: readonly number[],
  timeoutsAt: TimeoutsAt,
  handovers: readonly number[],
): (Silence & { readonly endT: number })[] {
  const found = samples.slice(1).flatMap((after, i) => {
    const before = samples[i]!;
    const hadChange = changes.some((t) => t > before.t && t <= after.t + SAMPLE_SKEW_S);
    if (before.isLeader !== true || (after.isLeader !== false && !hadChange)) return [];
    const near = samples.filter(({ t }) => t >= before.t - SAMPLE_SKEW_S && t <= after.t + NEAR_ELECTION_S);
    const election = { before, after, near };
    return wasPlanned(election, handovers) ? [] : (measureSilence(election, timeoutsAt(before.t)) ?? []);
  });
  return [...new Map(found.map((silence) => [silence.endT, silence])).values()];
}

/** The samples of a leader on either side of an election, and all those close to it. */
interface Election extends Readonly<Record<'before' | 'after', MemberSample>> {
  readonly near: readonly MemberSample[];
}

function wasPlanned({ before, after, near }: Election, handovers: readonly number[]): boolean {
  const lastT = after.t + 2 * SAMPLE_SKEW_S;
  return (
    handovers.some((t) => t >= before.t - SAMPLE_SKEW_S && t <= lastT) ||
    near.some(({ t, isRestarted }) => isRestarted && t > before.t && t <= lastT)
  );
}

/** Returns undefined unless the samples show that the leader was silent. */
function measureSilence({ after, near }: Election, timeouts: Timeouts): (Silence & { endT: number }) | undefined {
  // A read that was lost in an election waits on, although the member already hears its peers.
  const rejoined = near.find(
    ({ t, hasLeader, isLeader, leaderChanges }) => t >= after.t && hasLeader && (!isLeader || leaderChanges),
  );
  const during = near.filter(({ t, isRestarted }) => !isRestarted && t <= (rejoined?.t ?? Infinity));
  const [longest] = during
    .filter(({ leaderSilentMs }) => leaderSilentMs !== undefined)
    .sort((a, b) => b.leaderSilentMs! - a.leaderSilentMs!);
  const minMs = minSilenceMs(timeouts);
  if ((longest?.leaderSilentMs ?? Infinity) < minMs) return undefined;
  const ms = silenceLengthMs(longest, largest(during.map(sampledSyncMs), 0), minMs);
  // Without a measured wait, only a member that was deposed and kept running is known to have been silent.
  const keptRunning = after.isLeader === false && !near.some(({ isRestarted }) => isRestarted);
  const isKnown = keptRunning || (longest !== undefined && ms !== UNSEEN_MS);
  return isKnown ? { ms, electionMs: timeouts.electionMs, endT: (longest ?? after).t } : undefined;
}

/** A read also waits for etcdmark's own process and for the election. An fsync that explains most of the wait is more exact. */
function silenceLengthMs(longest: MemberSample | undefined, syncMs: number, minMs: number): number {
  const waitMs = (longest?.leaderSilentMs ?? 0) - (longest?.lagMs ?? 0);
  if (waitMs < minMs) return syncMs >= minMs ? syncMs : UNSEEN_MS;
  return syncMs >= Math.max(minMs, waitMs / 2) ? Math.min(syncMs, waitMs) : waitMs;
}

/** The silences in logs. Only a leader logs a late heartbeat. Without one, it takes every member's log to show that none stopped. */
export function loggedSilences(
  members: readonly MemberInfo[],
  events: readonly MemberEvent[],
  timeoutsAt: TimeoutsAt,
): Silence[] {
  const stops = filterByKind(
    events,
    'crash',
    'exit',
    'stop',
    'stopped',
    'start',
    'restart',
    'unit-start',
    'down',
    'peer-down',
  );
  const late = filterByKind(events, 'late-heartbeat');
  const syncs = filterByKind(events, 'slow-sync');
  return filterByKind(events, 'election').flatMap(({ t }) => {
    // A delay is logged when it ends, which can be long after the election.
    const longestNearMs = (delays: readonly MemberEvent[]): number =>
      largest(
        delays.flatMap(({ ms = 0, t: fromT, endT }) =>
          t >= fromT - ms / 1_000 - NEAR_ELECTION_S && t <= endT + NEAR_ELECTION_S ? ms : [],
        ),
        0,
      );
    const lateMs = longestNearMs(late);
    const syncMs = longestNearMs(syncs);
    const timeouts = timeoutsAt(t, Math.max(lateMs, syncMs));
    const { heartbeatMs, electionMs } = timeouts;
    // etcd logs by how much the gap exceeded two heartbeat intervals.
    if (lateMs >= minSilenceMs(timeouts)) return { ms: lateMs + heartbeatMs, electionMs };
    const hasAllLogs =
      members.length > 2 &&
      members.every(({ loggedFromT = Infinity }) => loggedFromT < t) &&
      filterByKind(events, 'log-end').every((end) => end.t >= t);
    if (!hasAllLogs || stops.some((stop) => isNear(stop, t, NEAR_ELECTION_S))) return [];
    return { ms: syncMs >= minSilenceMs(timeouts) ? syncMs : UNSEEN_MS, electionMs };
  });
}

/** A profile that pauses or kills members causes its elections on purpose. */
export function runSilences(run: MeasuredRun): Silence[] {
  if (wasSuspended(run)) return [];
  const { events = [], target } = run;
  if (events.some(({ kind }) => kind === 'fault')) return [];
  // A member also reports a change if it loses contact with the leader and finds it again. The run's count excludes those.
  const reports = events.filter(({ kind }) => kind === 'leader-change');
  if (reports.length === 0 || run.server.leaderChanges === 0) return [];
  const samples = runSamples(run);
  const timeouts = timeoutsOf(target.settings ?? {});
  const handovers = handoverTimes(samples);
  const found = [...new Set(samples.map(({ member }) => member))].flatMap((name) => {
    const own = samples.filter(({ member, answerMs }) => member === name && answerMs !== null);
    // A follower's report concerns this leader only if another member took over.
    const rivals = samples.filter(({ member, isLeader }) => isLeader && member !== name);
    const changes = reports.flatMap(({ t, member = name }) =>
      member === name || rivals.some((rival) => Math.abs(rival.t - t) <= SAMPLE_SKEW_S) ? t : [],
    );
    return sampledSilences(own, changes, () => timeouts, handovers).filter(({ ms }) => ms !== UNSEEN_MS);
  });
  const isExplained =
    samples.some(({ answerMs, isRestarted }) => answerMs === null || isRestarted) || handovers.length > 0;
  // A run stops at the first election, whose silence may have begun before the run did.
  return found.length > 0 || isExplained ? found : [{ ms: UNSEEN_MS, electionMs: timeouts.electionMs }];
}
