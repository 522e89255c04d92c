/** What passes between the table of checks, its rules, and those who hand it figures. */
import type { Probe, Verdict, Sizing } from '../../results/run/index.ts';
import type { Shortage } from '../cpu-waits.ts';
import type { Ruling } from '../ruling.ts';

export type CheckId =
  'safety' | 'size' | 'throughput' | 'iops' | 'stall' | 'wal-fsync' | 'backend-commit' | 'write-wait';

/** Why a check can be inconclusive. The compiler asks for the words of a new one. */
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
  | 'coarse-clock'
  | 'unfinished'
  | 'interrupted'
  | 'cpu-wait'
  | 'steal-time'
  | 'live-etcd-stalled'
  | 'live-etcd-differs'
  | 'fio-failed'
  | 'fio-unlike-wal'
  | 'fio-in-memory'
  | 'fio-no-count'
  | 'fio-no-maximum'
  | 'fio-few-samples'
  | 'fio-slow-writes'
  | 'fio-near-limit'
  | 'probe';

/** These are worded from their figures: the waits for a CPU, or the members that shared the disk. */
export type MeasuredDoubt = 'cpu' | 'cpu-stall' | 'shared';

export type DiskRemedy =
  | 'faster-disk'
  | 'faster-syncs'
  | 'faster-commits'
  | 'larger-volume'
  | 'more-iops'
  | 'more-throughput'
  | 'find-stalls'
  | 'no-power-saving'
  | 'probe-longer'
  | 'higher-rate'
  | 'measure-speed'
  | 'disk-without-etcd'
  | 'time-each-sync'
  | 'longer-load'
  | 'shared';

/** Time that was lost: all together, at once, and as a share of the whole. */
export type LostTime = Partial<Record<'totalMs' | 'longestMs' | 'share', number>>;

/** A reason not to believe a figure. It can only make its own checks inconclusive. Its code is also that of its remedy. */
export interface Doubt {
  readonly code: DoubtCode | MeasuredDoubt;
  readonly checks: readonly CheckId[];
  readonly rulesOut: readonly Verdict[];
  /** It excuses a miss only if the limit can be met without this time. */
  readonly excuses?: LostTime;
  readonly shortage?: Shortage | undefined;
  /** How many members shared the disk. */
  readonly members?: number;
}

/** What is known to keep synced data from being durable. */
export type Unsafe = Ruling<'no-barrier', { option: string }> | Ruling<'no-flush', { flushes: number; syncs: number }>;

/** What a rule finds. `doubt` counts only if the verdict is inconclusive. */
export interface Found extends Pick<Ruling, 'measured' | 'needed'> {
  readonly verdict: Verdict;
  readonly doubt?: Doubt['code'] | undefined;
  readonly remedy?: DiskRemedy | Doubt['code'] | Unsafe['id'] | undefined;
  readonly isWarning?: true | undefined;
  /** `needed` is what it should reach, and no limit. */
  readonly isTarget?: boolean;
  readonly isSure?: boolean;
  /** Of the samples, or of the time. */
  readonly slowShare?: number;
  /** The figure, or the share, is only a bound. */
  readonly bound?: 'over' | 'up to';
  /** By how much the limit was certainly missed. */
  readonly excess?: LostTime;
  readonly unsafe?: Unsafe;
  /** The sizing that the volume is too small for. */
  readonly sizing?: Sizing | undefined;
}

export type DiskCheck = Ruling<CheckId, Found> & {
  readonly source: string;
  /** A doubt that did not come from the figure itself. */
  readonly outside?: Doubt;
  /** More samples would not decide it. */
  readonly hasNoReserve?: boolean;
  /** What helps if the check fails, even while `remedy` is that of a doubt. */
  readonly usualRemedy?: DiskRemedy | undefined;
};

/** A probe before its verdict. */
export type Measured = Omit<Probe, 'verdict' | 'band'> & { readonly budgetMs: number };
