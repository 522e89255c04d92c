import { expect, it } from 'vitest';
import { totalMs } from '../../../../src/harness/rules/disk/bounds.ts';
import { bucketed } from '../loaded.ts';

it.each([
  ['inside its buckets', 1, [20, 20]],
  ['at the lower bound of its buckets', 0.5, [10, 10]],
  ['rounded to below the lower bound', 0.5 - 1e-15, [10, 10]],
  ['rounded to above the upper bound', 1.5 + 1e-15, [30, 30]],
  ['below its buckets', 0.49, [10, 30]],
  ['above its buckets', 1.51, [10, 30]],
  ['missing', null, [10, 30]],
])('bounds the sum of a histogram’s samples if its mean is %s', (_, mean, bounds) => {
  expect(totalMs({ ...bucketed({ 1: 10, 2: 10 }), mean })).toEqual(bounds);
});

it('does not take a missing mean for zero if all samples are in the first bucket', () => {
  expect(totalMs({ ...bucketed({ 1: 10 }), mean: null })).toEqual([0, 10]);
});
