import { expect, it } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { pAboveZero, ratioOf } from '../../../../src/harness/base/stats/index.ts';

/** From SciPy's exact `permutation_test` of the mean. Over twelve pairs we draw the subsets, so fewer digits agree. */
it.each<[number[], number, number]>([
  [[0.041168, -0.010843, 0.010984, 0.043167, -0.00609, 0.056669], 0.078125, 9],
  [
    [
      -0.020148, 0.012449, -0.436588, 0.0026, 0.017385, 0.007046, -0.049308, -0.059407, -0.024876, 0.022083, 0.055082,
      0.062703,
    ],
    0.708740234375,
    9,
  ],
  [
    [
      -0.003481, -0.035991, 0.051267, 0.041431, 0.130074, 0.094178, 0.060474, -0.009164, 0.015343, -0.117514, 0.072893,
      0.046504, 0.042163, 0.077162, 0.051135, 0.025702, 0.039078, 0.000745,
    ],
    0.011310577392578125,
    2,
  ],
])('gives the same permutation test p-value as SciPy (%#)', (differences, p, digits) => {
  expect(pAboveZero(differences)).toBeCloseTo(p, digits);
});

it('gives a p-value of 1 for empty or all-zero differences', () => {
  expect([pAboveZero([]), pAboveZero([0, 0, 0])]).toEqual([1, 1]);
});

it('gives confidence intervals that contain the true ratio about 95% of the time', () => {
  const random = seededRandom(3);
  const pair = () => ({ baseline: 1, candidate: 1.1 * Math.exp(random.float() + random.float() - 1) });
  const intervals = Array.from({ length: 500 }, () => ratioOf(Array.from({ length: 20 }, pair)).interval);
  const held = intervals.filter(([low, high]) => low <= 1.1 && high >= 1.1).length;
  expect(held).toBeGreaterThan(465);
  expect(held).toBeLessThan(490);
});
