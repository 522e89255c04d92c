/** The sentences below a plan's headline: the guess that decides it, its costs, the database's size, and the jobs that fit. */
import { formatMonth, formatSeconds, pluralize } from '../../../format/figures.ts';
import { recommendedDisk, plannedSize } from '../../../judge/plan/chosen.ts';
import { wholeCount } from '../../../judge/plan/limits.ts';
import type { Answer, AnswerResource, Guess, HostChoice } from '../../../results/plan-answer.ts';
import type { AnsweredPlan } from '../../../results/plan.ts';
import { sum } from '../../../stats/index.ts';
import { listText } from '../../../wording/wording.ts';
import { joined } from '../phrases.ts';
import { extrapolationText } from './caveats.ts';
import { hostsText, hostText, orderPricePerMonth, roundedMoney } from './cost.ts';
import { findRow, isOrder } from './coverage.ts';
import { databaseText, growthFactor, horizonText } from './growth.ts';
import { nounOf } from './needs.ts';
import { joinClauses, quotaText } from './problems.ts';

/** The part of the lead that a summary never drops. */
export function briefLeadText(plan: AnsweredPlan): string {
  return joined([stepsCostText(plan), fillText(plan), guessText(plan)], ' ');
}

export function leadText(plan: AnsweredPlan): string {
  const sentences = [
    briefLeadText(plan),
    databaseText(plan, databaseLabel(plan)),
    jobLimitText(plan),
    extrapolationText(plan),
  ];
  return joined(sentences, ' ');
}

/** The sentence before this label may be about longer jobs. */
function databaseLabel({ answer: { guess } }: AnsweredPlan): string {
  return guess?.input === 'job-duration' ? `Database with ${formatSeconds(guess.assumed)} jobs` : 'Database';
}

/** The result of the plan without the default that decides it. */
function guessText(plan: AnsweredPlan): string | undefined {
  const { guess } = plan.answer;
  if (guess === undefined) return undefined;
  if (guess.input === 'growth') return `Without growth, ${outcomeText(plan, guess, '')}.`;
  return `With ${formatSeconds(guess.tried)} jobs, ${outcomeText(plan, guess, ` ${horizonText(plan)}`)}.`;
}

function outcomeText(plan: AnsweredPlan, guess: Guess, until: string): string {
  const { open } = guess;
  const clauses = [findingText(open), purchaseText(plan, guess)].filter((text) => text !== undefined);
  if (clauses.length > 0) return joinClauses(clauses);
  return open.length > 0 ? 'nothing is short or tight' : `everything fits${until}`;
}

/** The short rows, or else the tight ones. */
function findingText(open: Guess['open']): string | undefined {
  const state = open.some((row) => row.state === 'short') ? 'short' : 'tight';
  const rows = open.filter((row) => row.state === state);
  const amounts = [...new Set(rows.flatMap((row) => nounOf(row) ?? []))];
  const shortage = state === 'short' ? 'the cluster is short of' : 'the cluster still needs more';
  const clauses = [
    ...(amounts.length > 0 ? [`${shortage} ${listText(amounts)}`] : []),
    ...new Set(rows.flatMap(({ resource }) => OTHER_FINDINGS[resource] ?? [])),
  ];
  return clauses.length > 0 ? joinClauses(clauses) : undefined;
}

function purchaseText(
  plan: AnsweredPlan,
  { host, addedPricePerMonth = 0, orderPricePerMonth }: Guess,
): string | undefined {
  const price = orderPricePerMonth === undefined ? '' : ` (${roundedMoney(orderPricePerMonth, plan)} per month)`;
  if (host && isOrder(plan)) return `${hostsText(plan, host)} are enough${price}`;
  if (addedPricePerMonth >= 1) return `the steps add ${roundedMoney(addedPricePerMonth, plan)} per month`;
  return host && `${hostText(host)} is enough`;
}

/** For the rows that have no amount to be short of. */
const OTHER_FINDINGS: Readonly<Partial<Record<AnswerResource, string>>> = {
  disk: 'the disk is not suitable',
  fsyncMs: 'the disk is not suitable',
  nodes: 'the cluster exceeds Kubernetes’ limits',
  pods: 'the cluster exceeds Kubernetes’ limits',
  networkMs: 'the members are too far apart',
};

/** The total of several purchases. A single one has its price in its own step. */
function stepsCostText(plan: AnsweredPlan): string | undefined {
  const prices = plan.answer.actions
    .filter(({ kind }) => kind === 'purchase')
    .map((action) => action.addedPricePerMonth);
  if (prices.length < 2 || prices.includes(undefined)) return undefined;
  const total = sum(prices, (price) => price!);
  return total >= 1 ? `The steps add ${roundedMoney(total, plan)} per month.` : undefined;
}

