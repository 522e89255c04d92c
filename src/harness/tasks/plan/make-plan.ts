/** Computes a plan and adds its messages. */
import { planResult } from '../../assemble/plan.ts';
import { computePlan, type PlanOptions } from '../../capacity/index.ts';
import type { CommandTarget } from '../../results/commands.ts';
import type { Plan } from '../../results/plan.ts';

export function makePlan(options: PlanOptions & { readonly commandTarget?: CommandTarget | undefined }): Plan {
  return planResult(computePlan(options), options.commandTarget);
}
