/** Applies the sizing rules to a cluster. */
import { definedOf } from '../../../common/base/defined.ts';
import {
  chooseRetention,
  cappedHighEstimate,
  configuredQuota,
  isNearQuota,
  keepTestedQuota,
  sizeEtcd,
} from '../../judge/sizing.ts';
import { APISERVER_COMPACTION, RETENTIONS_S } from '../../judge/plan/compaction.ts';
import type { Sizing } from '../../results/run/index.ts';
import { keptCount, scaleAll, type Cluster } from '../estimate/cluster.ts';
import { currentState } from '../estimate/current-state.ts';
import { readValue } from '../estimate/estimate.ts';
import {
  databaseSize,
  modelWalWrites,
  type Overhead,
  computeOverhead,
  modelSizes,
  historyAgeS,
  expectedDatabaseBytes,
} from '../estimate/needs.ts';
import { historyForListsS } from '../estimate/lists.ts';
import { withoutSlack } from '../estimate/file-parts.ts';
import { DEFAULT_HORIZON } from '../defaults.ts';

export const DEFAULT_GROWTH_FACTOR = (1 + DEFAULT_HORIZON.growthPerMonth) ** DEFAULT_HORIZON.months;

/** The quota and the WAL leave room for the cluster to become `growth` times as large. */
export function sizeCluster(cluster: Cluster, overhead: Overhead, growth: number): Sizing {
  const atHorizon = scaleAll(cluster, growth);
  const { writes, bytes } = modelWalWrites(atHorizon);
  const { present, measured, hasKubernetes = true } = cluster;
  const needed = sizeEtcd({
    databaseBytes: expectedDatabaseBytes(cluster, overhead),
    peakBytes: cappedHighEstimate(databaseSize(atHorizon, overhead)),
    isKubernetes: hasKubernetes,
    isMeasured: measured !== undefined || cluster.hasRealDatabase === true,
    present,
    testedQuotaBytes: cluster.testedQuotaBytes,
    fileBytes: cluster.fileBytes ?? 0,
    currentFileBytes: Math.max(measured?.fileBytes ?? 0, present?.fileBytes ?? 0),
    writesPerS: writes(readValue),
    walBytesPerS: bytes(readValue),
    objects: atHorizon.kinds.map((kind) => ({
      count: keptCount(kind, readValue),
      valueBytes: kind.valueBytes(readValue),
    })),
    version: cluster.version,
    snapshotCount: cluster.settings?.snapshotCount,
    isSnapshotCountFixed: cluster.isSnapshotCountFixed,
    savesMemory: cluster.lacksMemory,
    keptQuotaBytes: cluster.lacksSpace && fitsOwnQuota(atHorizon, overhead) ? ownQuotaBytes(cluster) : undefined,
  });
  const sizing = present?.quotaBytes ? needed : keepTestedQuota(needed, cluster.testedQuotaBytes);
  const { replacedCompaction: compaction } = cluster;
  if (compaction === undefined) return sizing;
  const current =
    compaction.mode === 'none'
      ? {
          fillsInS: secondsUntilUsed(cluster, overhead, present?.quotaBytes ?? sizing.quotaBytes),
          isOff: cluster.compactionOrigin === 'given' || undefined,
          isByApiserver: hasKubernetes || undefined,
        }
      : { replacedBytes: databaseSize({ ...cluster, compaction }, overhead).value };
  return { ...sizing, autoCompaction: { retentionS: retentionOf(cluster), ...definedOf(current) } };
}

/** The largest quota that a member has, or else the one that it is assumed to have. */
export function ownQuotaBytes(cluster: Cluster): number {
  const { present, testedQuotaBytes } = cluster;
  const knownBytes = present?.largestQuotaBytes ?? present?.quotaBytes ?? configuredQuota(testedQuotaBytes);
  return knownBytes ?? currentState(cluster).quotaBytes.value;
}

/** Whether the database stays below the alert threshold of that quota. */
export function fitsOwnQuota(cluster: Cluster, overhead: Overhead): boolean {
  const bytes = Math.max(expectedDatabaseBytes(cluster, overhead), cluster.fileBytes ?? 0);
  return !isNearQuota(bytes, ownQuotaBytes(cluster));
}

/** The time until a database that nothing compacts uses `bytes`. Undefined if it is compacted, or has no writes. */
export function secondsUntilUsed(cluster: Cluster, overhead: Overhead, bytes: number): number | undefined {
  const { live, history } = modelSizes(cluster, overhead);
  const { inUseBytes, fileBytes = 0 } = cluster.measured ?? {};
  const { usedBytes, growthBytesPerS } = cluster.measuredGrowth ?? {
    usedBytes: Math.max(live(readValue), inUseBytes ?? fileBytes),
    growthBytesPerS: history(readValue) / historyAgeS(cluster, readValue),
  };
  const isGrowing = cluster.replacedCompaction?.mode === 'none' && growthBytesPerS > 0;
  return isGrowing ? Math.max(0, bytes - usedBytes) / growthBytesPerS : undefined;
}

/** The minimum age of the history that a compaction keeps. Zero if that is not set as a time. */
export function retentionOf({ compaction }: Cluster): number {
  if (compaction.mode === 'interval') return compaction.everyS;
  return compaction.mode === 'periodic' ? compaction.retentionS : 0;
}

/** A cluster that nothing compacts is sized with kube-apiserver's default interval, or without Kubernetes with the recommended retention. */
export function withRetention(cluster: Cluster, growth: number): Cluster {
  const { compaction, hasKubernetes = true } = cluster;
  if (compaction.mode !== 'none') return cluster;
  return hasKubernetes
    ? { ...cluster, compaction: APISERVER_COMPACTION, replacedCompaction: compaction }
    : withShorterRetention(cluster, computeOverhead(cluster), growth);
}

/** Replaces the compaction of an etcd without Kubernetes by the recommended retention, unless that would keep more history. */
export function withShorterRetention(cluster: Cluster, overhead: Overhead, growth: number): Cluster {
  const { compaction: replacedCompaction, present } = cluster;
  const retaining = (retentionS: number): Cluster => ({
    ...cluster,
    compaction: { mode: 'periodic', retentionS },
    replacedCompaction,
  });
  const peakWith = (retentionS: number): number =>
    cappedHighEstimate(databaseSize(scaleAll(withoutSlack(retaining(retentionS)), growth), overhead));
  // A list fails if its revision is compacted before its last page.
  const listS = historyForListsS(scaleAll(cluster, growth));
  const forListsS = RETENTIONS_S.findLast((retentionS) => retentionS >= listS);
  const shorter = retaining(Math.max(chooseRetention(peakWith, present?.quotaBytes), forListsS ?? RETENTIONS_S[0]));
  if (replacedCompaction.mode === 'none') return shorter;
  const isShorter = historyAgeS(shorter, readValue) < historyAgeS(cluster, readValue);
  return isShorter && forListsS !== undefined ? shorter : cluster;
}
