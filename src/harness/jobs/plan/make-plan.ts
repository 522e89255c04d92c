/** Computes a plan and adds its messages and its cost. */
import { definedOf } from '../../../common/base/defined.ts';
import { orderCost } from './report/cost.ts';
import { planResult } from './rules/answer.result.ts';
import { computePlan } from './solve/compute.ts';
import type { PlanOptions } from './solve/subject.ts';
import type { Setups } from './solve/solve.ts';
import type { CommandTarget } from '../../results/commands.ts';
import type { Version2Plan } from '../../results/plan.ts';

interface MadePlan {
  readonly plan: Version2Plan;
  /** What a comparison of the plan's disks is computed from. */
  readonly setups: Setups;
}

export function makePlan(options: PlanOptions & { readonly commandTarget?: CommandTarget | undefined }): MadePlan {
  const { plan, solution } = computePlan(options);
  const result = planResult(plan, options.commandTarget);
  return { plan: { ...result, ...definedOf({ cost: orderCost(result) }) }, setups: solution };
}
