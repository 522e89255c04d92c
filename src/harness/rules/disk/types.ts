/** Types shared by the disk checks and their callers. */
import type { Probe, Verdict, Sizing } from '../../results/run/index.ts';
import type { Timing, TIMING_CHECKS } from '../../results/run/timings.ts';
import type { CpuShortage } from '../cpu-waits.ts';
import type { Ruling } from '../ruling.ts';

type TimingCheckId = (typeof TIMING_CHECKS)[Timing];

export type CheckId = 'safety' | 'size' | 'throughput' | 'iops' | 'stall' | TimingCheckId;

export type HostCheckId = 'host-pause' | 'host-delay' | `host-${TimingCheckId}`;

/** Reasons why a check can be inconclusive. A new code does not compile until it has a message. */
export type DoubtCode =
  | 'not-measured'
  | 'few-samples'
  | 'near-limit'
  | 'bucket'
  | 'memory'
  | 'overlay'
  | 'network-filesystem'
  | 'implausible'
  | 'too-fast'
  | 'no-flush'
  | 'flushes-disabled'
  | 'coarse-clock'
  | 'unfinished'
  | 'interrupted'
  | 'suspended'
  | 'search-error'
  | 'unclear-stall'
  | 'cpu-wait'
  | 'steal-time'
  | 'host-delays'
  | 'live-etcd-stalled'
  | 'live-etcd-differs'
  | 'fio-failed'
  | 'fio-unlike-wal'
  | 'fio-in-memory'
  | 'fio-reused-file'
  | 'fio-no-count'
  | 'fio-no-maximum'
  | 'fio-few-samples'
  | 'fio-slow-writes'
  | 'fio-near-limit'
  | 'burst-credits'
  | 'probe';

/** Doubts whose messages include measured values: CPU waits, or the number of members that shared the disk. */
export type MeasuredDoubt = 'cpu' | 'cpu-stall' | 'shared';

export type DiskRemedy =
  | 'faster-disk'
  | 'faster-syncs'
  | 'faster-commits'
  | 'larger-volume'
  | 'more-iops'
  | 'more-throughput'
  | 'higher-baseline'
  | 'find-stalls'
  | 'own-disk'
  | 'no-power-saving'
  | 'probe-longer'
  | 'higher-rate'
  | 'measure-speed'
  | 'disk-without-etcd'
  | 'time-each-sync'
  | 'longer-load'
  | 'shared';

export type HostRemedy = 'more-cpu-quota' | 'dedicated-cpus' | 'free-cpus' | 'find-pauses';

/** Lost time: the total, the longest single wait, and the share of the time. */
export type LostTime = Partial<Record<'totalMs' | 'longestMs' | 'share', number>>;

/** A reason to distrust a measurement. It can only make the listed checks inconclusive. Its code also identifies its remedy. */
export interface Doubt {
  readonly code: DoubtCode | MeasuredDoubt;
  readonly checks: readonly CheckId[];
  readonly rulesOut: readonly Verdict[];
  /** The doubt applies to a failure only if the limit could have been met without this lost time. */
  readonly explainedTime?: LostTime;
  readonly shortage?: CpuShortage | undefined;
  /** How many members shared the disk. */
  readonly members?: number;
}

/** A known reason why synced data is not durable. */
export type DurabilityProblem =
  Ruling<'no-barrier', { option: string }> | Ruling<'no-flush', { flushes: number; syncs: number }>;

/** The result of one rule. `doubt` applies only if the verdict is inconclusive. */
export interface RuleResult extends Pick<Ruling, 'measured' | 'needed'> {
  readonly verdict: Verdict;
  readonly doubt?: Doubt['code'] | undefined;
  readonly remedy?: DiskRemedy | HostRemedy | Doubt['code'] | DurabilityProblem['id'] | undefined;
  readonly isWarning?: true | undefined;
  /** `needed` is a target, not a hard limit. */
  readonly isTarget?: boolean;
  /** The hard limit. Set if the value misses its target. */
  readonly failsAtMs?: number;
  readonly isSure?: boolean;
  /** The value is a known limit, so no doubt about the measurement applies. */
  readonly isExact?: true;
  /** The fraction of samples, or of time, over the limit. */
  readonly slowShare?: number;
  /** Less than 1 if the samples are not independent. */
  readonly sampleWeight?: number;
  /** Set if the value or share is only a bound. */
  readonly bound?: 'over' | 'up to';
  /** A lower bound on how far the limit was exceeded. */
  readonly excess?: LostTime;
  /** Set if the disk passed on its representative calls: their share of all calls, and the result of all calls. */
  readonly quietShare?: number | undefined;
  readonly withHost?: RuleResult;
  readonly unsafe?: DurabilityProblem;
  /** The sizing that the volume is too small for. */
  readonly sizing?: Sizing | undefined;
}

export type DiskCheck = Ruling<CheckId, RuleResult> & {
  readonly source: string;
  /** A doubt that comes from the environment, not from the measurement itself. */
  readonly outside?: Doubt;
  /** The result is so close to the limit that more samples would not make it conclusive. */
  readonly hasNoReserve?: boolean;
  /** The remedy for a failure, even when `remedy` addresses a doubt instead. */
  readonly defaultRemedy?: DiskRemedy | undefined;
};

export type HostCheck = Omit<DiskCheck, 'id'> & { readonly id: HostCheckId };

/** A probe before its verdict. */
export type UnjudgedProbe = Omit<Probe, 'verdict' | 'band' | 'checks'>;
