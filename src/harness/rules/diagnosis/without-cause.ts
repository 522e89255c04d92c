/** Decides the result if no rule finds a cause. The cause is `none` only if the data could have revealed a problem and shows none. */
import {
  hasDetail,
  longestEvent,
  filterByKind,
  countOccurrences,
  PROBLEM_LABELS,
  type MemberEvent,
  type ProblemKind,
} from '../../results/diagnosis/events.ts';
import type { DiskCheck } from '../disk/types.ts';
import { median, sum } from '../../base/stats/index.ts';
import { earlierChanges, isWatched, names, type DiagnosisContext, type ClusterFinding } from './context.ts';
import { hasPeerTraffic, lastError, STALL_MS, unresponsiveS, type UnresponsiveMember } from './causes/absence.ts';
import { MAX_HANDSHAKE_ROUND_TRIPS } from '../peer-rtt.ts';
import { MIN_READS, type SlowTail, slowTails } from './causes/network.ts';
import { type Coverage, computeCoverage } from './coverage.ts';
import { longestMs, quantileUpperBoundMs } from '../../results/run/buckets.ts';
import { commitWarning } from './member-disk.ts';
import { skipsFsyncs } from './skipped-fsyncs.ts';
import { slowCalls, type SlowCalls } from './slow-calls.ts';
import { findSlowOperation, type SlowOperation } from './slow-operations.ts';
import { findSlowStep, type SlowStep } from './slow-steps.ts';
import { lastStop } from './stops.ts';
import { successfulStarts } from './waits.ts';
import type { Gap, MemberSample } from '../../results/diagnosis/timeline.ts';

/** A step that would settle the question: following a hint from the log, or adding a missing source. */
export type Remedy = (typeof HINTS)[number][1] | 'whole-log' | 'add-metrics' | 'add-logs' | 'watch-there';
export type Counter = (typeof HOURLY_LIMITS)[number][0];

type Unexplained<Id extends string, Figures> = ClusterFinding<
  Id,
  Figures & { remedies: Remedy[]; operation?: SlowOperation | undefined; step?: SlowStep | undefined }
>;

type MissingData =
  | ClusterFinding<'gap', { gap: Gap; starts: readonly MemberEvent[] }>
  | ClusterFinding<
      'no-disk-metrics',
      { on: string[]; failed: MemberSample[]; remedy: 'metrics-endpoints' | 'wal-metric' }
    >;

/** An inconclusive finding. `on` is where the symptom appeared; no member is blamed. */
export type InconclusiveFinding =
  | MissingData
  | ClusterFinding<'nothing-read' | 'hidden-members', { silent: UnresponsiveMember[] }>
  | ClusterFinding<'silent-at-the-end', { on: string[]; silent: UnresponsiveMember[] }>
  | ClusterFinding<'no-fsyncs', { on: string[] }>
  | ClusterFinding<'too-few-reads', { on: string; silent: UnresponsiveMember[] }>
  | ClusterFinding<'slow-handshakes', { tail: SlowTail }>
  | Unexplained<'unexplained-changes', { count: number; isSinceStart: boolean }>
  | Unexplained<'unexplained-events', { kind: ProblemKind; count: number; on: string[]; worst: MemberEvent }>
  | Unexplained<'no-leader' | 'held-up-together', { on: string }>
  | Unexplained<'long-write', { on: string; measured: number }>
  | Unexplained<'high-count', { on: string; counter: Counter; measured: number }>
  | Unexplained<'slow-calls', { calls: SlowCalls }>;

export type UnexplainedEvents = Extract<InconclusiveFinding, { id: 'unexplained-events' }>;

