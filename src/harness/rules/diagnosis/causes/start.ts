/** Detects members that fail to start. */
import type { DiagnosisContext, MemberFinding } from '../context.ts';
import { filterByKind, type MemberEvent } from '../../../results/diagnosis/events.ts';
import { TIMESTAMP_RESOLUTION_S, systemdRestarts } from '../stops.ts';
import { isStuck } from '../waits.ts';

export type StartCause = MemberFinding<
  'failed-start' | 'earlier-failed-start',
  { event: MemberEvent; restarts: number }
>;

/** `event` summarizes all log lines of the wait. */
export type WaitCause = MemberFinding<'stuck-start' | 'earlier-stuck-start' | 'open-start', { event: MemberEvent }>;

export function failedStart(context: DiagnosisContext): StartCause | undefined {
  return lastFailedStarts(context).find(({ id }) => id === 'failed-start');
}

/** Finds a failed start after which the member was started again. */
export function earlierFailedStart(context: DiagnosisContext): StartCause | undefined {
  // A window does not show what happened after it.
  return context.isEpisode ? undefined : lastFailedStarts(context).find(({ id }) => id === 'earlier-failed-start');
}

/** Finds a wait for which k3s, RKE2 or Talos reports an error that waiting cannot fix. */
export function blockedStart(context: DiagnosisContext): WaitCause[] {
  return waitingStart(context).filter(({ id, event }) => id === 'stuck-start' && event.wait?.isDecisive);
}

/** A wait alone does not explain itself, so it ranks below the causes that prevent a start. */
export function waitingStart({ events, isEpisode }: DiagnosisContext): WaitCause[] {
  // A window does not show what happened after it.
  const waits = isEpisode === true ? [] : filterByKind(events, 'start-wait').reverse();
  return waits.map((event) => {
    const { member, isOver } = event;
    if (!isStuck(event)) return { id: 'open-start', cause: 'unknown', member, event };
    return { id: isOver === true ? 'earlier-stuck-start' : 'stuck-start', cause: 'pause', member, event };
  });
}

function lastFailedStarts({ members }: DiagnosisContext): StartCause[] {
  return members.flatMap(({ info, events, answered }) => {
    const failures = filterByKind(events, 'failed-start');
    const last = failures.at(-1);
    if (last === undefined) return [];
    const signsOfLife = [...filterByKind(events, 'start', 'election', 'planned-election'), ...answered];
    const id = signsOfLife.some(({ t }) => t > last.t + TIMESTAMP_RESOLUTION_S)
      ? 'earlier-failed-start'
      : 'failed-start';
    // Prefer the classified error, because the lines after it are only about the shutdown.
    const startT = filterByKind(events, 'start').findLast(({ t }) => t <= last.t)?.t ?? 0;
    const event =
      failures.findLast(({ t, refusal }) => t >= startT - TIMESTAMP_RESOLUTION_S && refusal !== undefined) ?? last;
    return { id, cause: 'pause', member: info.name, event, restarts: systemdRestarts(events) };
  });
}
