/** What fio keeps of the durations of one kind of call, and what follows from that for their p99. */
import type { Latency } from '../results/run/index.ts';
import { quantileRanks, type QuantileInterval } from '../results/stats/index.ts';

interface Percentile {
  /** In percent. */
  readonly level: number;
  readonly ms: number;
}

/** An excerpt of fio's output can lack any figure. */
export interface FioTimes extends Readonly<
  Partial<Record<`${'min' | 'max' | 'mean' | 'stdDev'}Ms`, number | undefined>>
> {
  /** In ascending order. */
  readonly percentiles: readonly Percentile[];
}

export type Bounds = Pick<QuantileInterval, 'low' | 'high'>;

export function percentileMs({ percentiles }: FioTimes, wanted: number): number | undefined {
  return percentiles.find(({ level }) => level === wanted)?.ms;
}

/** The median, or the nearest figure below it. */
export function leastMedianMs({ percentiles, minMs }: FioTimes): number | undefined {
  return percentiles.findLast(({ level }) => level <= 50)?.ms ?? minMs;
}

/** If a call was slower than the 99.5th percentile, there were at least 200. */
export function leastSamples({ percentiles }: FioTimes): number {
  const top = percentiles.at(-1)!;
  const level = percentiles.findLast((one) => one.ms < top.ms && one.level < top.level)?.level ?? 0;
  return Math.round(100 / (100 - level));
}

/** At most 1 % of any values are this many standard deviations above their mean. Source: Cantelli's inequality. */
const DEVIATIONS_TO_P99 = Math.sqrt(99);
/** Source: assumed; two runs on one disk differ by this factor, so a p99 that is nearer to its limit can cross it next time. */
const CLEAR_FACTOR = 1.2;

/**
 * The confidence interval of the p99. fio stores only some percentiles, so each bound is the next stored one. However many samples there
 * are, that leaves the p95 and the p99.5. If they do not decide about a p99 that is far from `limitMs`, the bound is interpolated.
 */
export function p99Bounds(times: FioTimes, samples: number, confidence: number, limitMs: number): Bounds {
  const { percentiles, minMs = 0, maxMs = Infinity, meanMs = Infinity, stdDevMs = Infinity } = times;
  const p99Ms = percentileMs(times, 99);
  if (p99Ms === undefined) return { low: minMs, high: Math.min(maxMs, meanMs + DEVIATIONS_TO_P99 * stdDevMs) };
  const { lower, upper } = quantileRanks(samples, 0.99, 1 - confidence);
  const [lowLevel, highLevel] = [(100 * lower) / samples, (100 * upper) / samples];
  const known = [{ level: 0, ms: minMs }, ...percentiles];
  const below = known.findLastIndex(({ level }) => level <= lowLevel);
  const above = known.findIndex(({ level }) => level >= highLevel);
  let low = known[below]!.ms;
  let high = upper > samples ? Infinity : (known[above]?.ms ?? Math.max(maxMs, p99Ms));
  if (low < limitMs && p99Ms >= CLEAR_FACTOR * limitMs) low = between(known[below]!, known[below + 1]!, lowLevel);
  if (high >= limitMs && CLEAR_FACTOR * p99Ms < limitMs && (known[above]?.level ?? 100) < 100)
    high = between(known[above - 1]!, known[above]!, highLevel);
  return { low, high };
}

/** Takes the tail between two percentiles for a power law. */
function between(from: Percentile, to: Percentile, level: number): number {
  const share = Math.log((100 - from.level) / (100 - level)) / Math.log((100 - from.level) / (100 - to.level));
  return from.ms ** (1 - share) * to.ms ** share;
}

/** Without `samples`, the count is the minimum that the percentiles imply. */
export function latencyOfTimes(times: FioTimes, samples: number | undefined): Latency {
  const { minMs = null, maxMs = null, meanMs = null, percentiles } = times;
  const count = samples ?? leastSamples(times);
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
