/** Combines a cluster's typical or measured objects with its workloads. */
import {
  EVENT_TTL_S,
  isWorkloadKind,
  NODE_LEASES,
  resizeCluster,
  typicalCluster,
  type Cluster,
  type Quantity,
} from '../../../rules/estimate/cluster.ts';
import { computeOverhead, type Overhead } from '../../../rules/estimate/needs.ts';

/** Page overhead is always simulated for this many jobs. Otherwise, simulation noise could make more jobs need less space. */
const SIMULATED_JOBS = 200;

export function withJobsMix(cluster: Cluster): Cluster {
  if (cluster.jobs === undefined) return cluster;
  // Rounds the inputs, because floating-point differences between job counts would change the simulation's random draws.
  const rounded =
    (quantity: Quantity): Quantity =>
    (read) =>
      Number(Number(quantity(read).toPrecision(9)).toPrecision(2));
  const mix = resizeCluster(cluster, { jobs: SIMULATED_JOBS })
    .kinds.filter(({ name }) => name !== NODE_LEASES)
    .map((kind) => ({
      ...kind,
      count: rounded(kind.count),
      updatesPerS: rounded(kind.updatesPerS),
      createsPerS: rounded(kind.createsPerS),
    }));
  return { ...cluster, mix };
}

/** Adds a workload to a typical cluster. The workload keeps its own page overhead, so it adds the same amount at any cluster size. */
export function addToTypicalCluster(load: Cluster, size: Pick<Cluster, 'nodes' | 'pods'>): Cluster {
  const typical = { ...load, ...typicalCluster({ ...size, eventTtlS: load.eventTtlS ?? EVENT_TTL_S }) };
  const kinds = withOwnPages({ ...load, kinds: load.kinds.filter(isWorkloadKind) }, computeOverhead(typical)).kinds;
  return { ...typical, leftOut: 'operators', kinds: [...typical.kinds, ...kinds] };
}

/** Simulates the pages of the cluster's workload on its own. `overhead` is that of the rest of the cluster. */
export function withOwnPages(cluster: Cluster, overhead: Overhead): Cluster {
  const { pages, file } = computeOverhead(withJobsMix({ ...cluster, kinds: cluster.kinds.filter(isWorkloadKind) }));
  const pageFactor = (pages.value * file.value) / overhead.file.value;
  return { ...cluster, kinds: cluster.kinds.map((kind) => (isWorkloadKind(kind) ? { ...kind, pageFactor } : kind)) };
}
