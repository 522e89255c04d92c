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
import type { MemoryUse } from './gauges.ts';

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

/** Source: etcd-io/etcd#21355, where slow watchers raised memory to 2.6 times the normal peak. */
const PEAK_FACTOR = 2.6;
/**
 * Two clients list at once, and etcd holds each response both decoded and encoded. Go's garbage collector lets the heap grow to twice
 * that before it runs (GOGC=100), and its allocator rounds a size up by as much as a quarter, just above 32 KiB.
 */
const LIST_COPIES = 10;
/** Assumed: memory for the operating system. */
export const SYSTEM_BYTES = GIB;

type Usage = Pick<MemoryUse, 'usedBytes' | 'databaseBytes'> & Partial<MemoryUse>;

/**
 * Peak memory of a member. `usedBytes` includes the memory-mapped database and a long Raft log, which slow watchers do not enlarge. The
 * latest excess may be in use while clients list, but an earlier peak has its own lists in it.
 */
export function peakMemoryBytes({ usedBytes, databaseBytes, longLogBytes = 0, listBytes = 0, excess }: Usage): number {
  const watchBytes = (PEAK_FACTOR - 1) * Math.max(0, usedBytes - longLogBytes - databaseBytes);
  // A member serves no lists during a defragmentation, so only the larger of the two counts.
  const marginBytes = watchBytes + Math.max(LIST_COPIES * listBytes, databaseBytes);
  return usedBytes + Math.max(marginBytes + (excess?.latestBytes ?? 0), excess?.peakBytes ?? 0);
}

/** The memory to reserve for etcd: its peak, rounded up. */
export function memoryToReserve(usage: Usage): number {
  const peakBytes = peakMemoryBytes(usage);
  const stepBytes = peakBytes < GIB ? 2 ** 27 : 2 ** 29;
  return stepBytes * Math.ceil(peakBytes / stepBytes);
}

/** The data that a plan has not seen is either objects or their history, whichever takes more memory. */
export function withUnseenData(memory: MemoryUse): MemoryUse {
  const { usedBytes, longLogBytes, unseenLogBytes } = memory;
  const listed = { ...memory, listBytes: memory.worstListBytes };
  const logged = { ...memory, usedBytes: usedBytes + unseenLogBytes, longLogBytes: longLogBytes + unseenLogBytes };
  return peakMemoryBytes(logged) > peakMemoryBytes(listed) ? logged : listed;
}

/** Instance sizes are powers of two. */
export function instanceSize(needed: number): number {
  return 2 ** Math.ceil(Math.log2(needed));
}

/** The memory of the smallest general-purpose instance that has these resources. */
export function instanceMemoryBytes({ cpus, memoryBytes }: Record<'cpus' | 'memoryBytes', number>): number {
  return Math.max(instanceSize(memoryBytes), MEMORY_BYTES_PER_CPU * instanceSize(cpus));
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

export const GUIDE_SOURCE =
  'etcd, hardware recommendations: https://github.com/etcd-io/website/blob/f45bc9589983/content/en/docs/v3.5/op-guide/hardware.md';
