import * as fc from 'fast-check';
import { build } from 'hdr-histogram-js';
import { describe, expect, it } from 'vitest';
import {
  HIGHEST_TRACKABLE_US,
  combineLatencies,
  histogramFrom,
  latencyFrom,
  latencyFromDurations,
  newHistogram,
  nonEmptyBuckets,
  recordMs,
} from '../../../src/harness/results/histogram.ts';
import { emptyLatency } from '../../../src/harness/results/run/index.ts';

const durationsMs = fc.array(fc.double({ min: 0, max: 100_000, noNaN: true }), { minLength: 1, maxLength: 200 });

it.each([0, 2_047, 2_048, 4_095, 4_096, 123_456, HIGHEST_TRACKABLE_US])(
  'puts %d µs in the same bucket as hdr-histogram-js',
  (us) => {
    const histogram = newHistogram();
    histogram.recordValue(us);
    expect(nonEmptyBuckets(histogram)).toEqual([
      { us: histogram.mean, highestUs: histogram.getValueAtPercentile(100), count: 1 },
    ]);
  },
);

describe('recording and summarizing latencies', () => {
  it('gives nulls for an empty histogram', () => {
    expect(latencyFrom(newHistogram())).toEqual(emptyLatency());
  });

  it('gives percentiles with three correct digits and the exact maximum', async () => {
    await fc.assert(
      fc.property(durationsMs, (samples) => {
        const sorted = samples.map((ms) => Math.round(ms * 1000) / 1000).sort((a, b) => a - b);
        const latency = latencyFromDurations(samples);
        const exact = sorted[Math.max(0, Math.ceil(0.9 * sorted.length) - 1)]!;
        expect(latency.count).toBe(samples.length);
        expect(Math.abs(latency.p90! - exact)).toBeLessThanOrEqual(exact / 1000 + 0.001);
        expect(latency.max).toBeCloseTo(sorted.at(-1)!, 6);
        expect(latency.p999!).toBeLessThanOrEqual(latency.max!);
      }),
    );
  });

  it('gives the same mean and standard deviation as hdr-histogram-js', async () => {
    await fc.assert(
      fc.property(durationsMs, (samples) => {
        const latency = latencyFromDurations(samples);
        const { mean, stdDeviation } = histogramFrom(latency);
        expect(latency.mean).toBeCloseTo(mean / 1000, 6);
        expect(latency.stdDev).toBeCloseTo(stdDeviation / 1000, 6);
      }),
    );
  });

  it('keeps the count and the p99 when the stored histogram is decoded', async () => {
    await fc.assert(
      fc.property(durationsMs, (samples) => {
        const latency = latencyFromDurations(samples);
        const again = latencyFrom(histogramFrom(latency));
        expect(again.count).toBe(latency.count);
        expect(again.p99! / Math.max(latency.p99!, 0.001)).toBeLessThan(1.002);
        expect(again.p99).toBeGreaterThanOrEqual(0.998 * latency.p99! - 0.001);
      }),
    );
  });

  it('gives the standard deviation, also of combined distributions', () => {
    expect(latencyFromDurations([10, 20, 30, 400]).stdDev).toBeCloseTo(164.7, 1);
    expect(combineLatencies([latencyFromDurations([10, 20]), latencyFromDurations([30, 400])]).stdDev).toBeCloseTo(
      164.7,
      1,
    );
  });

  it('clamps durations to one hour', () => {
    const histogram = newHistogram();
    recordMs(histogram, 10 * 3_600_000);
    expect(histogram.maxValue).toBe(HIGHEST_TRACKABLE_US);
  });
});

describe('combineLatencies', () => {
  it('gives the same result as one histogram of all samples', async () => {
    await fc.assert(
      fc.property(durationsMs, durationsMs, (a, b) => {
        const combined = combineLatencies([latencyFromDurations(a), emptyLatency(), latencyFromDurations(b)]);
        const whole = latencyFromDurations([...a, ...b]);
        expect(combined.count).toBe(whole.count);
        expect(combined.max).toBe(whole.max);
        expect(combined.min).toBe(Math.min(latencyFromDurations(a).min!, latencyFromDurations(b).min!));
        expect(Math.abs(combined.p99! - whole.p99!)).toBeLessThanOrEqual(whole.p99! / 500 + 0.001);
      }),
    );
  });

  it('refuses a distribution that has only a server’s buckets', () => {
    const { hdr: _hdr, ...figures } = latencyFromDurations([1, 2]);
    const bucketed = { ...figures, hdr: null, buckets: [{ leMs: 2, count: 2 }] };
    expect(() => combineLatencies([latencyFromDurations([1]), bucketed])).toThrow(/histogram/);
  });
});

describe('histogramFrom', () => {
  it('throws for a histogram that cannot be decoded', () => {
    expect(() => histogramFrom({ ...latencyFromDurations([1]), hdr: 'AAAA' })).toThrow(/cannot decode a histogram/);
  });
});

it('gives the same percentiles and encoding as the histogram of hdr-histogram-js', async () => {
  const anyUs = fc.tuple(fc.nat(HIGHEST_TRACKABLE_US), fc.nat(31)).map(([us, shift]) => us >>> shift);
  const law = fc.property(fc.array(anyUs, { minLength: 1 }), (valuesUs) => {
    const histograms = [newHistogram(), build({ bitBucketSize: 32, numberOfSignificantValueDigits: 3 })];
    for (const histogram of histograms) for (const us of valuesUs) histogram.recordValue(us);
    expect(latencyFrom(histograms[0])).toEqual(latencyFrom(histograms[1]));
  });
  await fc.assert(law);
});
