/**
 * Latency HdrHistograms (whole microseconds, 1 µs to one hour, three significant digits), and conversion to and from a
 * Run's `Latency`.
 */
import {
  decodeFromCompressedBase64,
  encodeIntoCompressedBase64,
  Int32Histogram,
  type Histogram,
  type JsHistogram,
} from 'hdr-histogram-js';
import { OperationError, assert, errorMessage } from '../../common/base/errors.ts';
import { bucketIndex, bucketLowerBoundUs } from './histogram-layout.ts';
import type { Latency } from './run/latency.ts';
import { emptyLatency, isMeasured } from './run/latency-values.ts';
import { largest, smallest, sum } from '../base/stats/index.ts';

export type { Histogram } from 'hdr-histogram-js';

/** One hour; longer durations are recorded as one hour. */
export const HIGHEST_TRACKABLE_US = 3_600_000_000;
const SIGNIFICANT_DIGITS = 3;

/** The library's histogram with the same buckets. Its own indexing takes a logarithm and two powers for each value. */
class MicrosecondHistogram extends Int32Histogram {
  override countsArrayIndex(us: number): number {
    return bucketIndex(us);
  }

  override valueFromIndex(index: number): number {
    return bucketLowerBoundUs(index);
  }
}

/** An empty histogram for `recordMs`. Each bucket counts up to 2^32 − 1. */
export function newHistogram(): Histogram {
  const histogram = new MicrosecondHistogram(1, 2, SIGNIFICANT_DIGITS);
  histogram.autoResize = true;
  return histogram;
}

/** Records a duration, rounded to whole microseconds. */
export function recordMs(histogram: Histogram, durationMs: number): void {
  const us = Math.min(HIGHEST_TRACKABLE_US, Math.max(0, Math.round(durationMs * 1000)));
  histogram.recordValue(us);
}

/** Converts a histogram in µs to a Latency. */
export function latencyFrom(histogram: Histogram): Latency {
  if (histogram.totalCount === 0) return emptyLatency();
  return summarizeHistogram(histogram, histogram.getValueAtPercentile(0) / 1000, histogram.maxValue / 1000);
}

/** Decodes a Latency's histogram, in µs. Empty if the Latency has no samples or only Prometheus buckets. */
export function histogramFrom(latency: Latency): Histogram {
  if (!isMeasured(latency) || latency.hdr === null) return newHistogram();
  try {
    return decodeFromCompressedBase64(latency.hdr, 32, false);
  } catch (error) {
    throw new OperationError(`cannot decode a histogram in the stored run: ${errorMessage(error)}`);
  }
}

/** Merges several distributions, all of which must have an HdrHistogram. */
export function combineLatencies(parts: readonly Latency[]): Latency {
  const measured = parts.filter((part) => isMeasured(part));
  const [first] = measured;
  if (first === undefined) return emptyLatency();
  if (measured.length === 1) return first;
  const combined = newHistogram();
  for (const part of measured) {
    assert(part.hdr !== null, 'only distributions with a histogram can be combined');
    combined.add(histogramFrom(part));
  }
  // The minimum and maximum of the parts are exact; those of the decoded histograms have only three digits.
  const min = smallest(measured.map((part) => part.min));
  const max = largest(measured.map((part) => part.max));
  return summarizeHistogram(combined, min, max);
}

/** The distribution of durations in ms. */
export function latencyFromDurations(durationsMs: Iterable<number>): Latency {
  const histogram = newHistogram();
  for (const durationMs of durationsMs) recordMs(histogram, durationMs);
  return latencyFrom(histogram);
}

function summarizeHistogram(histogram: Histogram, minMs: number, maxMs: number): Latency {
  // A percentile is the upper end of its bucket, which can be slightly above the largest value.
  const at = (percentile: number): number => Math.min(histogram.getValueAtPercentile(percentile) / 1000, maxMs);
  return {
    count: histogram.totalCount,
    min: minMs,
    p50: at(50),
    p90: at(90),
    p99: at(99),
    p999: at(99.9),
    max: maxMs,
    ...computeMomentsMs(histogram),
    hdr: encodeIntoCompressedBase64(histogram),
  };
}

/** The non-empty buckets in ascending order, each with its midpoint and upper bound. */
export function nonEmptyBuckets(of: Histogram): { us: number; highestUs: number; count: number }[] {
  const histogram = of as JsHistogram;
  const filled: ReturnType<typeof nonEmptyBuckets> = [];
  for (let i = 0; i < histogram.countsArrayLength; i++) {
    const count = histogram.getCountAtIndex(i);
    if (count === 0) continue;
    // A bucket ends where the next one starts. The library's functions for this need several logarithms and powers.
    const lowestUs = histogram.valueFromIndex(i);
    const nextUs = histogram.valueFromIndex(i + 1);
    filled.push({ us: Math.floor((lowestUs + nextUs) / 2), highestUs: nextUs - 1, count });
  }
  return filled;
}

/**
 * Computes the mean and standard deviation, which a run needs every second. The library's versions take milliseconds,
 * because they evaluate every empty bucket.
 */
function computeMomentsMs(histogram: Histogram): { mean: number; stdDev: number } {
  const filled = nonEmptyBuckets(histogram);
  const meanUs = sum(filled, ({ us, count }) => us * count) / histogram.totalCount;
  const variance = sum(filled, ({ us, count }) => (us - meanUs) ** 2 * count) / histogram.totalCount;
  return { mean: meanUs / 1000, stdDev: Math.sqrt(variance) / 1000 };
}
