/** Prepares a timeline for the rules that look for a cause. */
import { instantMs } from '../../../common/base/instant.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { median, sum } from '../../base/stats/index.ts';
import type { MeasuredRun, RunSample } from '../../results/run/index.ts';
import type { CpuWait } from '../cpu-waits.ts';
import type { DiskCheck } from '../disk/types.ts';
import type { Ruling } from '../ruling.ts';
import type { Thresholds } from '../thresholds.ts';
import { addBuckets, longestMs, type Buckets } from '../../results/run/buckets.ts';
import { filterByKind, type MemberEvent } from '../../results/diagnosis/events.ts';
import type { MemberSample, Timeline } from '../../results/diagnosis/timeline.ts';
import type { Cause, MemberInfo } from '../../results/diagnosis/schema.ts';
import { type Departure, findPlannedRestarts, withoutRestart } from '../restarts.ts';

/** Only a run can blame its load generator or etcd itself. */
export type CauseKind = Cause | 'generator' | 'etcd';

/** A finding that does not have to name a member. */
export type ClusterFinding<Id extends string, Figures> = Ruling<Id, Readonly<Figures & { cause: CauseKind }>>;

export type MemberFinding<Id extends string, Figures = unknown> = ClusterFinding<Id, Figures & { member: string }>;

/** One member and everything that it reported. */
export interface ObservedMember {
  readonly info: MemberInfo;
  readonly samples: readonly MemberSample[];
  readonly answered: readonly MemberSample[];
  readonly events: readonly MemberEvent[];
  readonly syncs: Buckets;
  /** The slowest WAL fsync or backend commit. */
  readonly maxDiskMs: number;
  readonly responseMedianMs: number;
  /** The p20 response time. A member that stalls is fast between stalls, but one that is starved of CPU never is. */
  readonly responseP20Ms: number;
  /** The p5 read latency. Network latency affects every read, whereas a busy host is fast now and then. */
  readonly readP5Ms: number;
  readonly cpuStats: CpuStats;
}

/** The kernel's CPU statistics for a member on this host. All zero for remote members. */
interface CpuStats {
  /** The fraction of the time in which the member was throttled. */
  readonly throttledShare: number;
  /** The mean time that a runnable thread waits for CPU. */
  readonly waitMs: number;
}

export interface DiagnosisContext {
  readonly timeline: Timeline;
  readonly members: readonly ObservedMember[];
  readonly events: readonly MemberEvent[];
  /** The times of unplanned leader changes, in seconds from the start. */
  readonly changes: readonly number[];
  /** Graceful restarts during a live watch. The timeline omits their samples. */
  readonly plannedRestarts: readonly Departure[];
  readonly limits: Thresholds;
  /** Set if this case covers only one window of the requested period. */
  readonly isEpisode?: boolean;
  /** Set if a run missed an SLO. The timeline then contains only the run's slow seconds. */
  readonly miss?: MissedLimit;
}

/** Where a request can spend time. These overlap. */
export type Place = 'generator' | 'network' | 'wal' | 'apply' | 'read' | 'cpu';

/** `slowMs` is the latency to explain, and `samples` are from the seconds that came close to it. Unmeasured values are undefined. */
export interface TimeSpent {
  readonly slowMs: number;
  /** A latency or throughput SLO was missed. */
  readonly isSlow: boolean;
  readonly samples: readonly RunSample[];
  readonly ms: Readonly<Record<Place, number | undefined>>;
}

/** A latency SLO that a run missed. `allowedShare` of the requests may exceed it, and `writeShare` of the requests are writes. */
export interface MissedSlo {
  readonly limitMs: number;
  readonly allowedShare: number;
  readonly writeShare: number;
}

export interface MissedLimit extends TimeSpent {
  readonly run: MeasuredRun;
  readonly slo: MissedSlo | undefined;
  /** The read rate over the whole run, as shown in its table of operations. */
  readonly rangesPerS: number;
  /** The estimated traffic of watch events in the slow seconds. */
  readonly watchBytesPerS: number;
  /** Whether a wait is long enough to explain the slow requests. */
  readonly explains: (ms: number | undefined) => boolean;
  /** The place whose delay makes the run inconclusive rather than failed. */
  readonly doubted: Place | undefined;
  readonly isStoppedAtQuota: boolean;
  /** The disk checks of each member, over the whole run. */
  readonly diskChecks: ReadonlyMap<string, readonly DiskCheck[]>;
  readonly waits: readonly CpuWait[];
  /** Returns the case for the whole run, not only its slow seconds. */
  readonly whole: () => DiagnosisContext;
}

export const FASTEST_QUANTILE = 0.05;

export function buildDiagnosisContext(whole: Timeline, limits: Thresholds): DiagnosisContext {
  const plannedRestarts = findPlannedRestarts(whole);
  const timeline = { ...whole, samples: plannedRestarts.reduce(withoutRestart, whole.samples) };
  const members = timeline.members.map((info) => observeMember(info, timeline));
  const { events = [] } = timeline;
  return { timeline, members, events, changes: leaderChanges(members, events), plannedRestarts, limits };
}

