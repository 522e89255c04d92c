/** Distinguishes a planned restart from a restart loop and from a member that stays down. */
import {
  hasDetail,
  groupEvents,
  filterByKind,
  countOccurrences,
  type MemberEvent,
} from '../../results/diagnosis/events.ts';
import { sum } from '../../base/stats/index.ts';
import type { Timeline } from '../../results/diagnosis/timeline.ts';

/** Assumed: a planned restart, even a reboot, finishes within this time. */
export const RESTART_S = 600;

/**
 * Assumed: this many starts are never planned. A failing liveness probe shuts a member down cleanly, and the kubelet
 * waits up to five minutes before each restart.
 */
const RESTART_LOOPS = [
  { starts: 4, withinS: 3_600 },
  { starts: 8, withinS: 86_400 },
];

/** The downtime of stops within this interval is added up. */
const DOWNTIME_WINDOW_S = 3_600;

/** Assumed: a member that logs this long after a stop is running again. systemd kills a stopping process after 90 s. */
const STOPPING_S = 120;

/** The journal truncates timestamps to whole seconds. */
export const TIMESTAMP_RESOLUTION_S = 1;

/** Infers starts from logs that begin mid-startup, after the line that announces the start. `events` must be sorted. */
export function unloggedStarts(events: readonly MemberEvent[]): MemberEvent[] {
  return groupEvents(filterByKind(events, 'start', 'starting', 'stop'), ({ member }) => member).flatMap((transitions) =>
    transitions.flatMap((transition, i) => {
      // Another file may contain the announcement.
      const isAnnounced =
        (transitions[i - 1]?.kind ?? 'stop') !== 'stop' ||
        (transitions[i + 1]?.kind === 'start' && transitions[i + 1]!.t < transition.t + 1);
      return transition.kind === 'starting' && !isAnnounced ? [{ ...transition, kind: 'start' as const }] : [];
    }),
  );
}

/**
 * Finds each member's last start if it never found a leader. The start failed if etcd shut down without a signal.
 * `events` must be sorted.
 */
export function unfinishedStarts(events: readonly MemberEvent[], { samples }: Timeline): MemberEvent[] {
  return groupEvents(events, ({ member }) => member).flatMap((own): MemberEvent[] => {
    const start = filterByKind(own, 'start').at(-1);
    if (start === undefined) return [];
    const since = own.filter(({ endT }) => endT >= start.t - TIMESTAMP_RESOLUTION_S);
    if (filterByKind(since, 'election', 'failed-start', 'crash', 'corrupt', 'disk-error').length > 0) return [];
    if (samples.some(({ member, t, answerMs }) => member === start.member && t > start.t && answerMs !== null))
      return [];
    const stop = filterByKind(since, 'stop').find(({ t }) => t >= start.t);
    if (stop === undefined || !hasDetail(stop, 'closed-itself'))
      return [{ ...start, kind: 'unfinished-start', text: undefined }];
    return [{ ...(filterByKind(since, 'warning').at(-1) ?? stop), kind: 'failed-start' }];
  });
}

/** Finds the stops that count as problems. Each lasts until the next start. `events` must be sorted. */
export function unplannedStops(events: readonly MemberEvent[]): MemberEvent[] {
  const transitions = filterByKind(events, 'start', 'unit-start', 'stop', 'log-end');
  return groupEvents(transitions, ({ member }) => member).flatMap((lifecycle) => {
    const starts = filterByKind(lifecycle, 'start');
    const loops = RESTART_LOOPS.flatMap(({ starts: count, withinS }) =>
      starts.flatMap(({ t }, i) => {
        const fromT = starts[i - count + 1]?.t ?? -Infinity;
        return t - fromT < withinS ? [{ fromT, toT: t + RESTART_S }] : [];
      }),
    );
    const stops = collectStops(lifecycle);
    const downNearS = ({ t }: MemberEvent): number =>
      sum(stops.filter((stop) => Math.abs(stop.t - t) < DOWNTIME_WINDOW_S).map((stop) => stop.endT - stop.t));
    return stops.filter(
      (stop) => loops.some(({ fromT, toT }) => stop.t >= fromT && stop.t < toT) || downNearS(stop) >= RESTART_S,
    );
  });
}

/** Returns the stop that ends a member's log, if any. `events` must be that member's, sorted. */
export function lastStop(events: readonly MemberEvent[]): MemberEvent | undefined {
  const last = collectStops(events).at(-1);
  return last?.isOver === false ? last : undefined;
}

/** `events` must be one member's. systemd's counter also includes restarts from before the log begins. */
export function systemdRestarts(events: readonly MemberEvent[]): number {
  const restarts = filterByKind(events, 'unit-restart');
  return Math.max(countOccurrences(restarts), restarts.at(-1)?.restarts ?? 0);
}

function collectStops(lifecycle: readonly MemberEvent[]): MemberEvent[] {
  const stops: MemberEvent[] = [];
  let open: MemberEvent | undefined;
  const close = ({ member, t }: MemberEvent, endT: number, isOver: boolean): void =>
    void stops.push({ kind: 'stopped', member, t, endT, count: 1, isOver, ms: (endT - t) * 1_000 });
  for (const event of lifecycle) {
    const { kind, t } = event;
    const isStart = kind === 'start' || kind === 'unit-start';
    // If the start is not in the log, the downtime is unknown.
    const runsAgain = (kind === 'stop' || kind === 'log-end') && t > (open?.t ?? t) + STOPPING_S;
    if (open !== undefined && (isStart || runsAgain)) {
      close(open, isStart ? t : open.t, true);
      open = undefined;
    }
    if (kind === 'stop') open ??= event;
  }
  if (open === undefined) return stops;
  const ends = filterByKind(lifecycle, 'log-end').map(({ t, ms = 0 }) => t + ms / 1_000);
  close(
    open,
    ends.reduce((a, b) => Math.max(a, b), open.t),
    false,
  );
  return stops;
}
