/**
 * Tells apart the etcd clusters of a control plane with --etcd-servers-overrides. kube-apiserver reports the size of each, but not which
 * resource types it stores there.
 */
import { formatBytes } from '../../../base/format/figures.ts';
import { largest } from '../../../base/stats/index.ts';

/** Source: kube-apiserver numbers its storage configurations, starting with --etcd-servers (`Configs` in pkg/server/storage). */
const MAIN_CLUSTER_ID = 'etcd-0';

interface SizeSample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export interface MainEtcd {
  /** Zero if unknown. */
  readonly fileBytes: number;
  /** The largest file of the other clusters. */
  readonly otherEtcdBytes?: number;
  readonly hasEvents: boolean;
  readonly warnings: readonly string[];
}

/** Older metrics have one sample per endpoint and no cluster ID, so their samples count as the members of one cluster. */
export function findMainEtcd(sizes: readonly SizeSample[], eventBytes = 0): MainEtcd {
  const isMain = ({ labels }: SizeSample): boolean =>
    (labels['storage_cluster_id'] ?? MAIN_CLUSTER_ID) === MAIN_CLUSTER_ID;
  const mainBytes = largest(
    sizes.filter(isMain).map(({ value }) => value),
    0,
  );
  // Each override has its own ID, so two overrides to one cluster report the same size twice.
  const otherSizes = new Set(sizes.filter((size) => !isMain(size)).map(({ value }) => value));
  if (otherSizes.size === 0) return { fileBytes: mainBytes, hasEvents: true, warnings: [] };
  const otherBytes = largest([...otherSizes], 0);
  // Events are what operators move, unless they would not fit into any of the other files.
  const hasEvents = eventBytes > otherBytes;
  const others = otherSizes.size === 1 ? 'The other one has' : 'The largest of the others has';
  const warning =
    `This control plane has ${otherSizes.size + 1} etcd clusters. The plan describes only the main one (${MAIN_CLUSTER_ID}), and assumes that it stores ${hasEvents ? 'all objects' : 'all objects except events'}. ` +
    `${others} a ${formatBytes(otherBytes)} database file: plan it with --endpoints or --snapshot.`;
  return { fileBytes: mainBytes, otherEtcdBytes: otherBytes, hasEvents, warnings: [warning] };
}
