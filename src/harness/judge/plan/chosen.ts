/** Accessors for a plan's target size, its recommended disk, and the user's current volume. */
import { chooseBestDisks, planVerdict } from './choice.ts';
import type { ClusterNeeds, DiskOption, Outlook, Plan as StoredPlan } from '../../results/plan.ts';
import type { ComputedNeeds } from './computed.ts';
import { worstVerdict } from '../../results/run/check.ts';

type Needs = ClusterNeeds | ComputedNeeds;
type PlanWithOrder = Needs & Pick<StoredPlan, 'managed'> & { readonly target?: Needs | undefined };
type DiskOptionIn<Plan extends PlanWithOrder> = Plan['disks'][number];

/** The estimates for the planned cluster, which is the --what-if size if one was given. */
export function plannedSize(plan: ClusterNeeds & { readonly target?: ClusterNeeds | undefined }): ClusterNeeds {
  return plan.target ?? plan;
}

export function recommendedDisk<Plan extends PlanWithOrder>(plan: Plan): DiskOptionIn<Plan> | undefined {
  const { disks, order } = plan.target ?? plan;
  // Volumes that differ only in size share a name. An earlier release may have chosen by another rule, hence the fallback.
  const offers: readonly DiskOptionIn<Plan>[] = disks;
  const named = offers.filter(({ name }) => name === order.disk);
  return chooseBestDisks(named)[0] ?? named[0];
}

export function currentVolume<Plan extends PlanWithOrder>(plan: Plan): DiskOptionIn<Plan> | undefined {
  const { disks, order } = plan.target ?? plan;
  return order.present && disks[0];
}

export function overallPlanVerdict(plan: PlanWithOrder, outlook: Pick<Outlook, 'verdict'>): DiskOption['verdict'] {
  return plan.managed ? outlook.verdict : worstVerdict([outlook.verdict, planDiskVerdict(plan)]);
}

export function planDiskVerdict(plan: PlanWithOrder): DiskOption['verdict'] {
  return planVerdict(currentVolume(plan) ?? recommendedDisk(plan), (plan.target ?? plan).disks);
}

/** The longest fsync of the disk that the plan's timeouts are for. */
export function longestPlannedSyncMs(plan: PlanWithOrder): number {
  const { disks } = plan.target ?? plan;
  return (
    (currentVolume(plan) ?? recommendedDisk(plan) ?? (disks.length === 1 ? disks[0] : undefined))?.longestSyncMs ?? 0
  );
}
