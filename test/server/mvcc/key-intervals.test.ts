import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { KeyIntervals } from '../../../src/server/mvcc/check-request.ts';
import { key } from './arbitraries.ts';

const intervals = fc.array(fc.tuple(key, key), { maxLength: 8 });

function setOf(all: readonly (readonly [string, string])[]): KeyIntervals {
  const set = new KeyIntervals();
  for (const [start, end] of all) set.add(start, end);
  return set;
}

it('a set of key intervals contains a key if and only if one of the intervals does', async () => {
  await fc.assert(
    fc.property(intervals, intervals, key, (some, others, wanted) => {
      const isIn = ([start, end]: readonly [string, string]): boolean => start <= wanted && wanted < end;
      const set = setOf(some);
      expect(set.has(wanted)).toBe(some.some(isIn));
      set.addAll(setOf(others));
      expect(set.has(wanted)).toBe([...some, ...others].some(isIn));
    }),
    { numRuns: 2000 },
  );
});
