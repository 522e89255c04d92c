/** Sizes the instance of one member: its CPUs, its memory, and the instance types that sustain its volume's performance. */
import { GIB } from '../../../common/base/byte-units.ts';
import {
  instancePricePerMonth,
  findInstanceTypes,
  type InstanceResources,
  type PriceList,
  type ProviderName,
} from '../../../common/disk-models/index.ts';
import type { ClusterNeeds } from '../../results/plan.ts';
import type { CpuUse } from './cpu.ts';

/** Source: etcd's hardware guide. */
export const MIN_RECOMMENDED_CPUS = 2;
/** Source: every size in etcd's hardware guide has this ratio. */
const MEMORY_BYTES_PER_CPU = 4 * GIB;

/** The recommendation is rounded up to a power of two, as instance sizes are. */
export function cpusFor({ usedCpus, targetCpus }: CpuUse, hostBytes: number): { minimum: number; recommended: number } {
  return {
    minimum: Math.ceil(usedCpus),
    recommended: Math.max(MIN_RECOMMENDED_CPUS, hostBytes / MEMORY_BYTES_PER_CPU, instanceSize(targetCpus)),
  };
}

/** Source: fitted to three peaks of etcd 3.6.16. See docs/internals/validation.md. */
const BASE_BYTES = GIB / 2;
/**
 * Two clients list at once, and etcd holds each response both decoded and encoded. Go's garbage collector lets the heap grow to twice
 * that before it runs (GOGC=100), and its allocator rounds a size up by as much as a quarter, just above 32 KiB.
 */
const LIST_COPIES = 10;
/** Assumed: memory for the operating system. */
export const SYSTEM_BYTES = GIB;

/**
 * The memory to reserve for etcd: its peak, rounded up. The latest excess may be in use while clients list, but an earlier peak has its
 * own lists in it.
 */
export function memoryToReserve({ databaseBytes, usedBytes, logBytes, listBytes, excess }: MemoryUse): number {
  const { latestBytes = 0, peakBytes = 0 } = excess ?? {};
  // The index of many small revisions can be larger than the base.
  const steadyBytes = Math.max(BASE_BYTES + databaseBytes + logBytes, usedBytes + latestBytes);
  return roundUpMemory(Math.max(steadyBytes + LIST_COPIES * listBytes, usedBytes + peakBytes));
}

export function roundUpMemory(bytes: number): number {
  const stepBytes = bytes < GIB ? 2 ** 27 : 2 ** 29;
  return stepBytes * Math.ceil(bytes / stepBytes);
}

/** Instance sizes are powers of two. */
export function instanceSize(needed: number): number {
  return 2 ** Math.ceil(Math.log2(needed));
}

/** Assumed: the typical warranty period of a drive. */
export const DRIVE_YEARS = 5;

interface Deployment {
  readonly diskName?: string | undefined;
  readonly writtenBytesPerYear: number;
  readonly members: number;
  readonly prices: PriceList;
}

/** The instance types that meet `need` and can attach the disk. The first is the one that the plan prices. */
export function chooseInstance(
  provider: ProviderName,
  need: InstanceResources,
  { diskName, writtenBytesPerYear, members, prices }: Deployment,
): NonNullable<ClusterNeeds['order']['machine']> {
  const types = findInstanceTypes(provider, need, diskName);
  const [first] = types;
  const price = first ? instancePricePerMonth(first, prices) : null;
  return {
    provider,
    types: types.map(({ name }) => name),
    ...(first && {
      instance: {
        type: first.name,
        cpus: first.cpus,
        memoryBytes: first.memoryBytes,
        iops: first.iops,
        mibPerS: first.mibPerS,
        pricePerMonth: price && members * price,
      },
    }),
    ...(provider === 'metal' && { enduranceBytes: DRIVE_YEARS * writtenBytesPerYear }),
  };
}

export interface MemoryUse {
  readonly databaseBytes: number;
  readonly liveBytes: number;
  /** What etcd usually uses, with its mapped database and its Raft log. */
  readonly usedBytes: number;
  readonly logBytes: number;
  /** The largest response to a list. */
  readonly listBytes: number;
  /** What a running etcd uses beyond `usedBytes`, as last observed and at its observed peak. */
  readonly excess?: Readonly<Record<'latestBytes' | 'peakBytes', number>> | undefined;
}
