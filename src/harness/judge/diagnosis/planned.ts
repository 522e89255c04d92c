/** Filters out the events that accompany every startup, clean shutdown and leader transfer. */
import {
  groupedBy,
  isNear,
  ofKind,
  type EventKind,
  type MemberEvent,
  hasDetail,
} from '../../results/diagnosis/events.ts';
import { RESTART_S, unfinishedStarts, unloggedStarts, unplannedStops } from './stops.ts';
import { finishedWaits, REPEAT_S, startWaits } from './waits.ts';
import type { Timeline } from '../../results/diagnosis/timeline.ts';

/** etcd's default request timeout, which bounds a leader transfer and the draining of requests at shutdown. */
const HANDOVER_S = 7;
/** A member probes its peers every 4 s and reports every 5 s, so warnings continue this long after a peer is back. */
const PROBE_S = 10;

const OF_PEERS: readonly EventKind[] = ['peer-down', 'peer-lost', 'peer-unreachable', 'dropped'];
const OF_ABSENCE: readonly EventKind[] = ['down', 'no-answer', 'restart'];
const OF_HANDOVER: readonly EventKind[] = ['no-leader', 'slow-request', 'slow-answer', 'slow-trace', 'warning'];

interface Excuse {
  readonly fromT: number;
  readonly toT: number;
  readonly covers: (event: MemberEvent) => boolean;
}

/** Returns the sorted events without planned ones. Elections are deduplicated, and unplanned starts become restarts. */
export function withoutPlanned(timeline: Timeline): MemberEvent[] {
  const given = (timeline.events ?? []).toSorted((a, b) => a.t - b.t);
  const logged = [...unloggedStarts(given), ...given].sort((a, b) => a.t - b.t);
  const events = [...logged, ...unloggedTransfers(logged)];
  const lives = groupedBy(ofKind(events, 'start', 'stop', 'election'), ({ member }) => member);
  const restarts = lives.flatMap((life) => unplannedStarts(life, timeline));
  const excuses = [...lives.flatMap((life) => excusesOf(life, timeline)), ...transfersOf(events), ...waitsOf(events)];
  const left = events.filter(
    (event) =>
      event.kind !== 'election' &&
      !excuses.some(({ fromT, toT, covers }) => event.t >= fromT && event.endT <= toT && covers(event)),
  );
  return [
    ...left,
    ...restarts,
    ...unfinishedStarts(given, timeline),
    ...unplannedStops(logged),
    ...startWaits(given),
    ...electionsOf(lives, events),
  ].sort((a, b) => a.t - b.t);
}

function unplannedStarts(life: readonly MemberEvent[], { members }: Timeline): MemberEvent[] {
  const loggedFromT = members.find(({ name }) => name === life[0]!.member)?.loggedFromT ?? 0;
  const turns = ofKind(life, 'start', 'stop');
  return turns.flatMap((start, i) => {
    if (start.kind !== 'start') return [];
    const before = turns[i - 1];
    const wasKilled = before === undefined ? start.t - loggedFromT > HANDOVER_S : before.kind === 'start';
    return wasKilled
      ? [{ ...start, kind: 'restart' as const, text: 'started without a preceding clean shutdown' }]
      : [];
  });
}

function excusesOf(life: readonly MemberEvent[], { members }: Timeline): Excuse[] {
  const { name, id } = members.find((one) => one.name === life[0]!.member)!;
  const own = (kinds: readonly EventKind[]) => (one: MemberEvent) => one.member === name && kinds.includes(one.kind);
  const isAbsence = (one: MemberEvent): boolean =>
    own(OF_ABSENCE)(one) || (OF_PEERS.includes(one.kind) && one.peer === id);
  return life.flatMap(({ kind, t }, i): Excuse[] => {
    const nextT = (wanted: EventKind): number | undefined =>
      life.slice(i).find((one) => one.kind === wanted && one.t - t < RESTART_S)?.t;
    if (kind === 'stop') {
      const backT = nextT('start');
      return [
        {
          fromT: t - 1,
          toT: Math.min(backT ?? Infinity, t + 3 * HANDOVER_S),
          covers: own([...OF_HANDOVER, ...OF_PEERS]),
        },
        { fromT: t - 1, toT: t + HANDOVER_S, covers: (one) => one.kind === 'no-leader' },
        // Prometheus may need a minute to notice that the member is back.
        { fromT: t, toT: backT === undefined ? t + PROBE_S : backT + 60, covers: isAbsence },
      ];
    }
    const readyT = kind === 'start' ? nextT('election') : undefined;
    if (readyT === undefined) return [];
    return [
      { fromT: t - 1, toT: readyT + 1, covers: own(OF_HANDOVER) },
      { fromT: t, toT: t + HANDOVER_S, covers: own(['no-leader']) },
      // A new member tries its peers one by one, so some failures are normal.
      { fromT: t, toT: readyT, covers: (one) => one.member === name && one.refusal === 'join' },
      { fromT: t, toT: readyT + PROBE_S, covers: own(OF_PEERS) },
      { fromT: t - RESTART_S, toT: readyT + PROBE_S, covers: isAbsence },
    ];
  });
}

