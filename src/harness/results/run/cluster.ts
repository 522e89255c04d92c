/** The user's cluster, for which an answer holds. */
import { z } from 'zod';
import { definedOf } from '../../../common/base/defined.ts';
import { countOf, formatBytes, formatMs } from './figures.ts';
import { storedObject } from './stored-object.ts';

const quantity = z.number().nonnegative().optional();

/** Only what the user has stated. */
export const StatedClusterSchema = storedObject({
  nodes: quantity,
  pods: quantity,
  databaseBytes: quantity,
  /** Those of the profiles, from --set. */
  parameters: z.record(z.string(), z.string()).optional(),
  peerRttMs: quantity,
  /** The round trip and a usual sync. */
  leastWriteMs: quantity,
});
export type StatedCluster = z.infer<typeof StatedClusterSchema>;

/** The field of a result. The leader answers a write when a follower has synced it. Source: etcd documentation, "Performance". */
export function clusterField(stated: StatedCluster = {}, syncMs?: number | null): { cluster?: StatedCluster } {
  const { peerRttMs } = stated;
  const leastWriteMs = peerRttMs === undefined ? undefined : peerRttMs + (syncMs ?? 0);
  const cluster = definedOf({ ...stated, leastWriteMs });
  return Object.keys(cluster).length === 0 ? {} : { cluster };
}

/** `300 nodes, 9,000 pods, database size 4 GiB, jobs=500`. Undefined if none of these was stated. */
export function clusterText({ nodes, pods, databaseBytes, parameters = {} }: StatedCluster = {}): string | undefined {
  const parts = [
    nodes && countOf(nodes, 'node'),
    pods && countOf(pods, 'pod'),
    databaseBytes && `database size ${formatBytes(databaseBytes)}`,
    ...Object.entries(parameters).map((pair) => pair.join('=')),
  ];
  return parts.filter(Boolean).join(', ') || undefined;
}

/** What an answer adds about the cluster; undefined if nothing was stated. */
export function holdsForText(cluster: StatedCluster = {}): string | undefined {
  const { peerRttMs = 0, leastWriteMs } = cluster;
  const described = clusterText(cluster);
  const sentences = [
    described && `Assumes ${described}.`,
    leastWriteMs && `With a peer RTT of ${formatMs(peerRttMs)}, a write takes at least ${formatMs(leastWriteMs)}.`,
  ];
  return sentences.filter(Boolean).join(' ') || undefined;
}
