/** How the hosts of an existing cluster compare with their need, and the hosts to move to. */
import { isAtLeast } from '../../../judge/plan/answer.ts';
import type { AnswerRow } from '../../../results/plan-answer.ts';
import type { AnsweredPlan } from '../../../results/plan.ts';
import { joined } from '../phrases.ts';
import { roundedMoney } from './cost.ts';
import { findAction, findRow, isShrinking, omitsLists } from './coverage.ts';
import { isDueNow } from './growth.ts';
import { sizeText } from './host.ts';
import { dueDay, nounOf } from './needs.ts';

/** No host is sized for lists that take too long. */
export function moveText(plan: AnsweredPlan): string | undefined {
  const step = findAction(plan, 'larger-host');
  if (step === undefined || omitsLists(plan)) return undefined;
  const { addedPricePerMonth = 0 } = step;
  const price = addedPricePerMonth >= 1 ? ` (${roundedMoney(addedPricePerMonth, plan)} more per month)` : '';
  const host = plan.host!.next!;
  const choice = joined([`For the hosts, choose ${host.type ?? sizeText(host)}${price}`, gapText(plan)], ': ');
  return `${choice}.`;
}

function listSizeRows(plan: AnsweredPlan): AnswerRow[] {
  return [findRow(plan, 'cpus'), findRow(plan, 'memoryBytes')].filter((row) => row !== undefined);
}

/** How urgent a move is that is due at once. Undefined unless the memory or the vCPUs call for one. */
function gapText(plan: AnsweredPlan): string | undefined {
  const shareOf = ({ has, today }: AnswerRow): number => has! / (today ?? 0);
  const due = listSizeRows(plan).filter((row) => isAtLeast(row.state, 'tight') && isDueNow(plan, dueDay(row)));
  const [worst] = due.sort((a, b) => shareOf(a) - shareOf(b));
  if (worst === undefined) return undefined;
  if (shareOf(worst) >= 1) return 'yours are just enough without growth';
  return `yours have ${Math.floor(100 * shareOf(worst))}% of the needed ${nounOf(worst)}`;
}

/** Assumed: with this many times their need, hosts of half the size would still have as much to spare as they use. */
const SURPLUS_FACTOR = 4;

/** A pass does not show by itself that the user's hosts are far larger than the load needs. */
export function surplusText(plan: AnsweredPlan): string | undefined {
  const rows = listSizeRows(plan);
  const hasSurplus = ({ has, today, atHorizon }: AnswerRow): boolean =>
    has! >= SURPLUS_FACTOR * Math.max(today!, atHorizon!);
  // Without the number of nodes, the need of the control plane is unknown.
  const isSized = plan.host?.isGiven && (!plan.host.isShared || plan.answer.question.nodes !== undefined);
  const isCertain = isSized && plan.answer.state === 'fits' && !plan.answer.unseenMemoryBytes;
  if (!isCertain || rows.length < 2 || isShrinking(plan) || !rows.every(hasSurplus)) return undefined;
  const [cpus, memoryBytes] = rows.map(({ atHorizon }) => atHorizon!);
  return `The hosts have ${sizeText(plan.host!)}, and this load needs only ${sizeText({ cpus: cpus!, memoryBytes: memoryBytes! })}.`;
}
