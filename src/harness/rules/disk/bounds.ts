/** Bounds on the slow samples of a latency distribution. Individually timed samples give exact values; etcd's histograms give only bounds. */
import { nonEmptyBuckets, histogramFrom } from '../../results/histogram.ts';
import type { Latency } from '../../results/run/index.ts';
import { sum } from '../../base/stats/index.ts';

export type Bounds = readonly [atLeast: number, atMost: number];

/** The samples in one range of latencies. Unlike etcd's buckets, bins are not cumulative. A bin of individually timed samples has no width. */
interface LatencyBin {
  readonly fromMs: number;
  readonly toMs: number;
  readonly count: number;
}

/** Cached, because decoding a histogram is slower than evaluating it. */
const binCache = new WeakMap<Latency, readonly LatencyBin[]>();

/** Returns the non-empty bins in ascending order. */
export function listLatencyBins(latency: Latency): readonly LatencyBin[] {
  return binCache.getOrInsertComputed(latency, () =>
    latency.buckets ? binsFromBuckets(latency) : binsFromSamples(latency),
  );
}

function binsFromBuckets({ buckets = [], count }: Latency): LatencyBin[] {
  const bins: LatencyBin[] = [];
  let fromMs = 0;
  let quicker = 0;
  for (const { leMs, count: upTo } of buckets) {
    if (leMs === null) continue;
    if (upTo > quicker) bins.push({ fromMs, toMs: leMs, count: upTo - quicker });
    fromMs = leMs;
    quicker = upTo;
  }
  // Pasted metrics can lack the last buckets.
  if (count > quicker) bins.push({ fromMs, toMs: Infinity, count: count - quicker });
  return bins;
}

function binsFromSamples(latency: Latency): LatencyBin[] {
  const filled = nonEmptyBuckets(histogramFrom(latency));
  return filled.map(({ highestUs, count }) => ({ fromMs: highestUs / 1000, toMs: highestUs / 1000, count }));
}

/** Source: assumed; far above the relative error of a floating-point sum, and far below the resolution of any histogram. */
const ROUNDING_SHARE = 1e-9;

/** Bounds the total duration of all samples. Pasted metrics may lack a sum, or have one that contradicts their buckets. */
export function totalMs(latency: Latency): Bounds {
  let minMs = 0;
  let maxMs = 0;
  for (const { fromMs, toMs, count } of listLatencyBins(latency)) {
    minMs += count * fromMs;
    maxMs += count * toMs;
  }
  const givenMs = (latency.mean ?? 0) * latency.count;
  const nearestMs = Math.min(maxMs, Math.max(minMs, givenMs));
  return Math.abs(nearestMs - givenMs) < ROUNDING_SHARE * givenMs ? [nearestMs, nearestMs] : [minMs, maxMs];
}

/** Bounds the total duration of one bin's samples by subtracting the other bins from the sum. */
function binTotalMs(latency: Latency, bin: LatencyBin): Bounds {
  // Individually timed samples have thousands of bins, and each is exact.
  if (bin.fromMs === bin.toMs) return [bin.count * bin.fromMs, bin.count * bin.toMs];
  const others = listLatencyBins(latency).filter((other) => other !== bin);
  const [minMs, maxMs] = totalMs(latency);
  return [
    Math.max(bin.count * bin.fromMs, minMs - sum(others, ({ count, toMs }) => count * toMs)),
    Math.min(bin.count * bin.toMs, maxMs - sum(others, ({ count, fromMs }) => count * fromMs)),
  ];
}

/** Bounds the number of samples at or above the limit. */
export function slowCount(latency: Latency, limitMs: number): Bounds {
  const bins = listLatencyBins(latency);
  const slow = sum(bins, ({ fromMs, count }) => (fromMs >= limitMs ? count : 0));
  const around = bins.find(({ fromMs, toMs }) => fromMs < limitMs && limitMs < toMs);
  if (around === undefined) return [slow, slow];
  const { fromMs, toMs, count } = around;
  const [minMs, maxMs] = binTotalMs(latency, around);
  const proven = Math.floor(Math.max(0, minMs - count * limitMs) / (toMs - limitMs));
  return [slow + proven, slow + Math.min(count, Math.ceil((maxMs - count * fromMs) / (limitMs - fromMs)))];
}

/** Bounds the longest sample in these distributions. Returns undefined if all are empty. */
export function longestMs(...latencies: readonly (Latency | undefined)[]): Bounds | undefined {
  const all = latencies.flatMap((latency): Bounds[] => {
    if (!latency?.count) return [];
    if (latency.buckets === undefined) return [[latency.max ?? 0, latency.max ?? Infinity]];
    const top = listLatencyBins(latency).at(-1)!;
    const [minMs, maxMs] = binTotalMs(latency, top);
    return [[minMs / top.count, Math.min(top.toMs, maxMs - (top.count - 1) * top.fromMs)]];
  });
  if (all.length === 0) return undefined;
  return [Math.max(...all.map(([minMs]) => minMs)), Math.max(...all.map(([, maxMs]) => maxMs))];
}

/**
 * Bounds the total time during which an arriving write would have taken at least `limitMs`, waiting first for the fsync in progress and
 * then for its own. So an fsync blocks writes from its start until its remainder and the next fsync together are under the limit. The
 * order of the fsyncs is unknown: at best the next fsync takes no time, and at worst the slow ones are back to back.
 */
export function blockedTimeMs(syncs: Latency, limitMs: number, spanMs: number): Bounds {
  const bins = listLatencyBins(syncs);
  // Two fsyncs reach the limit only if one of them takes half of it.
  const slowBins = bins.filter(({ toMs }) => toMs >= limitMs / 2);
  if (slowBins.length === 0) return [0, 0];
  // A single slow fsync cannot follow itself.
  const longestNextMs = sum(slowBins, ({ count }) => count) > 1 ? longestMs(syncs)![1] : (bins.at(-2)?.toMs ?? 0);
  const unblockedEndMs = Math.max(0, limitMs - longestNextMs);
  const atLeastMs = sum(slowBins, (bin) => Math.max(0, binTotalMs(syncs, bin)[0] - bin.count * limitMs));
  const backToBackMs = sum(slowBins, (bin) => {
    const duringMs = Math.max(0, binTotalMs(syncs, bin)[1] - bin.count * unblockedEndMs);
    // An fsync that reaches the limit alone also blocks its own writes, which arrived in the mean interval before it.
    const beforeMs = bin.toMs >= limitMs ? (bin.count * spanMs) / syncs.count : 0;
    return duringMs + beforeMs;
  });
  // The last slow fsync is followed by a fast one, so more of its end is unblocked.
  const longestFastMs = bins.at(-1 - slowBins.length)?.toMs ?? 0;
  const lastUnblockedEndMs = Math.min(slowBins[0]!.fromMs, limitMs - longestFastMs);
  return [atLeastMs, Math.max(atLeastMs, backToBackMs - Math.max(0, lastUnblockedEndMs - unblockedEndMs))];
}
