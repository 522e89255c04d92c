/** What a plan is made for: the objects of a cluster, how often they are written, and how its etcd is set up. */
import { assumed, type Figure, type Input, measured, type Read } from './estimate.ts';
import type { PresentDatabase } from '../judge/index.ts';
import { defaultSnapshotCount, isBefore36 } from '../judge/wal.ts';
import type { LoadObjects, Settings } from '../results/run/index.ts';
import type { Contents, Plan } from '../results/plan.ts';
import { PODS_PER_NODE } from '../workload/index.ts';

/** A number that depends on figures. It reads them through `read`, so that an estimate can vary them. */
export type Quantity = (read: Read) => number;

/** One kind of object in etcd. */
export interface ObjectKind {
  /** The resource as kubectl names it: `pods`. */
  readonly name: string;
  /** Objects at the same time. */
  readonly count: Quantity;
  /** Bytes of a value, on average. */
  readonly valueBytes: Quantity;
  /** How much the sizes differ: the standard deviation of their logarithm. Undefined: all have about the same size. */
  readonly sizeSigma?: number | undefined;
  /** Bytes of a key, if they are known. */
  readonly keyBytes?: number;
  readonly updatesPerS: Quantity;
  /** Objects created per second. As many are deleted, but for `keptShare` of them. */
  readonly createsPerS: Quantity;
  readonly keptShare?: number | undefined;
  /** How many times larger than the usual value a written one is. A few large objects can have most of the writes. */
  readonly writeFactor?: number | undefined;
  /** What the count and the writes grow with. */
  readonly growsWith: 'nodes' | 'pods' | 'jobs' | 'load' | 'nothing';
  /** Objects of jobs that have ended. However large `count` is, no more than `most` stay. */
  readonly isFinished?: boolean | undefined;
  readonly most?: number | undefined;
  /** The kind in a cluster of another size, if it does not simply grow in proportion. */
  readonly at?: (nodes: number, pods: number) => ObjectKind;
  /** Bytes of pages per byte of content, if the kind is not in the mix of its cluster. */
  readonly pageFactor?: number;
}

export interface Cluster {
  /** Undefined for a cluster that does not exist yet. */
  readonly present?: PresentDatabase | undefined;
  readonly nodes: number;
  readonly pods: number;
  readonly kinds: readonly ObjectKind[];
  readonly members: number;
  /** kube-apiserver compacts the history this often, to the revision of this time ago. */
  readonly compactEveryS: number;
  /** `compactEveryS` was measured, and not stated or assumed. */
  readonly isCompactionMeasured?: boolean | undefined;
  /** Nothing is known to compact the history. `compactEveryS` is then the auto-compaction retention to set. */
  readonly isUncompacted?: boolean | undefined;
  /** How fast a run has filled the file. */
  readonly measuredGrowth?: Readonly<Record<'usedBytes' | 'growthBytesPerS', number>> | undefined;
  /** The objects come on top of the user's real database. */
  readonly hasRealDatabase?: boolean;
  /** False if another program uses this etcd. */
  readonly hasKubernetes?: boolean;
  /** kube-apiserver's --event-ttl, if it was given or assumed. */
  readonly eventTtlS?: number | undefined;
  /** The version of etcd, if known. */
  readonly version?: string | undefined;
  /** etcd's --snapshot-catchup-entries, if it is not the default. */
  readonly catchUpEntries?: number;
  /** What is known of the settings of an etcd that exists. */
  readonly settings?: Settings;
  /** The highest known rate of writes, as a multiple of the usual one. */
  readonly burstFactor?: number | undefined;
  /** The file that holds these objects, and whether their own sizes were measured too. */
  readonly measured?:
    { readonly fileBytes: number; readonly hasSizes: boolean; readonly isGiven?: boolean } | undefined;
  /** Corrects the estimate of the objects and their history. */
  readonly sizeFactor?: Quantity;
  /** What the emptier pages of a small cluster add, whatever its size. */
  readonly sparseBytes?: number;
  /** What the file holds besides them. */
  readonly otherBytes?: number;
  /** The part of `otherBytes` that may be objects, and how many times as many there would be by now. */
  readonly unexplained?: { readonly bytes: number; readonly factor: number };
  /** What the file was seen to hold. */
  readonly contents?: Contents | undefined;
  readonly jobs?: LoadObjects['jobs'];
  readonly leftOut?: Plan['leftOut'];
  /** The kinds that decide the use of pages and the mean size of a write; by default `kinds`. */
  readonly mix?: readonly ObjectKind[];
  readonly inputs?: readonly Input[];
  readonly ratesOrigin?: Input['origin'];
  readonly warnings?: readonly string[] | undefined;
  /** How long a sync of the write-ahead log takes, if it was measured. */
  readonly syncMs?: Figure;
  /** The objects were written quickly one after the other, as a restore does, and fill their pages. */
  readonly isPacked?: boolean;
}

