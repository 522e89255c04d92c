/** fio's latency statistics for one type of call. */
import type { Latency } from '../../results/run/index.ts';
import { quantileRanks } from '../../base/stats/index.ts';

interface Percentile {
  /** The percentile, from 0 to 100. */
  readonly level: number;
  readonly ms: number;
}

/** An excerpt of fio's output can lack any figure. */
export interface FioTimes extends Readonly<
  Partial<Record<`${'min' | 'max' | 'mean' | 'stdDev'}Ms`, number | undefined>>
> {
  /** The percentiles in ascending order. */
  readonly percentiles: readonly Percentile[];
}

export function percentileMs({ percentiles }: FioTimes, wanted: number): number | undefined {
  return percentiles.find(({ level }) => level === wanted)?.ms;
}

/** Returns a percentile, or the closest reported value below it. */
export function lowerBoundMs({ percentiles, minMs }: FioTimes, wanted: number): number | undefined {
  return percentiles.findLast(({ level }) => level <= wanted)?.ms ?? minMs;
}

/**
 * The latency of a write and the fsync after it. fio times the two calls separately (fio(1), "Interpreting the output"), so it is unknown
 * whether their slow samples coincide. `added` assumes that they do. `atLeast` holds in any case: it adds only the other call's minimum.
 */
export function addTimes(a: FioTimes, b: FioTimes): Readonly<Record<'added' | 'atLeast', FioTimes>> {
  const { minMs: minA = 0, maxMs: maxA } = a;
  const { minMs: minB = 0, maxMs: maxB } = b;
  const levels = [...new Set([a, b].flatMap(({ percentiles }) => percentiles.map(({ level }) => level)))];
  const combine = (add: (aMs: number, bMs: number) => number): Percentile[] =>
    levels
      .toSorted((x, y) => x - y)
      .map((level) => ({ level, ms: add(lowerBoundMs(a, level) ?? 0, lowerBoundMs(b, level) ?? 0) }));
  const withMinimum = (aMs: number, bMs: number): number => Math.max(aMs + minB, bMs + minA);
  const sumOf = (figure: 'meanMs' | 'stdDevMs'): number | undefined =>
    a[figure] === undefined || b[figure] === undefined ? undefined : a[figure] + b[figure];
  const longestMs = (maxA ?? maxB) === undefined ? undefined : withMinimum(maxA ?? 0, maxB ?? 0);
  const shared = { minMs: minA + minB, meanMs: sumOf('meanMs'), stdDevMs: sumOf('stdDevMs') };
  // Adding the two maxima would invent a stall.
  const p99Ms = (lowerBoundMs(a, 99) ?? 0) + (lowerBoundMs(b, 99) ?? 0);
  const maxMs = longestMs && Math.max(longestMs, p99Ms);
  return {
    added: { ...shared, maxMs, percentiles: combine((aMs, bMs) => Math.min(aMs + bMs, maxMs ?? Infinity)) },
    atLeast: { ...shared, maxMs: longestMs, percentiles: combine(withMinimum) },
  };
}

/** Infers the minimum sample count. For example, a call slower than the p99.5 implies at least 200 samples. */
export function inferMinSamples({ percentiles }: FioTimes): number {
  const top = percentiles.at(-1)!;
  const level =
    percentiles.findLast((percentile) => percentile.ms < top.ms && percentile.level < top.level)?.level ?? 0;
  return Math.round(100 / (100 - level));
}

/** At most 1% of any distribution lies this many standard deviations above the mean. Source: Cantelli's inequality. */
const DEVIATIONS_TO_P99 = Math.sqrt(99);

/** Returns an upper bound on the true p99, or Infinity if there are too few samples. */
export function p99UpperBoundMs(times: FioTimes, samples: number, confidence: number): number {
  const { maxMs = Infinity, meanMs = Infinity, stdDevMs = Infinity } = times;
  if (percentileMs(times, 99) === undefined) return Math.min(maxMs, meanMs + DEVIATIONS_TO_P99 * stdDevMs);
  return p99Bounds(times, samples, confidence)[1];
}

/** Returns an upper bound on the total time by which calls exceeded `ms`. Uses x - a <= x² / 4a for distances from the mean. */
export function maxExcessMs({ meanMs = Infinity, stdDevMs }: FioTimes, samples: number, ms: number): number {
  return stdDevMs && meanMs < ms ? (samples * stdDevMs ** 2) / (4 * (ms - meanMs)) : Infinity;
}

/** The confidence interval of the p99. fio stores only some percentiles, so each bound is the next stored one. */
export function p99Bounds(times: FioTimes, samples: number, confidence: number): [number, number] {
  const { percentiles, minMs = 0, maxMs = Infinity } = times;
  const { lower, upper } = quantileRanks(samples, 0.99, 1 - confidence);
  const low = percentiles.findLast(({ level }) => level <= (100 * lower) / samples)?.ms ?? minMs;
  const high = percentiles.find(({ level }) => level >= (100 * upper) / samples)?.ms ?? maxMs;
  return [low, upper > samples ? Infinity : high];
}

/** fio's highest percentile is the p99.99, which resolves one sample in this many. */
export const MAX_RESOLVED_SAMPLES = 10_000;

/**
 * Inserts the percentile that corresponds to `ms`, so that slower samples can be counted. Between two reported percentiles, the tail is
 * assumed to follow a power law. Above the p99 that assumption could produce a false pass, so all samples there count as possibly slow.
 * Below the lowest percentile, only the sample at that percentile is known to be slow.
 */
export function withPercentileAt(times: FioTimes, ms: number): FioTimes {
  const { percentiles, minMs, maxMs } = times;
  const known = [
    ...(minMs === undefined ? [] : [{ level: 0, ms: minMs }]),
    ...percentiles,
    ...(maxMs === undefined || maxMs < (percentiles.at(-1)?.ms ?? 0) ? [] : [{ level: 100, ms: maxMs }]),
  ];
  const above = known.findIndex((percentile) => percentile.ms >= ms);
  const from = known[above - 1];
  const to = known[above];
  if (to === undefined || to.level > 99 || to.level === 0) return { ...times, percentiles: known };
  const fromLevel = from?.level ?? 0;
  const share = from?.ms ? Math.log(ms / from.ms) / Math.log(to.ms / from.ms) : 1;
  const onCurve = 100 - (100 - fromLevel) ** (1 - share) * (100 - to.level) ** share;
  const level = Math.max(fromLevel, Math.min(onCurve, to.level - 100 / MAX_RESOLVED_SAMPLES));
  return { ...times, percentiles: known.toSpliced(above, 0, { level, ms }) };
}

/** Without `samples`, the count is the minimum that the percentiles imply. */
export function fioTimesToLatency(times: FioTimes, samples: number | undefined): Latency {
  const { minMs = null, maxMs = null, meanMs = null, percentiles } = times;
  const count = samples ?? inferMinSamples(times);
  const at = (level: number): number | null => percentileMs(times, level) ?? null;
  const figures = { min: minMs, p50: at(50), p90: at(90), p99: at(99), p999: at(99.9), max: maxMs, mean: meanMs };
  return {
    count,
    ...figures,
    // fio's percentiles come from its buckets, which can be above the maximum.
    p999: figures.p999 && Math.min(figures.p999, maxMs ?? Infinity),
    hdr: null,
    buckets: [
      ...percentiles.map(({ level, ms }) => ({ leMs: ms, count: Math.round((level / 100) * count) })),
      { leMs: null, count },
    ],
    ...(Object.values(figures).includes(null) && { lacksFigures: true }),
    ...(samples === undefined && { isCountUnknown: true }),
  };
}
