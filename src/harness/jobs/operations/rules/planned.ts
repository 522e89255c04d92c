/** Filters out the events that accompany every startup, clean shutdown and leader transfer. */
import {
  groupEvents,
  isNear,
  filterByKind,
  type EventKind,
  type MemberEvent,
  hasDetail,
} from '../../../results/diagnosis/events.ts';
import { RESTART_S, unfinishedStarts, unloggedStarts, unplannedStops } from '../../../rules/diagnosis/stops.ts';
import { finishedWaits, REPEAT_S, startWaits } from '../../../rules/diagnosis/waits.ts';
import type { Timeline } from '../../../results/diagnosis/timeline.ts';

/** etcd's default request timeout, which bounds a leader transfer and the draining of requests at shutdown. */
const HANDOVER_S = 7;
/** A member probes its peers every 4 s and reports every 5 s, so warnings continue this long after a peer is back. */
const PROBE_S = 10;

const PEER_KINDS: readonly EventKind[] = ['peer-down', 'peer-lost', 'peer-unreachable', 'dropped'];
const ABSENCE_KINDS: readonly EventKind[] = ['down', 'no-answer', 'restart'];
const HANDOVER_KINDS: readonly EventKind[] = ['no-leader', 'slow-request', 'slow-answer', 'slow-trace', 'warning'];

interface ExpectedWindow {
  readonly fromT: number;
  readonly toT: number;
  readonly covers: (event: MemberEvent) => boolean;
}

/** Returns the sorted events without planned ones. Elections are deduplicated, and unplanned starts become restarts. */
export function withoutPlanned(timeline: Timeline): MemberEvent[] {
  const given = (timeline.events ?? []).toSorted((a, b) => a.t - b.t);
  const logged = [...unloggedStarts(given), ...given].sort((a, b) => a.t - b.t);
  const events = [...logged, ...unloggedTransfers(logged)];
  const lifecycles = groupEvents(filterByKind(events, 'start', 'stop', 'election'), ({ member }) => member);
  const restarts = lifecycles.flatMap((lifecycle) => unplannedStarts(lifecycle, timeline));
  const expectedWindows = [
    ...lifecycles.flatMap((lifecycle) => restartWindows(lifecycle, timeline)),
    ...transferWindows(events),
    ...startupWindows(events),
  ];
  const left = events.filter(
    (event) =>
      event.kind !== 'election' &&
      !expectedWindows.some(({ fromT, toT, covers }) => event.t >= fromT && event.endT <= toT && covers(event)),
  );
  return [
    ...left,
    ...restarts,
    ...unfinishedStarts(given, timeline),
    ...unplannedStops(logged),
    ...startWaits(given),
    ...deduplicateElections(lifecycles, events),
  ].sort((a, b) => a.t - b.t);
}

function unplannedStarts(lifecycle: readonly MemberEvent[], { members }: Timeline): MemberEvent[] {
  const loggedFromT = members.find(({ name }) => name === lifecycle[0]!.member)?.loggedFromT ?? 0;
  const transitions = filterByKind(lifecycle, 'start', 'stop');
  return transitions.flatMap((start, i) => {
    if (start.kind !== 'start') return [];
    const before = transitions[i - 1];
    const wasKilled = before === undefined ? start.t - loggedFromT > HANDOVER_S : before.kind === 'start';
    return wasKilled
      ? [{ ...start, kind: 'restart' as const, text: 'started without a preceding clean shutdown' }]
      : [];
  });
}

function restartWindows(lifecycle: readonly MemberEvent[], { members }: Timeline): ExpectedWindow[] {
  const { name, id } = members.find((member) => member.name === lifecycle[0]!.member)!;
  const own = (kinds: readonly EventKind[]) => (event: MemberEvent) =>
    event.member === name && kinds.includes(event.kind);
  const isAbsence = (event: MemberEvent): boolean =>
    own(ABSENCE_KINDS)(event) || (PEER_KINDS.includes(event.kind) && event.peer === id);
  return lifecycle.flatMap(({ kind, t }, i): ExpectedWindow[] => {
    const nextT = (wanted: EventKind): number | undefined =>
      lifecycle.slice(i).find((event) => event.kind === wanted && event.t - t < RESTART_S)?.t;
    if (kind === 'stop') {
      const backT = nextT('start');
      return [
        {
          fromT: t - 1,
          toT: Math.min(backT ?? Infinity, t + 3 * HANDOVER_S),
          covers: own([...HANDOVER_KINDS, ...PEER_KINDS]),
        },
        { fromT: t - 1, toT: t + HANDOVER_S, covers: (event) => event.kind === 'no-leader' },
        // Prometheus may need a minute to notice that the member is back.
        { fromT: t, toT: backT === undefined ? t + PROBE_S : backT + 60, covers: isAbsence },
      ];
    }
    const readyT = kind === 'start' ? nextT('election') : undefined;
    if (readyT === undefined) return [];
    return [
      { fromT: t - 1, toT: readyT + 1, covers: own(HANDOVER_KINDS) },
      { fromT: t, toT: t + HANDOVER_S, covers: own(['no-leader']) },
      // A new member tries its peers one by one, so some failures are normal.
      { fromT: t, toT: readyT, covers: (event) => event.member === name && event.refusal === 'join' },
      { fromT: t, toT: readyT + PROBE_S, covers: own(PEER_KINDS) },
      { fromT: t - RESTART_S, toT: readyT + PROBE_S, covers: isAbsence },
    ];
  });
}

