/**
 * Writes for a long time to find out when burst credits run out, what the volume does without them, and when they would run out at
 * another rate.
 *
 * Credits refill at the baseline rate b. A burst at rate r that ends after t seconds has used (r − b) × t credits. Counted in syncs,
 * this needs no knowledge of how many I/Os a sync takes.
 */
import type { Window } from '../../../rules/disk/windows.ts';
import { latencyFromDurations } from '../../../results/histogram.ts';
import type { Latency, Probe } from '../../../results/run/index.ts';
import { changePoints, type ChangePoint, sum } from '../../../base/stats/index.ts';
import type { Measurement, Second } from '../load/measurement.ts';
import { RECIPE_CATALOG } from './catalog.ts';
import { appendResult, loadSpec, WAL_BYTES, walShape, type Recipe } from './recipe.ts';

/** Long enough to exhaust the 30-minute burst credits of AWS instances and Azure disks. */
const DEFAULT_DURATION_S = 2400;

/** Burst credits count as used up if the rate falls below this share and stays there. */
const BURST_END_RATIO = 0.8;

type Sustained = NonNullable<Probe['sustained']>;

export const sustained: Recipe = {
  ...RECIPE_CATALOG.sustained,
  neededBytes: WAL_BYTES,
  durationS: DEFAULT_DURATION_S,
  run: async (context) => {
    const { options } = context;
    const shape = walShape(context);
    const spec = loadSpec(context, shape, options.ratePerS);
    const main = await context.measure('sustained', spec);
    const result = appendResult(main, shape);
    const found = analyzeSeries(main.seconds, options.projectedRatePerS);
    const probe = { ...result.probe, sustained: withBurstLatency(found, main) };
    return { ...result, probe, windows: windowAfterLastChange(found, main) };
  },
};

/** Adds the latencies before the credits ran out. */
function withBurstLatency(found: Sustained, main: Measurement): Sustained {
  const { burst } = found;
  return burst === null
    ? found
    : { ...found, burst: { ...burst, walFsyncMs: latencyBetween(main, 0, burst.endedAtS) } };
}

/**
 * Checks the period after the last change separately. A disk that has slowed down completes few fsyncs, which the earlier fast ones would
 * outnumber in the same window.
 */
function windowAfterLastChange({ changes }: Sustained, main: Measurement): Window[] {
  return changes
    .slice(-1)
    .map(({ atS: fromS }) => ({ fromS, toS: main.durationS, walFsyncMs: latencyBetween(main, fromS, Infinity) }));
}

function latencyBetween({ valuesMs, valuesAtMs }: Measurement, fromS: number, toS: number): Latency {
  return latencyFromDurations(valuesMs.filter((_, i) => valuesAtMs[i]! >= 1000 * fromS && valuesAtMs[i]! < 1000 * toS));
}

function analyzeSeries(seconds: readonly Second[], projectedRatePerS: number | undefined): Sustained {
  // The first and the last second are incomplete.
  const whole = seconds.slice(1, -1);
  const rates = changePoints(whole.map(({ count, spanS = 1 }) => count / spanS));
  const latencies = changePoints(whole.map((second) => Math.max(second.p50, 1e-3)));
  const change = (kind: 'rate' | 'latency', { index, before, after }: ChangePoint) => ({
    atS: whole[index]?.t ?? 0,
    kind,
    before,
    after,
  });
  const changes = [
    ...rates.map((point) => change('rate', point)),
    ...latencies.map((point) => change('latency', point)),
  ].sort((a, b) => a.atS - b.atS);
  const last = rates.at(-1);
  if (last === undefined || last.after >= last.before * BURST_END_RATIO)
    return { changes, burst: null, exhaustion: null };
  const endedAtS = whole[last.index]?.t ?? 0;
  const burst = { endedAtS, ratePerS: meanRate(whole, endedAtS), baselineRatePerS: last.after };
  return { changes, burst, exhaustion: exhaustionAt(burst, projectedRatePerS) };
}

/** The mean, not the median, because it shows how many credits the burst used. */
function meanRate(seconds: readonly Second[], untilS: number): number {
  const before = seconds.filter((second) => second.t < untilS);
  const durationS = sum(before, ({ spanS = 1 }) => spanS);
  return sum(before, (second) => second.count) / Math.max(1, durationS);
}

function exhaustionAt(burst: NonNullable<Sustained['burst']>, ratePerS: number | undefined): Sustained['exhaustion'] {
  if (ratePerS === undefined) return null;
  const creditSyncs = (burst.ratePerS - burst.baselineRatePerS) * burst.endedAtS;
  const usedPerS = ratePerS - burst.baselineRatePerS;
  return { ratePerS, afterS: usedPerS <= 0 ? null : creditSyncs / usedPerS };
}
