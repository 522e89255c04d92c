/** The recommended memory for a member, and the database size up to which it is sufficient. */
import { memorySizes, peakMemoryBytes, SYSTEM_BYTES } from '../judge/plan/instance.ts';
import { DATABASE_COPIES } from '../judge/sizing.ts';
import { isBefore36 } from '../judge/wal.ts';
import type { ClusterNeeds, Needs } from '../results/plan.ts';
import { scaleAll, type Cluster } from './cluster.ts';
import { withoutSlack } from './file-parts.ts';
import { estimateUsage, type Overhead } from './needs.ts';

interface Memory {
  readonly sizes: Pick<ClusterNeeds, 'machineMemoryBytes'> &
    Pick<ClusterNeeds['order'], 'memoryLimitBytes' | 'newerMemoryLimitBytes' | 'newerMemoryBytes'>;
  /** The database size at which a host with this much memory runs out of it. */
  readonly maxDatabaseBytesWith: (memoryBytes: number) => number;
}

/** The size of a full list of the largest resource type. */
export function largestListBytes({ kinds }: Needs): number {
  return Math.max(...kinds.map(({ count, valueBytes }) => count * valueBytes));
}

/** `cluster` has its size at the plan's horizon. If its version is unknown, the memory covers etcd 3.5, which needs the most. */
export function planMemory(cluster: Cluster, overhead: Overhead): Memory {
  const memoryUsage = (
    subject: Cluster,
    version = cluster.version ?? '3.5',
  ): Record<'databaseBytes' | 'peakBytes', number> => {
    const needs = estimateUsage({ ...subject, version }, overhead);
    const databaseBytes = needs.databaseBytes.value;
    return {
      databaseBytes,
      peakBytes: peakMemoryBytes(needs.memoryBytes.value, databaseBytes, largestListBytes(needs)),
    };
  };
  const planned = memoryUsage(cluster);
  const { limitBytes, hostBytes } = memorySizes(planned.peakBytes);
  const newer = memorySizes(memoryUsage(cluster, '3.6').peakBytes);
  // Memory rises linearly with more of the same objects. The current file is left out, because it hides their growth.
  const [single, double] = [1, 2].map((factor) => memoryUsage(scaleAll(withoutSlack(cluster), factor)));
  const slope = (double!.peakBytes - single!.peakBytes) / (double!.databaseBytes - single!.databaseBytes);
  return {
    sizes: {
      machineMemoryBytes: hostBytes,
      memoryLimitBytes: limitBytes,
      ...(isBefore36(cluster.version) && {
        newerMemoryLimitBytes: newer.limitBytes,
        newerMemoryBytes: newer.hostBytes,
      }),
    },
    maxDatabaseBytesWith: (memoryBytes) =>
      planned.databaseBytes + (memoryBytes - SYSTEM_BYTES - planned.peakBytes) / Math.max(DATABASE_COPIES, slope || 0),
  };
}
