/** Finds and ranks the causes of the problems in a timeline or a run. */
import type { Verdict } from '../../results/run/index.ts';
import { sum } from '../../results/stats/index.ts';
import { caseOf, type Case, type CauseKind, type Place } from './case.ts';
import { absentMember, endedMember, memberWasDown, restartedMember, stoppedMember } from './causes/absence.ts';
import { floodingClient, largeReads, slowLogins, slowWatcher } from './causes/clients.ts';
import { busyMachine, crawlingMembers, limitedMember, shortOfCpu, starvedMember } from './causes/cpu.ts';
import { corruptData, failingDisk } from './causes/damage.ts';
import { doubtfulDisk, longSyncs, slowDisk } from './causes/disk.ts';
import { addedLinks, distantGenerator, insideEtcd, lateGenerator, plannedFault } from './causes/load.ts';
import { coldDatabases } from './causes/memory.ts';
import { slowNetwork, slowRoundTrips, unreachablePeer } from './causes/network.ts';
import { defragmentation, pausedMember } from './causes/pause.ts';
import { nearQuota, noSpace, wasFull } from './causes/quota.ts';
import { sloBelowFsync, unreachableSlo } from './causes/slo.ts';
import { blockedStart, earlierFailedStart, failedStart, waitingStart } from './causes/start.ts';
import { shortTimeouts } from './causes/timeouts.ts';
import { episodesOf } from './episodes.ts';
import { totalOf, TROUBLES } from '../../results/diagnosis/events.ts';
import { allDisksPassed, memberDisks } from './member-disk.ts';
import { slowHandshakes, unexplainedCounts, withoutCause, type NoCause } from './without-cause.ts';

/**
 * The priority of causes. Outages come first, followed by causes that slow other things down. In a run, a cause with
 * `places` counts only if one of those places accounts for half of the latency.
 */
const ORDER = [
  { rule: corruptData, isOutage: true },
  { rule: failingDisk, isOutage: true },
  { rule: failedStart, isOutage: true },
  { rule: noSpace, isOutage: true },
  { rule: wasFull, isOutage: true },
  { rule: blockedStart, isOutage: true },
  { rule: plannedFault },
  { rule: absentMember, isOutage: true },
  { rule: restartedMember },
  { rule: slowDisk, places: ['wal', 'apply'] },
  { rule: limitedMember, places: ['cpu'], holdsUp: true },
  { rule: unreachableSlo },
  { rule: coldDatabases, places: ['apply', 'read'] },
  { rule: floodingClient, places: ['read', 'apply', 'cpu'] },
  { rule: largeReads },
  { rule: lateGenerator, places: ['generator'] },
  { rule: starvedMember, holdsUp: true },
  { rule: crawlingMembers, holdsUp: true },
  { rule: pausedMember, holdsUp: true },
  { rule: defragmentation },
  { rule: addedLinks, places: ['network'] },
  { rule: slowNetwork, places: ['network'] },
  { rule: distantGenerator },
  // A disk that failed a check is a cause even if it explains less of the latency.
  { rule: slowDisk },
  { rule: shortOfCpu, places: ['cpu'] },
  { rule: busyMachine },
  { rule: sloBelowFsync },
  { rule: longSyncs, places: ['wal'] },
  { rule: shortTimeouts },
  { rule: earlierFailedStart },
  { rule: endedMember },
  { rule: stoppedMember },
  { rule: unreachablePeer },
  { rule: memberWasDown },
  { rule: waitingStart },
  { rule: slowRoundTrips },
  { rule: slowWatcher },
  { rule: slowLogins },
  { rule: nearQuota },
  { rule: insideEtcd },
  { rule: doubtfulDisk, places: ['wal'] },
] as const;

/** The union of all rules' findings. */
export type CauseRuling = FlatArray<NonNullable<ReturnType<(typeof ORDER)[number]['rule']>>[], 1>;

interface Row {
  readonly rule: (context: Case) => CauseRuling | CauseRuling[] | undefined;
  readonly places?: readonly Place[];
  /** This cause ranks first, whatever else happened. */
  readonly isOutage?: true;
  /** This cause also slows the member's fsyncs, possibly by more than was measured. */
  readonly holdsUp?: true;
}

const ROWS: readonly Row[] = ORDER;

/**
 * `episode` is the window of a long timeline in which the cause was found. It is set only if the whole timeline does
 * not show the cause.
 */
