/** Which offer of a plan is the one to take, and which is the user's own. */
import { bestOf } from '../judge/plan/index.ts';
import type { ClusterNeeds, Offer } from './document.ts';

type Ordered = ClusterNeeds & { readonly target?: ClusterNeeds | undefined };

export function chosenIn(plan: Ordered): Offer | undefined {
  const { disks, order } = plan.target ?? plan;
  // Volumes that differ only in size have one name. An earlier release can have chosen by another rule.
  const named = disks.filter(({ name }) => name === order.disk);
  return bestOf(named)[0] ?? named[0];
}

export function presentIn(plan: Ordered): Offer | undefined {
  const { disks, order } = plan.target ?? plan;
  return order.present && disks[0];
}
