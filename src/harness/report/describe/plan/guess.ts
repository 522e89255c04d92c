/** Says what a plan's answer would be without the default that decides it. */
import { formatSeconds } from '../../../format/figures.ts';
import type { AnswerResource, Guess } from '../../../results/plan-answer.ts';
import type { AnsweredPlan } from '../../../results/plan.ts';
import { listText } from '../../../wording/wording.ts';
import { hostsText, hostText, orderedHost, roundedMoney } from './cost.ts';
import { isOrder } from './coverage.ts';
import { horizonText } from './growth.ts';
import { nounOf } from './needs.ts';
import { isOrderInHeadline } from './order.ts';
import { joinClauses } from './problems.ts';

/** The headline has the result if it names the hosts to order or other hosts to move to, if everything fits, or if the reader has time to check the jobs. */
export function isGuessInHeadline(plan: AnsweredPlan): boolean {
  const { guess, rows } = plan.answer;
  if (guess === undefined) return false;
  const isUrgent = rows.some(({ state }) => state === 'short');
  if (!isOrder(plan))
    return guess.open.length === 0 || (guess.input === 'job-duration' && !isUrgent) || changesMove(plan, guess);
  const isCovered = guess.input === 'growth' && isOrderedHost(plan, guess.host!);
  return isOrderInHeadline(plan) && !isCovered && guess.open.every(({ state }) => state === 'unknown');
}

function changesMove({ host }: AnsweredPlan, guess: Guess): boolean {
  if (host?.next === undefined || guess.host === undefined) return false;
  return hostText(guess.host) !== hostText(host.next);
}

function isOrderedHost(plan: AnsweredPlan, host: NonNullable<Guess['host']>): boolean {
  return hostText(host) === hostText(orderedHost(plan));
}

export function guessText(plan: AnsweredPlan): string | undefined {
  const { guess } = plan.answer;
  if (guess === undefined) return undefined;
  if (guess.input === 'growth') return `Without growth, ${outcomeText(plan, guess, '')}.`;
  return `With ${formatSeconds(guess.tried)} jobs, ${outcomeText(plan, guess, ` ${horizonText(plan)}`)}.`;
}

function outcomeText(plan: AnsweredPlan, guess: Guess, until: string): string {
  const { open } = guess;
  // No host is sized for lists that take too long.
  const isSized = !open.some(({ resource, state }) => resource === 'listS' && state === 'short');
  const clauses = [findingText(open), isSized ? purchaseText(plan, guess) : undefined].filter(
    (text) => text !== undefined,
  );
  if (clauses.length > 0) return joinClauses(clauses);
  if (open.length > 0) return 'nothing is short, but a measurement is needed';
  return `everything fits${until}`;
}

/** The short rows, or else the tight ones. */
function findingText(open: Guess['open']): string | undefined {
  const state = open.some((row) => row.state === 'short') ? 'short' : 'tight';
  const rows = open.filter((row) => row.state === state);
  const amounts = [...new Set(rows.flatMap((row) => (row.needsOnlySetting ? [] : (nounOf(row) ?? []))))];
  const needsSetting = rows.some(({ needsOnlySetting }) => needsOnlySetting);
  const shortage = state === 'short' ? 'the cluster is still short of' : 'the cluster still needs more';
  const clauses = [
    ...(amounts.length > 0 ? [`${shortage} ${listText(amounts)}`] : []),
    ...(needsSetting ? ['a lower snapshot count is still needed'] : []),
    ...new Set(rows.flatMap(({ resource }) => OTHER_FINDINGS[resource] ?? [])),
  ];
  return clauses.length > 0 ? joinClauses(clauses) : undefined;
}

function purchaseText(
  plan: AnsweredPlan,
  { host, addedPricePerMonth = 0, orderPricePerMonth }: Guess,
): string | undefined {
  const price = orderPricePerMonth === undefined ? '' : ` (${roundedMoney(orderPricePerMonth, plan)} per month)`;
  if (host && isOrder(plan)) {
    if (isOrderedHost(plan, host)) return `the hosts stay the same${price}`;
    return `${hostsText(plan, host)} are enough${price}`;
  }
  if (addedPricePerMonth >= 1) return `the steps add ${roundedMoney(addedPricePerMonth, plan)} per month`;
  return host && `${hostText(host)} is enough`;
}

/** For the rows that have no amount to be short of. */
const OTHER_FINDINGS: Readonly<Partial<Record<AnswerResource, string>>> = {
  disk: 'the disk is not suitable',
  fsyncMs: 'the disk is not suitable',
  nodes: 'the cluster exceeds Kubernetes’ limits',
  pods: 'the cluster exceeds Kubernetes’ limits',
  listS: 'a compaction can still abort a list',
  networkMs: 'the members are too far apart',
};