export type Explanation = (CauseRuling | NoCause) & { readonly episode?: Case & { readonly fromS: number } };

/** Returns the distinct causes, best explanation first. If there are none, returns one finding: healthy or inconclusive. */
export function findCauses(context: Case): [Explanation, ...Explanation[]] {
  const whole = rankedCauses(context);
  const outages = ROWS.filter(({ isOutage }) => isOutage).flatMap(({ rule }) => rule(context) ?? []);
  const episodes = worstEpisodes(context).map((one) => whole.find((all) => isSame(all, one)) ?? one);
  const found = [...outages, ...episodes, ...whole];
  // An inconclusive finding from one rule must not hide a definite cause from a later rule.
  const [first = found[0] ?? withoutCause(context), ...others] = found.filter(
    (one, i) => verdictOf(one.cause) === 'fail' && found.findIndex((other) => isSame(other, one)) === i,
  );
  return [first, ...others];
}

/** Applies all rules, and returns the distinct causes, best explanation first. */
export function rankedCauses(context: Case): CauseRuling[] {
  const { miss, isEpisode } = context;
  // An inconclusive run first names the delay that made it inconclusive.
  const isDoubted = ({ places }: Row): boolean => places !== undefined && places[0] === miss?.doubted;
  const explains = ({ places }: Row): boolean => !miss || !places || places.some((one) => miss.explains(miss.ms[one]));
  const rows = [...ROWS.filter(isDoubted), ...ROWS.filter((row) => explains(row) && !(row.isOutage && isEpisode))];
  const all = rows.flatMap(({ rule, holdsUp }) => [rule(context) ?? []].flat().map((found) => ({ found, holdsUp })));
  const found = all
    .map((one) => one.found)
    .filter((one, i, each) => each.findIndex((other) => isSame(other, one)) === i);
  const disk = found.find((one) => one.id === 'slow-disk');
  const holdUps = all.flatMap((one) => (one.holdsUp ? one.found : []));
  if (disk === undefined || !isConsequence(holdUps, context)) return found;
  return [...found.filter((one) => one !== disk), { ...disk, doubt: 'consequence' }];
}

export function verdictOf(cause: CauseKind): Verdict {
  return cause === 'none' ? 'pass' : cause === 'unknown' ? 'inconclusive' : 'fail';
}

/** Whether the disk is the best explanation. Undefined if it is not, but the disks cannot be ruled out either. */
export function wasItTheDisk(found: readonly Explanation[], context: Case): boolean | undefined {
  const at = found.findIndex(({ cause }) => cause === 'disk' || cause === 'disk-neighbour');
  return at === 0 ? true : at === -1 && allDisksPassed(context) ? false : undefined;
}

function isSame(a: Explanation, b: Explanation): boolean {
  return a.cause === b.cause && a.member === b.member;
}

/**
 * Whether every slow disk belongs to a member that was delayed for another reason. A stall explains a few slow fsyncs,
 * but not a high p99.
 */
function isConsequence(holdUps: readonly CauseRuling[], context: Case): boolean {
  return memberDisks(context).every(
    ({ member, isFault, deciding }) =>
      !isFault ||
      holdUps.some(
        (one) => one.member === member.info.name && (one.cause === 'cpu' || !deciding.includes('wal-fsync')),
      ),
  );
}

/** Finds the causes in the windows of a long timeline, ordered by most leader changes, then by most warnings. */
function worstEpisodes({ timeline: whole, limits }: Case): Explanation[] {
  return episodesOf(whole)
    .map(({ fromT, timeline }) => ({ ...caseOf(timeline, limits), isEpisode: true, fromS: fromT }))
    .map((episode) => ({ episode, warnings: warningCount(episode) }))
    .sort((a, b) => b.episode.changes.length - a.episode.changes.length || b.warnings - a.warnings)
    .flatMap(({ episode }) => {
      const causes = rankedCauses(episode);
      const found = causes.length > 0 ? causes : [unexplainedCounts(episode) ?? slowHandshakes(episode) ?? []].flat();
      return found.map((one) => ({ ...one, episode }));
    });
}

function warningCount({ timeline, events }: Case): number {
  const counted = timeline.samples.map(({ lateHeartbeats = 0, slowRequests = 0 }) => lateHeartbeats + slowRequests);
  return sum(counted) + totalOf(events.filter(({ kind }) => kind in TROUBLES));
}
