/** Members that stood still. */
import { BEFORE_CHANGE_S, changesAfter, type Case, type Found, type Observed } from '../case.ts';
import { countOver } from '../../../results/run/buckets.ts';
import { isNear, longestOf, ofKind } from '../../../results/diagnosis/events.ts';
import { stillHeartbeats } from '../member-disk.ts';
import type { MemberSample } from '../../../results/diagnosis/timeline.ts';
import { PAUSE_MS, wasHeard } from './absence.ts';
import { heavyReads } from './clients.ts';
import { busyShare, isStarved } from './cpu.ts';

/** The pauses of one member. `fromS` is when the first began. */
type Paused = Readonly<{ member: string; count: number; longestMs: number; fromS: number }>;

interface Standstill {
  readonly paused: readonly Paused[];
  /** All members at once. That counts as one pause. */
  readonly isTogether: boolean;
  readonly count: number;
  /** What showed the longest pause, besides late answers. */
  readonly signs: Readonly<Record<'signal' | 'log' | 'scrape', boolean>>;
  readonly changesAfterPauses: number;
}

export type PauseCause =
  | Found<'paused-member', Standstill & { measured: number }>
  | Found<'defragmentation', { measured: number; toS: number }>;

export function pausedMember(context: Case): PauseCause | undefined {
  const { members } = context;
  const paused = members
    .map((member) => ({ ...member, pauses: pausesOf(member, context) }))
    .filter(({ pauses }) => pauses.length > 0)
    .map((member) => ({ ...member, longestMs: Math.max(...member.pauses.map(({ ms }) => ms)) }));
  const [worst] = paused.toSorted((a, b) => b.longestMs - a.longestMs);
  if (worst === undefined) return undefined;
  const isTogether =
    members.length > 1 &&
    paused.length === members.length &&
    worst.pauses.some((pause) => paused.every(({ pauses }) => pauses.some((other) => overlap(pause, other))));
  const times = (isTogether ? [worst] : paused).flatMap(({ pauses }) => pauses.map(({ t }) => t));
  return {
    id: 'paused-member',
    cause: 'pause',
    member: worst.info.name,
    measured: worst.longestMs,
    paused: paused.map(({ info, pauses, longestMs }) => {
      const { t, ms } = pauses[0]!;
      return { member: info.name, count: pauses.length, longestMs, fromS: t - ms / 1_000 };
    }),
    isTogether,
    count: times.length,
    signs: {
      signal: worst.answered.some(({ process }) => process?.isStopped),
      log: loggedPauses(worst).length > 0,
      scrape: lateScrapes(worst, context).length > 0,
    },
    changesAfterPauses: changesAfter(times, context),
  };
}

/** Source: etcd documentation, "Maintenance": a member neither reads nor writes while it defragments. */
export function defragmentation({ events }: Case): PauseCause | undefined {
  const slowest = longestOf(ofKind(events, 'slow-request', 'slow-answer'));
  if (slowest === undefined || (slowest.ms ?? 0) < PAUSE_MS) return undefined;
  const blocking = ofKind(events, 'defragment').find(
    ({ member, t, ms = 0 }) =>
      member === slowest.member && ms >= PAUSE_MS && overlap({ t, ms }, { t: slowest.t, ms: slowest.ms! }),
  );
  if (blocking === undefined) return undefined;
  return { id: 'defragmentation', cause: 'pause', member: blocking.member, measured: blocking.ms!, toS: blocking.t };
}

interface Pause {
  /** When it was over. */
  readonly t: number;
  readonly ms: number;
}

function overlap(a: Pause, b: Pause): boolean {
  return a.t - a.ms / 1_000 < b.t && b.t - b.ms / 1_000 < a.t;
}

/** In order, and each once, although several sources may show it. */
export function pausesOf(member: Observed, context: Case): Pause[] {
  if (isStarved(member, context.limits) || heavyReads(member).length > 0) return [];
  const logged = loggedPauses(member);
  const seen = [...lateAnswers(member, context), ...lateScrapes(member, context)];
  return [...logged, ...seen.filter((one) => !logged.some((other) => overlap(one, other)))].sort((a, b) => a.t - b.t);
}

