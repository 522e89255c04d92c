/** Finds a smaller database that would let the user keep hosts that the plan replaces. */
import type { Action } from '../../judge/plan/answer.ts';
import { readState } from '../../judge/plan/gauges.ts';
import type { Answer } from '../../results/plan-answer.ts';
import { type Cluster, scaleAll } from '../estimate/cluster.ts';
import { withoutSlack } from '../estimate/file-parts.ts';
import { PRUNED_AFTER_S, withRunsKeptFor } from '../estimate/job-objects.ts';
import type { PlanParts } from '../parts.ts';
import type { HostRows } from './host-rows.ts';

/** Assumed: the times for which users keep finished runs, longest first. */
const RUN_RETENTIONS_S = [24 * 3600, 6 * 3600, 3600, 900, PRUNED_AFTER_S];

/** Neither change is a step: one loses the history of runs, and the other depends on what the unexplained data is. */
export function findHostAlternative(
  { hardware: { axes } }: PlanParts,
  host: HostRows | undefined,
  actions: readonly Action[],
): Answer['hostAlternative'] {
  const move = actions.find((action) => action.id === 'larger-host');
  if (move === undefined) return undefined;
  const gauges = [...host!.size, ...host!.disk]
    .filter(({ resource }) => move.lacks.includes(resource))
    .map(({ gauge, tunedGauge = gauge }) => (move.replacesSnapshotCount ? gauge! : tunedGauge!));
  const fitsWith = (change: (cluster: Cluster) => Cluster): boolean =>
    readState(
      gauges,
      axes.withoutSteps((cluster) => scaleAll(change(cluster), axes.horizon)),
    ) === 'fits';
  if (fitsWith(withoutUnexplained)) return { id: 'free-unexplained' };
  const keptS = RUN_RETENTIONS_S.find((seconds) => fitsWith((cluster) => withRunsKeptFor(cluster, seconds)));
  return keptS === undefined ? undefined : { id: 'prune-runs', keptS };
}

function withoutUnexplained(cluster: Cluster): Cluster {
  return cluster.unexplained?.bytes ? { ...withoutSlack(cluster), unexplained: undefined } : cluster;
}
