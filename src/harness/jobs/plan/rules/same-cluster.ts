/** Decides whether a saved plan was made for the cluster that is read now. */
import type { Plan } from '../../../results/plan.ts';

export type ClusterIdentity = NonNullable<Plan['identity']>;

/** A cluster keeps its ID when members are replaced. Metrics show only the members' IDs. False if either side has no IDs. */
export function isOtherCluster(saved: ClusterIdentity | undefined, now: ClusterIdentity | undefined): boolean {
  if (saved === undefined || now === undefined) return false;
  if (saved.clusterId !== undefined && now.clusterId !== undefined) return saved.clusterId !== now.clusterId;
  const areKnown = saved.memberIds.length > 0 && now.memberIds.length > 0;
  return areKnown && !saved.memberIds.some((id) => now.memberIds.includes(id));
}
