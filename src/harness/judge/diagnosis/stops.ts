/** Distinguishes a planned restart from a restart loop and from a member that stays down. */
import { hasDetail, groupedBy, ofKind, totalOf, type MemberEvent } from '../../results/diagnosis/events.ts';
import { sum } from '../../results/stats/index.ts';
import type { Timeline } from '../../results/diagnosis/timeline.ts';

/** Assumed: a planned restart, even a reboot, finishes within this time. */
export const RESTART_S = 600;

/**
 * Assumed: this many starts are never planned. A failing liveness probe shuts a member down cleanly, and the kubelet
 * waits up to five minutes before each restart.
 */
const LOOPS = [
  { starts: 4, withinS: 3_600 },
  { starts: 8, withinS: 86_400 },
];

/** The downtime of stops within this interval is added up. */
const TOGETHER_S = 3_600;

/** Assumed: a member that logs this long after a stop is running again. systemd kills a stopping process after 90 s. */
const STOPPING_S = 120;

/** The journal truncates timestamps to whole seconds. */
export const STAMP_S = 1;

/** Infers starts from logs that begin mid-startup, after the line that announces the start. `events` must be sorted. */
export function unloggedStarts(events: readonly MemberEvent[]): MemberEvent[] {
  return groupedBy(ofKind(events, 'start', 'starting', 'stop'), ({ member }) => member).flatMap((turns) =>
    turns.flatMap((turn, i) => {
      // Another file may contain the announcement.
      const isAnnounced =
        (turns[i - 1]?.kind ?? 'stop') !== 'stop' || (turns[i + 1]?.kind === 'start' && turns[i + 1]!.t < turn.t + 1);
      return turn.kind === 'starting' && !isAnnounced ? [{ ...turn, kind: 'start' as const }] : [];
    }),
  );
}

/**
 * Finds each member's last start if it never found a leader. The start failed if etcd shut down without a signal.
 * `events` must be sorted.
 */
export function unfinishedStarts(events: readonly MemberEvent[], { samples }: Timeline): MemberEvent[] {
  return groupedBy(events, ({ member }) => member).flatMap((own): MemberEvent[] => {
    const start = ofKind(own, 'start').at(-1);
    if (start === undefined) return [];
    const since = own.filter(({ endT }) => endT >= start.t - STAMP_S);
    if (ofKind(since, 'election', 'failed-start', 'crash', 'corrupt', 'disk-error').length > 0) return [];
    if (samples.some(({ member, t, answerMs }) => member === start.member && t > start.t && answerMs !== null))
      return [];
    const stop = ofKind(since, 'stop').find(({ t }) => t >= start.t);
    if (stop === undefined || !hasDetail(stop, 'closed-itself'))
      return [{ ...start, kind: 'unfinished-start', text: undefined }];
    return [{ ...(ofKind(since, 'warning').at(-1) ?? stop), kind: 'failed-start' }];
  });
}

/** Finds the stops that count as problems. Each lasts until the next start. `events` must be sorted. */
export function unplannedStops(events: readonly MemberEvent[]): MemberEvent[] {
  const turns = ofKind(events, 'start', 'unit-start', 'stop', 'log-end');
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
      sum(stops.filter((one) => Math.abs(one.t - t) < TOGETHER_S).map((one) => one.endT - one.t));
    return stops.filter(
      (stop) => loops.some(({ fromT, toT }) => stop.t >= fromT && stop.t < toT) || downNearS(stop) >= RESTART_S,
    );
  });
}

/** Returns the stop that ends a member's log, if any. `events` must be that member's, sorted. */
export function lastStop(events: readonly MemberEvent[]): MemberEvent | undefined {
  const last = stopsOf(events).at(-1);
  return last?.isOver === false ? last : undefined;
}

/** `events` must be one member's. systemd's counter also includes restarts from before the log begins. */
export function systemdRestarts(events: readonly MemberEvent[]): number {
  const restarts = ofKind(events, 'unit-restart');
  return Math.max(totalOf(restarts), restarts.at(-1)?.restarts ?? 0);
}

function stopsOf(life: readonly MemberEvent[]): MemberEvent[] {
  const stops: MemberEvent[] = [];
  let open: MemberEvent | undefined;
  const close = ({ member, t }: MemberEvent, endT: number, isOver: boolean): void =>
    void stops.push({ kind: 'stopped', member, t, endT, count: 1, isOver, ms: (endT - t) * 1_000 });
  for (const event of life) {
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
  const ends = ofKind(life, 'log-end').map(({ t, ms = 0 }) => t + ms / 1_000);
  close(
    open,
    ends.reduce((a, b) => Math.max(a, b), open.t),
    false,
  );
  return stops;
}
