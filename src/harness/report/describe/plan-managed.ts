/** The result for a managed cluster: quota usage, and when the quota fills up. */
import { plannedSize } from '../../judge/plan/chosen.ts';
import { MANAGED_SERVICES } from '../../judge/plan/managed.ts';
import type { ManagedProvider, Plan } from '../../results/plan.ts';
import { formatBytes, formatPercent } from '../../results/run/index.ts';
import type { AnswerBlock, Fact } from '../blocks.ts';
import { joined } from './parts.ts';
import { horizonText, sizeFigures } from './plan-growth.ts';
import { forecastMonth, outlookText } from './plan-outlook.ts';

function usedShare(plan: Plan): string {
  return formatPercent(plan.databaseBytes.value / plan.order.sizing.quotaBytes);
}

export function managedDecision(
  plan: Plan,
  provider: ManagedProvider,
): Required<Pick<AnswerBlock, 'verdict' | 'text' | 'figures'>> {
  const { title } = MANAGED_SERVICES[provider];
  const { sizing, assumedSize } = plannedSize(plan).order;
  const fullMonth = forecastMonth(plan, plan.outlook.forecast?.full.value);
  const sufficient = joined(
    [
      `The ${formatBytes(sizing.quotaBytes)} ${title} quota is sufficient ${horizonText(plan)}${sizing.isMeasured ? '' : ' (estimated, not measured)'}.`,
      assumedSize && `The size of ${assumedSize.kind} is assumed.`,
    ],
    ' ',
  );
  return {
    verdict: plan.outlook.verdict,
    text: outlookText(plan) ?? sufficient,
    figures: [
      ...sizeFigures(plan),
      {
        label: sizing.isMeasured ? 'Quota used' : 'Quota used (estimated)',
        value: usedShare(plan),
        note: `of ${formatBytes(sizing.quotaBytes)}`,
      },
      ...(fullMonth ? [{ label: 'Quota full', value: fullMonth, note: 'etcd then rejects writes' }] : []),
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
  return [
    'Quota',
    `${usedShare(plan)} of ${formatBytes(own)} used${plan.order.sizing.isMeasured ? '' : ' (estimated)'}. ${source}`,
  ];
}
