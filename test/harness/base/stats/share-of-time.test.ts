import { expect, it } from 'vitest';
import { shareOfTime } from '../../../../src/harness/base/stats/index.ts';

it.each([
  [1, 4, 0.25],
  [5.56, 4, 1],
  [-1, 4, 0],
  [1, 0, 0],
])('converts %d s out of %d s to the fraction %d, clamped between 0 and 1', (spent, elapsed, share) => {
  expect(shareOfTime(spent, elapsed)).toBe(share);
});