/** etcd 3.6 and newer. Source: etcd, --snapshot-catchup-entries. */
const LOG_ENTRIES = 5_000;
/** Sources: kube-apiserver, --etcd-compaction-interval and --event-ttl; kubelet, nodeLeaseDurationSeconds. */
export const COMPACT_EVERY_S = 300;
export const EVENT_TTL_S = 3600;
/** Source: etcd's guide to maintenance. Assumed for an etcd without Kubernetes until more is known. */
export const UNKNOWN_RETENTION_S = 3600;
export const RENEW_LEASE_S = 10;
export const NODE_LEASES = 'kube-node-lease';
/** etcd deletes these itself, many at a time, when their shared lease expires. */
export const EVENTS = 'events';
export const none: Quantity = () => 0;

/** kube-apiserver compacts to the revision of one interval ago, so the history covers one to two intervals. */
export function meanHistoryS(compactEveryS: number): number {
  return 1.5 * compactEveryS;
}

/** The entries of the Raft log that a member keeps in memory. An unknown version counts as 3.6. */
export function logEntriesOf({ version = '3.6', settings, catchUpEntries = LOG_ENTRIES }: Cluster): number {
  return catchUpEntries + (isBefore36(version) ? (settings?.snapshotCount ?? defaultSnapshotCount(version)) : 0);
}

export function isLoad({ growsWith }: ObjectKind): boolean {
  return growsWith === 'jobs' || growsWith === 'load';
}

/** What is left out stays as it is. */
export type Size = Readonly<Partial<Record<'nodes' | 'pods' | 'jobs', number | undefined>>>;

/** The same cluster in another size. `restFactor` multiplies what has no such number: other loads, and the rest of a measured file. */
export function resized(cluster: Cluster, size: Size, restFactor = 1): Cluster {
  const { nodes = cluster.nodes, pods = cluster.pods, jobs: atOnce = cluster.jobs?.atOnce ?? 0 } = size;
  const ratio = (to: number, from = 0): number => (from === 0 ? restFactor : to / from);
  const factors = {
    nodes: ratio(nodes, cluster.nodes),
    pods: ratio(pods, cluster.pods),
    jobs: ratio(atOnce, cluster.jobs?.atOnce),
    load: restFactor,
    nothing: 1,
  };
  const kinds = cluster.kinds.map((kind) => {
    if (kind.at !== undefined) return { ...kind.at(nodes, pods), at: kind.at };
    const factor = factors[kind.growsWith];
    const times =
      (quantity: Quantity): Quantity =>
      (read) =>
        factor * quantity(read);
    return {
      ...kind,
      count: times(kind.count),
      updatesPerS: times(kind.updatesPerS),
      createsPerS: times(kind.createsPerS),
    };
  });
  // A file that is smaller than its estimate may just be new, so what is added to it counts in full.
  const { sizeFactor: present = () => 1 } = cluster;
  const growth = Math.max(1, factors.nodes, factors.pods, factors.jobs);
  const sizeFactor: Quantity = (read) => {
    const factor = present(read);
    return Math.max(factor, 1 - (1 - Math.min(1, factor)) / growth);
  };
  const { unexplained, otherBytes = 0, jobs } = cluster;
  return {
    ...cluster,
    nodes,
    pods,
    kinds,
    sizeFactor,
    ...(jobs && { jobs: { ...jobs, atOnce } }),
    otherBytes: otherBytes * restFactor,
    ...(unexplained && {
      unexplained: {
        bytes: unexplained.bytes * restFactor,
        factor: (unexplained.factor * Math.max(factors.nodes, factors.pods)) / (restFactor || 1),
      },
    }),
  };
}

