/** Accessors for a plan's target size, its recommended disk, and the user's current volume. */
import { bestOf, planVerdict } from './choice.ts';
import type { ClusterNeeds, Offer, Plan as StoredPlan } from '../../results/plan.ts';
import type { ComputedNeeds } from './computed.ts';

type Needs = ClusterNeeds | ComputedNeeds;
type Ordered = Needs & Pick<StoredPlan, 'isQuotaFull' | 'managed' | 'beyond'> & { readonly target?: Needs | undefined };
type OfferOf<Plan extends Ordered> = Plan['disks'][number];

/** The estimates for the planned cluster, which is the --what-if size if one was given. */
export function plannedSize(plan: ClusterNeeds & { readonly target?: ClusterNeeds | undefined }): ClusterNeeds {
  return plan.target ?? plan;
}

export function chosenIn<Plan extends Ordered>(plan: Plan): OfferOf<Plan> | undefined {
  const { disks, order } = plan.target ?? plan;
  // Volumes that differ only in size share a name. An earlier release may have chosen by another rule, hence the fallback.
  const offers: readonly OfferOf<Plan>[] = disks;
  const named = offers.filter(({ name }) => name === order.disk);
  return bestOf(named)[0] ?? named[0];
}

export function presentIn<Plan extends Ordered>(plan: Plan): OfferOf<Plan> | undefined {
  const { disks, order } = plan.target ?? plan;
  return order.present && disks[0];
}

export function verdictOf(plan: Ordered): Offer['verdict'] {
  if (plan.isQuotaFull) return 'fail';
  if (plan.managed === undefined) return diskVerdictOf(plan);
  return (plan.beyond ?? (plan.target ?? plan).order.restsOnSizes) ? 'inconclusive' : 'pass';
}

export function diskVerdictOf(plan: Ordered): Offer['verdict'] {
  return planVerdict(presentIn(plan) ?? chosenIn(plan), (plan.target ?? plan).disks);
}
