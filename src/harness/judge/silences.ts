/** Finds the elections that a leader survived, and for how long it had been silent. */
import { filterByKind, isNear, type MemberEvent } from '../results/diagnosis/events.ts';
import type { MemberInfo } from '../results/diagnosis/schema.ts';
import { LEADER_READ_EVERY_MS, type MemberSample } from '../results/diagnosis/timeline.ts';
import type { MeasuredRun, Settings } from '../results/run/index.ts';
import { timeoutsOf } from './settings.ts';
import { definedOf } from '../../common/base/defined.ts';

/** The length of a silence that only its election revealed. */
const UNSEEN_MS = 0;
/** Assumed: a member reports a silence, or logs its own stop or start, within this time of the election. */
const NEAR_ELECTION_S = 15;
/** Members are sampled at different times, so one can report a change this much later than another. */
const SAMPLE_SKEW_S = 2;

type LeaderSample = Pick<MemberSample, 't' | 'isLeader' | 'isRestarted' | 'leaderSilentMs'>;

/** The shortest observed delay that can explain an election. A silence can begin before a read, and after a heartbeat was due. */
function minSilenceMs(settings: Settings): number {
  const { heartbeatMs, electionMs } = timeoutsOf(settings);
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
export function sampledSilencesMs(
  samples: readonly LeaderSample[],
  changes: readonly number[],
  settings: Settings,
  handovers: readonly number[],
): number[] {
  const found = samples.slice(1).flatMap((after, i) => {
    const before = samples[i]!;
    const isDeposed = before.isLeader === true && after.isLeader === false;
    const hadChange = before.isLeader === true && changes.some((t) => t > before.t && t <= after.t + SAMPLE_SKEW_S);
    if (!isDeposed && !hadChange) return [];
    if (handovers.some((t) => t >= before.t - SAMPLE_SKEW_S && t <= after.t + 2 * SAMPLE_SKEW_S)) return [];
    const watched = samples.flatMap(({ t, leaderSilentMs }) =>
      t >= before.t - SAMPLE_SKEW_S && t <= after.t + NEAR_ELECTION_S ? (leaderSilentMs ?? []) : [],
    );
    if (watched.length === 0) return isDeposed && after.isRestarted !== true ? UNSEEN_MS : [];
    return Math.max(...watched) >= minSilenceMs(settings) ? Math.max(...watched) : [];
  });
  return [...new Set(found)];
}

/** The silences in logs. Only a leader logs a late heartbeat. Without one, it takes every member's log to show that none stopped. */
export function loggedSilencesMs(
  members: readonly MemberInfo[],
  events: readonly MemberEvent[],
  settings: Settings,
): number[] {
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
  return filterByKind(events, 'election').flatMap(({ t }) => {
    const lateMs = Math.max(0, ...late.flatMap((event) => (isNear(event, t, NEAR_ELECTION_S) ? (event.ms ?? []) : [])));
    // etcd logs by how much the gap exceeded two heartbeat intervals.
    if (lateMs >= minSilenceMs(settings)) return lateMs + timeoutsOf(settings).heartbeatMs;
    const hasAllLogs =
      members.length > 2 &&
      members.every(({ loggedFromT = Infinity }) => loggedFromT < t) &&
      filterByKind(events, 'log-end').every((end) => end.t >= t);
    return hasAllLogs && !stops.some((stop) => isNear(stop, t, NEAR_ELECTION_S)) ? UNSEEN_MS : [];
  });
}

/** A profile that pauses or kills members causes its elections on purpose. */
export function runSilencesMs({ samples = [], events = [], target }: MeasuredRun): number[] {
  if (events.some(({ kind }) => kind === 'fault')) return [];
  const changes = events.flatMap(({ kind, t }) => (kind === 'leader-change' ? t : []));
  if (changes.length === 0) return [];
  const handovers = handoverTimes(samples.map(({ t, metrics }) => ({ t, handovers: metrics['handovers'] ?? 0 })));
  const found = [...new Set(samples.map(({ member }) => member))].flatMap((name) => {
    const own = samples.flatMap(({ t, member, metrics: { isLeader, leaderSilentMs } }): LeaderSample[] =>
      member === name ? [{ t, isLeader: isLeader === 1, ...definedOf({ leaderSilentMs }) }] : [],
    );
    return sampledSilencesMs(own, changes, target.settings ?? {}, handovers).filter((ms) => ms !== UNSEEN_MS);
  });
  const isExplained = events.some(({ kind }) => kind === 'member-down') || handovers.length > 0;
  // A run stops at the first election, whose silence may have begun before the run did.
  return found.length > 0 || isExplained ? found : [UNSEEN_MS];
}