/** With time, everything grows: nodes, pods, jobs and other loads. */
export function grown(cluster: Cluster, factor: number): Cluster {
  const { nodes, pods, jobs } = cluster;
  return resized(cluster, { nodes: factor * nodes, pods: factor * pods, jobs: jobs && factor * jobs.atOnce }, factor);
}

/** More nodes and pods under the same loads. A load without a cluster, or an etcd without nodes, can only grow as a whole. */
export function scaled(cluster: Cluster, factor: number): Cluster {
  const { nodes, pods } = cluster;
  return nodes === 0 || isOnlyLoad(cluster)
    ? grown(cluster, factor)
    : resized(cluster, { nodes: factor * nodes, pods: factor * pods }, pods === 0 ? factor : 1);
}

export function isOnlyLoad({ kinds }: Cluster): boolean {
  return kinds.every((kind) => isLoad(kind) || kind.name === NODE_LEASES);
}

export interface ClusterSizes {
  readonly nodes: number;
  readonly pods: number;
  /** Pods created per second; undefined if it is not known. */
  readonly podsPerS?: number | undefined;
  readonly eventTtlS: number;
}

const NVSENTINEL = 'NVSentinel scale test report, 2026';
const RECORDED = 'recorded from kube-apiserver 1.34.4';
const UNPUBLISHED = 'no published figure';
const DAY_S = 86_400;

const podLifeS = assumed('pod lifetime', [DAY_S / 4, DAY_S, 4 * DAY_S], `one day; ${UNPUBLISHED}`);
const statusOfPods = assumed(
  'pod status update rate',
  [0.5 / 3600, 1 / 3600, 3 / 3600],
  `one per hour; ${UNPUBLISHED}`,
);
const eventsOfPods = assumed('events per new pod', [4, 5, 8], 'over 60,000 events for 15,000 pods');
const eventsOfNodes = assumed('event rate per node', [1 / 3600, 3.5 / 3600, 10 / 3600], NVSENTINEL);
const writesOfPods = measured('writes per pod lifecycle', 7, RECORDED);
const lease = assumed('Lease size', [500, 700, 870], `${RECORDED}, and ${NVSENTINEL}`);
const node = assumed('Node object size', [8_000, 17_000, 55_000], `15 to 20 KB; 54 KB with GPUs (${NVSENTINEL})`);
const statusOfNodes = assumed('node status update rate', [1 / 300, 1 / 230, 1 / 100], `every 230 s (${NVSENTINEL})`);
const pod = assumed('pod size', [5_000, 9_600, 20_000], `9.6 KB (${NVSENTINEL}); many have 10 to 20 KB`);
const event = assumed('event size', [500, 700, 1_500], RECORDED);
const leaders = assumed(
  'number of leader election Leases',
  [5, 8, 16],
  `controller manager, scheduler and operators; ${UNPUBLISHED}`,
);
const secrets = assumed('Secrets and ConfigMaps per pod', [0.2, 0.7, 2], UNPUBLISHED);
const secret = assumed(
  'Secret and ConfigMap size',
  [1_500, 2_900, 8_000],
  '2.9 KB, the mean of 2,592 Secrets (gardener/etcd-backup-restore#597)',
);
const others = assumed(
  'other objects per pod',
  [0.5, 1.5, 4],
  `ReplicaSets, endpoints, custom resources; ${UNPUBLISHED}`,
);
const other = assumed('size of other objects', [800, 1_800, 4_000], `1 KB to 3 KB (${NVSENTINEL})`);
const writesOfOthers = assumed(
  'writes to other objects per new pod',
  [2, 4, 10],
  `status updates of pod owners; ${UNPUBLISHED}`,
);

