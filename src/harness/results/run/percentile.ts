/** Looks up arbitrary percentiles by name. */
import { histogramFrom } from '../histogram.ts';
import { isMeasured, type Latency } from './latency.ts';

/** Parses a percentile name: `p95` is 95, and `p99.9` and `p999` are 99.9. Undefined for any other name. */
export function parsePercentile(name: string): number | undefined {
  const [, whole, fraction] = /^p(\d\d?)\.(\d+)$/.exec(name) ?? /^p(\d\d?)(\d*)$/.exec(name) ?? [];
  const percentile = name === 'p100' ? 100 : Number(`${whole}.${fraction}0`);
  return percentile > 0 ? percentile : undefined;
}

/** The path prefix of the overall latency percentiles. */
export const RESPONSE_METRIC = 'total.responseMs.';

interface Limit {
  readonly metric: string;
  readonly comparison: string;
  readonly value: number;
}

/** The first upper threshold on an overall latency percentile. `quantile` is the percentile's name, such as `p95`. */
export function firstResponseLimit(
  thresholds: readonly Limit[] | undefined,
): { quantile: string; limitMs: number } | undefined {
  const limit = thresholds?.find(
    ({ metric, comparison }) => metric.startsWith(`${RESPONSE_METRIC}p`) && comparison.startsWith('<'),
  );
  return limit && { quantile: limit.metric.slice(RESPONSE_METRIC.length), limitMs: limit.value };
}

/** A percentile from the HdrHistogram. Undefined if there is no histogram or no samples. */
export function percentileMs(latency: Latency, percentile: number): number | undefined {
  if (!isMeasured(latency) || latency.hdr === null) return undefined;
  return Math.min(histogramFrom(latency).getValueAtPercentile(percentile) / 1000, latency.max);
}
