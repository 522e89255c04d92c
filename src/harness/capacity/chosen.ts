/** Which size a plan is for, which of its offers is the one to take, and which is the user's own. */
import { bestOf, planVerdict } from '../judge/plan/index.ts';
import type { ClusterNeeds, Offer } from './document.ts';

type Ordered = ClusterNeeds & { readonly target?: ClusterNeeds | undefined };

/** The figures of the cluster that the plan is for: with --what-if, those of the later size. */
export function plannedSize(plan: Ordered): ClusterNeeds {
  return plan.target ?? plan;
}

export function chosenIn(plan: Ordered): Offer | undefined {
  const { disks, order } = plannedSize(plan);
  // Volumes that differ only in size have one name. An earlier release can have chosen by another rule.
  const named = disks.filter(({ name }) => name === order.disk);
  return bestOf(named)[0] ?? named[0];
}

export function presentIn(plan: Ordered): Offer | undefined {
  const { disks, order } = plannedSize(plan);
  return order.present && disks[0];
}

export function verdictOf(plan: Ordered): Offer['verdict'] {
  return planVerdict(presentIn(plan) ?? chosenIn(plan), plannedSize(plan).disks);
}
