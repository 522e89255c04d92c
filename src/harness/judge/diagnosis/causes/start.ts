/** Detects members that fail to start. */
import type { Case, Found } from '../case.ts';
import { ofKind, type MemberEvent } from '../../../results/diagnosis/events.ts';
import { STAMP_S, systemdRestarts } from '../stops.ts';
import { isStuck } from '../waits.ts';

export type StartCause = Found<'failed-start' | 'earlier-failed-start', { event: MemberEvent; restarts: number }>;

/** `event` summarizes all log lines of the wait. */
export type WaitCause = Found<'stuck-start' | 'earlier-stuck-start' | 'open-start', { event: MemberEvent }>;

export function failedStart(context: Case): StartCause | undefined {
  return lastFailedStarts(context).find(({ id }) => id === 'failed-start');
}

/** Finds a failed start after which the member was started again. */
export function earlierFailedStart(context: Case): StartCause | undefined {
  // A window does not show what happened after it.
  return context.isEpisode ? undefined : lastFailedStarts(context).find(({ id }) => id === 'earlier-failed-start');
}

/** Finds a wait for which k3s, RKE2 or Talos reports an error that waiting cannot fix. */
export function blockedStart(context: Case): WaitCause[] {
  return waitingStart(context).filter(({ id, event }) => id === 'stuck-start' && event.wait?.isDecisive);
}

/** A wait alone does not explain itself, so it ranks below the causes that prevent a start. */
export function waitingStart({ events, isEpisode }: Case): WaitCause[] {
  // A window does not show what happened after it.
  const waits = isEpisode === true ? [] : ofKind(events, 'start-wait').reverse();
  return waits.map((event) => {
    const { member, isOver } = event;
    if (!isStuck(event)) return { id: 'open-start', cause: 'unknown', member, event };
    return { id: isOver === true ? 'earlier-stuck-start' : 'stuck-start', cause: 'pause', member, event };
  });
}

function lastFailedStarts({ members }: Case): StartCause[] {
  return members.flatMap(({ info, events, answered }) => {
    const failures = ofKind(events, 'failed-start');
    const last = failures.at(-1);
    if (last === undefined) return [];
    const signsOfLife = [...ofKind(events, 'start', 'election', 'planned-election'), ...answered];
    const id = signsOfLife.some(({ t }) => t > last.t + STAMP_S) ? 'earlier-failed-start' : 'failed-start';
    // Prefer the classified error, because the lines after it are only about the shutdown.
    const startT = ofKind(events, 'start').findLast(({ t }) => t <= last.t)?.t ?? 0;
    const event = failures.findLast(({ t, refusal }) => t >= startT - STAMP_S && refusal !== undefined) ?? last;
    return { id, cause: 'pause', member: info.name, event, restarts: systemdRestarts(events) };
  });
}
