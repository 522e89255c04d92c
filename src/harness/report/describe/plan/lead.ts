/** The sentences below a plan's headline: the guess that decides it, its costs, the database's size, and the jobs that fit. */
import { formatBytes, formatMonth, formatSeconds, pluralize } from '../../../format/figures.ts';
import { recommendedDisk, plannedSize } from '../../../judge/plan/chosen.ts';
import { wholeCount } from '../../../judge/plan/limits.ts';
import { DEFAULT_THRESHOLDS } from '../../../judge/thresholds.ts';
import type { AnswerResource, HostChoice } from '../../../results/plan-answer.ts';
import type { AnsweredPlan } from '../../../results/plan.ts';
import { sum } from '../../../stats/index.ts';
import { joined } from '../phrases.ts';
import { extrapolationText } from './caveats.ts';
import { hostsText, hostText, orderPricePerMonth, roundedMoney, totalText } from './cost.ts';
import { findRow, isOrder, omitsLists } from './coverage.ts';
import { databaseText, growthFactor, horizonText } from './growth.ts';
import { guessText, isGuessInHeadline } from './guess.ts';
import { nounOf } from './needs.ts';
import { quotaText } from './problems.ts';

/** The part of the lead that a summary never drops. */
export function briefLeadText(plan: AnsweredPlan): string {
  return joined([stepsCostText(plan), fillText(plan), !isGuessInHeadline(plan) && guessText(plan)], ' ');
}

export function leadText(plan: AnsweredPlan): string {
  const sentences = [
    briefLeadText(plan),
    databaseText(plan, databaseLabel(plan)),
    !isJobLimitInHeadline(plan) && jobLimitText(plan),
    extrapolationText(plan),
  ];
  return joined(sentences, ' ');
}

/** The sentence before this label may be about longer jobs. */
function databaseLabel({ answer: { guess } }: AnsweredPlan): string {
  return guess?.input === 'job-duration' ? `Database with ${formatSeconds(guess.assumed)} jobs` : 'Database';
}

/** The total of several purchases. A single one has its price in its own step. */
function stepsCostText(plan: AnsweredPlan): string | undefined {
  const prices = plan.answer.actions
    .filter(({ kind }) => kind === 'purchase')
    .map((action) => action.addedPricePerMonth);
  if (prices.length < 2 || prices.includes(undefined)) return undefined;
  const total = sum(prices, (price) => price!);
  return total >= 1 ? `The steps add ${roundedMoney(total, plan)} per month.` : undefined;
}

/** What an order covers, and the host for etcd alone. `isInHeadline` means that its hosts and its price are known to the reader. */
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
    omitsLists(plan) && 'This size leaves out the lists.',
    total === null && storage !== null && `The volumes cost about ${roundedMoney(storage, plan)} per month.`,
    later > count && `This covers growth to ${pluralize(later, question.jobs ? 'job' : 'node')}.`,
    sharedHost
      ? etcdAloneText(plan, sharedHost)
      : host.controlPlane && 'The hosts are sized for etcd alone, because the number of nodes is unknown.',
  ];
  return joined(sentences, ' ');
}

function etcdAloneText(plan: AnsweredPlan, shared: HostChoice): string | undefined {
  const host = plan.host!;
  if (host.cpus >= shared.cpus && host.memoryBytes >= shared.memoryBytes) return undefined;
  const price = totalText(plan, plannedSize(plan).order.machine?.instance?.pricePerMonth);
  return `For etcd without the rest of the control plane, ${hostText(host)} is enough${price}.`;
}

function limitText(plan: AnsweredPlan, resource: AnswerResource): string {
  if (resource === 'listS') return 'the time that lists take';
  const row = findRow(plan, resource) ?? { resource, basis: 'instance' };
  return resource === 'quotaBytes' ? quotaText(findRow(plan, resource)!) : nounOf(row)!;
}

/** Assumed: the number of concurrent jobs varies by this factor from one day to the next. */
const JOBS_VARIATION_FACTOR = 1.25;

/** The headline has the limit if the high estimate puts it below the user's jobs, or if their hardware passes with few jobs to spare. */
export function isJobLimitInHeadline(plan: AnsweredPlan): boolean {
  const { jobLimit, question, rows } = plan.answer;
  if (jobLimit === undefined) return false;
  if (jobLimit.isLowerBound) return jobLimit.jobs < question.jobs!;
  const isClose = jobLimit.jobs < JOBS_VARIATION_FACTOR * question.jobs!;
  return isClose && !isOrder(plan) && rows.every(({ state }) => state === 'fits');
}

export function jobLimitText(plan: AnsweredPlan): string | undefined {
  const { jobLimit, question } = plan.answer;
  // A probed disk's row has its number of jobs, and so has the table of disks.
  if (jobLimit === undefined || jobLimit.resource === 'diskLoad' || plan.diskComparison) return undefined;
  const { jobs, resource, isLowerBound } = jobLimit;
  const room = growthFactor(plan) > 1 ? ` with room to grow ${horizonText(plan)}` : '';
  if (isLowerBound && jobs < question.jobs!)
    return resource === 'quotaBytes' ? highEstimateLimitText(plan, jobs) : undefined;
  if (isLowerBound && jobs >= 10 * question.jobs!)
    return isOrder(plan) ? undefined : 'Over ten times as many jobs fit.';
  const larger = isOrder(plan) && jobs > question.jobs! ? ', on larger hardware' : '';
  if (isLowerBound) return `At least ${pluralize(jobs, 'job')} fit${room}${larger}.`;
  const upTo = jobs < question.jobs! ? 'Without the steps, up to' : 'Up to';
  return `${upTo} ${pluralize(jobs, 'job')} fit${room}, limited by ${limitText(plan, resource)}${larger}.`;
}

/** The high estimate is compared with the maximum quota if the cluster's own is unknown, so the limit does not protect the default one. */
function highEstimateLimitText(plan: AnsweredPlan, jobs: number): string {
  const maxBytes = DEFAULT_THRESHOLDS.quotaMax.value;
  const isRaised = !plan.order.sizing.currentQuotaBytes && findRow(plan, 'quotaBytes')!.has! < maxBytes;
  const quota = isRaised ? `, even with a quota of ${formatBytes(maxBytes)}` : '';
  return `At the high estimate, only ${pluralize(jobs, 'job')} would fit${quota}.`;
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
