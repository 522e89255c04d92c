/** Decides the result if no rule finds a cause. The cause is `none` only if the data could have revealed a problem and shows none. */
import {
  hasDetail,
  longestOf,
  ofKind,
  totalOf,
  TROUBLES,
  type MemberEvent,
  type TroubleKind,
} from '../../results/diagnosis/events.ts';
import type { DiskCheck } from '../disk/shapes.ts';
import { sum } from '../../results/stats/index.ts';
import { earlierChanges, isWatched, median, names, type Case, type FoundInCluster } from './case.ts';
import { isHeard, lastError, PAUSE_MS, silentS, type Silent } from './causes/absence.ts';
import { MAX_HANDSHAKE_ROUND_TRIPS } from '../peer-rtt.ts';
import { MIN_READS, type SlowTail, slowTails } from './causes/network.ts';
import { type Coverage, coverageOf } from './coverage.ts';
import { longestMs, quantileUnderMs } from '../../results/run/buckets.ts';
import { commitWarning } from './member-disk.ts';
import { slowCalls, type SlowCalls } from './slow-calls.ts';
import { lastStop } from './stops.ts';
import { goodStarts } from './waits.ts';
import type { Gap, MemberSample } from '../../results/diagnosis/timeline.ts';

/** A step that would settle the question: following a hint from the log, or adding a missing source. */
export type Remedy = (typeof HINTS)[number][1] | 'whole-log' | 'add-metrics' | 'add-logs' | 'watch-there';
export type Counter = (typeof COUNTED)[number][0];

type Unexplained<Id extends string, Figures> = FoundInCluster<Id, Figures & { remedies: Remedy[] }>;

type MissingData =
  | FoundInCluster<'gap', { gap: Gap; starts: readonly MemberEvent[] }>
  | FoundInCluster<
      'no-disk-metrics',
      { on: string[]; failed: MemberSample[]; remedy: 'metrics-endpoints' | 'wal-metric' }
    >;

/** An inconclusive finding. `on` is where the symptom appeared; no member is blamed. */
export type Doubt =
  | MissingData
  | FoundInCluster<'nothing-read' | 'hidden-members', { silent: Silent[] }>
  | FoundInCluster<'silent-at-the-end', { on: string[]; silent: Silent[] }>
  | FoundInCluster<'too-few-reads', { on: string; silent: Silent[] }>
  | FoundInCluster<'slow-handshakes', { tail: SlowTail }>
  | Unexplained<'unexplained-changes', { count: number; isSinceStart: boolean }>
  | Unexplained<'unexplained-events', { kind: TroubleKind; count: number; on: string[]; worst: MemberEvent }>
  | Unexplained<'no-leader' | 'held-up-together', { on: string }>
  | Unexplained<'long-write', { on: string; measured: number }>
  | Unexplained<'high-count', { on: string; counter: Counter; measured: number }>
  | Unexplained<'slow-calls', { calls: SlowCalls }>;

export interface Healthy {
  readonly coverage: Coverage;
  /** Members with a few fsyncs that took at least a heartbeat interval. */
  readonly withHiccups: readonly string[];
  /** An upper bound for the highest WAL fsync p99, if that is within the limit. */
  readonly syncUnderMs: number | undefined;
  readonly commitWarning: DiskCheck | undefined;
  /** Members whose metrics include WAL fsyncs but no backend commits. */
  readonly withoutCommits: readonly string[];
  readonly unseenPeers: readonly string[];
  /** Stops that end a member's log. */
  readonly stops: readonly MemberEvent[];
}

/** `missing` is the data to supply first, whatever else is inconclusive. */
export type NoCause = (Doubt | FoundInCluster<'healthy', Healthy>) & { readonly missing?: MissingData | undefined };

const DOUBTS: readonly ((context: Case) => Doubt | undefined)[] = [
  nothingRead,
  silentAtTheEnd,
  unexplainedChanges,
  unexplainedEvents,
  unexplainedCounts,
  slowHandshakes,
  tooFewReads,
  missingData,
  hiddenMembers,
];

const cause = 'unknown';

export function withoutCause(context: Case): NoCause {
  const { members, timeline, limits } = context;
  const doubt = DOUBTS.map((find) => find(context)).find(Boolean);
  if (doubt !== undefined) return { ...doubt, missing: missingData(context) };
  const underMs = Math.max(0, ...members.map(({ syncs }) => quantileUnderMs(syncs, 0.99) ?? 0));
  return {
    id: 'healthy',
    cause: 'none',
    // One outlier among few fsyncs passes the checks, although it is their p99.
    syncUnderMs: underMs > 0 && underMs <= limits.walFsyncHealthyP99.value ? underMs : undefined,
    coverage: coverageOf(timeline),
    withHiccups: names(members.filter(({ syncs }) => longestMs(syncs) >= limits.heartbeatDefault.value)),
    commitWarning: commitWarning(context),
    unseenPeers: unseenPeers(timeline),
    withoutCommits: names(
      members.filter(({ syncs, answered }) => syncs.count > 0 && answered.every(({ commits }) => !commits)),
    ),
    // A log cannot show whether its member came back, but a later sample can.
    stops: members.flatMap(({ events, answered }) => {
      const stop = lastStop(events);
      return stop === undefined || answered.some(({ t }) => t > stop.t) ? [] : stop;
    }),
  };
}

