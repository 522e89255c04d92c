/** Finds the parts of a stored plan that several pages show. */
import { currentVolume, plannedSize, recommendedDisk } from '../../rules/planning/chosen.ts';
import type { AnswerAction, AnswerResource, AnswerRow, HostChoice } from '../../results/plan-answer.ts';
import type { AnsweredPlan, DiskComparison, DiskOption, Plan } from '../../results/plan.ts';

export { currentVolume, ownVerdict, plannedSize, recommendedDisk, shownDisk } from '../../rules/planning/chosen.ts';

export function hasAnswer<Of extends Plan>(plan: Of): plan is Of & AnsweredPlan {
  return plan.answer !== undefined;
}

export function findRow({ answer }: Plan, resource: AnswerResource): AnswerRow | undefined {
  return answer?.rows.find((row) => row.resource === resource);
}

export function findAction({ answer }: Plan, id: string): AnswerAction | undefined {
  return answer?.actions.find((action) => action.id === id);
}

export function isLacking({ state }: Pick<AnswerRow, 'state'>): boolean {
  return state === 'tight' || state === 'short';
}

/** Whether the plan chooses both the hosts and the volumes. */
export function isOrder(plan: Plan): boolean {
  return findRow(plan, 'memoryBytes')?.basis === 'recommended';
}

/** Whether the plan is an order that also starts with its settings, rather than one for a cluster that has a quota. */
export function isNewCluster(plan: Plan): boolean {
  return isOrder(plan) && findRow(plan, 'quotaBytes')?.basis === 'recommended';
}

export type ComparingPlan<Of extends Plan = Plan> = Of & { readonly diskComparison: DiskComparison };

/** Whether the plan's question is which of several named disks to use. */
export function asksWhichDisk<Of extends Plan>(plan: Of): plan is ComparingPlan<Of> {
  return plan.diskComparison !== undefined;
}

export function grows({ growthPerMonth, growthBytesPerMonth = 0, horizon, byMonth }: Plan): boolean {
  return horizon.months > 0 && (growthPerMonth + growthBytesPerMonth > 0 || byMonth.at(-1)!.bytes > byMonth[0]!.bytes);
}

/** Undefined unless the plan orders the hosts. */
export function orderedHost(plan: AnsweredPlan): HostChoice | undefined {
  if (!isOrder(plan) || findAction(plan, 'no-host')) return undefined;
  const price = plannedSize(plan).order.machine?.instance?.pricePerMonth;
  return plan.answer.sharedHost ?? { ...plan.host!, ...(typeof price === 'number' && { pricePerMonth: price }) };
}

/** The volume that the plan chose, if the user has none. */
export function orderedVolume(plan: AnsweredPlan): DiskOption | undefined {
  const isChosen = isOrder(plan) || findRow(plan, 'sizeBytes')?.basis === 'recommended';
  return isChosen && !findAction(plan, 'no-host') ? (recommendedDisk(plan) ?? currentVolume(plan)) : undefined;
}
