/** A measured size beats an estimate. */
import { formatBytes } from '../results/run/index.ts';
import type { Cluster } from './cluster.ts';
import { measured, readValue } from './estimate.ts';
import { sizesOf, type Overhead } from './needs.ts';

/** Source: the history between two compactions alone moves the size about this much. */
const AGREES_WITHIN = 1.25;
/** So much free space is usual in any file. Source: etcd's alert etcdDatabaseHighFragmentationRatio ignores databases below it. */
const USUAL_FREE_BYTES = 100 * 2 ** 20;

/** The cluster whose database has the size of its present file, with a warning if its objects do not explain that. */
export function withMeasuredSize(cluster: Cluster, overhead: Overhead): Cluster {
  const { warnings = [] } = cluster;
  if (cluster.measured === undefined) return cluster;
  const { fileBytes, hasSizes, isGiven } = cluster.measured;
  const { database } = sizesOf(cluster, overhead);
  const estimatedBytes = database(readValue);
  const both = `The database file has ${formatBytes(fileBytes)}, but its objects and writes suggest ${formatBytes(estimatedBytes)}. The plan starts from the file`;
  const isLarger = fileBytes > estimatedBytes;
  // What is not the objects' own does not grow with more nodes. If their sizes were measured, that is all the rest.
  const mostOtherBytes = hasSizes || estimatedBytes === 0 ? Infinity : USUAL_FREE_BYTES;
  const otherBytes = Math.min(Math.max(0, fileBytes - estimatedBytes), mostOtherBytes);
  const rest = otherBytes < mostOtherBytes ? '' : ', and the rest as larger objects';
  const unexplained = isGiven
    ? `${formatBytes(fileBytes - estimatedBytes)} of the database are not explained by the objects of this plan, and count as data that is never listed. If you know them, add --object.`
    : `${both}. It counts ${formatBytes(otherBytes)} as free space or old history, which more nodes do not multiply${rest}: etcdmark diagnose tells how much is free.`;
  const warning = isLarger
    ? unexplained
    : `${both}, and its range covers the estimate: a new or defragmented file grows back.`;
  const agrees = Math.max(fileBytes / estimatedBytes, estimatedBytes / fileBytes) < AGREES_WITHIN;
  const exact = measured('size of the file', fileBytes, 'the present database');
  const file = { ...exact, high: Math.max(fileBytes, estimatedBytes) };
  return {
    ...cluster,
    otherBytes,
    sizeFactor: (read) => (read(file) - otherBytes) / Math.max(1, database(read)),
    warnings: agrees ? warnings : [warning, ...warnings],
  };
}
