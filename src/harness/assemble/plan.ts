/** Builds the stored plan by adding messages to the computed rulings and remedies. */
import type { ComputedPlan, JudgedOffer } from '../judge/plan/computed.ts';
import type { Offer, Plan } from '../results/plan.ts';
import { fitText } from '../wording/disk-models.ts';
import { remedyText } from '../wording/remedies.ts';

export function planResult({ target, ...plan }: ComputedPlan): Plan {
  const { carries } = plan;
  const because = carries.limit === 'disk' && { because: [fitText((target ?? plan).disks[0]!.ruling)] };
  return {
    ...plan,
    disks: plan.disks.map(wordedOffer),
    carries: { ...carries, nodes: { ...carries.nodes, ...because }, pods: { ...carries.pods, ...because } },
    remedies: plan.remedies.map((one) => ({
      id: one.id,
      text: remedyText(one, undefined),
      savesBytes: one.savesBytes,
    })),
    ...(target && { target: { ...target, disks: target.disks.map(wordedOffer) } }),
  };
}

function wordedOffer({ ruling, ...offer }: JudgedOffer): Offer {
  return { ...offer, reason: ruling.id, text: fitText(ruling) };
}
