/** The result for a managed cluster: quota usage, and when the quota fills up. */
import { plannedSize, overallPlanVerdict } from '../../judge/plan/chosen.ts';
import { MANAGED_SERVICES } from '../../judge/plan/managed.ts';
import type { ManagedProvider, Plan } from '../../results/plan.ts';
import { formatBytes, formatMonth, formatPercent } from '../../results/run/index.ts';
import type { AnswerBlock, Fact } from '../blocks.ts';
import { joined } from './parts.ts';
import { horizonText, sizeFigures } from './plan-growth.ts';
import { exceededLimitText } from './plan-limits.ts';

function usedShare(plan: Plan): string {
  return formatPercent(plan.databaseBytes.value / plan.order.sizing.quotaBytes);
}

function fullDate({ forecast, horizon, growthPerMonth }: Plan): string {
  const day = forecast?.full.value;
  if (!day) return growthPerMonth === 0 ? 'Never (no growth)' : 'In 20+ years';
  return day === horizon.from ? 'Now' : formatMonth(day);
}

export function managedDecision(
  plan: Plan,
  provider: ManagedProvider,
): Required<Pick<AnswerBlock, 'verdict' | 'text' | 'figures'>> {
  const { title } = MANAGED_SERVICES[provider];
  const { sizing, assumedSize } = plannedSize(plan).order;
  const quota = `${formatBytes(sizing.quotaBytes)} quota`;
  const sufficient = joined(
    [
      `The ${formatBytes(sizing.quotaBytes)} ${title} quota is sufficient ${horizonText(plan)}${sizing.isMeasured ? '' : ' (estimated, not measured)'}.`,
      assumedSize && `The size of ${assumedSize.kind} is assumed.`,
    ],
    ' ',
  );
  return {
    verdict: overallPlanVerdict(plan),
    text: plan.isQuotaFull
      ? `Shrink the database now: it is at ${usedShare(plan)} of the ${quota}.`
      : (exceededLimitText(plan) ?? sufficient),
    figures: [
      ...sizeFigures(plan),
      {
        label: 'Quota used',
        value: usedShare(plan),
        note: `of ${formatBytes(sizing.quotaBytes)}`,
      },
      { label: 'Quota full', value: fullDate(plan), note: 'etcd then rejects writes' },
    ],
  };
}

export function managedQuotaFact(plan: Plan, provider: ManagedProvider): Fact {
  const { title, quotaBytes, documented } = MANAGED_SERVICES[provider];
  const own = plan.order.sizing.quotaBytes;
  const source =
    own === quotaBytes
      ? `${title} documents ${documented}; --quota overrides it.`
      : `${title} documents ${documented}.`;
  return ['Quota', `${usedShare(plan)} of ${formatBytes(own)} used. ${source}`];
}

/** Deleting objects frees pages inside the file, but does not make the file smaller. */
export function defragmentationText(provider: ManagedProvider): string {
  return `Freed space is reusable after the next compaction. The reported size drops only when ${MANAGED_SERVICES[provider].title} defragments etcd.`;
}
