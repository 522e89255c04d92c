/** Solves a plan again without a default, to show whether that default decides a state or a purchase. */
import { definedOf } from '../../../../common/base/defined.ts';
import type { Guess } from '../../../results/plan-answer.ts';
import { sum } from '../../../base/stats/index.ts';
import { withPrice } from './choose-host.ts';
import { LONG_JOB_S } from '../../../rules/estimate/defaults.ts';
import { type Solution, solve } from './solve.ts';
import { describeSubjects, type PlanOptions, type Subject } from './subject.ts';

type Outcome = Omit<Guess, 'input' | 'assumed' | 'tried'>;

/** The job duration can be wrong by a far larger factor than the growth, so it is tried first. */
export function findGuess(solution: Solution): Guess | undefined {
  const outcome = describeOutcome(solution);
  if (!solution.subject.isOrder && outcome.open.every(({ state }) => state === 'unknown')) return undefined;
  for (const { options, ...guess } of listTrials(solution.subject)) {
    const other = describeOutcome(solve(describeSubjects(withSameDisk(options, solution)).planned));
    if (JSON.stringify(other) !== JSON.stringify(outcome)) return { ...guess, ...other };
  }
  return undefined;
}

function* listTrials({
  options,
  horizon,
  workloads,
}: Subject): Generator<Omit<Guess, keyof Outcome> & { options: PlanOptions }> {
  const { withLongJobs, growthPerMonth, isGrowthAssumed = true } = options;
  const assumed = workloads.find(({ cluster }) => cluster.jobs)?.cluster.jobs?.durationS;
  if (withLongJobs && assumed !== undefined && assumed < LONG_JOB_S)
    yield { input: 'job-duration', assumed, tried: LONG_JOB_S, options: withLongJobs() };
  if (isGrowthAssumed && growthPerMonth * horizon.months > 0)
    yield { input: 'growth', assumed: growthPerMonth, tried: 0, options: { ...options, growthPerMonth: 0 } };
}

/** The disks that a plan lists unasked are no part of the question, and judging them all again would double its time. */
function withSameDisk(options: PlanOptions, { disks }: Solution): PlanOptions {
  const chosen = options.disks.filter(({ name }) => name === disks.judged?.model.name);
  return options.areDisksAssumed && chosen.length > 0 ? { ...options, disks: chosen } : options;
}

function describeOutcome({ subject, target, disks, rows, actions }: Solution): Outcome {
  const open = rows
    .filter(({ state }) => state !== 'fits')
    .map(({ resource, state, basis, needsOnlySetting }) => {
      // A larger quota is always a setting, so only the other rows can differ in whether they need a purchase.
      const isFree = resource === 'quotaBytes' ? undefined : needsOnlySetting;
      return { resource, state, basis, ...definedOf({ needsOnlySetting: isFree }) };
    });
  const prices = actions.flatMap((action) => ('addedPrice' in action ? [action.addedPrice] : []));
  const knownPrices = prices.filter((price) => price !== undefined);
  const isPriced = prices.length > 0 && knownPrices.length === prices.length;
  const ordered =
    target.host?.basis === 'recommended' && !target.host.isUnlisted ? withPrice(target.host, subject) : undefined;
  const volumePrice = disks.judged?.offer.pricePerMonth ?? undefined;
  const isOrderPriced = ordered?.pricePerMonth !== undefined && volumePrice !== undefined;
  return {
    open,
    ...definedOf({
      addedPricePerMonth: isPriced ? sum(knownPrices, (price) => price) : undefined,
      host: ordered ?? actions.find((action) => action.id === 'larger-host')?.to,
      orderPricePerMonth: isOrderPriced ? ordered.pricePerMonth! + volumePrice : undefined,
    }),
  };
}
