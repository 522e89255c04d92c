import { expect, it } from 'vitest';
import { findGrowth } from '../../../src/harness/capacity/limits/reach.ts';

it.each([0.3, 1.0001, 1.234567, 7.5])('finds a growth that is just below a limit of %f', (limit) => {
  const axes = { growth: (factor) => [{ factor }], count: 120, horizon: 1.6 };
  const { size } = findGrowth(axes, ({ factor }) => factor > limit);
  expect(size).toBeLessThanOrEqual(limit);
  expect(size).toBeGreaterThan(limit * (1 - 2e-5));
});
