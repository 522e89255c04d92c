import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { newHistogram } from '../../../../../src/harness/results/histogram.ts';
import { addCounts, latencyFromCounts } from '../../../../../src/harness/measure/runner/collect.ts';
import { bucketOf, newCounts, sparse } from '../../../../../src/harness/measure/runner/worker/recorder.ts';

describe('latency bucket counts', () => {
  it('equal an HdrHistogram of the same samples', async () => {
    const ms = fc.oneof(fc.double({ min: 0, max: 5, noNaN: true }), fc.double({ min: 0, max: 2_000_000, noNaN: true }));
    await fc.assert(
      fc.property(fc.array(ms, { minLength: 1, maxLength: 200 }), (samples) => {
        const counts = newCounts();
        const expected = newHistogram();
        for (const sample of samples) {
          counts[bucketOf(sample)]!++;
          expected.recordValue(Math.floor(sample * 1_000 + 0.5));
        }
        const actual = addCounts(newHistogram(), sparse(counts));
        expect(actual.totalCount).toBe(expected.totalCount);
        for (const percentile of [0, 50, 90, 99, 100]) {
          expect(actual.getValueAtPercentile(percentile)).toBe(expected.getValueAtPercentile(percentile));
        }
      }),
    );
  });

  it('of several generators give the percentiles of all samples together', async () => {
    const ms = fc.double({ min: 0, max: 1_000, noNaN: true });
    await fc.assert(
      fc.property(fc.array(fc.array(ms, { maxLength: 50 }), { minLength: 8, maxLength: 8 }), (generators) => {
        const countsOf = (samples: readonly number[]) => {
          const counts = newCounts();
          for (const sample of samples) counts[bucketOf(sample)]!++;
          return sparse(counts);
        };
        expect(latencyFromCounts(generators.map(countsOf))).toEqual(latencyFromCounts([countsOf(generators.flat())]));
      }),
    );
  });

  it('clamp out-of-range values to the first and last bucket', () => {
    const counts = newCounts();
    for (const ms of [-5, 1e12, Infinity]) counts[bucketOf(ms)]!++;
    expect([...sparse(counts)].filter((_, i) => i % 2 === 1)).toEqual([1, 2]);
  });
});
