/** Calculations on a member's Prometheus histograms, which only bound each duration by its bucket. */
import { sum } from '../../base/stats/index.ts';
import type { Latency } from './latency.ts';
import { emptyLatency } from './latency-values.ts';

/** A cumulative histogram, summed over its label sets. */
export interface Buckets {
  /** Buckets in ascending order. `leS` is the upper bound in seconds. */
  readonly bounds: readonly { readonly leS: number; readonly count: number }[];
  readonly sumS: number;
  readonly count: number;
}

/** Sums histograms. Keeps only the bounds common to all of them, because pasted metrics can lack some. */
export function addBuckets(all: readonly (Buckets | undefined)[]): Buckets {
  const parts = all.filter((part): part is Buckets => part !== undefined && part.count > 0);
  const bounds = (parts[0]?.bounds ?? []).map(({ leS }, i) => {
    let count = 0;
    for (const part of parts) {
      const same = part.bounds[i]?.leS === leS ? part.bounds[i] : part.bounds.find((bound) => bound.leS === leS);
      count += same?.count ?? NaN;
    }
    return { leS, count };
  });
  return {
    bounds: bounds.filter(({ count }) => !Number.isNaN(count)),
    sumS: sum(parts.map(({ sumS }) => sumS)),
    count: sum(parts.map(({ count }) => count)),
  };
}

/** A lower bound for the quantile: at least a fraction 1 − q of the samples took longer. */
export function quantileLowerBoundMs({ bounds, count }: Buckets, q: number): number {
  return 1_000 * (bounds.findLast((bound) => bound.count < q * count)?.leS ?? 0);
}

/** An upper bound for the quantile. Undefined if it is in the +Inf bucket, or if the histogram is empty. */
export function quantileUpperBoundMs({ bounds, count }: Buckets, q: number): number | undefined {
  const leS = bounds.find((bound) => bound.count >= q * count)?.leS ?? Infinity;
  return count === 0 || leS === Infinity ? undefined : 1_000 * leS;
}

/** The number of samples known to have taken longer than `ms`. */
export function countOver({ bounds, count }: Buckets, ms: number): number {
  return count - (bounds.find(({ leS }) => leS * 1_000 >= ms)?.count ?? count);
}

/** A lower bound for the longest sample. If that sample is alone in its bucket, the sum can give a tighter bound. */
export function longestMs(buckets: Buckets): number {
  const below = buckets.bounds.filter(({ count }) => count < buckets.count);
  const othersS = sum(below.map(({ leS, count }, i) => leS * (count - (below[i - 1]?.count ?? 0))));
  const isAlone = buckets.count - (below.at(-1)?.count ?? 0) === 1;
  return Math.max(quantileLowerBoundMs(buckets, 1), isAlone ? 1_000 * (buckets.sumS - othersS) : 0);
}

/** A quantile, interpolated within its bucket as Prometheus does; undefined for an empty histogram. */
export function quantileMs(buckets: Buckets, q: number): number | undefined {
  if (buckets.count === 0) return undefined;
  const rank = q * buckets.count;
  let lowerS = 0;
  let below = 0;
  for (const { leS, count } of buckets.bounds) {
    if (count >= rank) {
      // The last bucket has no upper bound, so its lower bound is the best estimate.
      if (leS === Infinity) return lowerS * 1_000;
      const inside = count - below;
      return (lowerS + (leS - lowerS) * (inside === 0 ? 1 : (rank - below) / inside)) * 1_000;
    }
    lowerS = leS;
    below = count;
  }
  return lowerS * 1_000;
}

/** Converts the histogram to a Latency, with interpolated percentiles and the original buckets. */
export function latencyFromBuckets(buckets: Buckets): Latency {
  if (buckets.count === 0) return emptyLatency();
  const at = (q: number): number => quantileMs(buckets, q) ?? 0;
  const lowest = buckets.bounds.findIndex(({ count }) => count > 0);
  return {
    count: buckets.count,
    min: lowest <= 0 ? 0 : buckets.bounds[lowest - 1]!.leS * 1_000,
    p50: at(0.5),
    p90: at(0.9),
    p99: at(0.99),
    p999: at(0.999),
    max: at(1),
    mean: (buckets.sumS / buckets.count) * 1_000,
    hdr: null,
    buckets: buckets.bounds.map(({ leS, count }) => ({ leMs: leS === Infinity ? null : leS * 1_000, count })),
  };
}
