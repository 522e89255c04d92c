/** The hosts that a plan moves an existing cluster to. */
import { formatMonth } from '../../../format/figures.ts';
import type { AnsweredPlan } from '../../../results/plan.ts';
import { joined } from '../phrases.ts';
import { hostText, roundedMoney } from './cost.ts';
import { findAction, omitsLists } from './coverage.ts';
import { sizeText } from './host.ts';

/** No host is sized for lists that take too long. */
export function moveText(plan: AnsweredPlan): string | undefined {
  const step = findAction(plan, 'larger-host');
  if (step === undefined || omitsLists(plan)) return undefined;
  const { addedPricePerMonth = 0 } = step;
  const price = addedPricePerMonth >= 1 ? ` (${roundedMoney(addedPricePerMonth, plan)} more per month)` : '';
  const host = plan.host!.next!;
  return joined([`For the hosts, choose ${host.type ?? sizeText(host)}${price}.`, interimMoveText(plan)], ' ');
}

/** The smaller hosts that last for most of the horizon. */
function interimMoveText(plan: AnsweredPlan): string | undefined {
  const { interimHost } = plan.answer;
  if (interimHost === undefined) return undefined;
  const added = interimHost.addedPricePerMonth;
  const price = added !== undefined ? ` (${roundedMoney(added, plan)} more)` : '';
  return `Alternatively, ${hostText(interimHost)}${price} lasts until ${formatMonth(interimHost.lastsUntil)}.`;
}
