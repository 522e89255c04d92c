/** What a member holds in memory, and what it may hold if unmeasured data turns out badly. */
import { oldestVersion } from '../../../../rules/cluster.ts';
import type { Demand } from '../../rules/check.ts';
import { type MemoryUse, SYSTEM_BYTES } from '../../../../rules/planning/instance.ts';
import { DEFAULT_THRESHOLDS } from '../../../../rules/thresholds.ts';
import type { Needs } from '../../../../results/plan.ts';
import { worstDatabaseBytes } from './assumed-size.ts';
import { isFromBackup, type Cluster } from '../../../../rules/estimate/cluster.ts';
import { pointEstimate, readValue } from '../../../../rules/estimate/estimate.ts';
import { withoutSlack } from '../../../../rules/estimate/file-parts.ts';
import { hasAssumedSizes } from '../../../../rules/estimate/job-objects.ts';
import {
  estimateUsage,
  expectedDatabaseBytes,
  KEY_BYTES,
  logMemoryBytes,
  type Overhead,
} from '../../../../rules/estimate/needs.ts';

/** The largest response that etcd sends. Source: `maxSendBytes` in etcd's server/etcdserver/api/v3rpc/grpc.go. */
const MAX_RESPONSE_BYTES = 2 ** 31 - 1;

/** Assumed: a smaller heap fits into the memory that a host keeps for its system. */
const NEGLIGIBLE_HEAP_BYTES = SYSTEM_BYTES / 4;

/** Assumed: a cluster writes at most this many times the typical bytes on top of them. */
const MAX_UNSEEN_HISTORY_FACTOR = 10;

/** Assumed: a typical key, and the other fields of etcd's KeyValue. */
const LIST_ENTRY_BYTES = KEY_BYTES + 40;

function fullListBytes({ count, valueBytes }: Needs['kinds'][number]): number {
  return count * (valueBytes + LIST_ENTRY_BYTES);
}

/** One namespace can decide the mean of a sample. That others resemble it is only the worst case. */
function largestListBytes({ kinds }: Needs, cluster: Cluster): number {
  const likelyShare = (name: string): number => cluster.kinds.find((kind) => kind.name === name)?.likelyShare ?? 1;
  return Math.max(0, ...kinds.map((kind) => likelyShare(kind.name) * fullListBytes(kind)));
}

/**
 * The memory for a Raft log of writes that no source has sized, if unexplained data is their history. kube-apiserver only counts writes,
 * and a short watch misses rare ones. An observed excess counts on top, because watchers can cause it while the log has yet to fill.
 */
function unseenLogBytes(logBytes: number, { historyBytes }: Needs, cluster: Cluster): number {
  const { ratesOrigin, unexplained } = cluster;
  if (ratesOrigin === 'given' || unexplained === undefined) return 0;
  const unseenBytes = Math.max(unexplained.unseenBytes, isFromBackup(cluster) ? 0 : unexplained.bytes);
  if (unseenBytes === 0) return 0;
  return logBytes * Math.min(MAX_UNSEEN_HISTORY_FACTOR, unseenBytes / historyBytes.value);
}

/** etcd rejects writes at its quota, so its database is at most `maxBytes`. Growth in bytes belongs to no known list. */
export function memoryUsage(cluster: Cluster, overhead: Overhead, maxBytes = Infinity): MemoryUse {
  const needs = estimateUsage(cluster, overhead, pointEstimate);
  const contentBytes = expectedDatabaseBytes(withoutSlack(cluster), overhead);
  const databaseBytes = Math.min(maxBytes, needs.databaseBytes.value);
  return {
    databaseBytes,
    liveBytes: Math.min(maxBytes, needs.liveBytes.value),
    usedBytes: needs.memoryBytes.value - (needs.databaseBytes.value - databaseBytes) / overhead.file.value,
    logBytes: logMemoryBytes(cluster, readValue),
    listBytes: Math.min(largestListBytes(needs, cluster), contentBytes, maxBytes, MAX_RESPONSE_BYTES),
    excess: cluster.unexplainedHeap,
  };
}

/** Unless the source has the size of every resource type, one type may be all that a measured file holds. */
export function highMemoryUsage(
  cluster: Cluster,
  overhead: Overhead,
  usual: MemoryUse,
  maxBytes: number,
): ReturnType<Demand['highMemory']> {
  const { measured, unexplained } = cluster;
  const withList = (bytes: number): MemoryUse => ({
    ...usual,
    listBytes: Math.max(usual.listBytes, Math.min(bytes, maxBytes, MAX_RESPONSE_BYTES)),
  });
  if (unexplained !== undefined) {
    const isUnsized = measured !== undefined && !measured.hasAllTypes && !isFromBackup(cluster);
    const needs = estimateUsage(cluster, overhead, pointEstimate);
    // A sample can miss one type's large objects, while its estimates of other types or of the history fill their space.
    const isSampled = cluster.kinds.some((kind) => kind.likelyShare !== undefined);
    const seenBytes = isSampled ? needs.liveBytes.value + needs.historyBytes.value : usual.listBytes;
    const contentBytes = expectedDatabaseBytes(withoutSlack(cluster), overhead);
    const sampledFileBytes = isSampled ? (measured?.inUseBytes ?? measured?.fileBytes ?? 0) : 0;
    const listBytes =
      isUnsized && !isSampled ? contentBytes : Math.max(sampledFileBytes, seenBytes + unexplained.unseenBytes);
    const addedBytes = unseenLogBytes(usual.logBytes, needs, cluster);
    const logged = { ...usual, logBytes: usual.logBytes + addedBytes, usedBytes: usual.usedBytes + addedBytes };
    return [withList(listBytes), logged].map((use) => ({ use, measure: 'contents' }));
  }
  if (!hasAssumedSizes(cluster)) return [];
  const needs = estimateUsage(cluster, overhead);
  const factor = worstDatabaseBytes(cluster, needs) / needs.databaseBytes.value;
  const databaseBytes = Math.min(maxBytes, factor * usual.databaseBytes);
  return [{ use: { ...withList(factor * usual.listBytes), databaseBytes }, measure: 'database' }];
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
