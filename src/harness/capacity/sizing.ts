/** Applies the sizing rules to a cluster. */
import { chooseRetention, cappedHighEstimate, sizeEtcd } from '../judge/sizing.ts';
import type { Sizing } from '../results/run/index.ts';
import { scaleAll, type Cluster } from './cluster.ts';
import { readValue } from './estimate.ts';
import {
  modelDatabaseSize,
  databaseSize,
  keptCount,
  modelWalWrites,
  type Overhead,
  computeOverhead,
  modelSizes,
} from './needs.ts';

export const DEFAULT_HORIZON = { months: 24, growthPerMonth: 0.02 };
export const DEFAULT_GROWTH_FACTOR = (1 + DEFAULT_HORIZON.growthPerMonth) ** DEFAULT_HORIZON.months;

/** The quota and the WAL leave room for the cluster to become `growth` times as large. */
export function sizeCluster(cluster: Cluster, overhead: Overhead, growth: number): Sizing {
  const atHorizon = scaleAll(cluster, growth);
  const { writes, bytes } = modelWalWrites(atHorizon);
  const { present, measured, hasKubernetes = true } = cluster;
  return sizeEtcd({
    databaseBytes: modelDatabaseSize(cluster, overhead)(readValue),
    peakBytes: cappedHighEstimate(databaseSize(atHorizon, overhead)),
    isKubernetes: hasKubernetes,
    isMeasured: measured !== undefined || cluster.hasRealDatabase === true,
    present,
    statedFileBytes: measured?.fileBytes,
    writesPerS: writes(readValue),
    walBytesPerS: bytes(readValue),
    objects: atHorizon.kinds.map((kind) => ({
      count: keptCount(kind, readValue),
      valueBytes: kind.valueBytes(readValue),
    })),
    version: cluster.version,
    snapshotCount: cluster.settings?.snapshotCount,
    uncompacted: cluster.isUncompacted
      ? { retentionS: cluster.compactEveryS, ...(cluster.measuredGrowth ?? estimatedGrowth(cluster, overhead)) }
      : undefined,
  });
}

/** Without compaction, every write stays in the file. */
function estimatedGrowth(cluster: Cluster, overhead: Overhead): NonNullable<Cluster['measuredGrowth']> {
  const { live, history } = modelSizes(cluster, overhead);
  return {
    usedBytes: Math.max(live(readValue), cluster.present?.fileBytes ?? 0),
    growthBytesPerS: history(readValue) / (2 * cluster.compactEveryS),
  };
}

/** A cluster that nothing compacts is sized with the auto-compaction retention that is recommended for it. */
export function withRetention(cluster: Cluster, growth: number): Cluster {
  if (!cluster.isUncompacted) return cluster;
  const overhead = computeOverhead(cluster);
  const atHorizon = scaleAll(cluster, growth);
  const peakWith = (compactEveryS: number): number =>
    cappedHighEstimate(databaseSize({ ...atHorizon, compactEveryS }, overhead));
  return { ...cluster, compactEveryS: chooseRetention(peakWith, cluster.present) };
}
