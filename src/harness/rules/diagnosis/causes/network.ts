/** Detects a slow or broken network between the members. */
import {
  hasDetail,
  groupEvents,
  filterByKind,
  countOccurrences,
  type MemberEvent,
} from '../../../results/diagnosis/events.ts';
import { linkQuantile, linkRttMs, linkRttOverMs } from '../../peer-rtt.ts';
import type { Thresholds } from '../../thresholds.ts';
import {
  isWatched,
  quantile,
  resolveMemberName,
  FASTEST_QUANTILE,
  type DiagnosisContext,
  type MemberFinding,
  type ObservedMember,
} from '../context.ts';
import {
  addBuckets,
  type Buckets,
  countOver,
  quantileLowerBoundMs,
  quantileUpperBoundMs,
} from '../../../results/run/buckets.ts';
import { median, largest } from '../../../base/stats/index.ts';
import { handoverTimes, sampledSilences } from '../../silences.ts';
import { READ_TIMEOUT_MS } from '../../../results/diagnosis/timeline.ts';
import { isStarved } from './cpu.ts';
import { hasFastFsyncs } from './disk.ts';
import { timeoutsOf } from '../../settings.ts';

/** If `peer` is unset, the round trip is to the leader. */
export type RoundTrip = Readonly<{ member: string; peer?: string; ms: number }>;

/** `events` has the first failure for each peer. */
type Failures = { reporter: string; peers: string[]; count: number; events: MemberEvent[] };

export type NetworkCause =
  | MemberFinding<
      'slow-network' | 'cut-off',
      { measured: number; needed: number; quick: RoundTrip[]; slow: RoundTrip[] }
    >
  | MemberFinding<'slow-round-trips', { measured: number; slow: RoundTrip[]; doubt: 'slow-member' | undefined }>
  | MemberFinding<'frozen-links', { measured: number }>
  | MemberFinding<'unreachable-peer', Failures>
  | MemberFinding<'rejected-peer', Failures & { remedy: 'cluster-id' | 'certificates' }>;

/** With fewer reads from a member, even the fastest one is not meaningful. */
export const MIN_READS = 10;
/** Assumed: an RTT that is this many times under the limit rules out the network, however slow the reads are. */
const FAST_RTT_FACTOR = 10;
/** Assumed: a network delays every read, so the fastest reads take more than this share of the median. */
const MIN_STEADY_SHARE = 0.5;
/** Assumed: if even the fastest reads take half of their timeout, the member is cut off rather than distant. */
const CUT_OFF_MS = READ_TIMEOUT_MS / 2;

export function slowNetwork(context: DiagnosisContext): NetworkCause | undefined {
  // Use the whole run, because network latency also affects its fast seconds.
  const { members, timeline, limits } = context.miss?.whole() ?? context;
  const limitMs = limits.peerRttP99.value;
  if (timeline.members.filter(isWatched).length < 2 || !members.every((member) => isHealthyMember(member, limits)))
    return undefined;
  // etcd's own RTT measurements are infrequent, but take precedence over the read latency measured here.
  const measured = members.flatMap(({ answered }) =>
    answered.flatMap(({ source, roundTrips = {} }) => (source ? [] : Object.values(roundTrips))),
  );
  if (measured.length > 0 && measured.every((times) => linkRttOverMs(times) < limitMs / FAST_RTT_FACTOR))
    return undefined;
  const links = members.map((member) => {
    const reads = member.answered.flatMap(({ readMs }) => readMs ?? []);
    const answers = member.answered.map(({ answerMs, statusMs = Infinity }) => Math.min(answerMs!, statusMs));
    const isSteady = reads.length >= MIN_READS && member.readP5Ms > MIN_STEADY_SHARE * median(reads);
    return { member, isSteady, delayMs: member.readP5Ms - quantile(answers, FASTEST_QUANTILE) };
  });
  const slow = links
    .filter(({ delayMs, isSteady }) => delayMs > limitMs && isSteady)
    .sort((a, b) => b.delayMs - a.delayMs);
  if (slow.length === 0) return undefined;
  // If reads are slow on several members, the leader is the distant one.
  const leader = members.find(({ answered }) => answered.at(-1)?.isLeader);
  const far = slow.length > 1 && leader !== undefined ? leader : slow[0]!.member;
  const delayMs = Math.min(...slow.map((link) => link.delayMs));
  return {
    id: delayMs > CUT_OFF_MS ? 'cut-off' : 'slow-network',
    cause: 'network',
    member: far.info.name,
    measured: delayMs,
    needed: limitMs,
    quick: links
      .filter((link) => !slow.includes(link))
      .map((link) => ({ member: link.member.info.name, ms: link.delayMs })),
    slow: measuredRoundTrips(members, limitMs),
  };
}

