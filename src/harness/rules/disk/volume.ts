/** The checks that do not depend on latency: durability, free space, IOPS and throughput. */
import { MIB } from '../../../common/base/byte-units.ts';
import type { MeasuredRun, Resources, Sizing } from '../../results/run/index.ts';
import type { RuleResult, DurabilityProblem } from './types.ts';
import type { Window } from './windows.ts';
import { PAGE_BYTES } from './writes.ts';

export interface VolumeFigures {
  /** A known durability problem, or null if none was found. No test can prove durability. */
  readonly unsafe?: DurabilityProblem | null | undefined;
  /** The measured resources. `sizeBytes` is the space available to etcd. Absent values were not measured. */
  readonly has?: Partial<Resources>;
  /** Limits that are known without a measurement. A value below the minimum overrides `has`. */
  readonly exact?: Partial<Resources> | undefined;
  /** The volume fails if it has less than this. */
  readonly minimum?: Partial<Resources> | undefined;
  /** A volume that reaches `minimum`, but cannot hold this quota, gets a warning. */
  readonly recommended?: Sizing | undefined;
}

export function judgeSize({ has, minimum, recommended: sizing }: VolumeFigures): RuleResult | undefined {
  const measured = has?.sizeBytes;
  const minBytes = minimum?.sizeBytes;
  if ((minBytes ?? sizing) === undefined) return undefined;
  const needed = Math.max(minBytes ?? 0, sizing?.minVolumeBytes ?? 0);
  if (measured === undefined) return { verdict: 'inconclusive', needed, doubt: 'not-measured' };
  const verdict = measured < (minBytes ?? 0) ? 'fail' : 'pass';
  const shortage = measured < needed && ({ isWarning: true, isTarget: verdict === 'pass', sizing } as const);
  return { verdict, measured, needed, ...shortage };
}

/** Source: on volumes with a known limit, the probe measured 78 to 90 % of it. */
export const MIN_MEASURED_SHARE = 0.75;

export function judgeSpeed(
  { has = {}, exact = {}, minimum = {} }: VolumeFigures,
  key: 'iops' | 'mibPerS',
): RuleResult | undefined {
  const measured = has[key];
  const needed = minimum[key];
  if (needed === undefined) return undefined;
  const limit = exact[key] ?? Infinity;
  if (limit < needed) return { verdict: 'fail', measured: limit, needed, isExact: true };
  if (measured === undefined) return { verdict: 'inconclusive', needed, doubt: 'not-measured' };
  const verdict = measured >= needed ? 'pass' : measured < MIN_MEASURED_SHARE * needed ? 'fail' : 'inconclusive';
  // Single-page writes are also throttled by a throughput limit, so a low one hides the volume's real IOPS.
  const { mibPerS = Infinity } = has;
  const isHidden = key === 'iops' && mibPerS < minimum.mibPerS! && measured * PAGE_BYTES >= (mibPerS * MIB) / 2;
  const found = {
    measured,
    needed,
    doubt: 'near-limit',
    excess: { share: 1 - measured / (MIN_MEASURED_SHARE * needed) },
  } as const;
  return { ...found, verdict: verdict === 'fail' && isHidden ? 'inconclusive' : verdict };
}

export const DURABILITY = 'etcd documentation, "etcd API guarantees": durability';

export function judgeSafety({ unsafe, doubts = [] }: VolumeFigures & Window): RuleResult | undefined {
  if (unsafe) return { verdict: 'fail', unsafe, remedy: unsafe.id };
  return unsafe === null || doubts.some(({ checks }) => checks.includes('safety')) ? { verdict: 'pass' } : undefined;
}

/** Source: ext4(5), btrfs(5), and the kernel's documentation of f2fs and overlayfs. */
const UNSAFE_OPTIONS = ['nobarrier', 'barrier=0', 'fsync_mode=nobarrier', 'volatile', 'fsync=volatile'];

/** Returns the mount option that disables flushes, if there is one. */
export function unsafeMount(options: readonly string[] = []): DurabilityProblem | undefined {
  const option = options.find((option) => UNSAFE_OPTIONS.includes(option));
  return option === undefined ? undefined : { id: 'no-barrier', option };
}

/** Checks the mount options of the volume on which a run started its members. */
export function unsafeVolume({ target }: Pick<MeasuredRun, 'target'>): DurabilityProblem | undefined {
  return unsafeMount(target.volume?.mountOptions?.split(','));
}

const MEMORY_CLASSES = ['tmpfs', 'ramfs', 'ram-disk'];

/** Whether a run started its members on a volume without a disk. */
export function hasDataInMemory({ target }: Pick<MeasuredRun, 'target'>): boolean {
  return MEMORY_CLASSES.includes(target.volume?.class ?? '');
}
