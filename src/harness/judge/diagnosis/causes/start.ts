/** A member that does not start. */
import type { Case, Found } from '../case.ts';
import { ofKind, type MemberEvent } from '../../../results/diagnosis/events.ts';
import { STAMP_S, systemdRestarts } from '../stops.ts';

export type StartCause = Found<'failed-start' | 'earlier-failed-start', { event: MemberEvent; restarts: number }>;

export function failedStart(context: Case): StartCause | undefined {
  return lastFailedStarts(context).find(({ id }) => id === 'failed-start');
}

/** The member was started again since. */
export function earlierFailedStart(context: Case): StartCause | undefined {
  // An episode does not show what came after it.
  return context.isEpisode ? undefined : lastFailedStarts(context).find(({ id }) => id === 'earlier-failed-start');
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
