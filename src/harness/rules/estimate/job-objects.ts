/** The objects that CI jobs leave in a cluster. */
import type { Cluster, ObjectKind } from './cluster.ts';

/** Source: the shortest retention in the manual of Tekton's pruner. */
export const PRUNED_AFTER_S = 300;
/** Assumed: the times for which users keep finished runs, longest first. */
export const RUN_RETENTIONS_S = [24 * 3600, 6 * 3600, 3600, 900, PRUNED_AFTER_S];

export function hasAssumedSizes({ jobs }: Cluster): boolean {
  return jobs?.parts.some(({ sizeSpread }) => sizeSpread !== undefined) ?? false;
}

export function hasPipelines(cluster: Cluster): boolean {
  return hasAssumedSizes(cluster) || Boolean(cluster.jobs?.keptS);
}

/** The cluster if it keeps finished runs for at most `keptS`. */
export function withRunsKeptFor(cluster: Cluster, keptS: number): Cluster {
  const { jobs } = cluster;
  const share = Math.min(1, keptS / (jobs?.keptS ?? 0));
  const kinds = cluster.kinds.map((kind): ObjectKind =>
    kind.isFinished ? { ...kind, count: (read) => share * kind.count(read) } : kind,
  );
  return { ...cluster, kinds, jobs: jobs && { ...jobs, keptS: Math.min(keptS, jobs.keptS ?? 0) } };
}
