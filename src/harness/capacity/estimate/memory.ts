/** The recommended memory for a member, and the database size up to which it is sufficient. */
import { instanceSize, memoryToReserve, peakMemoryBytes, SYSTEM_BYTES } from '../../judge/plan/instance.ts';
import { DATABASE_COPIES } from '../../judge/sizing.ts';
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

/** The size of a full list of the largest resource type. */
function largestListBytes({ kinds }: Needs): number {
  return Math.max(...kinds.map(({ count, valueBytes }) => count * valueBytes));
}

/** An unknown version counts as etcd 3.5, which needs the most memory. */
export function memoryUsage(
  cluster: Cluster,
  overhead: Overhead,
): Record<'databaseBytes' | 'liveBytes' | 'listBytes' | 'usedBytes' | 'peakBytes', number> {
  const needs = estimateUsage({ ...cluster, version: cluster.version ?? '3.5' }, overhead, pointEstimate);
  const [databaseBytes, listBytes, usedBytes] = [
    needs.databaseBytes.value,
    largestListBytes(needs),
    needs.memoryBytes.value,
  ];
  return {
    databaseBytes,
    liveBytes: needs.liveBytes.value,
    listBytes,
    usedBytes,
    peakBytes: peakMemoryBytes(usedBytes, databaseBytes, listBytes),
  };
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
  const [single, double] = [1, 2].map((factor) => memoryUsage(scaleAll(withoutSlack(cluster), factor), overhead));
  const slope = (double!.peakBytes - single!.peakBytes) / (double!.databaseBytes - single!.databaseBytes);
  return {
    sizes: {
      machineMemoryBytes: hostBytes,
      ...(isBefore36(cluster.version) && { newerMemoryBytes: newer.hostBytes }),
    },
    limits: {
      memoryLimitBytes: limitBytes,
      ...(isBefore36(cluster.version) && { newerMemoryLimitBytes: newer.limitBytes }),
    },
    maxDatabaseBytesWith: (bytes, version = cluster.version) =>
      planned.databaseBytes +
      (bytes - memoryUsage({ ...cluster, version }, overhead).peakBytes) / Math.max(DATABASE_COPIES, slope || 0),
  };
}
