/** Looks up arbitrary percentiles by name. */
import { parsePercentile, RESPONSE_METRIC } from '../../workload/index.ts';
import { histogramFrom } from '../histogram.ts';
import type { Latency } from './latency.ts';
import { isMeasured } from './latency-values.ts';

export { parsePercentile, RESPONSE_METRIC };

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
