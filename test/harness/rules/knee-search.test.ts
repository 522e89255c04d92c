import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { nextTrial, searchResult } from '../../../src/harness/rules/knee-search.ts';

const FAILED = { limit: 'disk', isLowerBound: false };
const scale = fc.double({ min: 0.1, max: 10, noNaN: true });

it('finds the limit of the full trials, however wrong the estimate and the short trials are', async () => {
  await fc.assert(
    fc.property(scale, scale, scale, (firstScale, shortLimit, error) => {
      const [history, limit] = [[], shortLimit * error];
      for (let next; (next = nextTrial(history, { firstScale, step: 1.5, precision: 1.25, fullStep: 1.12 }, true));)
        history.push({ ...next, miss: next.scale > (next.isFull ? limit : shortLimit) ? FAILED : undefined });
      const { met } = searchResult(history);
      expect([met.isFull, met.scale <= limit, met.scale > limit / 1.14]).toEqual([true, true, true]);
    }),
  );
});

const CLOSE = { ...FAILED, isClose: true };
const PLANS = [
  { firstScale: 1.3, step: 1.5, precision: 1.25, fullStep: 1.12 },
  { firstScale: 1, step: 2, precision: 1.1, fullStep: 1.42, onlyFullCompacts: true },
];

/** Searches for `limit` with time for `maxFull` full trials. The trial at `disturbedAt` has the miss `disturbance`. */
function search(plan, limit: number, maxFull = Infinity, disturbedAt = -1, disturbance = FAILED) {
  const history = [];
  let next = { scale: 1, isFull: false };
  while (next && history.filter(({ isFull }) => isFull).length < maxFull) {
    const miss = next.scale > 1.2 * limit ? FAILED : next.scale > limit ? CLOSE : undefined;
    history.push({ ...next, miss: history.length === disturbedAt ? disturbance : miss });
    next = nextTrial(history, plan, true);
  }
  return { history, ...searchResult(history, next === undefined) };
}

it.each(PLANS)('loses at most 20% to one disturbed trial, or reports a lower bound (%j)', (plan) => {
  const disturbances = [FAILED, CLOSE, { limit: 'inconclusive', isLowerBound: true }];
  for (const limit of [0.4, 0.95, 1.8, 7])
    for (const maxFull of [4, 6, Infinity]) {
      const clean = search(plan, limit, maxFull);
      for (const at of clean.history.keys())
        for (const disturbance of disturbances) {
          const { factor, isLowerBound } = search(plan, limit, maxFull, at, disturbance).headroom;
          const isKept =
            factor <= limit && (isLowerBound || factor >= 0.8 * Math.min(limit / plan.fullStep, clean.headroom.factor));
          expect(isKept, JSON.stringify({ limit, maxFull, at, disturbance, factor })).toBe(true);
        }
    }
});

it.each(PLANS)('confirms a real limit (%j)', (plan) => {
  for (const limit of [0.4, 0.95, 1.8, 7])
    expect(search(plan, limit).headroom).toMatchObject({ limit: 'disk', isLowerBound: false });
});

const full = (scale: number, miss?) => ({ scale, isFull: true, miss });

it.each([
  ['one miss', [full(2, FAILED), full(1.8)], 2, 'unconfirmed'],
  ['a miss below a later pass', [full(2, CLOSE), full(1.8), full(3.6)], 2, 'unconfirmed'],
  ['a close miss beside a failure', [full(2.2, FAILED), full(2, CLOSE), full(1.8)], 2, 'disk'],
  ['a failure below a close miss', [full(2.2, CLOSE), full(2, FAILED), full(1.8)], 2, 'disk'],
  ['a repeated miss', [full(2, FAILED), full(1.8), full(2, FAILED)], undefined, 'disk'],
  ['a failure within the given load', [full(1, FAILED), full(0.9), full(1), full(1)], undefined, 'unconfirmed'],
])('chooses the next trial and the limit after %s', (_, trials, scale, limit) => {
  const history = [{ scale: trials.find(({ miss }) => !miss).scale, isFull: false }, ...trials];
  const { headroom } = searchResult(history);
  expect([nextTrial(history, PLANS[0], true)?.scale, headroom.limit]).toEqual([scale, limit]);
  if (limit === 'unconfirmed') expect([headroom.isLowerBound, headroom.failedFactor]).toEqual([true, undefined]);
});

it.each([
  ['a stall', [{ ...full(2, FAILED), unclearStallMs: 1000 }, full(1), full(2), full(2)]],
  ['a second miss', [full(2, FAILED), full(2, FAILED), full(2), full(2)]],
  ['only one pass', [full(2, FAILED), full(2)]],
])('keeps the capacity below a miss with %s', (_, trials) => {
  expect(searchResult([full(1.8), ...trials]).headroom.factor).toBe(1.8);
});

it('does not confirm a miss with a failure far above it', () => {
  expect(searchResult([full(1.8), full(2.5, FAILED), full(2, FAILED)]).headroom.limit).toBe('unconfirmed');
});

it('continues above a miss after two passes', () => {
  const history = [{ scale: 1.8, isFull: false }, full(1.8), full(2, FAILED), full(2), full(2)];
  expect(nextTrial(history, PLANS[0], true).scale).toBeGreaterThan(2);
});

it.each([
  ['inconclusive', FAILED],
  ['machine', { limit: 'machine', isLowerBound: true }],
])('keeps a clear failure above a trial with the limit "%s"', (limit, expected) => {
  const history = [{ scale: 1 }, { scale: 2, miss: FAILED }, { scale: 1.2, miss: { limit, isLowerBound: true } }];
  expect(searchResult(history).headroom).toEqual({ factor: 1, missedFactor: 1.2, failedFactor: 2, ...expected });
});