export interface Healthy {
  readonly coverage: Coverage;
  /** Members with a few fsyncs that took at least a heartbeat interval. */
  readonly withFsyncOutliers: readonly string[];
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
export type NoCause = (InconclusiveFinding | ClusterFinding<'healthy', Healthy>) & {
  readonly missing?: MissingData | undefined;
};

const INCONCLUSIVE_RULES: readonly ((context: DiagnosisContext) => InconclusiveFinding | undefined)[] = [
  nothingRead,
  skippedFsyncs,
  unresponsiveAtEnd,
  unexplainedChanges,
  unexplainedEvents,
  unexplainedCounts,
  slowHandshakes,
  tooFewReads,
  missingData,
  unreachableMembers,
];

const cause = 'unknown';

export function withoutCause(context: DiagnosisContext): NoCause {
  const { members, timeline, limits } = context;
  const doubt = INCONCLUSIVE_RULES.map((find) => find(context)).find(Boolean);
  if (doubt !== undefined) return { ...doubt, missing: missingData(context) };
  const underMs = Math.max(0, ...members.map(({ syncs }) => quantileUpperBoundMs(syncs, 0.99) ?? 0));
  return {
    id: 'healthy',
    cause: 'none',
    // One outlier among few fsyncs passes the checks, although it is their p99.
    syncUnderMs: underMs > 0 && underMs <= limits.walFsyncHealthyP99.value ? underMs : undefined,
    coverage: computeCoverage(timeline),
    withFsyncOutliers: names(members.filter(({ syncs }) => longestMs(syncs) >= limits.heartbeatDefault.value)),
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
}: Pick<DiagnosisContext['timeline'], 'samples' | 'events'> & {
  members: readonly { id?: string | undefined }[];
}): string[] {
  const ids = new Set([
    ...samples.flatMap(({ roundTrips, heardBytes }) => Object.keys({ ...roundTrips, ...heardBytes })),
    ...events.flatMap(({ peer }) => peer ?? []),
  ]);
  // etcd counts traffic from a peer that it has not identified yet under ID 0.
  const unseen = [...ids].filter((peer) => peer !== '0' && members.every(({ id }) => id !== peer));
  return unseen.length > members.filter(({ id }) => id === undefined).length ? unseen : [];
}

function unreachableMembers(context: DiagnosisContext): InconclusiveFinding | undefined {
  const silent = silentMembers(context);
  return silent.length === 0 ? undefined : { id: 'hidden-members', cause, silent };
}

function silentMembers({ members, timeline }: DiagnosisContext): UnresponsiveMember[] {
  return members.filter((member) => unresponsiveS(member, timeline) > 0).map(lastError);
}

function missingSources({ events, timeline: { logLines = 0, samples, members } }: DiagnosisContext): Remedy[] {
  // etcd serves metrics only after startup, so only logs can help.
  if (filterByKind(events, 'unfinished-start').length > 0) return ['whole-log'];
  const hasAllLogs =
    logLines > 0 && members.length > 1 && members.every(({ loggedFromT }) => loggedFromT !== undefined);
  const needsMetrics = logLines > 0 && samples.every(({ source }) => source === undefined);
  return [
    ...(needsMetrics ? ['add-metrics' as const] : []),
    ...(hasAllLogs ? [] : ['add-logs' as const]),
    'watch-there',
  ];
}

function nothingRead({
  members,
  timeline: { logLines = 0, gaps = [] },
}: DiagnosisContext): InconclusiveFinding | undefined {
  if (logLines > 0 || gaps.length > 0 || members.some(({ answered }) => answered.length > 0)) return undefined;
  return { id: 'nothing-read', cause, silent: members.filter(({ samples }) => samples.length > 0).map(lastError) };
}

export function skippedFsyncs({ members }: DiagnosisContext): InconclusiveFinding | undefined {
  const on = names(members.filter(skipsFsyncs));
  return on.length === 0 ? undefined : { id: 'no-fsyncs', cause, on };
}

function unresponsiveAtEnd(context: DiagnosisContext): InconclusiveFinding | undefined {
  const { members, timeline } = context;
  const on = names(members.filter((member) => unresponsiveS(member, timeline) > 0 && !hasPeerTraffic(member, members)));
  return on.length === 0 ? undefined : { id: 'silent-at-the-end', cause, on, silent: silentMembers(context) };
}

function unexplainedChanges(context: DiagnosisContext): InconclusiveFinding | undefined {
  const earlier = earlierChanges(context);
  const isSinceStart = context.changes.length === 0;
  if (isSinceStart && earlier?.isTooOften !== true) return undefined;
  const count = isSinceStart ? earlier!.count : context.changes.length;
  const { remedies = missingSources(context), operation } = unexplainedEvents(context) ?? {};
  return { id: 'unexplained-changes', cause, count, isSinceStart, remedies, operation };
}

/** Maps event kinds and details to next steps, for problems that match no cause. */
const HINTS = [
  ['clock-drift', 'compare-clocks'],
  ['expired-certificate', 'renew-certificates'],
  ['tls', 'client-tls'],
  ['open-files', 'open-files'],
] as const;

export function unexplainedEvents(context: DiagnosisContext): UnexplainedEvents | undefined {
  const { events } = context;
  const rare = [
    ...rareKinds(context, ['slow-request', 'slow-answer'], 1),
    ...rareKinds(context, ['slow-trace'], TRACES_PER_REQUEST),
  ];
  const kinds = (Object.keys(PROBLEM_LABELS) as ProblemKind[]).filter(
    (problem) => !rare.includes(problem) && filterByKind(events, problem).length > 0,
  );
  if (kinds[0] === undefined) return undefined;
  // One slow request can be logged in three ways, and possibly only one of them has its full duration.
  const slow = kinds.filter((problem) => ['slow-request', 'slow-answer', 'slow-trace'].includes(problem));
  const isShort = slow.includes(kinds[0]) && (longestEvent(filterByKind(events, kinds[0]))?.ms ?? 0) < RARE.longestMs;
  const slowest = longestEvent(filterByKind(events, ...slow));
  const kind = isShort && (slowest?.ms ?? 0) >= RARE.longestMs ? (slowest!.kind as ProblemKind) : kinds[0];
  const found = filterByKind(events, kind);
  const hint = HINTS.find(([code]) =>
    events.some((event) => (code === 'clock-drift' ? event.kind === code : hasDetail(event, code))),
  );
  const operation = findSlowOperation(events, kind, found);
  // A start that waits for an operation does not wait for quorum.
  const sources = missingSources(context).map((source) => (operation && source === 'whole-log' ? 'add-logs' : source));
  const remedies = [...(hint ? [hint[1]] : []), ...sources];
  const on = found.map(({ member }) => member);
  return {
    id: 'unexplained-events',
    cause,
    kind,
    count: countOccurrences(found),
    on,
    worst: longestEvent(found)!,
    remedies,
    operation,
    step: slow.length > 0 && [...slow, 'late-heartbeat'].includes(kind) ? findSlowStep(events) : undefined,
  };
}

/** Assumed: a healthy member's log has only a few slow requests, none of which is slow enough for etcd to retry it (500 ms). */
const RARE = { inAMinute: 5, longestMs: 500, shareOfLines: 0.25 };

/** Each step of a slow request can log a trace. A write that takes 100 to 300 ms logs nothing else. */
const TRACES_PER_REQUEST = 4;

/** Returns `kinds` if their events together are rare, and an empty list otherwise. */
function rareKinds(
  { events, timeline: { logLines = 0 } }: DiagnosisContext,
  kinds: ProblemKind[],
  linesEach: number,
): ProblemKind[] {
  const slow = filterByKind(events, ...kinds);
  const maxPerMinute = RARE.inAMinute * linesEach;
  const minuteFrom = (i: number): number =>
    countOccurrences(slow.slice(i, i + maxPerMinute + 1).filter(({ t }) => t < slow[i]!.t + 60));
  const areFew = countOccurrences(slow) <= RARE.shareOfLines * Math.min(2, linesEach) * logLines;
  return areFew && slow.every(({ ms = Infinity }, i) => ms < RARE.longestMs && minuteFrom(i) <= maxPerMinute)
    ? kinds
    : [];
}

/** Assumed: up to this many per hour can be chance. A leader counts a late heartbeat once per follower. */
const HOURLY_LIMITS = [
  [
    'leaderless',
    0,
    (sample) => Number(sample.hasLeader === false && (sample.leadersSeen !== 0 || sample.source !== 'prometheus')),
  ],
  ['lateHeartbeats', 6, ({ lateHeartbeats }) => lateHeartbeats],
  ['failedProposals', 6, ({ failedProposals }) => failedProposals],
  ['lateAnswers', 2, ({ answerMs, readMs = 0 }) => Number(Math.max(answerMs ?? 0, readMs) >= STALL_MS)],
  ['slowRequests', 60, ({ slowRequests }) => slowRequests],
] as const satisfies readonly [counter: string, perHour: number, count: (sample: MemberSample) => number | undefined][];

export function unexplainedCounts(context: DiagnosisContext): InconclusiveFinding | undefined {
  const remedies = missingSources(context);
  for (const member of context.members) {
    const { info, answered, maxDiskMs: longestDiskMs } = member;
    const doubt = { cause, on: info.name, remedies } as const;
    if (answered.at(-1)?.hasLeader === false) return { ...doubt, id: 'no-leader' };
    if (longestDiskMs >= STALL_MS) return { ...doubt, id: 'long-write', measured: longestDiskMs, needed: STALL_MS };
    const isLate = (t: number): boolean =>
      answered.some((sample) => sample.lateHeartbeats && Math.abs(sample.t - t) < 2);
    if (context.timeline.machine.some(({ t, lagMs }) => lagMs >= STALL_MS && isLate(t)))
      return { ...doubt, id: 'held-up-together' };
    const hours = Math.max(1, sum(answered.map(({ seconds }) => seconds)) / 3_600);
    for (const [counter, perHour, count] of HOURLY_LIMITS) {
      const measured = sum(answered.map((sample) => count(sample) ?? 0));
      const needed = perHour * hours;
      if (measured > needed) return { ...doubt, id: 'high-count', counter, measured, needed };
    }
    const [calls] = slowCalls(member);
    if (calls !== undefined) return { ...doubt, id: 'slow-calls', calls };
  }
  return undefined;
}

/** The histogram cannot distinguish slow new connections from an intermittently slow link, so neither is named as the cause. */
export function slowHandshakes(context: DiagnosisContext): InconclusiveFinding | undefined {
  const [tail] = slowTails(context);
  const limitMs = MAX_HANDSHAKE_ROUND_TRIPS * context.limits.peerRttP99.value;
  return tail !== undefined && tail.p99OverMs > limitMs ? { id: 'slow-handshakes', cause, tail } : undefined;
}

function tooFewReads(context: DiagnosisContext): InconclusiveFinding | undefined {
  const { members, timeline, limits } = context;
  const late = members.find(({ answered }) => {
    const reads = answered.flatMap(({ readMs }) => readMs ?? []);
    return reads.length < MIN_READS && median(reads, 0) > limits.peerRttP99.value;
  });
  if (late === undefined || timeline.members.filter(isWatched).length < 2) return undefined;
  return { id: 'too-few-reads', cause, on: late.info.name, silent: silentMembers(context) };
}

function missingData({
  members,
  events,
  timeline: { gaps = [], logLines = 0 },
}: DiagnosisContext): MissingData | undefined {
  if (gaps[0] !== undefined)
    return { id: 'gap', cause, gap: gaps[0], starts: logLines > 0 ? [] : successfulStarts(events) };
  const withoutDiskMetrics = members.filter((member) => {
    const { answered, syncs } = member;
    if (skipsFsyncs(member)) return false;
    if (answered.at(-1)?.metricsError !== undefined) return true;
    // A member fsyncs at startup, so cumulative metrics always have some. Only a sampled interval can have none.
    return (
      answered.length > 0 && syncs.count === 0 && answered.every((sample) => !sample.syncs || sample.source === 'saved')
    );
  });
  if (withoutDiskMetrics.length === 0) return undefined;
  const failed = withoutDiskMetrics.map(({ answered }) => answered.at(-1)!).filter(({ metricsError }) => metricsError);
  const remedy = failed.length > 0 ? 'metrics-endpoints' : 'wal-metric';
  return { id: 'no-disk-metrics', cause, on: names(withoutDiskMetrics), failed, remedy };
}
