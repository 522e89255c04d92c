/** A timeline, prepared for the rules that look for a cause. */
import { instantMs } from '../../../common/base/instant.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { sum } from '../../results/stats/index.ts';
import type { MeasuredRun, RunSample } from '../../results/run/index.ts';
import type { Wait } from '../cpu-waits.ts';
import type { DiskCheck } from '../disk/shapes.ts';
import type { Ruling } from '../ruling.ts';
import type { Thresholds } from '../thresholds.ts';
import { addBuckets, longestMs, type Buckets } from '../../results/run/buckets.ts';
import { ofKind, type MemberEvent } from '../../results/diagnosis/events.ts';
import type { MemberSample, Timeline } from '../../results/diagnosis/timeline.ts';
import type { Cause, MemberInfo } from '../../results/diagnosis/schema.ts';

/** Only a run can blame its load generator, or etcd itself. */
export type CauseKind = Cause | 'generator' | 'etcd';

/** The record of a cause that need not be about one member. */
export type FoundInCluster<Id extends string, Figures> = Ruling<Id, Readonly<Figures & { cause: CauseKind }>>;

export type Found<Id extends string, Figures = unknown> = FoundInCluster<Id, Figures & { member: string }>;

/** One member with all that it reported. */
export interface Observed {
  readonly info: MemberInfo;
  readonly samples: readonly MemberSample[];
  readonly answered: readonly MemberSample[];
  readonly events: readonly MemberEvent[];
  readonly syncs: Buckets;
  /** The longest sync or commit. */
  readonly longestDiskMs: number;
  readonly answerMedianMs: number;
  /** A fifth of its answers are quicker. A member that pauses is quick in between; one without CPU time never is. */
  readonly answerQuickMs: number;
  /** Below this are hardly any reads. A delay of the network is always there, while a busy machine is quick now and then. */
  readonly quickestReadMs: number;
  readonly processor: Processor;
}

/** What the kernel reports about a member on this machine; zero for others. */
interface Processor {
  /** The share of the time in which a limit kept the member from running. */
  readonly throttledShare: number;
  /** How long a thread with work waits until it runs, on average. */
  readonly waitMs: number;
}

export interface Case {
  readonly timeline: Timeline;
  readonly members: readonly Observed[];
  readonly events: readonly MemberEvent[];
  /** When the leader changed unplanned, in seconds from the start. */
  readonly changes: readonly number[];
  readonly limits: Thresholds;
  /** It is only a part of the time that was asked about. */
  readonly isEpisode?: boolean;
  /** A run has shown that the cluster is too slow. The timeline then has only its slow seconds. */
  readonly miss?: MissedLimit;
}

/** Where a request can wait. The places overlap. */
export type Place = 'generator' | 'network' | 'wal' | 'apply' | 'read' | 'cpu';

/** `slowMs` is the time to explain, and `samples` are those of the seconds that came near it. What was not measured is undefined. */
export interface TimeSpent {
  readonly slowMs: number;
  /** A latency or a rate missed its limit. */
  readonly isSlow: boolean;
  readonly samples: readonly RunSample[];
  readonly ms: Readonly<Record<Place, number | undefined>>;
}

/** A latency limit that a run missed. `allowedShare` of the requests may take longer, and `writeShare` of them are writes. */
export interface MissedSlo {
  readonly limitMs: number;
  readonly allowedShare: number;
  readonly writeShare: number;
}

export interface MissedLimit extends TimeSpent {
  readonly run: MeasuredRun;
  readonly slo: MissedSlo | undefined;
  /** The read rate of the whole run, as its table of operations shows it. */
  readonly rangesPerS: number;
  /** The estimated traffic of watch events in the slow seconds. */
  readonly watchBytesPerS: number;
  /** Whether a wait is long enough to be why requests were slow. */
  readonly explains: (ms: number | undefined) => boolean;
  /** Where the time went for which the run is only inconclusive. */
  readonly doubted: Place | undefined;
  readonly isStoppedAtQuota: boolean;
  /** By member, over the whole run. */
  readonly diskChecks: ReadonlyMap<string, readonly DiskCheck[]>;
  readonly waits: readonly Wait[];
  /** The case of all seconds. */
  readonly whole: () => Case;
}

export const QUICKEST_SHARE = 0.05;

