/** Computes a plan and adds its messages. */
import { planResult, toReleasedRemedy } from '../../assemble/plan.ts';
import { computePlan, type PlanOptions, withReleasedFields } from '../../capacity/index.ts';
import type { Hardware } from '../../capacity/limits/hardware.ts';
import type { CommandTarget } from '../../results/commands.ts';
import type { AnsweredPlan, Plan, StoredPlan } from '../../results/plan.ts';

export interface MadePlan {
  readonly plan: AnsweredPlan;
  /** What a comparison of the plan's disks is computed from. */
  readonly hardware: Hardware;
  /** Adds the replaced fields to `plan`, or to a copy with more warnings or labels. A summary does not need them. */
  readonly complete: (plan: Plan) => StoredPlan;
}

export function makePlan(options: PlanOptions & { readonly commandTarget?: CommandTarget | undefined }): MadePlan {
  const { plan, parts } = computePlan(options);
  return {
    plan: planResult(plan, options.commandTarget),
    hardware: parts.hardware,
    complete: (current) => withReleasedFields(current, parts, toReleasedRemedy),
  };
}
