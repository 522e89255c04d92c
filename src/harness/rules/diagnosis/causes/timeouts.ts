/** Detects an election timeout that is too short. */
import { linkRttOverMs } from '../../peer-rtt.ts';
import type { DiagnosisContext, ClusterFinding, ObservedMember } from '../context.ts';
import { longestMs, quantileUpperBoundMs } from '../../../results/run/buckets.ts';
import { filterByKind } from '../../../results/diagnosis/events.ts';
import { diagnoseTimeouts } from '../timeouts.ts';
import { largest } from '../../../base/stats/index.ts';

/** `measured` is the timeout, if it is known. */
export type TimeoutCause = ClusterFinding<'short-timeouts', { needed: number; stallMs: number }>;

/** With etcd's default timeouts, stalls shorter than the limit do not trigger an election. */
export function shortTimeouts(context: DiagnosisContext): TimeoutCause | undefined {
  const { members, changes, limits } = context;
  if (changes.length === 0) return undefined;
  const defaultMs = limits.electionDefault.value;
  const { current, recommended, silences } = diagnoseTimeouts(context);
  const stallMs = Math.max(
    longestStallMs(members),
    largest(
      silences.map(({ ms }) => ms),
      0,
    ),
  );
  // Only samples at 1 s intervals can rule out a stall.
  const wasWatched = (t: number): boolean =>
    members.every(({ answered }) =>
      answered.some((sample) => Math.abs(sample.t - t) < 2 && sample.seconds > 0 && sample.seconds < 2),
    );
  const isShort = current
    ? current.electionMs < defaultMs
    : silences.length === 0 && changes.length > 1 && changes.every(wasWatched);
  // Followers wait for one to two timeouts, but several short delays can add up.
  if (!isShort || stallMs >= (current ? defaultMs : defaultMs / 2)) return undefined;
  const needed = Math.max(defaultMs, recommended.electionMs);
  return { id: 'short-timeouts', cause: 'timeouts', measured: current?.electionMs, needed, stallMs };
}

/** The longest delay that kept any member from sending or acknowledging a heartbeat. */
function longestStallMs(members: readonly ObservedMember[]): number {
  const stalls = members.flatMap(({ answered, events }) => [
    ...filterByKind(events, 'late-heartbeat', 'slow-sync', 'no-answer').map(
      ({ ms, kind }) => ms ?? (kind === 'slow-sync' ? Infinity : 0),
    ),
    ...answered.flatMap(({ answerMs, syncs, roundTrips }) => [
      answerMs!,
      syncs === undefined ? 0 : (quantileUpperBoundMs(syncs, 1) ?? longestMs(syncs)),
      ...Object.values(roundTrips ?? {}).map(linkRttOverMs),
    ]),
  ]);
  return stalls.reduce((max, ms) => Math.max(max, ms), 0);
}
