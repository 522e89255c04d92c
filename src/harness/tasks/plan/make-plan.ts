/** Computes a plan and adds its messages. */
import { planResult, toReleasedRemedy } from '../../assemble/plan.ts';
import { computePlan, type PlanOptions, withReleasedFields } from '../../capacity/index.ts';
import type { CommandTarget } from '../../results/commands.ts';
import type { AnsweredPlan, Plan, StoredPlan } from '../../results/plan.ts';

export interface MadePlan {
  readonly plan: AnsweredPlan;
  /** Adds the replaced fields to `plan`, or to a copy with more warnings or labels. A summary does not need them. */
  readonly complete: (plan: Plan) => StoredPlan;
}

export function makePlan(options: PlanOptions & { readonly commandTarget?: CommandTarget | undefined }): MadePlan {
  const { plan, parts } = computePlan(options);
  return {
    plan: planResult(plan, options.commandTarget),
    complete: (current) => withReleasedFields(current, parts, toReleasedRemedy),
  };
}
