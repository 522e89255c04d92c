import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { fitScalabilityLaw } from '../../../../src/harness/base/stats/index.ts';

const LOADS = [1, 2, 4, 8, 16, 32, 64, 128];

function throughputAt({ lambda, sigma, kappa }: Record<'lambda' | 'sigma' | 'kappa', number>, load: number): number {
  return (lambda * load) / (1 + sigma * (load - 1) + kappa * load * (load - 1));
}

describe('the Universal Scalability Law', () => {
  it('is recovered from exact points', async () => {
    await fc.assert(
      fc.property(
        fc.double({ min: 10, max: 1e5, noNaN: true }),
        fc.double({ min: 0, max: 0.5, noNaN: true }),
        fc.double({ min: 0, max: 0.01, noNaN: true }),
        (lambda, sigma, kappa) => {
          const law = { lambda, sigma, kappa };
          const points = LOADS.map((load) => ({ load, throughput: throughputAt(law, load) }));
          const fit = fitScalabilityLaw(points, { random: seededRandom(1), resamples: 5 });
          expect(fit.lambda / lambda).toBeCloseTo(1, 4);
          expect(fit.sigma).toBeCloseTo(sigma, 4);
          expect(fit.kappa).toBeCloseTo(kappa, 4);
        },
      ),
      { numRuns: 50 },
    );
  });

  it('has the true coherency coefficient in its confidence interval for most noisy data sets', () => {
    const law = { lambda: 1000, sigma: 0.03, kappa: 0.0004 };
    let covered = 0;
    for (let seed = 0; seed < 60; seed++) {
      const random = seededRandom(seed);
      const points = LOADS.flatMap((load) =>
        [0, 1, 2].map(() => ({ load, throughput: throughputAt(law, load) * (0.95 + 0.1 * random.float()) })),
      );
      const { intervals } = fitScalabilityLaw(points, { random, resamples: 200 });
      if (intervals.kappa[0] <= law.kappa && law.kappa <= intervals.kappa[1]) covered++;
    }
    expect(covered).toBeGreaterThanOrEqual(53);
  });

  it('fits no coherency cost to linear scaling, and rejects fewer than three points', () => {
    const points = LOADS.map((load) => ({ load, throughput: 10 * load }));
    expect(fitScalabilityLaw(points, { random: seededRandom(1), resamples: 5 }).kappa).toBeCloseTo(0, 9);
    expect(() => fitScalabilityLaw(points.slice(0, 2), { random: seededRandom(1) })).toThrow(/three or more/);
  });
});
