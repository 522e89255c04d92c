/** What one workload needs at a plan's horizon, whichever disk is chosen. */
import { type CpuUse, cpuUse } from '../../judge/plan/cpu.ts';
import { cpusFor, peakMemoryBytes } from '../../judge/plan/instance.ts';
import { type DiskLoad, type WriteLoad, writeRatesWithBursts } from '../../judge/plan/load.ts';
import { maxDatabaseBytes, withVolumeSizes } from '../../judge/sizing.ts';
import type { Sizing } from '../../results/run/index.ts';
import { checkAssumedSizes } from '../estimate/assumed-size.ts';
import { type Cluster, scaleAll } from '../estimate/cluster.ts';
import { burstRequestRates } from '../estimate/burst-requests.ts';
import { readValue } from '../estimate/estimate.ts';
import { memoryUsage, planMemory } from '../estimate/memory.ts';
import {
  estimateUsage,
  expectedDatabaseBytes,
  modelWalWrites,
  type Overhead,
  revocationRate,
} from '../estimate/needs.ts';
import { type Resolution, resolveSpace } from './space.ts';
import { expectedGrowthUntil } from '../limits/scaling.ts';
import { sizeCluster } from './sizing.ts';

/** The minimum burst factor, used because bursts are shorter than any scrape interval. Source: profiles/kubectl-apply-storm.yaml. */
export const MIN_BURST_FACTOR = 3;

export interface SizedWorkload {
  readonly cluster: Cluster;
  readonly overhead: Overhead;
  /** The steps that keep the database within its quota. */
  readonly space: Resolution;
  /** The cluster with the recommended settings. The disk's speed is for its write load. */
  readonly tuned: Cluster;
  /** The same after the steps. The sizes are for this database. */
  readonly stored: Cluster;
  readonly storedAtHorizon: Cluster;
  /** The same, unless the cluster takes more memory just before its steps. The memory must hold this one. */
  readonly largest: Cluster;
  readonly sizing: Sizing;
  readonly memory: ReturnType<typeof planMemory>;
  readonly cpus: ReturnType<typeof cpusFor>;
  readonly assumedSizes: ReturnType<typeof checkAssumedSizes>;
}

export function sizeWorkload(cluster: Cluster, overhead: Overhead, growth: number, horizonS: number): SizedWorkload {
  const space = resolveSpace(cluster, overhead, growth, horizonS);
  const needed = sizeCluster(space.after, overhead, growth);
  const settings = { ...cluster.settings, snapshotCount: needed.snapshotCount };
  const tuned = { ...cluster, settings };
  const stored = { ...space.after, settings };
  // etcd rejects writes at the quota, so the database never grows beyond it.
  const storedAtHorizon = scaleAll(
    stored,
    Math.min(growth, expectedGrowthUntil(stored, overhead, needed.quotaBytes, scaleAll)),
  );
  const uses = estimateUsage(storedAtHorizon, overhead);
  const sizing = withVolumeSizes({ ...needed, databaseBytes: uses.databaseBytes.value });
  const largest = largerOf(storedAtHorizon, beforeSteps({ tuned, space }, growth), overhead);
  const memory = planMemory(largest, overhead);
  const atHorizon = scaleAll(tuned, growth);
  const usesWithoutSteps = space.after === cluster ? uses : estimateUsage(atHorizon, overhead);
  return {
    cluster,
    overhead,
    space,
    tuned,
    stored,
    storedAtHorizon,
    largest,
    sizing,
    memory,
    cpus: cpusFor(computeCpuUse(atHorizon), memory.sizes.machineMemoryBytes),
    assumedSizes: checkAssumedSizes(tuned, usesWithoutSteps, maxDatabaseBytes(sizing)),
  };
}

/** The cluster after growing by `factor`, or on the day of its steps if that is earlier. Undefined unless steps are due later. */
export function beforeSteps(
  { tuned, space }: Pick<SizedWorkload, 'tuned' | 'space'>,
  factor: number,
): Cluster | undefined {
  const dueGrowth = space.due?.growth ?? 1;
  return dueGrowth > 1 ? scaleAll(tuned, Math.min(factor, dueGrowth)) : undefined;
}

/** The one that takes more of etcd's memory. A smaller database can, if a client lists more of it at once. */
export function largerOf(one: Cluster, other: Cluster | undefined, overhead: Overhead): Cluster {
  const peakOf = (cluster: Cluster): number => peakMemoryBytes(memoryUsage(cluster, overhead));
  return other && peakOf(other) > peakOf(one) ? other : one;
}

export function currentBytes({ cluster, overhead }: Pick<SizedWorkload, 'cluster' | 'overhead'>): number {
  return expectedDatabaseBytes(cluster, overhead);
}

export function computeWriteLoad(cluster: Cluster, isStrict?: boolean): WriteLoad {
  const { writes, bytes } = modelWalWrites(cluster);
  return {
    writesPerS: writes(readValue),
    walBytesPerS: bytes(readValue),
    revocationsPerS: revocationRate(cluster.kinds, readValue),
    pods: cluster.hasKubernetes === false ? undefined : cluster.pods,
    burstFactor: Math.max(MIN_BURST_FACTOR, cluster.burstFactor ?? 0),
    isStrict,
  };
}

/** The CPU use of the leader in a burst. */
export function computeCpuUse(cluster: Cluster): CpuUse {
  const load = computeWriteLoad(cluster);
  const { burstWritesPerS, burstWalBytesPerS, burstRevocationsPerS = 0 } = writeRatesWithBursts(load);
  const factors = { ofWrites: burstWritesPerS / (load.writesPerS || 1), min: MIN_BURST_FACTOR };
  return cpuUse(
    {
      ...burstRequestRates(cluster, factors),
      // Each lease that is revoked was granted with one more write.
      writesPerS: burstWritesPerS + burstRevocationsPerS,
      writtenBytesPerS: burstWalBytesPerS,
    },
    cluster.members,
  );
}

export function computeDiskLoad(
  cluster: Cluster,
  overhead: Overhead,
  sizing = sizeCluster(cluster, overhead, 1),
): DiskLoad {
  return { sizing, databaseBytes: expectedDatabaseBytes(cluster, overhead), ...computeWriteLoad(cluster) };
}
