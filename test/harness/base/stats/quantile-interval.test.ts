import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { quantileRanks } from '../../../../src/harness/base/stats/index.ts';

/** P(X_(lower) ≤ true quantile < X_(upper)) summed term by term. */
function coverage(n: number, q: number, lower: number, upper: number): number {
  let term = (1 - q) ** n;
  let sum = 0;
  for (let atOrBelow = 0; atOrBelow <= n; atOrBelow++) {
    if (atOrBelow >= lower && atOrBelow < upper) sum += term;
    term *= ((n - atOrBelow) / (atOrBelow + 1)) * (q / (1 - q));
  }
  return sum;
}

describe('ranks of a quantile interval', () => {
  it('are the tightest ranks with the demanded confidence', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 200 }),
        fc.constantFrom(0.5, 0.9, 0.95),
        fc.constantFrom(0.2, 0.05, 0.01),
        (n, q, alpha) => {
          const { lower, upper } = quantileRanks(n, q, alpha);
          expect(coverage(n, q, lower, upper)).toBeGreaterThanOrEqual(1 - alpha - 1e-9);
          expect(1 - coverage(n, q, lower + 1, n + 1)).toBeGreaterThan(alpha / 2 - 1e-9);
          expect(1 - coverage(n, q, 0, upper - 1)).toBeGreaterThan(alpha / 2 - 1e-9);
        },
      ),
      { numRuns: 60 },
    );
  });

  it('give the p99 an upper bound only with at least 368 samples', () => {
    expect(quantileRanks(368, 0.99, 0.05).upper).toBe(368);
    expect(quantileRanks(367, 0.99, 0.05).upper).toBe(368);
  });
});
