/** Detects members that are down, were down, or restarted. */
import {
  hasDetail,
  groupEvents,
  longestEvent,
  filterByKind,
  countOccurrences,
  type MemberEvent,
} from '../../../results/diagnosis/events.ts';
import { findQuorumLoss, type QuorumLoss, runQuorumLoss, runVoters } from '../../quorum-loss.ts';
import { DEFAULT_THRESHOLDS } from '../../thresholds.ts';
import { sum } from '../../../base/stats/index.ts';
import {
  isWatched,
  names,
  resolveMemberName,
  type DiagnosisContext,
  type MemberFinding,
  type ObservedMember,
} from '../context.ts';
import type { Timeline } from '../../../results/diagnosis/timeline.ts';
import { systemdRestarts } from '../stops.ts';

/** A member counts as down after this many seconds without a response. Assumed: an election takes less time. */
const ABSENT_S = 5;

/** A member that does not respond for this long has missed ten heartbeats. */
export const STALL_MS = DEFAULT_THRESHOLDS.electionDefault.value;

/** An unresponsive member and its last error. */
export interface UnresponsiveMember {
  readonly member: string;
  readonly endpoint: string;
  readonly error: string | undefined;
}

export type AbsenceCause =
  | MemberFinding<'absent-member' | 'lost-majority', { silent: UnresponsiveMember[] }>
  | MemberFinding<'earlier-lost-majority', Pick<QuorumLoss, 'fromS' | 'silent'>>
  | MemberFinding<'restarted-member', { count: number }>
  | MemberFinding<'earlier-restarts', { count: number; event: MemberEvent }>
  | MemberFinding<'ended-member', { end: MemberEvent; error: MemberEvent | undefined; restarts: number }>
  | MemberFinding<'restart-loop', { backOff: MemberEvent }>
  | MemberFinding<
      'stopped-member',
      { fromS: number; count: number; downS: number; isOver: boolean; backOff: MemberEvent | undefined }
    >
  | MemberFinding<
      'member-was-down',
      { fromS: number; toS: number; members: string[]; isUnscraped: boolean; refused: MemberEvent[] }
    >;

export function absentMember(context: DiagnosisContext): AbsenceCause | undefined {
  const { members, timeline } = context;
  const loss = quorumLoss(context);
  if (loss?.isOver === false) {
    const silent = loss.silent.map((name): UnresponsiveMember => {
      const member = members.find(({ info }) => info.name === name);
      return member ? lastError(member) : { member: name, endpoint: name, error: undefined };
    });
    return { id: 'lost-majority', cause: 'pause', member: loss.silent[0]!, silent };
  }
  const absent = members.filter(
    (member) => unresponsiveS(member, timeline) >= ABSENT_S && !hasPeerTraffic(member, members),
  );
  const [first] = absent;
  if (first === undefined) return undefined;
  const voters = listVoters(context);
  const hasMajority = voters.filter((name) => !names(absent).includes(name)).length > voters.length / 2;
  // Without metrics, peer traffic is unknown. But a fast linearizable read proves that there is a quorum.
  const isConfirmed = ({ answered }: ObservedMember): boolean => {
    const { metricsError, readMs = Infinity } = answered.at(-1) ?? {};
    return metricsError !== undefined && readMs < STALL_MS;
  };
  if (!hasMajority && members.some((member) => !absent.includes(member) && isConfirmed(member))) return undefined;
  const id = hasMajority ? 'absent-member' : 'lost-majority';
  return { id, cause: 'pause', member: first.info.name, silent: absent.map(lastError) };
}

/** Ranks below the causes that can silence several members at once, such as a shortage of CPU. */
export function earlierLostMajority(context: DiagnosisContext): AbsenceCause | undefined {
  const loss = quorumLoss(context);
  if (!loss?.isOver) return undefined;
  const { fromS, silent } = loss;
  return { id: 'earlier-lost-majority', cause: 'pause', member: silent[0]!, fromS, silent };
}

function quorumLoss(context: DiagnosisContext): QuorumLoss | undefined {
  if (context.miss) return runQuorumLoss(context.miss.run);
  const live = context.timeline.samples.filter(({ source }) => source === undefined);
  return findQuorumLoss(live, listVoters(context));
}

function listVoters({ miss, members }: DiagnosisContext): string[] {
  return miss ? runVoters(miss.run) : names(members.filter(({ info }) => isWatched(info) && info.isLearner !== true));
}

export function lastError({ info, samples }: ObservedMember): UnresponsiveMember {
  return { member: info.name, endpoint: info.endpoint, error: samples.at(-1)?.error };
}

/** How long a member had been unresponsive when the watch ended. Returns 0 if it responded or was only slightly late. */
export function unresponsiveS({ samples, answered }: ObservedMember, timeline: Timeline): number {
  const last = samples.at(-1);
  if (last?.answerMs !== null || (last.silentMs ?? Infinity) < STALL_MS) return 0;
  const live = timeline.samples.filter(({ source }) => source === undefined);
  return live.at(-1)!.t - Math.max(answered.at(-1)?.t ?? 0, live[0]!.t - 1);
}

/** Whether peers still receive traffic from a member. A firewall can hide a member from this host but not from its peers. */
export function hasPeerTraffic(
  { info: { id }, answered }: ObservedMember,
  members: readonly ObservedMember[],
): boolean {
  const lastS = (answered.at(-1)?.t ?? 0) + 1;
  return (
    id !== undefined &&
    members.some((member) =>
      member.answered.some(({ t, source, heardBytes }) => source === undefined && t > lastS && heardBytes?.[id]),
    )
  );
}

