/** Stores and formats the cluster that the options describe. */
import { pluralize, formatMs, formatBytes } from '../../base/format/figures.ts';
import { definedOf } from '../../../common/base/defined.ts';
import type { StatedCluster } from './cluster.ts';

/**
 * Builds a result's `cluster` field. The leader acknowledges a write only after a follower has fsynced it. Source: etcd
 * documentation, "Performance".
 */
export function clusterField(stated: StatedCluster = {}, syncMs?: number | null): { cluster?: StatedCluster } {
  const { peerRttMs } = stated;
  const leastWriteMs = peerRttMs === undefined ? undefined : peerRttMs + (syncMs ?? 0);
  const cluster = definedOf({ ...stated, leastWriteMs });
  return Object.keys(cluster).length === 0 ? {} : { cluster };
}

/** Formats the cluster as `300 nodes, 9,000 pods, database size 4 GiB, jobs=500`. Undefined if none of these was specified. */
export function formatCluster({ nodes, pods, databaseBytes, parameters = {} }: StatedCluster = {}): string | undefined {
  const parts = [
    nodes && pluralize(nodes, 'node'),
    pods && pluralize(pods, 'pod'),
    databaseBytes && `database size ${formatBytes(databaseBytes)}`,
    ...Object.entries(parameters).map((pair) => pair.join('=')),
  ];
  return parts.filter(Boolean).join(', ') || undefined;
}

/** Sentences that state the cluster assumptions behind a verdict. Undefined if nothing was specified. */
export function formatClusterAssumptions(cluster: StatedCluster = {}): string | undefined {
  const { peerRttMs = 0, leastWriteMs } = cluster;
  const described = formatCluster(cluster);
  const sentences = [
    described && `Assumes ${described}.`,
    leastWriteMs && `With a peer RTT of ${formatMs(peerRttMs)}, a write takes at least ${formatMs(leastWriteMs)}.`,
  ];
  return sentences.filter(Boolean).join(' ') || undefined;
}
