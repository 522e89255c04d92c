/** Detects members that stalled. */
import {
  BEFORE_CHANGE_S,
  countChangesAfter,
  type DiagnosisContext,
  type MemberFinding,
  type ObservedMember,
} from '../context.ts';
import { countOver } from '../../../results/run/buckets.ts';
import { isNear, longestEvent, filterByKind, type MemberEvent } from '../../../results/diagnosis/events.ts';
import { stalledHeartbeats } from '../member-disk.ts';
import type { MemberSample } from '../../../results/diagnosis/timeline.ts';
import { STALL_MS, hadPeerTraffic } from './absence.ts';
import { heavyReads } from './clients.ts';
import { meanCpuPressure, isStarved } from './cpu.ts';

/** The stalls of one member. `fromS` is the start of the first. */
type MemberStalls = Readonly<{ member: string; count: number; longestMs: number; fromS: number }>;

interface StallSummary {
  readonly paused: readonly MemberStalls[];
  /** All members stalled at once, which counts as one stall. */
  readonly isTogether: boolean;
  readonly count: number;
  /** The evidence for the longest stall, other than slow responses. */
  readonly signs: Readonly<Record<'signal' | 'log' | 'scrape', boolean>>;
  readonly changesAfterPauses: number;
}

export type PauseCause =
  | MemberFinding<'paused-member', StallSummary & { measured: number }>
  | MemberFinding<'defragmentation', { measured: number; toS: number }>;

export function pausedMember(context: DiagnosisContext): PauseCause | undefined {
  const { members } = context;
  const paused = members
    .map((member) => ({ ...member, pauses: findStalls(member, context) }))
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
      log: findLoggedStalls(worst).length > 0,
      scrape: findScrapeTimeouts(worst, context).length > 0,
    },
    changesAfterPauses: countChangesAfter(times, context),
  };
}

/** Source: etcd documentation, "Maintenance": a member neither reads nor writes while it defragments. */
export function defragmentation({ events }: DiagnosisContext): PauseCause | undefined {
  const slowest = longestEvent(filterByKind(events, 'slow-request', 'slow-answer'));
  if (slowest === undefined || (slowest.ms ?? 0) < STALL_MS) return undefined;
  const blocking = listDefragmentationPauses(events).find(
    ({ member, t, ms = 0 }) =>
      member === slowest.member && ms >= STALL_MS && overlap({ t, ms }, { t: slowest.t, ms: slowest.ms! }),
  );
  if (blocking === undefined) return undefined;
  return { id: 'defragmentation', cause: 'pause', member: blocking.member, measured: blocking.ms!, toS: blocking.t };
}

/** Source: assumed; etcd logs the start and the end of a defragmentation without delay. */
const DEFRAGMENT_LOG_DELAY_S = 1;

