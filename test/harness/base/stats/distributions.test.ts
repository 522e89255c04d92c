import normalCdf from '@stdlib/stats-base-dists-normal-cdf';
import * as fc from 'fast-check';
import { normalQuantile } from '../../../../src/common/base/normal-quantile.ts';
import { describe, expect, it } from 'vitest';
import { shareConfidence } from '../../../../src/harness/base/stats/quantile-interval.ts';

describe('distributions', () => {
  it('the binomial tail equals the sum of its terms', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 60 }),
        fc.double({ min: 0.01, max: 0.99, noNaN: true }),
        fc.integer({ min: 0, max: 61 }),
        (n, p, k) => {
          let term = (1 - p) ** n;
          let tail = 0;
          for (let i = 0; i <= n; i++) {
            if (i >= k) tail += term;
            term *= ((n - i) / (i + 1)) * (p / (1 - p));
          }
          expect(shareConfidence(k, n, p).above).toBeCloseTo(1 - tail, 8);
        },
      ),
    );
  });

  it('the binomial tail stays accurate for 100 million samples', () => {
    const { below, above } = shareConfidence(1_000_000, 100_000_000, 0.01);
    expect(below).toBeCloseTo(0.5, 2);
    expect(above).toBeCloseTo(0.5, 2);
  });

  it('the normal quantile inverts the normal distribution', () => {
    expect(normalQuantile(0.975)).toBeCloseTo(1.959964, 5);
    for (const p of [1e-4, 0.01, 0.3, 0.5, 0.9, 0.999]) expect(normalCdf(normalQuantile(p), 0, 1)).toBeCloseTo(p, 6);
  });
});
