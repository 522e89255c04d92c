/**
 * Finds the causes of what went wrong in a timeline, and the one that explains it best.
 *
 * Each rule looks for one cause. The first in this order is the answer: what stops a member altogether, then a disk that missed a
 * limit, then what slows down only one part. A member without CPU time also syncs slowly, so that comes before its disk.
 */
import type { Verdict } from '../../results/run/index.ts';
import { sum } from '../../results/stats/index.ts';
import { caseOf, type Case } from './case.ts';
import type { Cause } from '../../results/diagnosis/schema.ts';
import { absentMember, endedMember, memberWasDown, restartedMember, stoppedMember } from './causes/absence.ts';
import { floodingClient, largeReads, slowLogins, slowWatcher } from './causes/clients.ts';
import { busyMachine, crawlingMembers, starvedMember } from './causes/cpu.ts';
import { corruptData, failingDisk } from './causes/damage.ts';
import { doubtfulDisk, slowDisk } from './causes/disk.ts';
import { coldDatabases } from './causes/memory.ts';
import { slowNetwork, slowRoundTrips, unreachablePeer } from './causes/network.ts';
import { defragmentation, pausedMember } from './causes/pause.ts';
import { nearQuota, noSpace, wasFull } from './causes/quota.ts';
import { earlierFailedStart, failedStart } from './causes/start.ts';
import { shortTimeouts } from './causes/timeouts.ts';
import { episodesOf } from './episodes.ts';
import { totalOf, TROUBLES } from '../../results/diagnosis/events.ts';
import { allDisksPassed, memberDisks } from './member-disk.ts';
import { unexplainedCounts, withoutCause, type NoCause } from './without-cause.ts';

/** These are the answer whatever else happened. */
const OUTAGES = [corruptData, failingDisk, failedStart, noSpace, wasFull, absentMember];

/** These also make the syncs of their member slow. */
const HOLD_UPS = [starvedMember, crawlingMembers, pausedMember];

const RULES = [
  restartedMember,
  slowDisk,
  coldDatabases,
  floodingClient,
  largeReads,
  ...HOLD_UPS,
  defragmentation,
  slowNetwork,
  busyMachine,
  shortTimeouts,
  earlierFailedStart,
  endedMember,
  stoppedMember,
  unreachablePeer,
  memberWasDown,
  slowRoundTrips,
  slowWatcher,
  slowLogins,
  nearQuota,
  doubtfulDisk,
];

/** The records of all rules. */
export type CauseRuling = FlatArray<NonNullable<ReturnType<(typeof OUTAGES | typeof RULES)[number]>>[], 1>;
export type CauseRule = (context: Case) => CauseRuling | CauseRuling[] | undefined;

/** `episode` is the part of a long timeline in which it was found, if the whole time does not show it. */
export type Explanation = (CauseRuling | NoCause) & { readonly episode?: Case & { readonly fromS: number } };

/** Each cause once, the best explanation first. If there is none, the one record says whether all was well, or what is in doubt. */
export function findCauses(context: Case): [Explanation, ...Explanation[]] {
  const whole = rankedCauses(context);
  const episodes = worstEpisodes(context).map((one) => whole.find((all) => isSame(all, one)) ?? one);
  const found = [...applyCauseRules(OUTAGES, context), ...episodes, ...whole];
  // A doubt of one rule does not hide the cause that a later one finds.
  const [first = found[0] ?? withoutCause(context), ...others] = found.filter(
    (one, i) => verdictOf(one.cause) === 'fail' && found.findIndex((other) => isSame(other, one)) === i,
  );
  return [first, ...others];
}

export function applyCauseRules(rules: readonly CauseRule[], context: Case): CauseRuling[] {
  return rules.flatMap((rule) => rule(context) ?? []);
}

export function verdictOf(cause: Cause): Verdict {
  return cause === 'none' ? 'pass' : cause === 'unknown' ? 'inconclusive' : 'fail';
}

/** Whether the best explanation is the disk. Undefined if it is not, but no disk can be ruled out either. */
export function wasItTheDisk(found: readonly Explanation[], context: Case): boolean | undefined {
  const at = found.findIndex(({ cause }) => cause === 'disk' || cause === 'disk-neighbour');
  return at === 0 ? true : at === -1 && allDisksPassed(context) ? false : undefined;
}

function isSame(a: Explanation, b: Explanation): boolean {
  return a.cause === b.cause && a.member === b.member;
}

function rankedCauses(context: Case): CauseRuling[] {
  const found = applyCauseRules(RULES, context);
  const disk = found.find((one) => one.id === 'slow-disk');
  if (disk === undefined || !isConsequence(context)) return found;
  return [...found.filter((one) => one !== disk), { ...disk, doubt: 'consequence' }];
}

/** Whether every slow disk belongs to a member that was held up anyway. A pause explains a few long syncs, but not a slow p99. */
function isConsequence(context: Case): boolean {
  const holdUps = applyCauseRules(HOLD_UPS, context);
  return memberDisks(context).every(
    ({ member, verdict, deciding }) =>
      verdict !== 'fail' ||
      holdUps.some(
        (one) => one.member === member.info.name && (one.cause === 'cpu' || !deciding.includes('wal-fsync')),
      ),
  );
}

/** What the parts of a long timeline show: first those with most leader changes, then with most warnings. */
function worstEpisodes({ timeline: whole, limits }: Case): Explanation[] {
  return episodesOf(whole)
    .map(({ fromT, timeline }) => ({ ...caseOf(timeline, limits), isEpisode: true, fromS: fromT }))
    .map((episode) => ({ episode, warnings: warningCount(episode) }))
    .sort((a, b) => b.episode.changes.length - a.episode.changes.length || b.warnings - a.warnings)
    .flatMap(({ episode }) => {
      const causes = rankedCauses(episode);
      const found = causes.length > 0 ? causes : [unexplainedCounts(episode) ?? []].flat();
      return found.map((one) => ({ ...one, episode }));
    });
}

function warningCount({ timeline, events }: Case): number {
  const counted = timeline.samples.map(({ lateHeartbeats = 0, slowRequests = 0 }) => lateHeartbeats + slowRequests);
  return sum(counted) + totalOf(events.filter(({ kind }) => kind in TROUBLES));
}
