/** Tells a planned restart from a restart loop and from a member that stays down. */
import { sum } from '../../results/stats/index.ts';
import { groupedBy, ofKind, type MemberEvent } from './events.ts';
import type { Timeline } from './timeline.ts';

/** Assumed: a planned restart, even of the machine, is over after this time. */
export const RESTART_S = 600;

/**
 * Assumed: nobody plans so many starts. A failing liveness probe stops a member in good order, and the kubelet waits up to five
 * minutes before each start.
 */
const LOOPS = [
  { starts: 4, withinS: 3_600 },
  { starts: 8, withinS: 86_400 },
];

/** Several stops within this time count as one. */
const TOGETHER_S = 3_600;

/** A tail of a log can begin during a start, after the line that announces it. `events` are in order. */
export function unloggedStarts(events: readonly MemberEvent[], { members }: Timeline): MemberEvent[] {
  return groupedBy(ofKind(events, 'start', 'starting', 'stop'), ({ member }) => member).flatMap((turns) => {
    const first = turns[0]!;
    const t = members.find(({ name }) => name === first.member)?.loggedFromT ?? 0;
    // In the same instant, the lines of a start can be in any order.
    const isAnnounced = ofKind(turns, 'start').some((one) => one.t < first.t + 1);
    if (first.kind !== 'starting' || first.t - t >= RESTART_S || isAnnounced) return [];
    return [{ kind: 'start' as const, member: first.member, t, endT: t, count: 1 }];
  });
}

/** The stops that are trouble, each until the next start. `events` are in order. */
export function unplannedStops(events: readonly MemberEvent[]): MemberEvent[] {
  const turns = ofKind(events, 'start', 'unit-start', 'stop', 'silence');
  return groupedBy(turns, ({ member }) => member).flatMap((life) => {
    const starts = ofKind(life, 'start');
    const loops = LOOPS.flatMap(({ starts: count, withinS }) =>
      starts.flatMap(({ t }, i) => {
        const fromT = starts[i - count + 1]?.t ?? -Infinity;
        return t - fromT < withinS ? [{ fromT, toT: t + RESTART_S }] : [];
      }),
    );
    const stops = stopsOf(life);
    const downNearS = ({ t }: MemberEvent): number =>
      sum(stops.map((one) => (Math.abs(one.t - t) < TOGETHER_S ? one.endT - one.t : 0)));
    return stops.filter(
      (stop) => loops.some(({ fromT, toT }) => stop.t >= fromT && stop.t < toT) || downNearS(stop) >= RESTART_S,
    );
  });
}

/** The stop with which the log of a member ends. `events` are its own, in order. */
export function lastStop(events: readonly MemberEvent[]): MemberEvent | undefined {
  const last = stopsOf(events).at(-1);
  return last?.isOver === false ? last : undefined;
}

function stopsOf(life: readonly MemberEvent[]): MemberEvent[] {
  const stops: MemberEvent[] = [];
  let open: MemberEvent | undefined;
  const close = ({ member, t }: MemberEvent, endT: number, isOver: boolean): void =>
    void stops.push({ kind: 'stopped', member, t, endT, count: 1, isOver, ms: (endT - t) * 1_000 });
  for (const event of life) {
    if (event.kind === 'stop') open ??= event;
    if (open === undefined || (event.kind !== 'start' && event.kind !== 'unit-start')) continue;
    close(open, event.t, true);
    open = undefined;
  }
  if (open === undefined) return stops;
  const { t } = open;
  const silences = ofKind(life, 'silence').filter((one) => one.t < t + RESTART_S);
  close(open, Math.max(t, ...silences.map((one) => one.t + (one.ms ?? 0) / 1_000)), false);
  return stops;
}
