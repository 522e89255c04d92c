/** Detects members that stalled. */
import { BEFORE_CHANGE_S, changesAfter, type Case, type Found, type Observed } from '../case.ts';
import { countOver } from '../../../results/run/buckets.ts';
import { isNear, longestOf, ofKind } from '../../../results/diagnosis/events.ts';
import { stillHeartbeats } from '../member-disk.ts';
import type { MemberSample } from '../../../results/diagnosis/timeline.ts';
import { PAUSE_MS, wasHeard } from './absence.ts';
import { heavyReads } from './clients.ts';
import { busyShare, isStarved } from './cpu.ts';

/** The stalls of one member. `fromS` is the start of the first. */
type Paused = Readonly<{ member: string; count: number; longestMs: number; fromS: number }>;

interface Standstill {
  readonly paused: readonly Paused[];
  /** All members stalled at once, which counts as one stall. */
  readonly isTogether: boolean;
  readonly count: number;
  /** The evidence for the longest stall, other than slow responses. */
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
  /** The end of the stall. */
  readonly t: number;
  readonly ms: number;
}

function overlap(a: Pause, b: Pause): boolean {
  return a.t - a.ms / 1_000 < b.t && b.t - b.ms / 1_000 < a.t;
}

/** Lists a member's stalls in order, without duplicates from different sources. */
export function pausesOf(member: Observed, context: Case): Pause[] {
  if (isStarved(member, context.limits) || heavyReads(member).length > 0) return [];
  const logged = loggedPauses(member);
  const seen = [...lateAnswers(member, context), ...lateScrapes(member, context)];
  return [...logged, ...seen.filter((one) => !logged.some((other) => overlap(one, other)))].sort((a, b) => a.t - b.t);
}

/** Finds heartbeats that a leader sent over 1 s late without waiting for its disk, if it was otherwise on time. */
function loggedPauses(member: Observed): Pause[] {
  const late = ofKind(member.events, 'late-heartbeat').filter(
    (one, i, all) => i === 0 || !isNear(all[i - 1]!, one.t, 0.05),
  );
  const still = new Set(stillHeartbeats(member));
  const pauses = late.filter((one) => still.has(one));
  // A member that is starved of CPU is late again right after each heartbeat.
  const inARow = late.filter(({ t, ms = 0 }, i) => i > 0 && t - ms / 1_000 - late[i - 1]!.endT < 0.5);
  const isSlow = inARow.length > late.length / 3 || ofKind(member.events, 'slow-sync').length >= pauses.length;
  return isSlow || member.longestDiskMs >= PAUSE_MS / 2 ? [] : pauses.map(({ t, ms }) => ({ t, ms: ms! }));
}

/** Scrapes also fail because of Prometheus itself, so a timeout counts only if etcd was affected too. */
function lateScrapes({ events }: Observed, context: Case): Pause[] {
  return ofKind(events, 'no-answer')
    .filter((event) => wasHeard(event, context.members) !== true)
    .map(({ t, ms = 0 }) => ({ t: t + ms / 1_000, ms }))
    .filter((pause) => wasNoticed(pause, context));
}

/** Whether heartbeats were late or the leader changed at that time, although no disk was slow. */
function wasNoticed({ t, ms }: Pause, { members }: Case): boolean {
  const isThen = (one: MemberSample): boolean => one.t > t - ms / 1_000 - 1 && one.t - one.seconds < t + 1;
  return (
    members.every(({ syncs }) => countOver(syncs, PAUSE_MS / 4) <= 1) &&
    members.some(({ answered }) => answered.some((one) => isThen(one) && (one.lateHeartbeats || one.leaderChanges)))
  );
}

/** Whether another member responded quickly during the stall. If none did, the network to the members may have been slow. */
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
  // A member that is always slow is not stalling.
  if (member.answered.length === 0 || member.answerQuickMs > limits.heartbeatDefault.value) return [];
  const isBusy = busyShare(timeline) >= limits.cpuPressure.value;
  return member.samples.flatMap((sample) => {
    const { t, seconds, source, answerMs, silentMs = 0, process } = sample;
    if (stillMs(sample, member) < PAUSE_MS) return [];
    const isBesideChange = changes.some((change) => Math.abs(change - t) <= BEFORE_CHANGE_S);
    const pause = { t, ms: isBesideChange ? stillMs(sample, member) : (answerMs ?? silentMs) };
    // A stopped process does not wait for CPU. A process that waited the whole time was only starved.
    if (pause.ms < PAUSE_MS || (process?.waitedS ?? 0) * 1_000 >= pause.ms) return [];
    // A busy host also delays status calls, the first scrape (which opens a connection), and requests to other hosts.
    const isProof = source === undefined && (isBesideChange || (seconds > 0 && (process !== undefined || !isBusy)));
    return (isProof && (process !== undefined || isAlone(pause, member, members))) || wasNoticed(pause, context)
      ? [pause]
      : [];
  });
}

/**
 * A stall can begin right after the scrape, and then delays only the status call. A slow commit would do that too, and
 * etcd records a commit only when it ends, possibly several samples later. So the status counts only if no sample has a
 * slow commit.
 */
function stillMs({ answerMs, silentMs = 0, statusMs = 0 }: MemberSample, { longestDiskMs }: Observed): number {
  return Math.max(answerMs ?? silentMs, longestDiskMs < PAUSE_MS / 2 ? statusMs : 0);
}
