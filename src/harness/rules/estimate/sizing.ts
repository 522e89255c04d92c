/** Applies the sizing rules to a cluster. */
import { definedOf } from '../../../common/base/defined.ts';
import { chooseRetention, cappedHighEstimate, keepTestedQuota, sizeEtcd } from '../sizing.ts';
import { APISERVER_COMPACTION, RETENTIONS_S } from '../planning/compaction.ts';
import type { Sizing } from '../../results/run/index.ts';
import { keptCount, type Cluster } from './cluster.ts';
import { readValue } from './estimate.ts';
import {
  databaseSize,
  modelWalWrites,
  type Overhead,
  computeOverhead,
  modelSizes,
  historyAgeS,
  expectedDatabaseBytes,
} from './needs.ts';
import { historyForListsS } from './lists.ts';
import { withoutSlack } from './file-parts.ts';
import { grow, type Horizon } from './growth.ts';

/** The quota and the WAL leave room for the growth. `savesMemory` lowers the snapshot count even if the WAL is small. */
export function sizeCluster(cluster: Cluster, overhead: Overhead, horizon: Horizon, savesMemory = false): Sizing {
  const atHorizon = grow(cluster, horizon);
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
    savesMemory,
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

/** Whether nothing compacts the database, as measured, stated or assumed. */
export function isUncompacted({ replacedCompaction }: Cluster): boolean {
  return replacedCompaction?.mode === 'none';
}

/** The used bytes of a database that nothing compacts, and their growth. Undefined if it is compacted, or has no writes. */
export function uncompactedGrowth(cluster: Cluster, overhead: Overhead): Cluster['measuredGrowth'] {
  if (!isUncompacted(cluster)) return undefined;
  const { live, history } = modelSizes(cluster, overhead);
  const { inUseBytes, fileBytes = 0 } = cluster.measured ?? {};
  const growth = cluster.measuredGrowth ?? {
    usedBytes: Math.max(live(readValue), inUseBytes ?? fileBytes),
    growthBytesPerS: history(readValue) / historyAgeS(cluster, readValue),
  };
  return growth.growthBytesPerS > 0 ? growth : undefined;
}

/** The time until such a database uses `bytes`. */
export function secondsUntilUsed(cluster: Cluster, overhead: Overhead, bytes: number): number | undefined {
  const growth = uncompactedGrowth(cluster, overhead);
  return growth && Math.max(0, bytes - growth.usedBytes) / growth.growthBytesPerS;
}

/** The minimum age of the history that a compaction keeps. Zero if that is not set as a time. */
export function retentionOf({ compaction }: Cluster): number {
  if (compaction.mode === 'interval') return compaction.everyS;
  return compaction.mode === 'periodic' ? compaction.retentionS : 0;
}

/** A cluster that nothing compacts is sized with kube-apiserver's default interval, or without Kubernetes with the recommended retention. */
export function withRetention(cluster: Cluster, horizon: Horizon): Cluster {
  const { compaction, hasKubernetes = true } = cluster;
  if (compaction.mode !== 'none') return cluster;
  return hasKubernetes
    ? { ...cluster, compaction: APISERVER_COMPACTION, replacedCompaction: compaction }
    : withShorterRetention(cluster, computeOverhead(cluster), horizon);
}

/** Replaces the compaction of an etcd without Kubernetes by the recommended retention, unless that would keep more history. */
export function withShorterRetention(cluster: Cluster, overhead: Overhead, horizon: Horizon): Cluster {
  const { compaction: replacedCompaction, present } = cluster;
  const retaining = (retentionS: number): Cluster => ({
    ...cluster,
    compaction: { mode: 'periodic', retentionS },
    replacedCompaction,
  });
  const peakWith = (retentionS: number): number =>
    cappedHighEstimate(databaseSize(grow(withoutSlack(retaining(retentionS)), horizon), overhead));
  // A list fails if its revision is compacted before its last page.
  const listS = historyForListsS(grow(cluster, horizon));
  const forListsS = RETENTIONS_S.findLast((retentionS) => retentionS >= listS);
  const shorter = retaining(Math.max(chooseRetention(peakWith, present?.quotaBytes), forListsS ?? RETENTIONS_S[0]));
  if (replacedCompaction.mode === 'none') return shorter;
  const isShorter = historyAgeS(shorter, readValue) < historyAgeS(cluster, readValue);
  return isShorter && forListsS !== undefined ? shorter : cluster;
}
