/** Renders the summary of a new plan, without loading the reports of other results. */
import type { AnsweredPlan } from '../results/plan.ts';
import { blocksForFormat } from './blocks.ts';
import { describePlanSummary } from './describe/plan/plan.ts';
import { type TextOptions, toText } from './formats/text.ts';

/** Renders the summary of a new plan, which needs none of the replaced fields. */
export function renderPlanSummary(plan: AnsweredPlan, options: Partial<TextOptions>): string {
  return toText(blocksForFormat('text', describePlanSummary(plan)), { ...options, summary: true });
}
