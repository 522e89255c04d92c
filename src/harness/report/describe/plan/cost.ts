/** The monthly cost of a plan. */
import { recommendedDisk, plannedSize } from '../../../judge/plan/chosen.ts';
import type { Plan } from '../../../results/plan.ts';
import { pluralize } from '../../../results/run/index.ts';
import type { Fact, Figure } from '../../blocks.ts';
import { joined } from '../parts.ts';

export function formatMoney(amount: number | null, { prices: { currency } }: Plan, decimals = 2): string {
  if (amount === null) return 'unknown';
  const digits = amount.toLocaleString('en', { minimumFractionDigits: decimals, maximumFractionDigits: decimals });
  return currency === 'USD' ? `$${digits}` : `${digits} ${currency}`;
}

/** Null if unknown. Only a recommended instance has a price. */
export function monthlyCosts(plan: Plan): Record<'storage' | 'instances', number | null> {
  const instance = plan.host?.isGiven ? undefined : plannedSize(plan).order.machine?.instance;
  return { storage: recommendedDisk(plan)?.pricePerMonth ?? null, instances: instance?.pricePerMonth ?? null };
}

/** The cost of all members, or only the storage cost if the instance price is unknown. */
export function costFigure(plan: Plan): Figure {
  const { storage, instances } = monthlyCosts(plan);
  if (storage === null || instances === null) {
    const note = storage === null ? '' : `per month for ${pluralize(plan.members, 'volume')}, instances not included`;
    return { label: 'Storage cost', value: formatMoney(storage, plan), note };
  }
  // The rounded parts add up to the rounded total.
  const [total, forStorage] = [Math.round(instances + storage), Math.round(storage)];
  return {
    label: 'Monthly cost',
    value: formatMoney(total, plan, 0),
    note: `${formatMoney(total - forStorage, plan, 0)} for instances, ${formatMoney(forStorage, plan, 0)} for storage`,
  };
}

export function costFact(plan: Plan): Fact {
  const { value, note } = costFigure(plan);
  const hasInstances = monthlyCosts(plan).instances !== null;
  if (note === '') return ['Cost', undefined];
  return hasInstances ? ['Cost', `${value} per month: ${note}`] : ['Storage', `${value} ${note}`];
}

export function pricesText(plan: Plan): string | undefined {
  const { prices, members } = plan;
  if (plannedSize(plan).disks.every(({ pricePerMonth }) => pricePerMonth === null)) return undefined;
  const list = joined([prices.region, prices.asOf], ', ');
  return `Prices are per month for ${pluralize(members, 'member')}${list && ` (${list})`}, excluding backups and cross-zone traffic.`;
}