/** Until startup succeeds, k3s warns that it cannot reach its etcd. */
function startupWindows(events: readonly MemberEvent[]): ExpectedWindow[] {
  return finishedWaits(events).map(({ member, t, endT }) => ({
    fromT: t - REPEAT_S,
    toT: endT,
    covers: (event) => event.member === member && event.isUnreached === true,
  }));
}

/** Infers leader transfers from a bystander's log. A leader that hands over disconnects after the election; one that crashes, before it. */
function unloggedTransfers(events: readonly MemberEvent[]): MemberEvent[] {
  const failures = filterByKind(events, ...PEER_KINDS);
  const returns = filterByKind(events, 'peer-up');
  return filterByKind(events, 'election').flatMap((election) => {
    const { t, member } = election;
    const first = failures.find((event) => event.member === member && event.endT > t - 5);
    if (first === undefined || first.t < t || first.t > t + 1.5 || hasDetail(first, 'timeout')) return [];
    const isBack = returns.some(
      (event) => event.peer === first.peer && event.t > first.t + 1 && event.t < t + RESTART_S,
    );
    return isBack && first.peer !== election.peer ? [{ ...election, kind: 'transfer' as const, peer: first.peer }] : [];
  });
}

/** In the new leader's log, a planned restart appears as a transfer from a member that leaves and then returns. */
function transferWindows(events: readonly MemberEvent[]): ExpectedWindow[] {
  const returns = filterByKind(events, 'peer-up');
  return filterByKind(events, 'transfer').flatMap(({ t, peer }): ExpectedWindow[] => {
    const backT = returns.find((event) => event.peer === peer && event.t > t && event.t < t + RESTART_S)?.t ?? t;
    return [
      { fromT: t - 1, toT: t + 1, covers: ({ kind }) => HANDOVER_KINDS.includes(kind) },
      { fromT: t, toT: backT + PROBE_S, covers: (event) => PEER_KINDS.includes(event.kind) && event.peer === peer },
    ];
  });
}

/** Deduplicates elections. Every member logs each term's leader, even after merely starting or rediscovering the same leader. */
function deduplicateElections(lifecycles: readonly MemberEvent[][], events: readonly MemberEvent[]): MemberEvent[] {
  const afterStart = new Set(
    lifecycles.flatMap((lifecycle) => lifecycle.filter((_, i) => lifecycle[i - 1]?.kind === 'start')),
  );
  const keyOf = ({ peer, term }: MemberEvent): string => `${peer} ${term}`;
  const lostAt = new Map(
    filterByKind(events, 'no-leader')
      .map((event) => [keyOf(event), event.t] as const)
      .reverse(),
  );
  const starts = filterByKind(events, 'start');
  const joined = new Set([...afterStart].map(keyOf));
  const handovers = new Set(filterByKind(events, 'transfer', 'stop'));
  return (
    groupEvents(filterByKind(events, 'election'), keyOf)
      .map(([first]) => first!)
      .sort((a, b) => a.t - b.t)
      // Only the first election may belong to a term that is not new.
      .filter((first, i) => i > 0 || (lostAt.get(keyOf(first)) ?? Infinity) >= first.t)
      .map((first) => {
        // Each transfer or stop explains one election.
        const reasons = [...handovers].filter((event) => event.t < first.t + 1 && isNear(event, first.t, HANDOVER_S));
        if (reasons[0] !== undefined) handovers.delete(reasons[0]);
        // Without pre-vote, as in etcd 3.4, a member that has waited for the others deposes their first leader.
        const isAtStart =
          afterStart.has(first) ||
          (joined.has(keyOf(first)) && starts.some(({ t }) => t <= first.t && first.t < t + HANDOVER_S));
        return isAtStart || reasons.length > 0 ? { ...first, kind: 'planned-election' } : first;
      })
  );
}