/** A leader that was late for over a second without waiting for its disk, and was on time otherwise. */
function loggedPauses(member: Observed): Pause[] {
  const late = ofKind(member.events, 'late-heartbeat').filter(
    (one, i, all) => i === 0 || !isNear(all[i - 1]!, one.t, 0.05),
  );
  const still = new Set(stillHeartbeats(member));
  const pauses = late.filter((one) => still.has(one));
  // A member without CPU time is late again as soon as it has sent a heartbeat.
  const inARow = late.filter(({ t, ms = 0 }, i) => i > 0 && t - ms / 1_000 - late[i - 1]!.endT < 0.5);
  const isSlow = inARow.length > late.length / 3 || ofKind(member.events, 'slow-sync').length >= pauses.length;
  return isSlow || member.longestDiskMs >= PAUSE_MS / 2 ? [] : pauses.map(({ t, ms }) => ({ t, ms: ms! }));
}

/** Scrapes also fail for reasons of Prometheus, so etcd must have noticed. */
function lateScrapes({ events }: Observed, context: Case): Pause[] {
  return ofKind(events, 'no-answer')
    .filter((event) => wasHeard(event, context.members) !== true)
    .map(({ t, ms = 0 }) => ({ t: t + ms / 1_000, ms }))
    .filter((pause) => wasNoticed(pause, context));
}

/** Whether heartbeats were late or the leader changed at that time, although no disk held a member up. */
function wasNoticed({ t, ms }: Pause, { members }: Case): boolean {
  const isThen = (one: MemberSample): boolean => one.t > t - ms / 1_000 - 1 && one.t - one.seconds < t + 1;
  return (
    members.every(({ syncs }) => countOver(syncs, PAUSE_MS / 4) <= 1) &&
    members.some(({ answered }) => answered.some((one) => isThen(one) && (one.lateHeartbeats || one.leaderChanges)))
  );
}

/** Whether another member answered quickly meanwhile. If none did, the way to the members may have been slow. */
function isAlone({ t, ms }: Pause, paused: Observed, members: readonly Observed[]): boolean {
  const others = members.filter((member) => member !== paused && member.answered.length > 0);
  const slowest = others.map((other) =>
    Math.max(
      0,
      ...other.samples.filter((one) => one.t > t - ms / 1_000 && one.t < t + 0.5).map((one) => stillMs(one, other)),
    ),
  );
  return others.length === 0 || Math.min(...slowest) < ms / 2;
}

function lateAnswers(member: Observed, context: Case): Pause[] {
  const { timeline, members, changes, limits } = context;
  // A member that is always slow does not pause.
  if (member.answered.length === 0 || member.answerQuickMs > limits.heartbeatDefault.value) return [];
  const isBusy = busyShare(timeline) >= limits.cpuPressure.value;
  return member.samples.flatMap((sample) => {
    const { t, seconds, source, answerMs, silentMs = 0, process } = sample;
    if (stillMs(sample, member) < PAUSE_MS) return [];
    const isBesideChange = changes.some((change) => Math.abs(change - t) <= BEFORE_CHANGE_S);
    const pause = { t, ms: isBesideChange ? stillMs(sample, member) : (answerMs ?? silentMs) };
    // A stopped process does not wait for a CPU. One that waited all the time was only slow.
    if (pause.ms < PAUSE_MS || (process?.waitedS ?? 0) * 1_000 >= pause.ms) return [];
    // A busy machine also delays a status, the first answer, which needs a new connection, and what it asks other machines.
    const isProof = source === undefined && (isBesideChange || (seconds > 0 && (process !== undefined || !isBusy)));
    return (isProof && (process !== undefined || isAlone(pause, member, members))) || wasNoticed(pause, context)
      ? [pause]
      : [];
  });
}

/**
 * A pause can begin right after the metrics were answered. Then the status is late, although no commit delays it. etcd counts a
 * commit when it ends, which can be some samples later, so all samples of the member must be without a long one.
 */
function stillMs({ answerMs, silentMs = 0, statusMs = 0 }: MemberSample, { longestDiskMs }: Observed): number {
  return Math.max(answerMs ?? silentMs, longestDiskMs < PAUSE_MS / 2 ? statusMs : 0);
}
