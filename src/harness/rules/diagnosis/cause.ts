/** Finds and ranks the causes of the problems in a timeline or a run. */
import type { Verdict } from '../../results/run/index.ts';
import { sum } from '../../base/stats/index.ts';
import { buildDiagnosisContext, type DiagnosisContext, type CauseKind, type Place } from './context.ts';
import {
  absentMember,
  earlierLostMajority,
  exitedMember,
  memberWasDown,
  restartedMember,
  stoppedMember,
} from './causes/absence.ts';
import { floodingClient, largeReads, slowLogins, slowWatcher } from './causes/clients.ts';
import { busyHost, remotelyStarvedMembers, throttledMember, shortOfCpu, starvedMember } from './causes/cpu.ts';
import { corruptData, failingDisk } from './causes/damage.ts';
import { inconclusiveDisk, longSyncs, slowDisk } from './causes/disk.ts';
import { addedLinks, distantGenerator, insideEtcd, lateGenerator, plannedFault } from './causes/load.ts';
import { coldDatabases } from './causes/memory.ts';
import { frozenLinks, slowNetwork, slowRoundTrips, unreachablePeer } from './causes/network.ts';
import { defragmentation, pausedMember } from './causes/pause.ts';
import { nearQuota, noSpace, wasFull } from './causes/quota.ts';
import { sloBelowFsync, unreachableSlo } from './causes/slo.ts';
import { blockedStart, earlierFailedStart, failedStart, waitingStart } from './causes/start.ts';
import { shortTimeouts } from './causes/timeouts.ts';
import { splitIntoEpisodes } from './episodes.ts';
import { countOccurrences, filterByKind, PROBLEM_LABELS } from '../../results/diagnosis/events.ts';
import { allDisksPassed, memberDisks } from './member-disk.ts';
import {
  type NoCause,
  skippedFsyncs,
  slowHandshakes,
  unexplainedCounts,
  type UnexplainedEvents,
  unexplainedEvents,
  withoutCause,
} from './without-cause.ts';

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
  { rule: frozenLinks },
  { rule: slowDisk, places: ['wal', 'apply'] },
  { rule: throttledMember, places: ['cpu'], slowsFsyncs: true },
  { rule: unreachableSlo },
  { rule: coldDatabases, places: ['apply', 'read'] },
  { rule: floodingClient, places: ['read', 'apply', 'cpu'] },
  { rule: largeReads },
  { rule: lateGenerator, places: ['generator'] },
  { rule: starvedMember, slowsFsyncs: true },
  { rule: remotelyStarvedMembers, slowsFsyncs: true },
  { rule: earlierLostMajority },
  { rule: pausedMember, slowsFsyncs: true },
  { rule: defragmentation },
  { rule: addedLinks, places: ['network'] },
  { rule: slowNetwork, places: ['network'] },
  { rule: distantGenerator },
  // A disk that failed a check is a cause even if it explains less of the latency.
  { rule: slowDisk },
  { rule: shortOfCpu, places: ['cpu'] },
  { rule: busyHost },
  { rule: sloBelowFsync },
  { rule: longSyncs, places: ['wal'] },
  { rule: shortTimeouts },
  { rule: earlierFailedStart },
  { rule: exitedMember },
  { rule: stoppedMember },
  { rule: unreachablePeer },
  { rule: memberWasDown },
  { rule: waitingStart },
  { rule: slowRoundTrips },
  { rule: slowWatcher },
  { rule: slowLogins },
  { rule: nearQuota },
  { rule: insideEtcd },
  { rule: inconclusiveDisk, places: ['wal'] },
] as const;

/** The union of all rules' findings. */
export type CauseRuling = FlatArray<NonNullable<ReturnType<(typeof ORDER)[number]['rule']>>[], 1>;

interface Row {
  readonly rule: (context: DiagnosisContext) => CauseRuling | CauseRuling[] | undefined;
  readonly places?: readonly Place[];
  /** This cause ranks first, whatever else happened. */
  readonly isOutage?: true;
  /** This cause also slows the member's fsyncs, possibly by more than was measured. */
  readonly slowsFsyncs?: true;
}

const ROWS: readonly Row[] = ORDER;

/**
 * `episode` is the window of a long timeline in which the cause was found. It is set only if the whole timeline does
 * not show the cause.
 */
export type Explanation = (CauseRuling | NoCause) & {
  readonly episode?: DiagnosisContext & { readonly fromS: number };
  /** Symptoms that no cause explains. Set only on the best explanation. */
  readonly remainder?: UnexplainedEvents | undefined;
};

