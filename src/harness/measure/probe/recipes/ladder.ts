/**
 * Finds the highest rate of synced writes whose p99 stays within the budget.
 *
 * Each rung of the ladder measures one fixed rate. The first rung is just below what the volume does at full speed. Latency counts from
 * the time at which a sync was due, so the delay of a volume that cannot keep up is part of it.
 */
import { isRateSustained, judgedRung } from '../../../rules/disk/steps.ts';
import { findBounds, nextScale, type Outcome, type Range } from '../../../rules/knee-search.ts';
import { formatRate } from '../../../base/format/figures.ts';
import type { Probe } from '../../../results/run/index.ts';
import type { Measurement } from '../load/measurement.ts';
import { RECIPE_CATALOG } from './catalog.ts';
import {
  appendResult,
  loadSpec,
  WAL_BYTES,
  walShape,
  type OwnOptions,
  type Recipe,
  type RecipeContext,
} from './recipe.ts';

/** etcd's hardware recommendations: at least 50 sequential IOPS. */
const MIN_RATE_PER_S = 50;
/** The first rate is below full speed, to leave time to catch up after slow fsyncs. */
const SHARE_OF_FULL_SPEED = 0.9;
/** The search ends at this ratio between the lowest rate that missed and the highest that passed. */
const PRECISION = 1.1;
const MAX_RUNGS = 7;
/** One measurement at full speed, and one per rung. */
const MAX_MEASUREMENTS = 1 + MAX_RUNGS;

type Rung = NonNullable<Probe['ladder']>[number];

interface MeasuredRung {
  readonly rung: Rung;
  readonly measurement: Measurement;
}

export const ladder: Recipe = {
  ...RECIPE_CATALOG.ladder,
  neededBytes: WAL_BYTES,
  durationS: 80,
  run: searchMaxRate,
};

async function searchMaxRate(context: RecipeContext): ReturnType<Recipe['run']> {
  const unpaced = loadSpec(context, walShape(context));
  const fullSpeed = await context.measure('at full speed', unpaced, measurementOptions(context, 1));
  const measured = await measureRungs(context, searchRange(fullSpeed));
  const rungs = measured.map(({ rung }) => rung);
  const judged = judgedRung(rungs)!;
  const main = measured.find(({ rung }) => rung === judged)!.measurement;
  const partial = measured.some(({ measurement }) => measurement.partial);
  const result = appendResult({ ...main, partial }, context.options);
  return {
    ...result,
    syncs: measured.reduce((sum, { measurement }) => sum + measurement.samples, fullSpeed.samples),
    probe: {
      ...result.probe,
      maxRateWithinBudgetPerS: findMaxRatePerS(rungs, judged),
      ladder: rungs.toSorted((a, b) => a.ratePerS - b.ratePerS),
    },
  };
}

/** Gives a measurement an equal share of the time, and its position in the progress display, which starts at 1. */
function measurementOptions({ durationS }: RecipeContext, position: number): OwnOptions {
  return { maxDurationS: durationS / MAX_MEASUREMENTS, step: { number: position, count: MAX_MEASUREMENTS } };
}

/** Measures rungs until the search ends, the rungs are used up, or the probe is interrupted. */
async function measureRungs(context: RecipeContext, range: Range): Promise<MeasuredRung[]> {
  const measured: MeasuredRung[] = [];
  let ratePerS: number | undefined = range.firstScale;
  while (ratePerS !== undefined && measured.length < MAX_RUNGS) {
    const spec = loadSpec(context, walShape(context), ratePerS);
    // The measurement at full speed has position 1.
    const options: OwnOptions = { ...measurementOptions(context, measured.length + 2), judged: 'response' };
    const measurement = await context.measure(`at ${formatRate(ratePerS)}`, spec, options);
    measured.push({ rung: buildRung(measurement, ratePerS, context.budget.p99Ms), measurement });
    if (measurement.partial) break;
    const outcomes = measured.map(({ rung }) => toOutcome(rung));
    ratePerS = nextScale(outcomes, range);
  }
  return measured;
}

/** The rates to search: from just below full speed down to the minimum. */
function searchRange(fullSpeed: Measurement): Range {
  const fullRatePerS = fullSpeed.samples === 0 ? 0 : fullSpeed.samples / fullSpeed.durationS;
  const firstRatePerS = Math.max(MIN_RATE_PER_S, Math.floor(SHARE_OF_FULL_SPEED * fullRatePerS));
  return {
    firstScale: firstRatePerS,
    // With this ratio between rungs, two misses lead to the minimum rate. That shows quickly whether any rate passes.
    step: Math.sqrt(firstRatePerS / MIN_RATE_PER_S),
    precision: PRECISION,
    nearest: (ratePerS) => Math.min(firstRatePerS, Math.max(MIN_RATE_PER_S, Math.round(ratePerS))),
  };
}

/** Converts a rung for the knee search, which calls any amount of load a scale. */
function toOutcome({ ratePerS, withinBudget, verdict }: Rung): Outcome {
  const hasPassed = withinBudget && verdict === 'pass';
  return { scale: ratePerS, miss: hasPassed ? undefined : { limit: 'disk', isLowerBound: false } };
}

/** The highest rate that passed. If none did, returns 0 if the judged rung clearly failed, and null otherwise. */
function findMaxRatePerS(rungs: readonly Rung[], judged: Rung): number | null {
  const { met } = findBounds(rungs.map(toOutcome));
  if (met) return met.scale;
  return judged.verdict === 'fail' ? 0 : null;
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