function observeMember(info: MemberInfo, { samples: all, machine, events = [] }: Timeline): ObservedMember {
  // Subtract etcdmark's own lag, which would otherwise look like a slow member.
  const lagAt = (t: number): number =>
    Math.max(0, ...machine.filter((sample) => sample.t >= t - 2 && sample.t <= t + 1).map(({ lagMs }) => lagMs));
  const samples = all
    .filter(({ member }) => member === info.name)
    .map((sample) => {
      const { t, answerMs, readMs, statusMs, silentMs } = sample;
      const lagMs = lagAt(t);
      const without = (ms: number | undefined): number | undefined => (ms === undefined ? ms : Math.max(0, ms - lagMs));
      return {
        ...sample,
        answerMs: answerMs === null ? null : Math.max(0, answerMs - lagMs),
        ...definedOf({ readMs: without(readMs), statusMs: without(statusMs), silentMs: without(silentMs) }),
      };
    });
  const answered = samples.filter(({ answerMs }) => answerMs !== null);
  const reads = all.flatMap(({ member, readMs }) => (member === info.name ? (readMs ?? []) : []));
  const steadyLagMs = machine.length === 0 ? 0 : Math.min(...machine.map(({ lagMs }) => lagMs));
  return {
    info,
    samples,
    answered,
    events: events.filter(({ member }) => member === info.name),
    syncs: addBuckets(answered.map(({ syncs }) => syncs)),
    maxDiskMs: longestMs(addBuckets(answered.flatMap(({ syncs, commits }) => [syncs, commits]))),
    responseMedianMs: median(
      answered.map(({ answerMs }) => answerMs!),
      0,
    ),
    responseP20Ms: quantile(
      answered.map(({ answerMs }) => answerMs!),
      0.2,
    ),
    readP5Ms: Math.max(0, quantile(reads, FASTEST_QUANTILE) - steadyLagMs),
    cpuStats: computeCpuStats(answered),
  };
}

function computeCpuStats(answered: readonly MemberSample[]): CpuStats {
  const known = answered.filter(({ process }) => process !== undefined);
  const total = (of: (sample: MemberSample) => number | undefined): number =>
    sum(known.map((sample) => of(sample) ?? 0));
  const [seconds, waits] = [total((sample) => sample.seconds), total(({ process }) => process?.waits)];
  return {
    throttledShare: total(({ process }) => process?.throttledS) / Math.max(1, seconds),
    waitMs: (1_000 * total(({ process }) => process?.waitedS)) / Math.max(1, waits),
  };
}

/** All members count the same leader changes, so the highest count is complete. Changes that are also logged use the log's exact time. */
function leaderChanges(members: readonly ObservedMember[], events: readonly MemberEvent[]): number[] {
  const perMember = members.map(({ answered }) => {
    const logged = new Set(filterByKind(events, 'election', 'planned-election'));
    return answered.flatMap(({ t, seconds, source, leaderChanges: count = 0, isRestarted }) => {
      if (isRestarted === true || count <= 0) return [];
      const same = [...logged].filter(
        (event) => source === 'saved-again' || (event.t > t - seconds - 1 && event.t < t + 1),
      );
      for (const one of same.slice(0, count)) logged.delete(one);
      return Array.from({ length: Math.min(MAX_LEADER_CHANGES, count - same.length) }, () => t);
    });
  });
  const counted = perMember.sort((a, b) => b.length - a.length)[0] ?? [];
  return [...counted, ...filterByKind(events, 'election').map(({ t }) => t)].sort((a, b) => a - b);
}

/** Caps the leader changes between two samples, because a damaged file can contain any number. */
const MAX_LEADER_CHANGES = 10_000;

/** How long a cause can precede its leader change. An election takes up to two election timeouts. */
export const BEFORE_CHANGE_S = 4;

/** Counts the leader changes that came right after one of `times`. */
export function countChangesAfter(times: readonly number[], { changes }: DiagnosisContext): number {
  return changes.filter((change) => times.some((t) => t <= change + 1.5 && t >= change - BEFORE_CHANGE_S)).length;
}

export interface EarlierChanges {
  readonly count: number;
  /** The uptime, or 0 if unknown. */
  readonly upS: number;
  readonly isTooOften: boolean;
}

/** Counts leader changes since the members started. Prometheus samples are skipped, because only their time range is of interest. */
export function earlierChanges(context: DiagnosisContext): EarlierChanges | undefined {
  const { members, timeline, events, limits, plannedRestarts } = context;
  const handovers = plannedRestarts.filter(({ hasHandedOver }) => hasHandedOver).length;
  const planned = Math.max(1 + handovers, filterByKind(events, 'planned-election').length);
  const known = members.flatMap(({ answered }) => {
    const { source, t = 0, leadersSeen, startedAtS = Infinity } = answered.at(-1) ?? {};
    if (leadersSeen === undefined || source === 'prometheus') return [];
    const liveS = Math.max(0, instantMs(timeline.startedAt) / 1_000 + t - startedAtS);
    const upS = source === undefined ? liveS : sum(answered.map(({ seconds }) => seconds));
    const count = Math.max(0, leadersSeen - planned);
    return [{ count, upS, isTooOften: count > limits.leaderChangesPerHour.value * Math.max(1, upS / 3_600) }];
  });
  return known.find(({ isTooOften }) => isTooOften) ?? known.sort((a, b) => b.upS - a.upS)[0];
}

export function names(members: readonly ObservedMember[]): string[] {
  return members.map(({ info }) => info.name);
}

export function isWatched({ endpoint }: MemberInfo): boolean {
  return endpoint !== '';
}

/** Falls back to the ID if no source has the member's name. */
export function resolveMemberName({ members }: Timeline, id: string): string {
  return members.find((member) => member.id === id)?.name ?? id;
}

export function quotaShare(sample: MemberSample | undefined): number {
  const { databaseBytes, quotaBytes } = sample ?? {};
  return databaseBytes === undefined || quotaBytes === undefined || quotaBytes <= 0 ? 0 : databaseBytes / quotaBytes;
}

export function quantile(values: readonly number[], q: number): number {
  return [...values].sort((a, b) => a - b)[Math.floor(values.length * q)] ?? 0;
}
