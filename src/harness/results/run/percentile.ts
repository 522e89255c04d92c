/** Any percentile of a distribution, by its name. */
import { histogramFrom } from '../histogram.ts';
import { isMeasured, type Latency } from './latency.ts';

/** `p95` is 95, and `p99.9` and `p999` are 99.9. Undefined if the name is no percentile. */
export function percentileOf(name: string): number | undefined {
  const [, whole, fraction] = /^p(\d\d?)\.(\d+)$/.exec(name) ?? /^p(\d\d?)(\d*)$/.exec(name) ?? [];
  const percentile = name === 'p100' ? 100 : Number(`${whole}.${fraction}0`);
  return percentile > 0 ? percentile : undefined;
}

/** What the metric of a percentile of all response times starts with. */
export const RESPONSE_METRIC = 'total.responseMs.';

interface Limit {
  readonly metric: string;
  readonly comparison: string;
  readonly value: number;
}

/** The first upper limit for a percentile of all response times. `quantile` is as thresholds name it: `p95`. */
export function firstResponseLimit(
  thresholds: readonly Limit[] | undefined,
): { quantile: string; limitMs: number } | undefined {
  const limit = thresholds?.find(
    ({ metric, comparison }) => metric.startsWith(`${RESPONSE_METRIC}p`) && comparison.startsWith('<'),
  );
  return limit && { quantile: limit.metric.slice(RESPONSE_METRIC.length), limitMs: limit.value };
}

/** Undefined without timed samples. */
export function percentileMs(latency: Latency, percentile: number): number | undefined {
  if (!isMeasured(latency) || latency.hdr === null) return undefined;
  return Math.min(histogramFrom(latency).getValueAtPercentile(percentile) / 1000, latency.max);
}