/** Lists the IDs of peers that the given members mention but the data lacks. A given member with an unknown ID may be one of them. */
export function unseenPeers({
  members,
  samples,
  events = [],
}: Pick<Case['timeline'], 'samples' | 'events'> & { members: readonly { id?: string | undefined }[] }): string[] {
  const ids = new Set([
    ...samples.flatMap(({ roundTrips, heardBytes }) => Object.keys({ ...roundTrips, ...heardBytes })),
    ...events.flatMap(({ peer }) => peer ?? []),
  ]);
  // etcd counts traffic from a peer that it has not identified yet under ID 0.
  const unseen = [...ids].filter((peer) => peer !== '0' && members.every(({ id }) => id !== peer));
  return unseen.length > members.filter(({ id }) => id === undefined).length ? unseen : [];
}

function hiddenMembers(context: Case): Doubt | undefined {
  const silent = silentMembers(context);
  return silent.length === 0 ? undefined : { id: 'hidden-members', cause, silent };
}

function silentMembers({ members, timeline }: Case): Silent[] {
  return members.filter((member) => silentS(member, timeline) > 0).map(lastError);
}

function missingSources({ events, timeline: { logLines = 0, samples, members } }: Case): Remedy[] {
  // etcd serves metrics only after startup, so only logs can help.
  if (ofKind(events, 'unfinished-start').length > 0) return ['whole-log'];
  const hasAllLogs =
    logLines > 0 && members.length > 1 && members.every(({ loggedFromT }) => loggedFromT !== undefined);
  const needsMetrics = logLines > 0 && samples.every(({ source }) => source === undefined);
  return [
    ...(needsMetrics ? ['add-metrics' as const] : []),
    ...(hasAllLogs ? [] : ['add-logs' as const]),
    'watch-there',
  ];
}

function nothingRead({ members, timeline: { logLines = 0, gaps = [] } }: Case): Doubt | undefined {
  if (logLines > 0 || gaps.length > 0 || members.some(({ answered }) => answered.length > 0)) return undefined;
  return { id: 'nothing-read', cause, silent: members.filter(({ samples }) => samples.length > 0).map(lastError) };
}

function silentAtTheEnd(context: Case): Doubt | undefined {
  const { members, timeline } = context;
  const on = names(members.filter((member) => silentS(member, timeline) > 0 && !isHeard(member, members)));
  return on.length === 0 ? undefined : { id: 'silent-at-the-end', cause, on, silent: silentMembers(context) };
}

function unexplainedChanges(context: Case): Doubt | undefined {
  const earlier = earlierChanges(context);
  const isSinceStart = context.changes.length === 0;
  if (isSinceStart && earlier?.isTooOften !== true) return undefined;
  const count = isSinceStart ? earlier!.count : context.changes.length;
  const remedies = unexplainedEvents(context)?.remedies ?? missingSources(context);
  return { id: 'unexplained-changes', cause, count, isSinceStart, remedies };
}

/** Maps event kinds and details to next steps, for problems that match no cause. */
const HINTS = [
  ['clock-drift', 'compare-clocks'],
  ['expired-certificate', 'renew-certificates'],
  ['tls', 'client-tls'],
  ['open-files', 'open-files'],
] as const;

function unexplainedEvents(context: Case): Extract<Doubt, { id: 'unexplained-events' }> | undefined {
  const { events } = context;
  const rare = [
    ...rareKinds(context, ['slow-request', 'slow-answer'], 1),
    ...rareKinds(context, ['slow-trace'], TRACES_PER_REQUEST),
  ];
  const kinds = (Object.keys(TROUBLES) as TroubleKind[]).filter(
    (one) => !rare.includes(one) && ofKind(events, one).length > 0,
  );
  if (kinds[0] === undefined) return undefined;
  // One slow request can be logged in three ways, and possibly only one of them has its full duration.
  const slow = kinds.filter((one) => ['slow-request', 'slow-answer', 'slow-trace'].includes(one));
  const isShort = slow.includes(kinds[0]) && (longestOf(ofKind(events, kinds[0]))?.ms ?? 0) < RARE.longestMs;
  const slowest = longestOf(ofKind(events, ...slow));
  const kind = isShort && (slowest?.ms ?? 0) >= RARE.longestMs ? (slowest!.kind as TroubleKind) : kinds[0];
  const found = ofKind(events, kind);
  const hint = HINTS.find(([code]) =>
    events.some((one) => (code === 'clock-drift' ? one.kind === code : hasDetail(one, code))),
  );
  const remedies = [...(hint ? [hint[1]] : []), ...missingSources(context)];
  const on = found.map(({ member }) => member);
  return { id: 'unexplained-events', cause, kind, count: totalOf(found), on, worst: longestOf(found)!, remedies };
}

