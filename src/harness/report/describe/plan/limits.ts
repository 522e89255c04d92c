/** Presents the step to take at one of a stored plan's `limits`, for the CSV. */
import type { NextStep } from '../../../results/plan-limits.ts';
import type { Plan } from '../../../results/plan.ts';
import { formatBytes, formatCount } from '../../../format/figures.ts';
import { listText } from '../../../wording/wording.ts';
import { formatMoney } from './cost.ts';
import { formatResource } from './volume.ts';

/** The new values of a step, such as `4,000 IOPS`. */
function listChanges(plan: Plan, { sizeBytes, iops, mibPerS, cpus, memoryBytes }: NextStep): string[] {
  return [
    sizeBytes && formatBytes(sizeBytes),
    iops && `${formatCount(iops)} IOPS`,
    mibPerS && formatResource(plan, 'mibPerS', mibPerS),
    cpus && `${cpus} vCPUs`,
    memoryBytes && `${formatBytes(memoryBytes)} of memory`,
  ].filter((change) => typeof change === 'string');
}

/** An instruction that starts in lower case. */
export function stepText(plan: Plan, step: NextStep): string {
  const changes = listText(listChanges(plan, step));
  const action = {
    'upgrade-volume': `upgrade to ${changes}${step.instance ? `, on ${step.instance} instances` : ''}`,
    'replace-disk': 'use a faster disk',
    measure: 'measure it: etcdmark probe DIRECTORY --find-knee',
    'larger-instance': `move to ${step.instance ?? changes}`,
    'raise-quota': `${changes && `resize the volume to ${changes}, then `}raise the quota to ${formatBytes(step.quotaBytes ?? 0)}`,
    'take-steps': 'take the plan’s steps',
    shrink: 'store less, or split the cluster',
  }[step.id];
  const { addedPricePerMonth: price } = step;
  if (price === null) return action;
  return `${action} (${price === 0 ? 'free' : `+${formatMoney(Math.ceil(price), plan, 0)}/month`})`;
}
