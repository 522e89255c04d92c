/**
 * Finds the highest rate of synced writes whose p99 stays within the budget.
 *
 * Latency counts from the time at which a sync was due, so the delay of a volume that cannot keep up is part of it. The first rate
 * is just below what the volume does at full speed.
 */
import { isRateSustained, judgedRung } from '../../judge/disk/steps.ts';
import { findBounds, nextScale, type Outcome } from '../../judge/knee-search.ts';
import { formatRate } from '../../format/figures.ts';
import type { Probe } from '../../results/run/index.ts';
import type { Measurement } from '../load/measurement.ts';
import { RECIPE_CATALOG } from './catalog.ts';
import { appendResult, loadSpec, WAL_BYTES, walShape, type Recipe, type RecipeContext } from './recipe.ts';

/** etcd's hardware recommendations: at least 50 sequential IOPS. */
const MIN_RATE_PER_S = 50;
/** The first rate is below full speed, to leave time to catch up after slow fsyncs. */
const SHARE_OF_FULL_SPEED = 0.9;
/** The search ends at this ratio between the lowest bad and the highest good rate. */
const PRECISION = 1.1;
/** One step at full speed, one at the first rate, and six more. */
const STEPS = 8;

type Rung = NonNullable<Probe['ladder']>[number];

export const ladder: Recipe = {
  ...RECIPE_CATALOG.ladder,
  neededBytes: WAL_BYTES,
  durationS: 80,
  run: searchMaxRate,
};

async function searchMaxRate(context: RecipeContext): ReturnType<Recipe['run']> {
  const rungs: (Outcome & { rung: Rung; measurement: Measurement })[] = [];
  const maxDurationS = context.durationS / STEPS;
  const unpaced = loadSpec(context, walShape(context));
  const fullSpeed = await context.measure('at full speed', unpaced, {
    maxDurationS,
    step: { number: 1, count: STEPS },
  });
  const fullRatePerS = fullSpeed.samples === 0 ? 0 : fullSpeed.samples / fullSpeed.durationS;
  const firstRatePerS = Math.max(MIN_RATE_PER_S, Math.floor(SHARE_OF_FULL_SPEED * fullRatePerS));
  const range = {
    firstScale: firstRatePerS,
    // Two steps down reach the lowest rate, to find out quickly whether any rate passes.
    step: Math.sqrt(firstRatePerS / MIN_RATE_PER_S),
    precision: PRECISION,
    nearest: (ratePerS: number) => Math.min(firstRatePerS, Math.max(MIN_RATE_PER_S, Math.round(ratePerS))),
  };
  let isPartial = fullSpeed.partial;
  for (let ratePerS: number | undefined = firstRatePerS; ratePerS !== undefined;) {
    const spec = loadSpec(context, walShape(context), ratePerS);
    const own = { maxDurationS, judged: 'response', step: { number: rungs.length + 2, count: STEPS } } as const;
    const measurement = await context.measure(`at ${formatRate(ratePerS)}`, spec, own);
    const rung = buildRung(measurement, ratePerS, context.budget.p99Ms);
    const miss = rung.withinBudget && rung.verdict === 'pass' ? undefined : { limit: 'disk', isLowerBound: false };
    rungs.push({ scale: ratePerS, miss, rung, measurement });
    isPartial = measurement.partial;
    ratePerS = isPartial || rungs.length === STEPS - 1 ? undefined : nextScale(rungs, range);
  }
  const good = findBounds(rungs).met?.scale ?? 0;
  const judged = judgedRung(rungs.map(({ rung }) => rung))!;
  const isNoneGood = good === 0 && judged.verdict === 'fail';
  const { measurement: main } = rungs.find(({ rung }) => rung === judged)!;
  const result = appendResult({ ...main, partial: isPartial }, context.options);
  return {
    ...result,
    syncs: rungs.reduce((sum, { measurement }) => sum + measurement.samples, fullSpeed.samples),
    probe: {
      ...result.probe,
      maxRateWithinBudgetPerS: good > 0 || isNoneGood ? good : null,
      ladder: rungs.map(({ rung }) => rung).sort((a, b) => a.ratePerS - b.ratePerS),
    },
  };
}

function buildRung(measurement: Measurement, ratePerS: number, budgetMs: number): Rung {
  const { judgedMs, syncMs, samples, durationS, partial, verdict, diskP99Ms } = measurement;
  const achievedPerS = durationS === 0 ? 0 : samples / durationS;

  return {
    ratePerS,
    achievedPerS,
    responseMs: judgedMs,
    serviceMs: syncMs,
    withinBudget: !partial && isRateSustained({ ratePerS, achievedPerS, p99Ms: diskP99Ms }, budgetMs),
    verdict,
  };
}