/** A few writes per commit leave pages emptier than the usual mix does. Source: pages.ts, for 1 to 100 nodes. */
const SPARSE_PAGES_BYTES = 1.4e6;

const MIX_SIZE = { nodes: 100, pods: 100 * PODS_PER_NODE };
export const USUAL_MIX = usualObjects({ ...MIX_SIZE, eventTtlS: EVENT_TTL_S });

/** A cluster of which only the numbers of nodes and pods are known. */
export function usualCluster(sizes: ClusterSizes): Omit<Cluster, 'members' | 'compactEveryS'> {
  // One mix for all sizes: the noise of the simulation would let a larger cluster need less.
  const isUsual = sizes.podsPerS === undefined && sizes.eventTtlS === EVENT_TTL_S;
  const mix = isUsual ? USUAL_MIX : usualObjects({ ...sizes, ...MIX_SIZE });
  const kinds = usualObjects(sizes).map((kind, i): ObjectKind => ({
    ...kind,
    at: (nodes, pods) =>
      usualObjects({ ...sizes, nodes, pods, podsPerS: sizes.podsPerS && (sizes.podsPerS * pods) / sizes.pods })[i]!,
  }));
  const { nodes, pods, eventTtlS } = sizes;
  return { nodes, pods, eventTtlS, kinds, mix, sparseBytes: SPARSE_PAGES_BYTES };
}

export function usualObjects({ nodes, pods, podsPerS, eventTtlS }: ClusterSizes): ObjectKind[] {
  const createdPods: Quantity = (read) => podsPerS ?? pods / read(podLifeS);
  const eventsPerS: Quantity = (read) => read(eventsOfPods) * createdPods(read) + read(eventsOfNodes) * nodes;
  return [
    {
      name: 'leases',
      count: (read) => nodes + read(leaders),
      valueBytes: (read) => read(lease),
      // kubelets renew every 10 s, and leaders every 2 s.
      updatesPerS: (read) => nodes / RENEW_LEASE_S + read(leaders) / 2,
      createsPerS: none,
      growsWith: 'nodes',
    },
    {
      name: 'nodes',
      count: () => nodes,
      valueBytes: (read) => read(node),
      updatesPerS: (read) => nodes * read(statusOfNodes),
      createsPerS: none,
      growsWith: 'nodes',
    },
    {
      name: 'pods',
      count: () => pods,
      valueBytes: (read) => read(pod),
      updatesPerS: (read) => pods * read(statusOfPods) + (read(writesOfPods) - 2) * createdPods(read),
      createsPerS: createdPods,
      growsWith: 'pods',
    },
    {
      name: 'events',
      count: (read) => eventsPerS(read) * eventTtlS,
      valueBytes: (read) => read(event),
      updatesPerS: none,
      createsPerS: eventsPerS,
      growsWith: 'pods',
    },
    {
      name: 'secrets and configmaps',
      count: (read) => pods * read(secrets),
      valueBytes: (read) => read(secret),
      updatesPerS: none,
      createsPerS: none,
      growsWith: 'pods',
    },
    {
      name: 'other objects',
      count: (read) => pods * read(others),
      valueBytes: (read) => read(other),
      updatesPerS: (read) => read(writesOfOthers) * createdPods(read),
      createsPerS: none,
      growsWith: 'pods',
    },
  ];
}
