/** The requirements that `probe --plan` checks a volume against. */
import { plannedSize } from '../judge/plan/chosen.ts';
import { diskNeed } from '../judge/plan/index.ts';
import type { PlannedNeeds } from '../results/run/index.ts';
import type { Plan } from '../results/plan.ts';

/** The load and the minimum at the horizon. Plans from earlier releases have no minimum, so it is computed from their load. */
export function plannedNeeds(plan: Plan): PlannedNeeds {
  const { order, pods, ...today } = plannedSize(plan);
  const growth = (1 + plan.growthPerMonth) ** plan.horizon.months;
  const load = {
    writesPerS: growth * today.writesPerS.value,
    walBytesPerS: growth * today.walBytesPerS.value,
    databaseBytes: order.databaseBytes.value,
  };
  const burstFactor = load.writesPerS > 0 ? order.burstWritesPerS / load.writesPerS : 1;
  const { sizeBytes, iops, mibPerS } =
    order.minimum ?? diskNeed({ ...load, burstFactor, pods, sizing: order.sizing }).minimum;
  return {
    ...load,
    burstWritesPerS: order.burstWritesPerS,
    burstWalBytesPerS: order.burstBytesPerS / 2,
    minimum: { sizeBytes, iops, mibPerS },
  };
}
