/** Solves a plan again without a default, to show whether that default decides a state or a purchase. */
import { definedOf } from '../../../common/base/defined.ts';
import type { Action } from '../../judge/plan/answer.ts';
import type { Guess } from '../../results/plan-answer.ts';
import { sum } from '../../stats/index.ts';
import { LONG_JOB_S } from '../defaults.ts';
import { withPrice } from '../limits/host-choice.ts';
import { computeParts, type PlanParts } from '../parts.ts';
import type { PlanOptions } from '../workload-plan.ts';
import { listActions } from './actions.ts';
import { readRows, type Rows, shownRows } from './rows.ts';

type Outcome = Omit<Guess, 'input' | 'assumed' | 'tried'>;

/** The job duration can be wrong by a far larger factor than the growth, so it is tried first. */
export function findGuess(parts: PlanParts, rows: Rows, actions: readonly Action[]): Guess | undefined {
  const outcome = describeOutcome(parts, rows, actions);
  if (!parts.isOrder && outcome.open.every(({ state }) => state === 'unknown')) return undefined;
  for (const { options, ...guess } of listTrials(parts)) {
    const other = solve(withSameDisk(options, rows));
    if (JSON.stringify(other) !== JSON.stringify(outcome)) return { ...guess, ...other };
  }
  return undefined;
}

function* listTrials({
  options,
  forecast,
  workloads,
}: PlanParts): Generator<Omit<Guess, keyof Outcome> & { options: PlanOptions }> {
  const { withLongJobs, growthPerMonth, isGrowthAssumed = true } = options;
  const assumed = workloads.find(({ planned }) => planned.cluster.jobs)?.planned.cluster.jobs?.durationS;
  if (withLongJobs && assumed !== undefined && assumed < LONG_JOB_S)
    yield { input: 'job-duration', assumed, tried: LONG_JOB_S, options: withLongJobs() };
  if (isGrowthAssumed && growthPerMonth * forecast.horizon.months > 0)
    yield { input: 'growth', assumed: growthPerMonth, tried: 0, options: { ...options, growthPerMonth: 0 } };
}

/** The disks that a plan lists unasked are no part of the question, and judging them all again would double its time. */
function withSameDisk(options: PlanOptions, { volume }: Rows): PlanOptions {
  const chosen = options.disks.filter(({ name }) => name === volume?.disk.volume.name);
  return options.areDisksAssumed && chosen.length > 0 ? { ...options, disks: chosen } : options;
}

function solve(options: PlanOptions): Outcome {
  const parts = computeParts(options);
  const rows = readRows(parts);
  return describeOutcome(parts, rows, listActions(parts, rows));
}

function describeOutcome(parts: PlanParts, rows: Rows, actions: readonly Action[]): Outcome {
  const open = shownRows(parts, rows)
    .filter(({ state }) => state !== 'fits')
    .map(({ resource, state, basis, needsOnlySetting }) => {
      // A larger quota is always a setting, so only the other rows can differ in whether they need a purchase.
      const isFree = resource === 'quotaBytes' ? undefined : needsOnlySetting;
      return { resource, state, basis, ...definedOf({ needsOnlySetting: isFree }) };
    });
  const prices = actions.flatMap((action) => ('addedPrice' in action ? [action.addedPrice] : []));
  const knownPrices = prices.filter((price) => price !== undefined);
  const isPriced = prices.length > 0 && knownPrices.length === prices.length;
  const ordered = parts.isOrder ? (rows.host!.shared ?? withPrice(parts.host, parts.hardware)) : undefined;
  const volumePrice = rows.volume?.disk.offer.pricePerMonth ?? undefined;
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