/** Members are sampled once per second, so a pause delays one of their responses by all but this much of its length. */
const UNSAMPLED_MS = 1_000;
/** Assumed: a disk whose slowest call took less than this share of a silence did not cause it. */
const MAX_DISK_SHARE = 0.25;
/** Assumed: a member kept running if its responses took less than this share of the delay that a pause would have caused. */
const MAX_RESPONSE_SHARE = 0.5;

/** Detects a leader that lost an election because it could not reach its peers, while every process and disk kept responding. */
export function frozenLinks(context: DiagnosisContext): NetworkCause | undefined {
  const { members, changes, timeline } = context.miss?.whole() ?? context;
  const handovers = handoverTimes(timeline.samples);
  const silences = members.flatMap(({ info, answered }) =>
    sampledSilences(answered, changes, () => timeoutsOf({}), handovers).map((silence) => ({ ...silence, info })),
  );
  const unexplained = silences.filter(({ ms, endT }) => members.every((member) => keptResponding(member, ms, endT)));
  const [longest] = unexplained.sort((a, b) => b.ms - a.ms);
  return longest && { id: 'frozen-links', cause: 'network', member: longest.info.name, measured: longest.ms };
}

/** Whether the member's process and disk were both seen to respond during a silence. */
function keptResponding({ samples, syncs, maxDiskMs }: ObservedMember, silenceMs: number, endT: number): boolean {
  const during = samples.filter(({ t }) => t >= endT - (silenceMs + UNSAMPLED_MS) / 1_000 && t <= endT + 1);
  const responsesMs = during.map(({ answerMs, statusMs = 0 }) => Math.max(answerMs ?? Infinity, statusMs));
  const isPauseRuledOut = during.length > 0 && largest(responsesMs) < MAX_RESPONSE_SHARE * (silenceMs - UNSAMPLED_MS);
  const isDiskRuledOut = syncs.count > 0 && maxDiskMs < MAX_DISK_SHARE * silenceMs;
  return isPauseRuledOut && isDiskRuledOut;
}

/** Uses etcd's RTT metrics when there are no live reads. These include the peer's response time. */
export function slowRoundTrips({ members, events, timeline, limits }: DiagnosisContext): NetworkCause | undefined {
  const limitMs = limits.peerRttP99.value;
  const links = members.flatMap(({ info, answered }) => {
    const stored = answered.flatMap(({ source, roundTrips = {} }) => (source === undefined ? [] : [roundTrips]));
    return [...new Set(stored.flatMap((trips) => Object.keys(trips)))].map((peer) => ({
      ends: [resolveMemberName(timeline, peer), info.name],
      ms: linkRttOverMs(addBuckets(stored.map((trips) => trips[peer]))),
    }));
  });
  // Busy members respond to each other as slowly as they respond to a scrape.
  const scrapeMs = Math.min(
    ...members.flatMap(({ answered, responseMedianMs: answerMedianMs }) => (answered.length > 0 ? answerMedianMs : [])),
  );
  const slow = links.filter(({ ms }) => ms > limitMs).sort((a, b) => b.ms - a.ms);
  const countSlowLinks = (name: string): number => slow.filter(({ ends }) => ends.includes(name)).length;
  const [name] = slow.flatMap(({ ends }) => ends).sort((a, b) => countSlowLinks(b) - countSlowLinks(a));
  if (name === undefined) return undefined;
  const far = members.find(({ info }) => info.name === name);
  const mayBeSlowMember =
    slow[0]!.ms < scrapeMs ||
    filterByKind(events, 'no-answer').length > 0 ||
    (far !== undefined && !isHealthyMember(far, limits));
  return {
    id: 'slow-round-trips',
    cause: mayBeSlowMember ? 'unknown' : 'network',
    doubt: mayBeSlowMember ? 'slow-member' : undefined,
    member: name,
    measured: slow[0]!.ms,
    needed: limitMs,
    slow: measuredRoundTrips(members, limitMs),
  };
}