/** Until startup succeeds, k3s warns that it cannot reach its etcd. */
function waitsOf(events: readonly MemberEvent[]): Excuse[] {
  return finishedWaits(events).map(({ member, t, endT }) => ({
    fromT: t - REPEAT_S,
    toT: endT,
    covers: (one) => one.member === member && one.isUnreached === true,
  }));
}

/** Infers leader transfers from a bystander's log. A leader that hands over disconnects after the election; one that crashes, before it. */
function unloggedTransfers(events: readonly MemberEvent[]): MemberEvent[] {
  const failures = ofKind(events, ...OF_PEERS);
  const returns = ofKind(events, 'peer-up');
  return ofKind(events, 'election').flatMap((election) => {
    const { t, member } = election;
    const first = failures.find((one) => one.member === member && one.endT > t - 5);
    if (first === undefined || first.t < t || first.t > t + 1.5 || hasDetail(first, 'timeout')) return [];
    const isBack = returns.some((one) => one.peer === first.peer && one.t > first.t + 1 && one.t < t + RESTART_S);
    return isBack && first.peer !== election.peer ? [{ ...election, kind: 'transfer' as const, peer: first.peer }] : [];
  });
}

/** In the new leader's log, a planned restart appears as a transfer from a member that leaves and then returns. */
function transfersOf(events: readonly MemberEvent[]): Excuse[] {
  const returns = ofKind(events, 'peer-up');
  return ofKind(events, 'transfer').flatMap(({ t, peer }): Excuse[] => {
    const backT = returns.find((one) => one.peer === peer && one.t > t && one.t < t + RESTART_S)?.t ?? t;
    return [
      { fromT: t - 1, toT: t + 1, covers: ({ kind }) => OF_HANDOVER.includes(kind) },
      { fromT: t, toT: backT + PROBE_S, covers: (one) => OF_PEERS.includes(one.kind) && one.peer === peer },
    ];
  });
}

/** Deduplicates elections. Every member logs each term's leader, even after merely starting or rediscovering the same leader. */
function electionsOf(lives: readonly MemberEvent[][], events: readonly MemberEvent[]): MemberEvent[] {
  const afterStart = new Set(lives.flatMap((life) => life.filter((_, i) => life[i - 1]?.kind === 'start')));
  const keyOf = ({ peer, term }: MemberEvent): string => `${peer} ${term}`;
  const lostAt = new Map(
    ofKind(events, 'no-leader')
      .map((one) => [keyOf(one), one.t] as const)
      .reverse(),
  );
  const [starts, joined] = [ofKind(events, 'start'), new Set([...afterStart].map(keyOf))];
  const handovers = new Set(ofKind(events, 'transfer', 'stop'));
  return (
    groupedBy(ofKind(events, 'election'), keyOf)
      .map(([first]) => first!)
      .sort((a, b) => a.t - b.t)
      // Only the first election may belong to a term that is not new.
      .filter((first, i) => i > 0 || (lostAt.get(keyOf(first)) ?? Infinity) >= first.t)
      .map((first) => {
        // Each transfer or stop explains one election.
        const reasons = [...handovers].filter((one) => one.t < first.t + 1 && isNear(one, first.t, HANDOVER_S));
        if (reasons[0] !== undefined) handovers.delete(reasons[0]);
        // Without pre-vote, as in etcd 3.4, a member that has waited for the others deposes their first leader.
        const isAtStart =
          afterStart.has(first) ||
          (joined.has(keyOf(first)) && starts.some(({ t }) => t <= first.t && first.t < t + HANDOVER_S));
        return isAtStart || reasons.length > 0 ? { ...first, kind: 'planned-election' } : first;
      })
  );
}