/** Assumed: a healthy member's log has only a few slow requests, none of which is slow enough for etcd to retry it (500 ms). */
const RARE = { inAMinute: 5, longestMs: 500, shareOfLines: 0.25 };

/** Each step of a slow request can log a trace. A write that takes 100 to 300 ms logs nothing else. */
const TRACES_PER_REQUEST = 4;

/** Returns `kinds` if their events together are rare, and an empty list otherwise. */
function rareKinds(
  { events, timeline: { logLines = 0 } }: Case,
  kinds: TroubleKind[],
  linesEach: number,
): TroubleKind[] {
  const slow = ofKind(events, ...kinds);
  const most = RARE.inAMinute * linesEach;
  const minuteFrom = (i: number): number => totalOf(slow.slice(i, i + most + 1).filter(({ t }) => t < slow[i]!.t + 60));
  const areFew = totalOf(slow) <= RARE.shareOfLines * Math.min(2, linesEach) * logLines;
  return areFew && slow.every(({ ms = Infinity }, i) => ms < RARE.longestMs && minuteFrom(i) <= most) ? kinds : [];
}

/** Assumed: up to this many per hour can be chance. A leader counts a late heartbeat once per follower. */
const COUNTED = [
  ['leaderless', 0, (one) => Number(one.hasLeader === false && (one.leadersSeen !== 0 || one.source !== 'prometheus'))],
  ['lateHeartbeats', 6, ({ lateHeartbeats }) => lateHeartbeats],
  ['failedProposals', 6, ({ failedProposals }) => failedProposals],
  ['lateAnswers', 2, ({ answerMs, readMs = 0 }) => Number(Math.max(answerMs ?? 0, readMs) >= PAUSE_MS)],
  ['slowRequests', 60, ({ slowRequests }) => slowRequests],
] as const satisfies readonly [counter: string, perHour: number, count: (sample: MemberSample) => number | undefined][];

export function unexplainedCounts(context: Case): Doubt | undefined {
  const remedies = missingSources(context);
  for (const member of context.members) {
    const { info, answered, longestDiskMs } = member;
    const doubt = { cause, on: info.name, remedies } as const;
    if (answered.at(-1)?.hasLeader === false) return { ...doubt, id: 'no-leader' };
    if (longestDiskMs >= PAUSE_MS) return { ...doubt, id: 'long-write', measured: longestDiskMs, needed: PAUSE_MS };
    const isLate = (t: number): boolean => answered.some((one) => one.lateHeartbeats && Math.abs(one.t - t) < 2);
    if (context.timeline.machine.some(({ t, lagMs }) => lagMs >= PAUSE_MS && isLate(t)))
      return { ...doubt, id: 'held-up-together' };
    const hours = Math.max(1, sum(answered.map(({ seconds }) => seconds)) / 3_600);
    for (const [counter, perHour, count] of COUNTED) {
      const [measured, needed] = [sum(answered.map((sample) => count(sample) ?? 0)), perHour * hours];
      if (measured > needed) return { ...doubt, id: 'high-count', counter, measured, needed };
    }
    const [calls] = slowCalls(member);
    if (calls !== undefined) return { ...doubt, id: 'slow-calls', calls };
  }
  return undefined;
}

/** The histogram cannot distinguish slow new connections from an intermittently slow link, so neither is named as the cause. */
export function slowHandshakes(context: Case): Doubt | undefined {
  const [tail] = slowTails(context);
  const limitMs = MAX_HANDSHAKE_ROUND_TRIPS * context.limits.peerRttP99.value;
  return tail !== undefined && tail.p99OverMs > limitMs ? { id: 'slow-handshakes', cause, tail } : undefined;
}

function tooFewReads(context: Case): Doubt | undefined {
  const { members, timeline, limits } = context;
  const late = members.find(({ answered }) => {
    const reads = answered.flatMap(({ readMs }) => readMs ?? []);
    return reads.length < MIN_READS && median(reads) > limits.peerRttP99.value;
  });
  if (late === undefined || timeline.members.filter(isWatched).length < 2) return undefined;
  return { id: 'too-few-reads', cause, on: late.info.name, silent: silentMembers(context) };
}

function missingData({ members, events, timeline: { gaps = [], logLines = 0 } }: Case): MissingData | undefined {
  if (gaps[0] !== undefined) return { id: 'gap', cause, gap: gaps[0], starts: logLines > 0 ? [] : goodStarts(events) };
  const blind = members.filter(({ answered, syncs }) => {
    if (answered.at(-1)?.metricsError !== undefined) return true;
    // A member fsyncs at startup, so cumulative metrics always have some. Only a sampled interval can have none.
    return answered.length > 0 && syncs.count === 0 && answered.every((one) => !one.syncs || one.source === 'saved');
  });
  if (blind.length === 0) return undefined;
  const failed = blind.map(({ answered }) => answered.at(-1)!).filter(({ metricsError }) => metricsError);
  const remedy = failed.length > 0 ? 'metrics-endpoints' : 'wal-metric';
  return { id: 'no-disk-metrics', cause, on: names(blind), failed, remedy };
}
