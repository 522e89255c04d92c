/** Computes a plan and adds its messages. */
import { planResult } from '../assemble/plan.ts';
import { computePlan, type PlanOptions } from '../capacity/index.ts';
import type { Plan } from '../results/plan.ts';

export function makePlan(options: PlanOptions): Plan {
  return planResult(computePlan(options));
}
