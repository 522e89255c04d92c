/** An election timeout that is too short. */
import { formatMs } from '../../../results/run/index.ts';
import type { Observed, CauseRule } from '../case.ts';
import { longestMs, quantileUnderMs } from '../../../results/run/buckets.ts';
import { ofKind } from '../../../results/diagnosis/events.ts';
import { spanText, timesText } from './phrases.ts';

/** With etcd's default timeouts no election starts while every member is silent for less than the limit. */
export const shortTimeouts: CauseRule = {
  id: 'short-timeouts',
  limit: 'electionDefault',
  check(context, limit) {
    const { members, timeline, changes } = context;
    const electionMs = Math.min(...members.flatMap(({ info }) => info.local?.electionMs ?? info.electionMs ?? []));
    const isKnown = electionMs !== Infinity;
    const longest = longestStallMs(members);
    // Only a sample each second shows that nothing stood still.
    const wasWatched = (t: number): boolean =>
      members.every(({ answered }) =>
        answered.some((one) => Math.abs(one.t - t) < 2 && one.seconds > 0 && one.seconds < 2),
      );
    const isShort = isKnown ? electionMs < limit : changes.length > 1 && changes.every(wasWatched);
    // Followers wait for one to two timeouts, but several short delays can add up.
    const tolerated = isKnown ? limit : limit / 2;
    if (changes.length === 0 || !isShort || longest >= tolerated) return undefined;
    return {
      cause: 'timeouts',
      isClause: true,
      text:
        `the election timeout is too short. The leader changed ${timesText(changes.length)} in ${spanText(timeline)}, although ` +
        (longest > 0 ? `nothing took longer than ${formatMs(longest)}.` : 'the log shows no stall.'),
      evidence: [
        isKnown
          ? `The election timeout is ${formatMs(electionMs)}; etcd's default is ${formatMs(limit)}.`
          : `With etcd's default of ${formatMs(limit)}, such a delay does not start an election.`,
      ],
      steps: [
        `Raise --election-timeout to at least ${limit} on all members, one member at a time. Keep a longer value`,
      ],
    };
  },
};

/** The longest time for which anything kept a member from sending or answering a heartbeat. */
function longestStallMs(members: readonly Observed[]): number {
  const stalls = members.flatMap(({ answered, events }) => [
    ...ofKind(events, 'late-heartbeat', 'slow-sync', 'no-answer').map(
      ({ ms, kind }) => ms ?? (kind === 'slow-sync' ? Infinity : 0),
    ),
    ...answered.flatMap(({ answerMs, syncs, roundTrips }) => [
      answerMs!,
      syncs === undefined ? 0 : (quantileUnderMs(syncs, 1) ?? longestMs(syncs)),
      ...Object.values(roundTrips ?? {}).map(longestMs),
    ]),
  ]);
  return stalls.reduce((most, ms) => Math.max(most, ms), 0);
}
