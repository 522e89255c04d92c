/** The monthly cost of a plan. */
import { groupDigits } from '../../../../common/base/digits.ts';
import { recommendedDisk, plannedSize } from '../../../judge/plan/chosen.ts';
import type { HostChoice } from '../../../results/plan-answer.ts';
import type { AnsweredPlan, Plan } from '../../../results/plan.ts';
import { pluralize } from '../../../format/figures.ts';
import { joined } from '../phrases.ts';
import { sizeText } from './host.ts';

export function formatMoney(amount: number | null, { prices: { currency } }: Plan, decimals = 2): string {
  if (amount === null) return 'unknown';
  const digits = groupDigits(amount.toFixed(decimals));
  return currency === 'USD' ? `$${digits}` : `${digits} ${currency}`;
}

export function roundedMoney(amount: number, plan: Plan): string {
  return formatMoney(Math.round(amount), plan, 0);
}

/** `m7i.large`, or `a host of 2 vCPUs and 8 GiB` */
export function hostText(host: HostChoice): string {
  return host.type ?? `a host of ${sizeText(host)}`;
}

/** `3 × m7i.large`, or `3 hosts of 2 vCPUs and 8 GiB` */
export function hostsText({ members }: Plan, host: HostChoice): string {
  return host.type ? `${members} × ${host.type}` : `${pluralize(members, 'host')} of ${sizeText(host)}`;
}

/** Null if unknown. Only a recommended instance has a price. */
export function monthlyCosts(plan: Plan): Record<'storage' | 'instances', number | null> {
  const instance = plan.host?.isGiven ? undefined : plannedSize(plan).order.machine?.instance;
  return { storage: recommendedDisk(plan)?.pricePerMonth ?? null, instances: instance?.pricePerMonth ?? null };
}

/** The host that a plan orders: one for the whole control plane, or else one for etcd alone. */
export function orderedHost({ answer, host }: AnsweredPlan): HostChoice {
  return answer.sharedHost ?? host!;
}

/** The price of the ordered hosts and volumes. Null if either is unknown. */
export function orderPricePerMonth(plan: AnsweredPlan): number | null {
  const { storage, instances } = monthlyCosts(plan);
  const { sharedHost } = plan.answer;
  const hosts = sharedHost ? (sharedHost.pricePerMonth ?? null) : instances;
  return storage === null || hosts === null ? null : storage + hosts;
}

/** The price of other hosts with the ordered volumes, in parentheses. Empty if it is unknown. */
export function totalText(plan: Plan, hosts: number | null | undefined): string {
  const { storage } = monthlyCosts(plan);
  return typeof hosts === 'number' && storage !== null ? ` (${roundedMoney(hosts + storage, plan)})` : '';
}

export function pricesText(plan: Plan): string | undefined {
  const { prices, members } = plan;
  if (plannedSize(plan).disks.every(({ pricePerMonth }) => pricePerMonth === null)) return undefined;
  const list = joined([prices.region, prices.asOf], ', ');
  return `Prices are per month for ${pluralize(members, 'member')}${list && ` (${list})`}, excluding backups and cross-zone traffic.`;
}
