/** A member that does not start. */
import type { Case, Found } from '../case.ts';
import { ofKind, type MemberEvent } from '../../../results/diagnosis/events.ts';
import { STAMP_S, systemdRestarts } from '../stops.ts';
import { isStuck } from '../waits.ts';

export type StartCause = Found<'failed-start' | 'earlier-failed-start', { event: MemberEvent; restarts: number }>;

/** `event` stands for all lines of the wait. */
export type WaitCause = Found<'stuck-start' | 'earlier-stuck-start' | 'open-start', { event: MemberEvent }>;

export function failedStart(context: Case): StartCause | undefined {
  return lastFailedStarts(context).find(({ id }) => id === 'failed-start');
}

/** The member was started again since. */
export function earlierFailedStart(context: Case): StartCause | undefined {
  // An episode does not show what came after it.
  return context.isEpisode ? undefined : lastFailedStarts(context).find(({ id }) => id === 'earlier-failed-start');
}

/** k3s, RKE2 or Talos name an obstacle that time does not remove. */
export function blockedStart(context: Case): WaitCause[] {
  return waitingStart(context).filter(({ id, event }) => id === 'stuck-start' && event.wait?.isDecisive);
}

/** A wait alone does not tell why, so it comes after the causes that keep a member from starting. */
export function waitingStart({ events, isEpisode }: Case): WaitCause[] {
  // An episode does not show what came after it.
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
    // What follows the error is about the shutdown.
    const startT = ofKind(events, 'start').findLast(({ t }) => t <= last.t)?.t ?? 0;
    const event = failures.findLast(({ t, refusal }) => t >= startT - STAMP_S && refusal !== undefined) ?? last;
    return { id, cause: 'pause', member: info.name, event, restarts: systemdRestarts(events) };
  });
}