/** A non-blocking defragmentation logs its total duration like a blocking one, but pauses the member only at its end. */
function listDefragmentationPauses(events: readonly MemberEvent[]): MemberEvent[] {
  const nonBlocking = filterByKind(events, 'non-blocking-defragment');
  const isBlocking = ({ member, t, ms = 0 }: MemberEvent): boolean =>
    !nonBlocking.some(
      (other) =>
        other.member === member && [t - ms / 1_000, t].some((edge) => isNear(other, edge, DEFRAGMENT_LOG_DELAY_S)),
    );
  return [...filterByKind(events, 'defragment').filter(isBlocking), ...nonBlocking];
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
export function findStalls(member: ObservedMember, context: DiagnosisContext): Pause[] {
  if (isStarved(member, context.limits) || heavyReads(member).length > 0) return [];
  const logged = findLoggedStalls(member);
  const seen = [...findSlowResponses(member, context), ...findScrapeTimeouts(member, context)];
  return [...logged, ...seen.filter((stall) => !logged.some((other) => overlap(stall, other)))].sort(
    (a, b) => a.t - b.t,
  );
}

/** Finds heartbeats that a leader sent over 1 s late without waiting for its disk, if it was otherwise on time. */
function findLoggedStalls(member: ObservedMember): Pause[] {
  const late = filterByKind(member.events, 'late-heartbeat').filter(
    (event, i, all) => i === 0 || !isNear(all[i - 1]!, event.t, 0.05),
  );
  const still = new Set(stalledHeartbeats(member));
  const pauses = late.filter((event) => still.has(event));
  // A member that is starved of CPU is late again right after each heartbeat.
  const inARow = late.filter(({ t, ms = 0 }, i) => i > 0 && t - ms / 1_000 - late[i - 1]!.endT < 0.5);
  const isSlow = inARow.length > late.length / 3 || filterByKind(member.events, 'slow-sync').length >= pauses.length;
  return isSlow || member.maxDiskMs >= STALL_MS / 2 ? [] : pauses.map(({ t, ms }) => ({ t, ms: ms! }));
}

/** Scrapes also fail because of Prometheus itself, so a timeout counts only if etcd was affected too. */
function findScrapeTimeouts({ events }: ObservedMember, context: DiagnosisContext): Pause[] {
  return filterByKind(events, 'no-answer')
    .filter((event) => hadPeerTraffic(event, context.members) !== true)
    .map(({ t, ms = 0 }) => ({ t: t + ms / 1_000, ms }))
    .filter((pause) => affectedCluster(pause, context));
}

/** Whether heartbeats were late or the leader changed at that time, although no disk was slow. */
function affectedCluster({ t, ms }: Pause, { members }: DiagnosisContext): boolean {
  const overlapsStall = (sample: MemberSample): boolean =>
    sample.t > t - ms / 1_000 - 1 && sample.t - sample.seconds < t + 1;
  return (
    members.every(({ syncs }) => countOver(syncs, STALL_MS / 4) <= 1) &&
    members.some(({ answered }) =>
      answered.some((sample) => overlapsStall(sample) && (sample.lateHeartbeats || sample.leaderChanges)),
    )
  );
}

/** Whether another member responded quickly during the stall. If none did, the network to the members may have been slow. */
function isOnlyStalledMember({ t, ms }: Pause, paused: ObservedMember, members: readonly ObservedMember[]): boolean {
  const others = members.filter((member) => member !== paused && member.answered.length > 0);
  const slowest = others.map((other) =>
    Math.max(
      0,
      ...other.samples
        .filter((sample) => sample.t > t - ms / 1_000 && sample.t < t + 0.5)
        .map((sample) => stallDurationMs(sample, other)),
    ),
  );
  return others.length === 0 || Math.min(...slowest) < ms / 2;
}

function findSlowResponses(member: ObservedMember, context: DiagnosisContext): Pause[] {
  const { timeline, members, changes, limits } = context;
  // A member that is always slow is not stalling.
  if (member.answered.length === 0 || member.responseP20Ms > limits.heartbeatDefault.value) return [];
  const isBusy = meanCpuPressure(timeline) >= limits.cpuPressure.value;
  return member.samples.flatMap((sample) => {
    const { t, seconds, source, answerMs, silentMs = 0, process } = sample;
    if (stallDurationMs(sample, member) < STALL_MS) return [];
    const isNearLeaderChange = changes.some((change) => Math.abs(change - t) <= BEFORE_CHANGE_S);
    const pause = { t, ms: isNearLeaderChange ? stallDurationMs(sample, member) : (answerMs ?? silentMs) };
    // A stopped process does not wait for CPU. A process that waited the whole time was only starved.
    if (pause.ms < STALL_MS || (process?.waitedS ?? 0) * 1_000 >= pause.ms) return [];
    // A busy host also delays status calls, the first scrape (which opens a connection), and requests to other hosts.
    const isProof = source === undefined && (isNearLeaderChange || (seconds > 0 && (process !== undefined || !isBusy)));
    return (isProof && (process !== undefined || isOnlyStalledMember(pause, member, members))) ||
      affectedCluster(pause, context)
      ? [pause]
      : [];
  });
}

/**
 * A stall can begin right after the scrape, and then delays only the status call. A slow commit would do that too, and
 * etcd records a commit only when it ends, possibly several samples later. So the status counts only if no sample has a
 * slow commit.
 */
function stallDurationMs(
  { answerMs, silentMs = 0, statusMs = 0 }: MemberSample,
  { maxDiskMs: longestDiskMs }: ObservedMember,
): number {
  return Math.max(answerMs ?? silentMs, longestDiskMs < STALL_MS / 2 ? statusMs : 0);
}
