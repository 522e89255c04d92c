import fc from 'fast-check';
import { expect, it } from 'vitest';
import { nextTrial, searchResult } from '../../../src/harness/judge/knee-search.ts';

const FAILED = { limit: 'disk', isLowerBound: false };
const scale = fc.double({ min: 0.1, max: 10, noNaN: true });

it('finds the limit of the full trials, however wrong the estimate and the short trials are', () => {
  fc.assert(
    fc.property(scale, scale, scale, (firstScale, shortLimit, error) => {
      const [history, limit] = [[], shortLimit * error];
      for (let next; (next = nextTrial(history, { firstScale, step: 1.5, precision: 1.25, fullStep: 1.12 }, true));)
        history.push({ ...next, miss: next.scale > (next.isFull ? limit : shortLimit) ? FAILED : undefined });
      const { met } = searchResult(history);
      expect([met.isFull, met.scale <= limit, met.scale > limit / 1.14]).toEqual([true, true, true]);
    }),
  );
});

it.each([
  ['inconclusive', FAILED],
  ['machine', { limit: 'machine', isLowerBound: true }],
])('keeps a clear failure above a trial with the limit "%s"', (limit, expected) => {
  const history = [{ scale: 1 }, { scale: 2, miss: FAILED }, { scale: 1.2, miss: { limit, isLowerBound: true } }];
  expect(searchResult(history).headroom).toEqual({ factor: 1, missedFactor: 1.2, failedFactor: 2, ...expected });
});
