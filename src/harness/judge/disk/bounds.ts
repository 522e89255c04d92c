/** Bounds on the slow samples of a latency distribution. Individually timed samples give exact values; etcd's histograms give only bounds. */
import { nonEmptyBuckets, histogramFrom } from '../../results/histogram.ts';
import type { Latency } from '../../results/run/index.ts';
import { sum } from '../../stats/index.ts';

export type Bounds = readonly [atLeast: number, atMost: number];

/** A histogram bucket. For individually timed samples, `fromMs` equals `toMs`. */
interface LatencyBin {
  readonly fromMs: number;
  readonly toMs: number;
  readonly count: number;
}

/** Cached, because decoding a histogram is slower than evaluating it. */
const binCache = new WeakMap<Latency, readonly LatencyBin[]>();

/** Returns the non-empty buckets in ascending order. */
export function listLatencyBins(latency: Latency): readonly LatencyBin[] {
  if (!binCache.has(latency))
    binCache.set(latency, latency.buckets ? binsFromBuckets(latency) : binsFromSamples(latency));
  return binCache.get(latency)!;
}

function binsFromBuckets({ buckets = [], count }: Latency): LatencyBin[] {
  const steps: LatencyBin[] = [];
  let fromMs = 0;
  let quicker = 0;
  for (const { leMs, count: upTo } of buckets) {
    if (leMs === null) continue;
    if (upTo > quicker) steps.push({ fromMs, toMs: leMs, count: upTo - quicker });
    fromMs = leMs;
    quicker = upTo;
  }
  // Pasted metrics can lack the last buckets.
  if (count > quicker) steps.push({ fromMs, toMs: Infinity, count: count - quicker });
  return steps;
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

/** Bounds the total duration of one bucket's samples by subtracting the other buckets from the sum. */
function binTotalMs(latency: Latency, step: LatencyBin): Bounds {
  // Individually timed samples have thousands of buckets, and each is exact.
  if (step.fromMs === step.toMs) return [step.count * step.fromMs, step.count * step.toMs];
  const others = listLatencyBins(latency).filter((bin) => bin !== step);
  const [minMs, maxMs] = totalMs(latency);
  return [
    Math.max(step.count * step.fromMs, minMs - sum(others, (bin) => bin.count * bin.toMs)),
    Math.min(step.count * step.toMs, maxMs - sum(others, (bin) => bin.count * bin.fromMs)),
  ];
}

/** Bounds the number of samples at or above the limit. */
export function slowCount(latency: Latency, limitMs: number): Bounds {
  const steps = listLatencyBins(latency);
  const slow = sum(steps, ({ fromMs, count }) => (fromMs >= limitMs ? count : 0));
  const around = steps.find(({ fromMs, toMs }) => fromMs < limitMs && limitMs < toMs);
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
 * then for its own. The order of the fsyncs is unknown, so the worst case has the slow ones back to back.
 */
export function blockedTimeMs(syncs: Latency, limitMs: number, spanMs: number): Bounds {
  const steps = listLatencyBins(syncs);
  const long = steps.filter(({ toMs }) => toMs >= limitMs / 2);
  if (long.length === 0) return [0, 0];
  const nextMs = sum(long, ({ count }) => count) > 1 ? longestMs(syncs)![1] : (steps.at(-2)?.toMs ?? 0);
  const each = long.map((step): Bounds => {
    const [minMs, maxMs] = binTotalMs(syncs, step);
    const duringMs = Math.max(0, maxMs - step.count * Math.max(0, limitMs - nextMs));
    // The writes in a slow fsync arrived after the previous fsync began.
    const beforeMs = step.toMs >= limitMs ? (step.count * spanMs) / syncs.count : 0;
    return [Math.max(0, minMs - step.count * limitMs), duringMs + beforeMs];
  });
  // The last slow fsync must be followed by a fast one.
  const shortMs = steps.at(-1 - long.length)?.toMs ?? 0;
  const savedMs = Math.max(0, Math.min(long[0]!.fromMs, limitMs - shortMs) - Math.max(0, limitMs - nextMs));
  const atLeastMs = sum(each, ([minMs]) => minMs);
  return [atLeastMs, Math.max(atLeastMs, sum(each, ([, maxMs]) => maxMs) - savedMs)];
}