export function restartedMember({ members }: DiagnosisContext): AbsenceCause | undefined {
  const [restarted] = members
    .map(({ info, answered }) => ({
      member: info.name,
      count: answered.filter(({ isRestarted, source }) => isRestarted && source !== 'prometheus').length,
    }))
    .sort((a, b) => b.count - a.count);
  return restarted?.count ? { id: 'restarted-member', cause: 'pause', ...restarted } : undefined;
}

/** Assumed: a member that is back within this time was restarted, perhaps as planned. */
const RESTART_S = 300;

/** Drops the events of members with damaged files, because the damage explains why they stopped. */
function withoutDamaged(events: readonly MemberEvent[]): MemberEvent[] {
  const damaged = new Set(filterByKind(events, 'corrupt', 'disk-error').map(({ member }) => member));
  return events.filter(({ member }) => !damaged.has(member));
}

/** Assumed: systemd reports a process's exit within this time of its last error. */
const LAST_ERROR_S = 15;

/** Finds a member that crashed or exited. Ranks below the causes that can get a member killed. */
export function exitedMember({ events: all }: DiagnosisContext): AbsenceCause | undefined {
  const events = withoutDamaged(all);
  const crashes = filterByKind(events, 'crash');
  // Prefer etcd's own crash message, because systemd reports only the signal.
  const end =
    crashes.findLast((crash) => !hasDetail(crash, 'from-systemd')) ??
    crashes.at(-1) ??
    filterByKind(events, 'exit', 'unit-restart').at(-1);
  if (end !== undefined) {
    const own = events.filter(({ member }) => member === end.member);
    const error =
      end.kind === 'crash' ? end : filterByKind(own, 'warning').findLast(({ t }) => Math.abs(t - end.t) < LAST_ERROR_S);
    return { id: 'ended-member', cause: 'pause', member: end.member, end, error, restarts: systemdRestarts(own) };
  }
  // Prometheus does not show why a member restarted, and a single restart can be an upgrade.
  const restarts = groupEvents(filterByKind(events, 'restart'), ({ member }) => member)
    .map((all) => (all.some(({ text }) => text) ? all.filter(({ text }) => text) : all))
    .find((all) => all.length > 1 || all[0]!.text !== undefined);
  const event = restarts?.[0];
  return (
    event && { id: 'earlier-restarts', cause: 'pause', member: event.member, count: countOccurrences(restarts), event }
  );
}

/** Assumed: a planned restart takes under ten minutes, and does not keep recurring. */
export function stoppedMember({ events, isEpisode }: DiagnosisContext): AbsenceCause | undefined {
  // Stops are evaluated over hours, not per window.
  if (isEpisode === true) return undefined;
  const [stops] = groupEvents(filterByKind(withoutDamaged(events), 'stopped'), ({ member }) => member);
  const [backOff] = filterByKind(events, 'back-off');
  if (stops === undefined) return backOff && { id: 'restart-loop', cause: 'pause', member: backOff.member, backOff };
  const { member, t: fromS } = stops[0]!;
  const downS = Math.round(sum(stops.map(({ t, endT }) => endT - t)));
  const isOver = stops.at(-1)!.isOver === true;
  return { id: 'stopped-member', cause: 'pause', member, fromS, count: stops.length, downS, isOver, backOff };
}

export function memberWasDown({ events, members, timeline }: DiagnosisContext): AbsenceCause | undefined {
  const isLasting = (t: number, endT: number, isBack: boolean): boolean =>
    endT - t >= (isBack ? RESTART_S : ABSENT_S - 1);
  const unscraped = filterByKind(events, 'down', 'no-answer').filter(
    (event) => isLasting(event.t, event.endT, event.isOver === true) && hadPeerTraffic(event, members) !== true,
  );
  const refused = groupEvents(filterByKind(events, 'peer-down'), ({ peer }) => peer).flatMap((all) => {
    const first = all[0]!;
    const { endT, peer } = all.at(-1)!;
    const isBack = filterByKind(events, 'peer-up').some(
      (event) => event.peer === peer && event.t > first.t && event.t < first.t + RESTART_S,
    );
    return peer === undefined || isBack || !isLasting(first.t, endT, false) ? [] : [{ ...first, endT, peer }];
  });
  const outage = longestEvent(unscraped) ?? refused[0];
  if (outage === undefined) return undefined;
  const down = [
    ...unscraped.map(({ member }) => member),
    ...refused.map(({ peer }) => resolveMemberName(timeline, peer)),
  ];
  const seen = { fromS: outage.t, toS: outage.endT, isUnscraped: unscraped.length > 0, refused };
  return { id: 'member-was-down', cause: 'pause', member: down[0]!, members: down, ...seen };
}

/** Whether peers received traffic from a member while its scrapes failed. Undefined if no sample covers that time. */
export function hadPeerTraffic(
  { member, t, endT }: MemberEvent,
  members: readonly ObservedMember[],
): boolean | undefined {
  const id = members.find(({ info }) => info.name === member)?.info.id ?? '';
  const bytes = members.flatMap(({ answered }) =>
    answered.flatMap((sample) =>
      sample.t - sample.seconds >= t && sample.t <= endT - 1 ? (sample.heardBytes?.[id] ?? []) : [],
    ),
  );
  return bytes.length === 0 ? undefined : bytes.some((count) => count > 0);
}
