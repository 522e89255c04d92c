/** The recommended memory for a member, and the database size up to which it is sufficient. */
import { oldestVersion } from '../../judge/cluster.ts';
import type { MemoryUse } from '../../judge/plan/gauges.ts';
import { instanceSize, memoryToReserve, peakMemoryBytes, SYSTEM_BYTES } from '../../judge/plan/instance.ts';
import { DATABASE_COPIES } from '../../judge/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import { isBefore36 } from '../../judge/wal.ts';
import type { ClusterNeeds, Needs, StoredNeeds } from '../../results/plan.ts';
import { scaleAll, type Cluster } from './cluster.ts';
import { pointEstimate } from './estimate.ts';
import { withoutSlack } from './file-parts.ts';
import { estimateUsage, type Overhead } from './needs.ts';

type MemoryLimits = Pick<StoredNeeds['order'], 'memoryLimitBytes' | 'newerMemoryLimitBytes'>;

interface Memory {
  readonly sizes: Pick<ClusterNeeds, 'machineMemoryBytes'> & Pick<ClusterNeeds['order'], 'newerMemoryBytes'>;
  readonly limits: MemoryLimits;
  /** The database size at which etcd reaches this limit. */
  readonly maxDatabaseBytesWith: (limitBytes: number, version?: string) => number;
}

/** The largest response that etcd sends. Source: `maxSendBytes` in etcd's server/etcdserver/api/v3rpc/grpc.go. */
export const MAX_RESPONSE_BYTES = 2 ** 31 - 1;

/** Assumed: a smaller heap fits into the memory that a host keeps for its system. */
const NEGLIGIBLE_HEAP_BYTES = SYSTEM_BYTES / 4;

function fullListBytes({ count, valueBytes }: Needs['kinds'][number]): number {
  return count * valueBytes;
}

/** Marks the resource types that no working client lists in one response. `cluster` has today's size. */
export function withPagedKinds(cluster: Cluster, overhead: Overhead): Cluster {
  const { kinds } = estimateUsage(cluster, overhead, pointEstimate);
  const paged = kinds.filter((kind) => fullListBytes(kind) > MAX_RESPONSE_BYTES);
  return { ...cluster, pagedKinds: paged.map(({ name }) => name) };
}

/**
 * The largest list that a client may request in one response. A list that outgrows a response later counts up to that limit, because the
 * member must serve it until then. A resource type of unknown size may be all of the data.
 */
function largestListBytes(needs: Needs, { kinds, pagedKinds = [] }: Cluster, maxListBytes: number): number {
  if (kinds.some(({ isSizeUnknown }) => isSizeUnknown))
    return Math.min(maxListBytes, needs.liveBytes.value + needs.historyBytes.value);
  const listed = needs.kinds.filter(({ name }) => !pagedKinds.includes(name));
  return Math.min(maxListBytes, Math.max(0, ...listed.map(fullListBytes)));
}

/** An unknown version counts as etcd 3.5, which needs the most memory. */
export function memoryUsage(
  cluster: Cluster,
  overhead: Overhead,
  maxListBytes = MAX_RESPONSE_BYTES,
): MemoryUse & { readonly peakBytes: number } {
  const needs = estimateUsage({ ...cluster, version: cluster.version ?? '3.5' }, overhead, pointEstimate);
  const databaseBytes = needs.databaseBytes.value;
  const listBytes = largestListBytes(needs, cluster, maxListBytes);
  const usedBytes = needs.memoryBytes.value;
  const { unexplainedHeap: extra } = cluster;
  return {
    databaseBytes,
    liveBytes: needs.liveBytes.value,
    listBytes,
    usedBytes,
    peakBytes: peakMemoryBytes(usedBytes, databaseBytes, listBytes),
    observed: extra && { usedBytes: usedBytes + extra.latestBytes, peakBytes: usedBytes + extra.peakBytes },
  };
}

/**
 * Compares the observed memory with the estimate for the version that was running. `cluster` has today's size. A long Raft log explains
 * memory only if the snapshot count is known.
 */
export function withUnexplainedHeap(cluster: Cluster, overhead: Overhead): Cluster {
  if (cluster.heap === undefined || cluster.heap.peakBytes < NEGLIGIBLE_HEAP_BYTES) return cluster;
  const version = oldestVersion(cluster.present?.members ?? []) ?? cluster.version;
  const { snapshotCount = DEFAULT_THRESHOLDS.snapshotCount.value } = cluster.settings ?? {};
  const { usedBytes, databaseBytes } = memoryUsage({ ...cluster, version, settings: { snapshotCount } }, overhead);
  const estimatedBytes = usedBytes - databaseBytes / overhead.file.value;
  const latestBytes = Math.max(0, cluster.heap.latestBytes - estimatedBytes);
  const peakBytes = Math.max(0, cluster.heap.peakBytes - estimatedBytes);
  return { ...cluster, unexplainedHeap: { latestBytes, peakBytes } };
}

/**
 * `cluster` has its size at the plan's horizon. If it `omitsCustomResources`, the limit leaves room for them: etcd gets all the memory that
 * its host can spare.
 */
export function planMemory(cluster: Cluster, overhead: Overhead, omitsCustomResources: boolean): Memory {
  const sizesFor = (usage: ReturnType<typeof memoryUsage>): Record<'limitBytes' | 'hostBytes', number> => {
    const hostBytes = instanceSize(memoryToReserve(usage) + SYSTEM_BYTES);
    return { hostBytes, limitBytes: omitsCustomResources ? hostBytes - SYSTEM_BYTES : memoryToReserve(usage) };
  };
  const planned = memoryUsage(cluster, overhead);
  const { limitBytes, hostBytes } = sizesFor(planned);
  const newer = sizesFor(memoryUsage({ ...cluster, version: '3.6' }, overhead));
  // Memory rises linearly with more of the same objects. The current file is left out, because it hides their growth.
  // So is the limit on a list, which would understate the rise before that limit.
  const usageAt = (factor: number): ReturnType<typeof memoryUsage> =>
    memoryUsage(scaleAll(withoutSlack(cluster), factor), overhead, Infinity);
  const single = usageAt(1);
  const double = usageAt(2);
  const slope = (double.peakBytes - single.peakBytes) / (double.databaseBytes - single.databaseBytes);
  return {
    sizes: {
      machineMemoryBytes: hostBytes,
      ...(isBefore36(cluster.version) && { newerMemoryBytes: newer.hostBytes }),
    },
    limits: {
      memoryLimitBytes: limitBytes,
      ...(isBefore36(cluster.version) && { newerMemoryLimitBytes: newer.limitBytes }),
    },
    maxDatabaseBytesWith(bytes, version = cluster.version) {
      const { peakBytes, observed } = memoryUsage({ ...cluster, version }, overhead);
      const spareBytes = bytes - Math.max(peakBytes, observed?.peakBytes ?? 0);
      return planned.databaseBytes + spareBytes / Math.max(DATABASE_COPIES, slope || 0);
    },
  };
}
