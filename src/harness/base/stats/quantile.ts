/** Quantiles of samples. `q` is a fraction: 0.99 means the 99th percentile. */
import { assert } from '../../../common/base/errors.ts';

/** A sorted copy. */
export function ascending(values: ArrayLike<number>): Float64Array {
  return Float64Array.from(values).sort();
}

/**
 * The smallest sample that at least a share `q` of the samples do not exceed, as HdrHistogram and fio define it. The result is
 * always a latency that was measured, never an interpolated one.
 */
export function nearestRank(sorted: ArrayLike<number>, q: number): number {
  assert(sorted.length > 0 && q >= 0 && q <= 1, `nearestRank of ${sorted.length} samples at ${q}`);
  // In floating point 0.99 × 100 is slightly above 99: correct it before rounding up.
  const rank = Math.ceil(q * sorted.length * (1 - 1e-12));
  return sorted[Math.max(rank, 1) - 1]!;
}

/** Linear interpolation between neighboring samples (Hyndman and Fan's type 7). */
export function interpolatedQuantile(sorted: ArrayLike<number>, q: number): number {
  assert(sorted.length > 0 && q >= 0 && q <= 1, `interpolatedQuantile of ${sorted.length} samples at ${q}`);
  const position = q * (sorted.length - 1);
  const below = Math.floor(position);
  const low = sorted[below]!;
  const high = sorted[Math.min(below + 1, sorted.length - 1)]!;
  return low === high ? low : low + (high - low) * (position - below);
}

/** Without `ifEmpty`, there must be at least one value. */
export function median(values: ArrayLike<number>, ifEmpty?: number): number {
  return values.length === 0 && ifEmpty !== undefined ? ifEmpty : interpolatedQuantile(ascending(values), 0.5);
}

/** The median absolute deviation, scaled so that it estimates the standard deviation of normal noise. */
export function robustDeviation(values: ArrayLike<number>): number {
  const center = median(values);
  return 1.4826 * median(Float64Array.from(values, (value) => Math.abs(value - center)));
}
