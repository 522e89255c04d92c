/** Combines a cluster's typical or measured objects with its workloads. */
import { EVENT_TTL_S, isLoad, NODE_LEASES, resized, usualCluster, type Cluster, type Quantity } from './cluster.ts';
import { overheadOf } from './needs.ts';

/** Page overhead is always simulated for this many jobs. Otherwise, simulation noise could make more jobs need less space. */
const SIMULATED_JOBS = 200;

export function withJobsMix(cluster: Cluster): Cluster {
  if (cluster.jobs === undefined) return cluster;
  // Rounds the inputs, because floating-point differences between job counts would change the simulation's random draws.
  const rounded =
    (quantity: Quantity): Quantity =>
    (read) =>
      Number(Number(quantity(read).toPrecision(9)).toPrecision(2));
  const mix = resized(cluster, { jobs: SIMULATED_JOBS })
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
export function onUsualCluster(load: Cluster, size: Pick<Cluster, 'nodes' | 'pods'>): Cluster {
  const usual = { ...load, ...usualCluster({ ...size, eventTtlS: load.eventTtlS ?? EVENT_TTL_S }) };
  const kinds = load.kinds.filter(isLoad);
  const { pages, file } = overheadOf(withJobsMix({ ...load, kinds }));
  const pageFactor = (pages.value * file.value) / overheadOf(usual).file.value;
  return { ...usual, leftOut: 'operators', kinds: [...usual.kinds, ...kinds.map((kind) => ({ ...kind, pageFactor }))] };
}
