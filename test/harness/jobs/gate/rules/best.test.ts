import { expect, it } from 'vitest';
import { seededRandom } from '../../../../../src/common/base/random.ts';
import { bestCandidates } from '../../../../../src/harness/jobs/gate/rules/best.ts';
import { decide } from '../../../../../src/harness/jobs/gate/rules/decide.ts';
import { defaultRules } from '../../../../../src/harness/jobs/gate/rules/metrics.ts';

function gatesOf(metric: string, factors: number[], { noise = 0.02, length = 6, seed = 1 } = {}) {
  const random = seededRandom(seed);
  const value = (factor: number) => ({ [metric]: factor * Math.exp(noise * (random.float() - 0.5)) });
  return factors.map((factor) =>
    decide({ pairs: Array.from({ length }, () => ({ baseline: value(1), candidate: value(factor) })) }, defaultRules()),
  );
}

it.each([
  ['writeP50Ms', [1, 0.5, 2], 1],
  ['maxRatePerS', [1, 0.5, 2], 2],
  ['writeP50Ms', [1, 1, 2], undefined],
  ['readP50Ms', [1, 0.9], undefined],
])(
  'for %s with candidate-to-baseline ratios %j, picks the candidate at index %s as the best',
  (metric, factors, index) => {
    expect(bestCandidates(gatesOf(metric, factors))[metric]).toBe(index);
  },
);

it('picks no best candidate after too few paired runs', () => {
  expect(bestCandidates(gatesOf('writeP50Ms', [1, 0.5], { length: 5 }))).toEqual({});
});

it('does not pick a candidate that failed because of a fault', () => {
  const [unsafe, ...others] = gatesOf('writeP50Ms', [0.1, 2, 1]);
  const results = [{ metric: 'candidate', verdict: 'fail' }, ...unsafe!.results];
  expect(bestCandidates([{ results }, ...others])).toEqual({ writeP50Ms: 2 });
});

it('picks a winner between two equal, noisy candidates in at most 1% of comparisons', () => {
  const named = Array.from({ length: 1_000 }, (_, seed) =>
    bestCandidates(gatesOf('writeP50Ms', [1, 1], { noise: 1, seed })),
  );
  expect(named.filter((best) => 'writeP50Ms' in best).length).toBeLessThanOrEqual(10);
});

it.each([
  ['maxRatePerS', 1.1, undefined],
  ['maxRatePerS', 1.3, 1],
  ['writeP50Ms', 1.1, undefined],
  ['writeP50Ms', 1.3, 0],
])(
  'picks a best candidate for %s only if the confidence intervals (up to 1.2, from %d) are disjoint',
  (metric, low, index) => {
    const gates = [
      { ratio: 1, interval: [0.8, 1.2] },
      { ratio: 1.5, interval: [low, 2] },
    ].map((change) => ({ results: [{ metric, pairs: 10, ...change }] }));
    expect(bestCandidates(gates)[metric]).toBe(index);
  },
);
