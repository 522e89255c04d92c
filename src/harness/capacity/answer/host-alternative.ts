/** Finds a smaller database that would let the user keep hosts that the plan replaces. */
import type { Action } from '../../judge/plan/answer.ts';
import type { Answer } from '../../results/plan-answer.ts';
import { type Cluster, scaleAll } from '../estimate/cluster.ts';
import { withoutSlack } from '../estimate/file-parts.ts';
import { RUN_RETENTIONS_S } from '../estimate/job-objects.ts';
import { computeParts, type PlanParts } from '../parts.ts';
import type { PlanOptions } from '../workload-plan.ts';
import { listActions } from './actions.ts';
import { fitWithSettings, isLacking } from './row.ts';
import { readRows, type Rows } from './rows.ts';

/** Neither change is a step: one loses the history of runs, and the other depends on what the unexplained data is. */
export function findHostAlternative(
  parts: PlanParts,
  rows: Rows,
  actions: readonly Action[],
): Answer['hostAlternative'] {
  if (!actions.some(({ id }) => id === 'larger-host')) return undefined;
  if (mayFitDefragmented(parts, rows)) return { id: 'free-unexplained' };
  const keptS = listShorterRetentions(parts).find((each) =>
    needsNoOtherSteps({ ...parts.options, keptS: each }, actions),
  );
  return keptS === undefined ? undefined : { id: 'prune-runs', keptS };
}

/** Longest first. The retention that a step sets is among them, because taking that step sooner can be enough. */
function listShorterRetentions({ workloads }: PlanParts): number[] {
  const longestS = (stage: 'cluster' | 'stored'): number =>
    Math.max(...workloads.map(({ planned }) => planned[stage].jobs?.keptS ?? 0));
  return RUN_RETENTIONS_S.filter((keptS) => keptS < longestS('cluster') && keptS <= longestS('stored'));
}

function mayFitDefragmented({ hardware: { axes } }: PlanParts, { host }: Rows): boolean {
  const withoutUnexplained = (cluster: Cluster): Cluster =>
    cluster.unexplained?.bytes ? { ...withoutSlack(cluster), unexplained: undefined } : cluster;
  const uses = axes.withoutSteps((cluster) => scaleAll(withoutUnexplained(cluster), axes.horizon));
  return fitWithSettings([...host!.size, ...host!.disk].filter(isLacking), uses);
}

/** Whether the plan for `options` keeps the hosts, deletes nothing more, and needs a lower snapshot count only if `actions` has it too. */
function needsNoOtherSteps(options: PlanOptions, actions: readonly Action[]): boolean {
  const parts = computeParts(options);
  const lowersSnapshotCount = actions.some(({ id }) => id === 'snapshot-count');
  return listActions(parts, readRows(parts)).every((action) => {
    if (action.id === 'free-space') return action.remedy.savesBytes === 0;
    return action.id === 'snapshot-count' ? lowersSnapshotCount : action.id !== 'larger-host';
  });
}
