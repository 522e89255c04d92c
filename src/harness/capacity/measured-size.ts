/** Calibrates the estimate against a measured database size. */
import { formatBytes, formatPercent } from '../results/run/index.ts';
import type { Cluster } from './cluster.ts';
import { measured, readValue } from './estimate.ts';
import { modelSizes, type Overhead } from './needs.ts';

/** The history alone changes the size by about this factor between two compactions. */
const AGREEMENT_FACTOR = 1.25;
/** This much free space is normal in any file. Source: etcd's alert etcdDatabaseHighFragmentationRatio ignores databases below it. */
const NORMAL_FREE_BYTES = 100 * 2 ** 20;

/** Adjusts the cluster so that its estimate matches the measured file size, and adds a warning if its objects do not account for that size. */
export function withMeasuredSize(cluster: Cluster, overhead: Overhead): Cluster {
  const { warnings = [] } = cluster;
  if (cluster.measured === undefined) return cluster;
  const { fileBytes, hasSizes, isGiven } = cluster.measured;
  const { database } = modelSizes(cluster, overhead);
  const estimatedBytes = database(readValue);
  const otherBytes = Math.max(0, fileBytes - estimatedBytes);
  // If object sizes were measured, the remainder cannot be objects.
  const possibleObjectBytes = hasSizes && !isGiven ? 0 : Math.max(0, otherBytes - NORMAL_FREE_BYTES);
  const share = `${formatPercent(otherBytes / fileBytes)} of the ${formatBytes(fileBytes)} database`;
  // A managed service gives no access to backups.
  const hint = cluster.present?.isManaged ? '' : ' For a breakdown, use plan --snapshot FILE.';
  const larger =
    cluster.contents === undefined
      ? `${share} is unaccounted for, and may be history, free pages or other objects. The estimate does not scale this part with the node count.${hint}`
      : `${share} is not accounted for by its objects and write rates. The estimate does not scale this part with the node count.`;
  const smaller = `The database file (${formatBytes(fileBytes)}) is smaller than its objects and write rates suggest (${formatBytes(estimatedBytes)}). A new or defragmented file grows back, so the range of the estimate includes the larger size.`;
  const warning = otherBytes > 0 ? larger : smaller;
  const agrees = Math.max(fileBytes / estimatedBytes, estimatedBytes / fileBytes) < AGREEMENT_FACTOR;
  const exact = measured('database file size', fileBytes, 'the current database');
  const file = { ...exact, high: Math.max(fileBytes, estimatedBytes) };
  return {
    ...cluster,
    otherBytes,
    sparseBytes: 0,
    unexplained: { bytes: possibleObjectBytes, factor: 1 },
    sizeFactor: (read) => (read(file) - otherBytes) / Math.max(1, database(read)),
    warnings: agrees ? warnings : [warning, ...warnings],
  };
}
