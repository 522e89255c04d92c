/** Finds the timeouts that a diagnosed cluster has now, and those that it had earlier. */
import { instantMs } from '../../../common/base/instant.ts';
import { filterByKind } from '../../results/diagnosis/events.ts';
import { resolveTimeouts, timeoutsOf, timeoutValues, type TimeoutState } from '../settings.ts';
import type { DiagnosisContext, ObservedMember } from './context.ts';
import { minSilenceMs, type TimeoutsAt } from '../silences.ts';

/** A local member without the flags is known to have the defaults. */
export function memberTimeouts({ info, events }: ObservedMember, { timeline }: DiagnosisContext): TimeoutState {
  const distribution = info.distribution ?? timeline.members.find((member) => member.distribution)?.distribution;
  // Rotated logs can be read in any order, so the latest line counts.
  const electionMs = filterByKind(events, 'election-timeout').at(-1)?.ms ?? info.electionMs;
  const observed = info.local
    ? timeoutValues(resolveTimeouts({ observed: info.local, distribution }))
    : { heartbeatMs: info.heartbeatMs, electionMs };
  return resolveTimeouts({ given: timeline.givenTimeouts, observed, distribution });
}

/** Among the members about which most is known, the one that calls an election soonest. */
export function currentTimeouts(context: DiagnosisContext): { member?: string; state: TimeoutState } {
  const unknown = ({ electionMs, heartbeatMs }: TimeoutState): number =>
    electionMs.origin !== 'assumed' ? 0 : heartbeatMs.origin !== 'assumed' ? 1 : 2;
  const [first] = context.members
    .map((member) => ({ member: member.info.name, state: memberTimeouts(member, context) }))
    .sort((a, b) => unknown(a.state) - unknown(b.state) || a.state.electionMs.value - b.state.electionMs.value);
  return first ?? { state: resolveTimeouts({ given: context.timeline.givenTimeouts }) };
}

/**
 * Returns the shortest timeouts in force at a time. Timeouts change only when a member starts. Before a start, they are those that an
 * earlier start logged, or else etcd's defaults, which ask for the least.
 */
export function timeoutHistory(context: DiagnosisContext): TimeoutsAt {
  const { state } = currentTimeouts(context);
  const current = timeoutValues(state);
  const earlier = { ...current, electionMs: Math.min(current.electionMs, timeoutsOf({}).electionMs) };
  const zeroS = instantMs(context.timeline.startedAt) / 1_000;
  const members = context.members.map(({ events, answered }) => {
    const startedAtS = answered.findLast(({ source }) => source === undefined || source === 'prometheus')?.startedAtS;
    const processT = (startedAtS ?? -Infinity) - zeroS;
    const lastStartT = Math.max(processT, filterByKind(events, 'start').at(-1)?.t ?? -Infinity);
    return { logged: filterByKind(events, 'election-timeout'), processT, lastStartT };
  });
  return (t, delayMs = 0) => {
    const loggedMs = members.flatMap(({ logged, processT }) => {
      const last = logged.findLast((event) => event.t <= t);
      // A process's start time is rounded to seconds.
      return last === undefined || (processT <= t && processT > last.t + 1) ? [] : (last.ms ?? []);
    });
    if (loggedMs.length > 0) return { ...current, electionMs: Math.min(...loggedMs) };
    const wasRestarted = members.some(({ lastStartT }) => lastStartT > t);
    // A delay that is too short for the current timeout can still explain an election under an earlier one.
    const isOlder = delayMs >= minSilenceMs(earlier) && delayMs < minSilenceMs(current);
    return wasRestarted || (isOlder && state.electionMs.origin === 'given') ? earlier : current;
  };
}
