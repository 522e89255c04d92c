/**
 * Measures tail latency as the share of slow requests. The p99 of a few hundred requests is one of the slowest samples, and can
 * double by chance. The share above a common cutoff is more stable, because one latency spike adds only one to the count.
 */
import { nearestRank } from '../results/stats/index.ts';

/**
 * With this factor, a share over 1% means that the p99 is 25% higher. A factor of 1.5 missed an injected 15 ms delay on a host
 * with a p99 of 12 ms.
 */
const P99_FACTOR = 1.25;
/** Assumed: on a busy host, the kernel scheduler alone can delay a request by a time slice of up to 4 ms. */
const MIN_CUT_OFF_MS = 5;

/** Returns the share of slow requests in `ownMs`. Both lists are sorted latencies. Undefined if either is missing. `extraMs` raises the cutoff. */
export function slowShare(
  ownMs: Float64Array | undefined,
  otherMs: Float64Array | undefined,
  extraMs = 0,
): number | undefined {
  if (ownMs === undefined || otherMs === undefined) return undefined;
  const p99Ms = Math.min(nearestRank(ownMs, 0.99), nearestRank(otherMs, 0.99));
  const cutOffMs = Math.max(MIN_CUT_OFF_MS, P99_FACTOR * p99Ms) + extraMs;
  // Ignore the slowest request, because in a short slice a single spike is already 1%.
  return ownMs.subarray(0, -1).filter((ms) => ms > cutOffMs).length / ownMs.length;
}
