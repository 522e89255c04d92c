/**
 * Divides the database file into live data, history, free pages and unexplained space.
 *
 * Live data and retained history grow with the load. History that was never compacted and free pages do not grow, because new data
 * reuses their space. Unexplained space is either: the estimate treats it as live data, and its low end as reusable space.
 */
import { MIB } from '../../../common/base/byte-units.ts';
import { AGREEMENT_FACTOR, isLargePart } from '../../judge/plan/quota.ts';
import type { Needs, FileParts } from '../../results/plan.ts';
import { formatBytes, formatPercent } from '../../format/figures.ts';
import { readValue, measured } from './estimate.ts';
import { type Overhead, modelSizes } from './needs.ts';
import { type Cluster, isFromBackup } from './cluster.ts';

/** This much free space is normal in any file. Source: etcd's alert etcdDatabaseHighFragmentationRatio ignores databases below it. */
const NORMAL_FREE_BYTES = 100 * MIB;

/** Adjusts the cluster so that its estimate matches the measured file, and warns if its objects and writes do not account for that file. */
export function withMeasuredFile(cluster: Cluster, overhead: Overhead): Cluster {
  if (cluster.measured === undefined) return cluster;
  const { warnings = [], contents, replacedCompaction } = cluster;
  const { fileBytes, inUseBytes = fileBytes, hasSizes, isGiven, isFilling } = cluster.measured;
  const { database, history } = modelSizes(cluster, overhead);
  const modeledBytes = database(readValue);
  const restBytes = Math.max(0, Math.min(fileBytes - modeledBytes, inUseBytes - modeledBytes / overhead.file.value));
  const surplusBytes = isGiven ? 0 : Math.max(0, countedHistoryBytes(cluster) - history(readValue));
  // If the objects were counted and nothing compacts them, the rest is history. Kubernetes' objects vary too much for a sample to show that.
  const isCounted = isFromBackup(cluster) || (contents !== undefined && cluster.hasKubernetes === false);
  const isUncompacted = isCounted && !isGiven && replacedCompaction?.mode === 'none';
  const bytes = isUncompacted ? 0 : Math.max(0, restBytes - surplusBytes);
  // If the object sizes were measured, the rest cannot belong to nodes or pods.
  const nodeBytes = hasSizes && !isGiven ? 0 : Math.max(0, bytes - NORMAL_FREE_BYTES);
  const unseenBytes = Math.min(restBytes, bytesBeyondSource(cluster));
  const likelyBytes = isFilling ? modeledBytes : Math.min(fileBytes, modeledBytes);
  const size = { ...measured('database file size', likelyBytes, 'the current database'), high: modeledBytes };
  const hint = cluster.present?.managed || contents ? '' : ' For a breakdown, use plan --snapshot FILE.';
  const warning = [
    isLargePart(bytes, fileBytes) &&
      `${formatPercent(bytes / fileBytes)} of the ${formatBytes(fileBytes)} database is unexplained: it may be live data, or space that can be reclaimed. The estimate applies --growth to it, but not --what-if.${hint}`,
    !isUncompacted &&
      isLargePart(restBytes, fileBytes) &&
      `The backup has ${formatBytes(restBytes - bytes)} more history than its write rates explain. The estimate assumes that compaction frees it, so check that compaction is running.`,
    likelyBytes * AGREEMENT_FACTOR < modeledBytes &&
      `The database file (${formatBytes(fileBytes)}) is smaller than its objects and write rates suggest (${formatBytes(modeledBytes)}). A new or defragmented file grows back, so the range of the estimate includes the larger size.`,
  ].find(Boolean);
  return {
    ...cluster,
    fileBytes: Math.max(fileBytes, cluster.fileBytes ?? 0),
    sparseBytes: 0,
    unexplained: { bytes, nodeBytes, nodeFactor: 1, unseenBytes },
    sizeFactor: (read) => read(size) / Math.max(1, database(read)),
    warnings: warning ? [warning, ...warnings] : warnings,
  };
}

/** The most that objects can take which the plan's source has not seen. A sample or a model can miss any of them. */
function bytesBeyondSource(cluster: Cluster): number {
  const { fileBytes, inUseBytes, hasAllTypes } = cluster.measured!;
  if (!isFromBackup(cluster)) return hasAllTypes ? 0 : Infinity;
  // The database can have grown since the backup.
  const backup = cluster.contents!;
  return Math.max(
    0,
    inUseBytes === undefined ? fileBytes - backup.fileBytes : inUseBytes - (backup.fileBytes - backup.freeBytes),
  );
}

/** The pages that a backup's history takes. The history of a running etcd is only an estimate, so it counts as zero. */
function countedHistoryBytes(cluster: Cluster): number {
  if (!isFromBackup(cluster)) return 0;
  const { fileBytes, freeBytes, liveBytes, historyBytes } = cluster.contents!;
  return ((fileBytes - freeBytes) * historyBytes) / Math.max(1, liveBytes + historyBytes);
}

/** The cluster after a compaction and a defragmentation: its file then holds only what its objects and writes need. */
export function withoutSlack(cluster: Cluster): Cluster {
  return { ...cluster, fileBytes: 0 };
}

/** The parts of the measured file, or else of the estimated one. They add up to `fileBytes`. */
export function splitFile(cluster: Cluster, usage: Needs): FileParts {
  const { fileBytes = usage.databaseBytes.value, inUseBytes } = cluster.measured ?? {};
  const unexplainedBytes = cluster.unexplained?.bytes ?? 0;
  const modeledBytes = usage.liveBytes.value + usage.historyBytes.value;
  const explainedBytes = Math.max(0, (inUseBytes ?? fileBytes) - unexplainedBytes);
  const usedBytes = inUseBytes === undefined ? Math.min(modeledBytes, explainedBytes) : explainedBytes;
  const liveBytes = Math.min(usage.liveBytes.value, usedBytes);
  const freeBytes = fileBytes - usedBytes - unexplainedBytes;
  const parts = { fileBytes, liveBytes, historyBytes: usedBytes - liveBytes, freeBytes, unexplainedBytes };
  const isProjected = cluster.hasRealDatabase && !cluster.measured && fileBytes > (cluster.fileBytes ?? 0);
  return isProjected ? { ...parts, isProjected } : parts;
}