/** What an order covers, and the smaller hosts that may do. `isInHeadline` means that its hosts and its price are known to the reader. */
export function orderDetailsText(plan: AnsweredPlan, isInHeadline: boolean): string {
  const { sharedHost, question } = plan.answer;
  const host = plan.host!;
  const storage = recommendedDisk(plan)?.pricePerMonth ?? null;
  const total = orderPricePerMonth(plan);
  const count = question.jobs ?? question.nodes ?? 0;
  const later = wholeCount(growthFactor(plan) * count);
  const sentences = [
    !isInHeadline &&
      `${hostsText(plan, sharedHost ?? host)}${total === null ? '' : `, for about ${roundedMoney(total, plan)} per month`}.`,
    total === null && storage !== null && `The volumes cost about ${roundedMoney(storage, plan)} per month.`,
    later > count && `This covers growth to ${pluralize(later, question.jobs ? 'job' : 'node')}.`,
    interimText(plan, storage),
    sharedHost
      ? etcdAloneText(plan, sharedHost, storage)
      : host.controlPlane && 'The hosts are sized for etcd alone, because the number of nodes is unknown.',
  ];
  return joined(sentences, ' ');
}

function totalText(plan: AnsweredPlan, hosts: number | null | undefined, storage: number | null): string {
  return typeof hosts === 'number' && storage !== null ? ` (${roundedMoney(hosts + storage, plan)})` : '';
}

function interimText(plan: AnsweredPlan, storage: number | null): string | undefined {
  const { interimHost } = plan.answer;
  if (interimHost === undefined) return undefined;
  const price = totalText(plan, interimHost.pricePerMonth, storage);
  return `${hostsText(plan, interimHost)}${price} last until ${formatMonth(interimHost.lastsUntil)}.`;
}

function etcdAloneText(plan: AnsweredPlan, shared: HostChoice, storage: number | null): string | undefined {
  const host = plan.host!;
  if (host.cpus >= shared.cpus && host.memoryBytes >= shared.memoryBytes) return undefined;
  const price = totalText(plan, plannedSize(plan).order.machine?.instance?.pricePerMonth, storage);
  return `For etcd without the rest of the control plane, ${hostText(host)} is enough${price}.`;
}

function limitText(plan: AnsweredPlan, resource: AnswerResource): string {
  const row = findRow(plan, resource) ?? { resource, basis: 'instance' };
  return resource === 'quotaBytes' ? quotaText(findRow(plan, resource)!) : nounOf(row)!;
}

function jobLimitText(plan: AnsweredPlan): string | undefined {
  const { jobLimit, question } = plan.answer;
  // A probed disk's row has its number of jobs, and so has the table of disks.
  if (jobLimit === undefined || jobLimit.resource === 'diskLoad' || plan.diskComparison) return undefined;
  const { jobs, resource, isLowerBound, afterSteps } = jobLimit;
  const room = growthFactor(plan) > 1 ? `${plan.target ? '' : ' today'} with room for growth` : '';
  if (isLowerBound && jobs < question.jobs!)
    return resource === 'quotaBytes'
      ? `At the high estimate, only ${pluralize(jobs, 'job')} would fit${room}.`
      : undefined;
  if (isLowerBound && jobs >= 10 * question.jobs!)
    return isOrder(plan) ? undefined : 'Over ten times as many jobs fit.';
  const larger = isOrder(plan) && jobs > question.jobs! ? ', on larger hardware' : '';
  if (isLowerBound) return `At least ${pluralize(jobs, 'job')} fit${room}${larger}.`;
  const upTo = jobs < question.jobs! && afterSteps === undefined ? 'Without the steps, up to' : 'Up to';
  const asItIs = `${upTo} ${pluralize(jobs, 'job')} fit${room}, limited by ${limitText(plan, resource)}${larger}.`;
  return afterSteps ? `${asItIs} ${afterStepsText(afterSteps)}` : asItIs;
}

function afterStepsText({ jobs, isLowerBound }: NonNullable<NonNullable<Answer['jobLimit']>['afterSteps']>): string {
  return `After the steps, ${isLowerBound ? 'at least' : 'up to'} ${pluralize(jobs, 'job')} fit.`;
}

/** A quota that is only tight still stops etcd if nobody acts. */
function fillText(plan: AnsweredPlan): string | undefined {
  const { outlook, horizon } = plan;
  const { state, has } = findRow(plan, 'quotaBytes')!;
  const day = outlook.forecast?.full.value;
  return state === 'tight' && has === outlook.quotaBytes && day && day > horizon.from && day <= horizon.until
    ? `If nothing is done, the database fills the quota in ${formatMonth(day)}.`
    : undefined;
}
