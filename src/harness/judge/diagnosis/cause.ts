/**
 * Finds the causes of what went wrong in a timeline, and the one that explains it best.
 *
 * Each rule looks for one cause. The first in this order is the answer: what stops a member altogether, then a disk that missed a
 * limit, then what slows down only one part. A member without CPU time also syncs slowly, so that comes before its disk.
 */
import { definedOf } from '../../../common/base/defined.ts';
import { sum } from '../../results/stats/index.ts';
import { applyRules } from '../rule.ts';
import { DEFAULT_THRESHOLDS, type Thresholds } from '../thresholds.ts';
import { caseOf, type Case, type CauseRule, type Found } from './case.ts';
import type { Answer, Cause } from '../../results/diagnosis/schema.ts';
import { absentMember, endedMember, memberWasDown, restartedMember, stoppedMember } from './causes/absence.ts';
import { floodingClient, largeReads, slowLogins, slowWatcher } from './causes/clients.ts';
import { busyMachine, crawlingMember, starvedMember } from './causes/cpu.ts';
import { corruptData, failingDisk } from './causes/damage.ts';
import { doubtfulDisk, slowDisk } from './causes/disk.ts';
import { coldDatabase } from './causes/memory.ts';
import { slowNetwork, slowRoundTrips, unreachablePeer } from './causes/network.ts';
import { defragmentation, pausedMember } from './causes/pause.ts';
import { atText, spanText } from './causes/phrases.ts';
import { nearQuota, noSpace, wasFull } from './causes/quota.ts';
import { earlierFailedStart, failedStart } from './causes/start.ts';
import { shortTimeouts } from './causes/timeouts.ts';
import { episodesOf } from './episodes.ts';
import { totalOf, TROUBLES } from '../../results/diagnosis/events.ts';
import { allDisksPassed, memberDisks } from './member-disk.ts';
import type { Timeline } from '../../results/diagnosis/timeline.ts';
import { unexplainedCounts, withoutCause } from './without-cause.ts';

/** These are the answer whatever else happened. */
const OUTAGES: readonly CauseRule[] = [corruptData, failingDisk, failedStart, noSpace, wasFull, absentMember];

/** These also make the syncs of their member slow. */
const HOLD_UPS: readonly CauseRule[] = [starvedMember, crawlingMember, pausedMember];

const RULES: readonly CauseRule[] = [
  restartedMember,
  slowDisk,
  coldDatabase,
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

export function findCause(timeline: Timeline, limits: Thresholds = DEFAULT_THRESHOLDS): Answer {
  const context = caseOf(timeline, limits);
  const whole = causesOf(context);
  const episodes = worstEpisodes(timeline, limits).map((one) => whole.find((all) => isSame(all, one)) ?? one);
  const answers = [...answersOf(OUTAGES, context), ...episodes, ...whole];
  const named = answers.filter((one, i) => isNamed(one) && answers.findIndex((other) => isSame(other, one)) === i);
  const { isClause, ...first }: Found = named[0] ?? answers[0] ?? withoutCause(context);
  const others = named.slice(1);
  const isDiskGood = allDisksPassed(context) && !named.some(({ cause }) => isDisk(cause));
  const opening = isDisk(first.cause) ? 'Yes, ' : isDiskGood ? 'Not the disk: ' : 'The cause: ';
  const text = isClause === true ? opening + first.text : first.text;
  return {
    ...first,
    text,
    evidence: [...first.evidence, ...others.map((one) => `Also: ${one.text}`)],
    steps: [...new Set([...first.steps, ...others.flatMap(({ steps }) => steps.slice(0, 1))])],
    causes: named.map(({ cause, member, text }) => ({ cause, ...definedOf({ member }), text })),
  };
}

function isNamed({ cause }: Answer): boolean {
  return cause !== 'none' && cause !== 'unknown';
}

function isSame(a: Answer, b: Answer): boolean {
  return a.cause === b.cause && a.member === b.member;
}

function isDisk(cause: Cause): boolean {
  return cause === 'disk' || cause === 'disk-neighbour';
}

/** The best explanation first. A doubt of one rule does not hide the cause that a later one finds. */
function causesOf(context: Case): Found[] {
  const answers = answersOf(RULES, context);
  const disk = answers.find(({ cause }) => isDisk(cause));
  if (disk === undefined || !isConsequence(context)) return answers;
  const text = `the syncs of ${disk.member} were slow, which can be a consequence. ${memberDisks(context)[0]!.text}.`;
  return [...answers.filter((one) => one !== disk), { ...disk, text }];
}

/** Whether every slow disk belongs to a member that was held up anyway. A pause explains a few long syncs, but not a slow p99. */
function isConsequence(context: Case): boolean {
  const holdUps = answersOf(HOLD_UPS, context);
  return memberDisks(context).every(
    ({ member, verdict, deciding }) =>
      verdict !== 'fail' ||
      holdUps.some(
        (one) => one.member === member.info.name && (one.cause === 'cpu' || !deciding.includes('wal-fsync')),
      ),
  );
}

export function answersOf(rules: readonly CauseRule[], context: Case): Found[] {
  const found = applyRules(rules, context, context.limits);
  return found.map(({ cause, member, text, isClause, evidence, steps = [], next }) => ({
    cause,
    ...definedOf({ member, isClause }),
    text,
    evidence,
    steps: steps.concat(next ?? []),
  }));
}

/** The answers for the parts of a long timeline that had trouble: first those with most leader changes, then with most warnings. */
function worstEpisodes(whole: Timeline, limits: Thresholds): Found[] {
  const found = episodesOf(whole).flatMap(({ fromT, timeline }) => {
    const context = { ...caseOf(timeline, limits), isEpisode: true };
    const causes = causesOf(context);
    const answers = causes.length > 0 ? causes : unexplainedBurst(context);
    const when =
      timeline.isUndated === true
        ? 'between the files'
        : `in the ${spanText(timeline)}${atText(timeline, fromT, 'from')}`;
    const counted = sum(
      timeline.samples.map(({ lateHeartbeats = 0, slowRequests = 0 }) => lateHeartbeats + slowRequests),
    );
    const warnings = counted + totalOf(context.events.filter(({ kind }) => kind in TROUBLES));
    return answers.map((answer) => ({
      answer: { ...answer, text: `${answer.text} That was ${when}.` },
      changes: context.changes.length,
      warnings,
    }));
  });
  return found.sort((a, b) => b.changes - a.changes || b.warnings - a.warnings).map(({ answer }) => answer);
}

function unexplainedBurst(context: Case): Found[] {
  const doubt = unexplainedCounts(context);
  return doubt === undefined ? [] : [{ cause: 'unknown', evidence: [], ...doubt }];
}