/** Returns the distinct causes, best explanation first. If there are none, returns one finding: healthy or inconclusive. */
export function findCauses(context: DiagnosisContext): [Explanation, ...Explanation[]] {
  const whole = rankCauses(context);
  const outages = ROWS.filter(({ isOutage }) => isOutage).flatMap(({ rule }) => rule(context) ?? []);
  const dated = findEpisodeCauses(context);
  const episodes = dated.map((cause) => whole.find((all) => isSame(all, cause)) ?? cause);
  const found = [...outages, ...episodes, ...whole];
  // An inconclusive finding from one rule must not hide a definite cause from a later rule.
  const definite = found.filter(
    (cause, i) => isDefinite(cause) && found.findIndex((other) => isSame(other, cause)) === i,
  );
  const [first, ...others] = definite;
  if (first === undefined) return [found[0] ?? withoutCause(context)];
  return [{ ...first, remainder: findRemainder(definite, dated, context) }, ...others];
}

function isDefinite({ cause }: Explanation): boolean {
  return causeVerdict(cause) === 'fail';
}

/** A cause that shows only in some windows of a long timeline does not explain the delays in other windows. */
function findRemainder(
  definite: readonly Explanation[],
  dated: readonly Explanation[],
  context: DiagnosisContext,
): UnexplainedEvents | undefined {
  const { timeline, limits } = context;
  if (!definite.every((cause) => dated.some((other) => isSame(other, cause)))) return undefined;
  // Cumulative metrics do not say when their cause was at work.
  const samples = timeline.samples.filter(({ source }) => source === 'saved');
  if (rankCauses(buildDiagnosisContext({ ...timeline, samples, events: [] }, limits)).some(isDefinite))
    return undefined;
  const explained = new Set(dated.filter(isDefinite).flatMap(({ episode }) => episode!.events));
  const delays = filterByKind(context.events, 'slow-request', 'slow-answer', 'slow-trace', 'late-heartbeat');
  return unexplainedEvents({ ...context, events: delays.filter((event) => !explained.has(event)) });
}

/** Applies all rules, and returns the distinct causes, best explanation first. */
export function rankCauses(context: DiagnosisContext): CauseRuling[] {
  const { miss, isEpisode } = context;
  // An inconclusive run first names the delay that made it inconclusive.
  const isInconclusivePlace = ({ places }: Row): boolean => places !== undefined && places[0] === miss?.doubted;
  const explains = ({ places }: Row): boolean =>
    !miss || !places || places.some((place) => miss.explains(miss.ms[place]));
  const rows = [
    ...ROWS.filter(isInconclusivePlace),
    ...ROWS.filter((row) => explains(row) && !(row.isOutage && isEpisode)),
  ];
  const all = rows.flatMap(({ rule, slowsFsyncs }) =>
    [rule(context) ?? []].flat().map((found) => ({ found, slowsFsyncs })),
  );
  const found = all
    .map((explanation) => explanation.found)
    .filter((cause, i, each) => each.findIndex((other) => isSame(other, cause)) === i);
  const disk = found.find((cause) => cause.id === 'slow-disk');
  const delays = all.flatMap((explanation) => (explanation.slowsFsyncs ? explanation.found : []));
  if (disk === undefined || !isSideEffect(delays, context)) return found;
  return [...found.filter((cause) => cause !== disk), { ...disk, doubt: 'consequence' }];
}

export function causeVerdict(cause: CauseKind): Verdict {
  return cause === 'none' ? 'pass' : cause === 'unknown' ? 'inconclusive' : 'fail';
}

/** Whether the disk is the best explanation. Undefined if it is not, but the disks cannot be ruled out either. */
export function isDiskTheCause(found: readonly Explanation[], context: DiagnosisContext): boolean | undefined {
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
function isSideEffect(delays: readonly CauseRuling[], context: DiagnosisContext): boolean {
  return memberDisks(context).every(
    ({ member, isFault, deciding }) =>
      !isFault ||
      delays.some(
        (delay) => delay.member === member.info.name && (delay.cause === 'cpu' || !deciding.includes('wal-fsync')),
      ),
  );
}

/** Finds the causes in the windows of a long timeline, ordered by most leader changes, then by most warnings. */
function findEpisodeCauses({ timeline: whole, limits }: DiagnosisContext): Explanation[] {
  return splitIntoEpisodes(whole)
    .map(({ fromT, timeline }) => ({ ...buildDiagnosisContext(timeline, limits), isEpisode: true, fromS: fromT }))
    .map((episode) => ({ episode, warnings: warningCount(episode) }))
    .sort((a, b) => b.episode.changes.length - a.episode.changes.length || b.warnings - a.warnings)
    .flatMap(({ episode }) => {
      const causes = rankCauses(episode);
      const found: Explanation[] =
        causes.length > 0
          ? causes
          : [skippedFsyncs(episode) ?? unexplainedCounts(episode) ?? slowHandshakes(episode) ?? []].flat();
      return found.map((cause) => ({ ...cause, episode }));
    });
}

function warningCount({ timeline, events }: DiagnosisContext): number {
  const counted = timeline.samples.map(({ lateHeartbeats = 0, slowRequests = 0 }) => lateHeartbeats + slowRequests);
  return sum(counted) + countOccurrences(events.filter(({ kind }) => kind in PROBLEM_LABELS));
}
