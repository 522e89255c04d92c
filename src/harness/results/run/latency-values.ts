/** Creates and inspects a Latency. */
import type { Latency, MeasuredLatency } from './latency.ts';

/** A Latency without samples. */
export function emptyLatency(): Latency {
  return { count: 0, min: null, p50: null, p90: null, p99: null, p999: null, max: null, mean: null, hdr: null };
}

/** True if the Latency has samples and all statistics. */
export function isMeasured(latency: Latency | undefined): latency is MeasuredLatency {
  return latency !== undefined && latency.count > 0 && latency.lacksFigures !== true;
}

/** The distribution with the highest p99. */
export function slowestByP99(latencies: readonly Latency[]): Latency {
  return latencies.reduce((a, b) => ((b.p99 ?? -1) > (a.p99 ?? -1) ? b : a), emptyLatency());
}
