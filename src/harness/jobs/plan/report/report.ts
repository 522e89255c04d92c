/** The report of a capacity plan: its summary, one chart, and the details. */
import type { StoredPlan } from '../../../results/plan.ts';
import { type Blocks, chart } from '../../../report/blocks.ts';
import { monthsChart } from './charts/growth.ts';
import type { ReportOptions } from '../../../report/options.ts';
import { withTestedQuota } from '../../../report/parts/planned.ts';
import { planDetails } from './details.ts';
import { namedDisksChart } from './disks.ts';
import { describePlanWithoutOrder, earlierSummary } from './earlier.ts';
import { asksWhichDisk, hasAnswer } from '../../../report/parts/stored-plan.ts';
import { describePlanSummary } from './summary.ts';

export function describePlan(plan: StoredPlan, { summary = false }: ReportOptions): Blocks {
  if (plan.schemaVersion === 2 || hasAnswer(plan)) return [describePlanSummary(plan), !summary && belowSummary(plan)];
  if (!Object.hasOwn(plan, 'order')) return describePlanWithoutOrder(plan);
  // An earlier release could advise a quota below the one that its run had.
  const earlier = withTestedQuota(plan, []);
  return [earlierSummary(earlier), !summary && belowSummary(earlier)];
}

function belowSummary(plan: StoredPlan): Blocks {
  const growth = plan.horizon.months > 0 && chart('months-chart', () => monthsChart(plan));
  return [asksWhichDisk(plan) ? namedDisksChart(plan) : growth, planDetails(plan)];
}
