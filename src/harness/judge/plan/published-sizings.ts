/** Published sizes of hosts that etcd shares with the rest of the control plane. They are provisions, not measured use. */
import { GIB } from '../../../common/base/byte-units.ts';

export interface PublishedSizing {
  readonly name: string;
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly source: string;
  /** The table ends below the node count. Its last row is only a lower bound, so meeting it proves nothing. */
  readonly isBeyondTable: boolean;
}

interface Table extends Pick<PublishedSizing, 'name' | 'source'> {
  readonly distribution?: string;
  /** The sources write GB for the GiB of cloud instances. */
  readonly rows: readonly (readonly [maxNodes: number, cpus: number, memoryGiB: number])[];
}

/** Open-ended rows stop at Kubernetes' limit: https://kubernetes.io/docs/setup/best-practices/cluster-large/ */
const MAX_NODES = 5000;

// prettier-ignore
const TABLES: readonly Table[] = [
  {
    name: 'k3s',
    distribution: 'k3s',
    source: 'k3s, Server Sizing Guide, read 2027-01: https://github.com/k3s-io/docs/blob/005d295410cd/docs/installation/requirements.md',
    rows: [[350, 2, 4], [900, 4, 8], [1800, 8, 16], [MAX_NODES, 16, 32]],
  },
  {
    name: 'RKE2',
    distribution: 'rke2',
    source: 'RKE2, VM Sizing Guide, read 2027-01: https://github.com/rancher/rke2-docs/blob/0588300ebc7d/docs/install/requirements.md',
    rows: [[225, 2, 4], [450, 4, 8], [1300, 8, 16], [MAX_NODES, 16, 32]],
  },
  {
    name: 'OpenShift',
    distribution: 'openshift',
    source: 'OpenShift, Control plane node sizing (with OVN-Kubernetes, 252 nodes need 24 CPUs and 128 GB, and 501 are untested), read 2027-01: https://github.com/openshift/openshift-docs/blob/main/modules/master-node-sizing.adoc',
    rows: [[24, 4, 16], [120, 8, 32], [252, 16, 64], [501, 16, 96]],
  },
  {
    name: 'kube-up',
    source: 'Kubernetes, n1-standard control-plane sizes of kube-up, read 2027-01: https://github.com/kubernetes/kubernetes/blob/01b0b7985836/cluster/gce/config-common.sh',
    // The row with one CPU for five nodes is omitted, because kubeadm requires two CPUs.
    rows: [[10, 2, 7.5], [100, 4, 15], [250, 8, 30], [500, 16, 60], [3000, 32, 120], [MAX_NODES, 64, 240]],
  },
];

/** Returns the distribution's sizing, or all of them if it has no table here, sorted by memory from the smallest up. */
export function publishedSizings(nodes: number, distribution?: string): PublishedSizing[] {
  const own = distribution && TABLES.find((table) => table.distribution === distribution);
  return (own ? [own] : TABLES)
    .map(({ name, source, rows }) => {
      const [maxNodes, cpus, memoryGiB] = rows.reduce((row, next) => (nodes <= row[0] ? row : next));
      return { name, cpus, memoryBytes: memoryGiB * GIB, source, isBeyondTable: nodes > maxNodes };
    })
    .sort((a, b) => a.memoryBytes - b.memoryBytes);
}
