/** Published sizes of hosts that etcd shares with the rest of the control plane. They are provisions, not measured use. */
import { GIB } from '../../../../common/base/byte-units.ts';

export interface PublishedSizing {
  readonly name: string;
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly source: string;
  /** The table ends below the node count. Its last row is only a lower bound, so meeting it proves nothing. */
  readonly isBeyondTable: boolean;
}

interface Table extends Pick<PublishedSizing, 'name' | 'source'> {
  /** The sources write GB for the GiB of cloud instances. */
  readonly rows: readonly (readonly [maxNodes: number, cpus: number, memoryGiB: number])[];
}

/** Open-ended rows stop at Kubernetes' limit: https://kubernetes.io/docs/setup/best-practices/cluster-large/ */
const MAX_NODES = 5000;

// prettier-ignore
const TABLES: Readonly<Record<string, Table>> = {
  k3s: {
    name: 'k3s',
    source: 'k3s, Server Sizing Guide, read 2027-01: https://github.com/k3s-io/docs/blob/005d295410cd/docs/installation/requirements.md',
    rows: [[350, 2, 4], [900, 4, 8], [1800, 8, 16], [MAX_NODES, 16, 32]],
  },
  rke2: {
    name: 'RKE2',
    source: 'RKE2, VM Sizing Guide, read 2027-01: https://github.com/rancher/rke2-docs/blob/0588300ebc7d/docs/install/requirements.md',
    rows: [[225, 2, 4], [450, 4, 8], [1300, 8, 16], [MAX_NODES, 16, 32]],
  },
  openshift: {
    name: 'OpenShift',
    source: 'OpenShift, Control plane node sizing with OVN-Kubernetes, read 2027-01: https://github.com/openshift/openshift-docs/blob/main/modules/master-node-sizing.adoc',
    rows: [[24, 4, 16], [120, 8, 32], [252, 24, 128]],
  },
};

/** Whether the distribution publishes its own sizing. No vendor's memory figures apply to another vendor's cluster. */
export function hasOwnSizing(distribution = ''): boolean {
  return Object.hasOwn(TABLES, distribution);
}

/**
 * The distribution's sizing, or else that of RKE2, which has the fewest vCPUs for separate control-plane processes. The vCPUs are those
 * of the largest size that the cluster has reached. Memory is interpolated, so that one more node does not double it.
 */
export function publishedSizing(nodes: number, distribution?: string): PublishedSizing {
  const { name, source, rows } = TABLES[hasOwnSizing(distribution) ? distribution! : 'rke2']!;
  const lower = rows.findLast(([maxNodes]) => maxNodes <= nodes) ?? rows[0]!;
  const upper = rows.find(([maxNodes]) => maxNodes >= nodes) ?? rows.at(-1)!;
  const share = lower === upper ? 0 : (nodes - lower[0]) / (upper[0] - lower[0]);
  const memoryBytes = GIB * Math.ceil(lower[2] + share * (upper[2] - lower[2]));
  return { name, cpus: lower[1], memoryBytes, source, isBeyondTable: nodes > upper[0] };
}
