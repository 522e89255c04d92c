/** The recommended memory for a member, and the database size up to which it is sufficient. */
import { oldestVersion } from '../../judge/cluster.ts';
import type { MemoryUse } from '../../judge/plan/gauges.ts';
import { instanceSize, memoryToReserve, peakMemoryBytes, SYSTEM_BYTES } from '../../judge/plan/instance.ts';
import { DATABASE_COPIES } from '../../judge/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import { isBefore36 } from '../../judge/wal.ts';
import type { ClusterNeeds, Needs } from '../../results/plan.ts';
import { isFromBackup, scaleAll, type Cluster } from './cluster.ts';
import { pointEstimate, readValue } from './estimate.ts';
import { withoutSlack } from './file-parts.ts';
import { estimateUsage, KEY_BYTES, logMemoryBytes, type Overhead } from './needs.ts';

interface Memory {
  readonly sizes: Pick<ClusterNeeds, 'machineMemoryBytes'> & Pick<ClusterNeeds['order'], 'newerMemoryBytes'>;
  /** The database size at which etcd reaches this limit. */
  readonly maxDatabaseBytesWith: (limitBytes: number) => number;
}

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

/** Marks the resource types that no working client lists in one response. `cluster` has today's size. */
export function withPagedKinds(cluster: Cluster, overhead: Overhead): Cluster {
  const { kinds } = estimateUsage(cluster, overhead, pointEstimate);
  const paged = kinds.filter((kind) => fullListBytes(kind) > MAX_RESPONSE_BYTES);
  return { ...cluster, pagedKinds: paged.map(({ name }) => name) };
}

/**
 * The largest list that a client may request in one response. A list that outgrows a response later counts up to that limit, because the
 * member must serve it until then.
 */
function largestLists(
  needs: Needs,
  cluster: Cluster,
  maxListBytes: number,
): Pick<MemoryUse, 'listBytes' | 'worstListBytes'> {
  const { pagedKinds = [], unexplained } = cluster;
  const listed = needs.kinds.filter(({ name }) => !pagedKinds.includes(name));
  // One namespace can decide the mean of a sample. That others resemble it is only the worst case.
  const likelyShare = (name: string): number => cluster.kinds.find((kind) => kind.name === name)?.likelyShare ?? 1;
  const listBytes = Math.max(0, ...listed.map((kind) => likelyShare(kind.name) * fullListBytes(kind)));
  // A sample can miss one type's large objects, while its estimates of other types or of the history fill their space.
  const isSampled = cluster.kinds.some((kind) => kind.likelyShare !== undefined);
  const seenBytes = isSampled ? needs.liveBytes.value + needs.historyBytes.value : listBytes;
  return {
    listBytes: Math.min(maxListBytes, listBytes),
    worstListBytes: Math.min(maxListBytes, seenBytes + (unexplained?.unseenBytes ?? 0)),
  };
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

/** An unknown version counts as etcd 3.5, which needs the most memory. */
export function memoryUsage(cluster: Cluster, overhead: Overhead, maxListBytes = MAX_RESPONSE_BYTES): MemoryUse {
  const versioned = { ...cluster, version: cluster.version ?? '3.5' };
  const needs = estimateUsage(versioned, overhead, pointEstimate);
  const logBytes = logMemoryBytes(versioned, readValue);
  const recommended = { ...versioned, settings: { snapshotCount: DEFAULT_THRESHOLDS.snapshotCount.value } };
  return {
    databaseBytes: needs.databaseBytes.value,
    liveBytes: needs.liveBytes.value,
    usedBytes: needs.memoryBytes.value,
    longLogBytes: Math.max(0, logBytes - logMemoryBytes(recommended, readValue)),
    unseenLogBytes: unseenLogBytes(logBytes, needs, cluster),
    excess: cluster.unexplainedHeap,
    ...largestLists(needs, cluster, maxListBytes),
  };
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

/** `cluster` has its size at the plan's horizon. */
export function planMemory(cluster: Cluster, overhead: Overhead): Memory {
  const hostBytesFor = (usage: MemoryUse): number => instanceSize(memoryToReserve(usage) + SYSTEM_BYTES);
  const planned = memoryUsage(cluster, overhead);
  // Programs expect these fields in the plan of any backup.
  const hasNewerSizes = isBefore36(cluster.version) || isFromBackup(cluster);
  // Memory rises linearly with more of the same objects. The current file is left out, because it hides their growth.
  // So is the limit on a list, which would understate the rise before that limit.
  const usageAt = (factor: number): MemoryUse =>
    memoryUsage(scaleAll({ ...withoutSlack(cluster), unexplainedHeap: undefined }, factor), overhead, Infinity);
  const single = usageAt(1);
  const double = usageAt(2);
  const slope = (peakMemoryBytes(double) - peakMemoryBytes(single)) / (double.databaseBytes - single.databaseBytes);
  return {
    sizes: {
      machineMemoryBytes: hostBytesFor(planned),
      ...(hasNewerSizes && { newerMemoryBytes: hostBytesFor(memoryUsage({ ...cluster, version: '3.6' }, overhead)) }),
    },
    maxDatabaseBytesWith(bytes) {
      const spareBytes = bytes - peakMemoryBytes(planned);
      return planned.databaseBytes + spareBytes / Math.max(DATABASE_COPIES, slope || 0);
    },
  };
}
