import { expect, it, vi } from 'vitest';
import { newCache } from '../../../src/common/base/cache.ts';

it('computes once per key, even if the value is undefined', () => {
  const [cached, compute] = [newCache(), vi.fn()];
  for (const key of ['a', 'b', 'a', 'b']) cached(key, compute);
  expect(compute).toHaveBeenCalledTimes(2);
});

it('starts over when it is full', () => {
  const cached = newCache({ maxEntries: 2 });
  expect(['a', 'b', 'a', 'c', 'c', 'a'].map((key, i) => cached(key, () => i))).toEqual([0, 1, 0, 3, 3, 5]);
});