export function caseOf(timeline: Timeline, limits: Thresholds): Case {
  const members = timeline.members.map((info) => observed(info, timeline));
  const { events = [] } = timeline;
  return { timeline, members, events, changes: leaderChanges(members, events), limits };
}

function observed(info: MemberInfo, { samples: all, machine, events = [] }: Timeline): Observed {
  // While this program itself was late, no member was slow.
  const lagAt = (t: number): number =>
    Math.max(0, ...machine.filter((one) => one.t >= t - 2 && one.t <= t + 1).map(({ lagMs }) => lagMs));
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
    longestDiskMs: longestMs(addBuckets(answered.flatMap(({ syncs, commits }) => [syncs, commits]))),
    answerMedianMs: median(answered.map(({ answerMs }) => answerMs!)),
    answerQuickMs: quantile(
      answered.map(({ answerMs }) => answerMs!),
      0.2,
    ),
    quickestReadMs: Math.max(0, quantile(reads, QUICKEST_SHARE) - steadyLagMs),
    processor: processorOf(answered),
  };
}

function processorOf(answered: readonly MemberSample[]): Processor {
  const known = answered.filter(({ process }) => process !== undefined);
  const total = (of: (sample: MemberSample) => number | undefined): number => sum(known.map((one) => of(one) ?? 0));
  const [seconds, waits] = [total((one) => one.seconds), total(({ process }) => process?.waits)];
  return {
    throttledShare: total(({ process }) => process?.throttledS) / Math.max(1, seconds),
    waitMs: (1_000 * total(({ process }) => process?.waitedS)) / Math.max(1, waits),
  };
}

/** Every member counts the same changes. The one that counted most missed none. Logs have the same ones again, with exact times. */
function leaderChanges(members: readonly Observed[], events: readonly MemberEvent[]): number[] {
  const perMember = members.map(({ answered }) => {
    const logged = new Set(ofKind(events, 'election', 'planned-election'));
    return answered.flatMap(({ t, seconds, source, leaderChanges: count = 0, isRestarted }) => {
      if (isRestarted === true || count <= 0) return [];
      const same = [...logged].filter((one) => source === 'saved-again' || (one.t > t - seconds - 1 && one.t < t + 1));
      for (const one of same.slice(0, count)) logged.delete(one);
      return Array.from({ length: Math.min(MOST_CHANGES, count - same.length) }, () => t);
    });
  });
  const counted = perMember.sort((a, b) => b.length - a.length)[0] ?? [];
  return [...counted, ...ofKind(events, 'election').map(({ t }) => t)].sort((a, b) => a - b);
}

/** Between two samples. A damaged file can have any number. */
const MOST_CHANGES = 10_000;

/** How long before a leader change its cause can lie: an election takes up to two timeouts. */
export const BEFORE_CHANGE_S = 4;

/** How many leader changes came right after one of these times. */
export function changesAfter(times: readonly number[], { changes }: Case): number {
  return changes.filter((change) => times.some((t) => t <= change + 1.5 && t >= change - BEFORE_CHANGE_S)).length;
}

export interface EarlierChanges {
  readonly count: number;
  /** 0 if unknown. */
  readonly upS: number;
  readonly isTooOften: boolean;
}

/** The leader changes since the members started. A period of Prometheus is asked about by itself. */
export function earlierChanges({ members, timeline, events, limits }: Case): EarlierChanges | undefined {
  const planned = Math.max(1, ofKind(events, 'planned-election').length);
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

export function names(members: readonly Observed[]): string[] {
  return members.map(({ info }) => info.name);
}

export function isWatched({ endpoint }: MemberInfo): boolean {
  return endpoint !== '';
}

/** The id itself for a member that no source names. */
export function nameOfId({ members }: Timeline, id: string): string {
  return members.find((member) => member.id === id)?.name ?? id;
}

export function quotaShare(sample: MemberSample | undefined): number {
  const { databaseBytes, quotaBytes } = sample ?? {};
  return databaseBytes === undefined || quotaBytes === undefined || quotaBytes <= 0 ? 0 : databaseBytes / quotaBytes;
}

export function median(values: readonly number[]): number {
  return quantile(values, 0.5);
}

export function quantile(values: readonly number[], q: number): number {
  return [...values].sort((a, b) => a - b)[Math.floor(values.length * q)] ?? 0;
}
