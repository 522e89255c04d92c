/** Reads the inputs for sizing from a stored plan or run. */
import { definedOf } from '../../common/base/defined.ts';
import { capacityFacts } from '../measure/capacity/sources/from-run.ts';
import type { Run, Facts, PlannedNeeds } from '../results/run/index.ts';
import { sizingWithoutWorkload } from '../rules/capacity.ts';
import { keptSizing, plannedSize } from '../rules/planning/chosen.ts';
import { diskNeed } from '../rules/planning/need.ts';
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
    ...definedOf({ revocationsPerS: order.revocationsPerS, burstRevocationsPerS: order.burstRevocationsPerS }),
    minimum: { sizeBytes: keptSizing(plan)?.minVolumeBytes ?? sizeBytes, iops, mibPerS },
  };
}

/** Computes the sizing for a run that has none, such as a partial one. */
export function missingSizing(run: Run): Facts {
  const { facts = {} } = run;
  if (facts.sizing !== undefined) return {};
  const stored = sizingWithoutWorkload({ run, facts });
  if (facts.objects === undefined) return { sizing: stored };
  const { sizing } = capacityFacts(run, facts.objects, facts.plannedQuotaBytes === undefined ? undefined : stored);
  return { sizing };
}