/** Assumed: one failed connection can be a restart of the peer. */
const MIN_FAILURES = 2;

export function unreachablePeer({ events, timeline }: DiagnosisContext): NetworkCause | undefined {
  const failures = filterByKind(events, 'peer-unreachable', 'peer-rejected');
  const byPeer = groupEvents(failures, ({ peer }) => peer);
  const first = byPeer[0]?.[0];
  if (first === undefined || (first.kind === 'peer-unreachable' && countOccurrences(failures) < MIN_FAILURES))
    return undefined;
  const own = groupEvents(
    failures.filter(({ member, peer }) => member === first.member && peer),
    ({ peer }) => peer,
  );
  const peers = own.map(([one]) => resolveMemberName(timeline, one!.peer!));
  const found = {
    cause: 'network' as const,
    // A member that fails to reach several peers is itself partitioned.
    member: peers.length === 1 ? peers[0]! : first.member,
    reporter: first.member,
    peers,
    count: countOccurrences(own.flat()) || countOccurrences(failures),
    events: byPeer.map(([one]) => one!),
  };
  if (first.kind !== 'peer-rejected') return { ...found, id: 'unreachable-peer' };
  return { ...found, id: 'rejected-peer', remedy: hasDetail(first, 'other-cluster') ? 'cluster-id' : 'certificates' };
}

/** Whether the member has enough CPU and a fast disk. Otherwise it responds slowly on any network. */
function isHealthyMember(member: ObservedMember, limits: Thresholds): boolean {
  return !isStarved(member, limits) && hasFastFsyncs(member, limits);
}

/** Returns each member's RTT histogram for each peer. etcd records the moving average of each probe every 30 seconds. */
function peerHistograms(members: readonly ObservedMember[]): { member: string; peer: string; times: Buckets }[] {
  const nameOf = (id: string): string => members.find(({ info }) => info.id === id)?.info.name ?? id;
  return members.flatMap(({ info, answered }) => {
    const peers = new Set(answered.flatMap(({ roundTrips = {} }) => Object.keys(roundTrips)));
    return [...peers].map((peer) => ({
      member: info.name,
      peer: nameOf(peer),
      times: addBuckets(answered.map(({ roundTrips }) => roundTrips?.[peer])),
    }));
  });
}

/** Lists the slow links, as measured by the members. */
function measuredRoundTrips(members: readonly ObservedMember[], limitMs: number): RoundTrip[] {
  return peerHistograms(members)
    .map(({ member, peer, times }) => ({ member, peer, ms: linkRttMs(times) }))
    .filter(({ ms }) => ms > limitMs);
}

/** `p99OverMs` covers both probes. `quickUnderMs` is an upper bound for most of the faster half. */
export type SlowTail = Readonly<{ member: string; peer: string; p99OverMs: number; quickUnderMs: number }>;

/** Assumed: one slow sample can be a restart of the peer. */
const MIN_SLOW_PROBES = 2;

/** Lists the links whose RTT is within the limit but whose p99 is not, slowest first. */
export function slowTails({ members, limits }: DiagnosisContext): SlowTail[] {
  const limitMs = limits.peerRttP99.value;
  return peerHistograms(members)
    .flatMap(({ member, peer, times }) => {
      const p99OverMs = quantileLowerBoundMs(times, 0.99);
      const quickUnderMs = quantileUpperBoundMs(times, linkQuantile(times)) ?? Infinity;
      const isSlowTail =
        linkRttOverMs(times) <= limitMs && p99OverMs > limitMs && countOver(times, limitMs) >= MIN_SLOW_PROBES;
      return isSlowTail ? { member, peer, p99OverMs, quickUnderMs } : [];
    })
    .sort((a, b) => b.p99OverMs - a.p99OverMs);
}
