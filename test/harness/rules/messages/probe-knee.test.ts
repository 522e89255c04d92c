import { expect, it } from 'vitest';
import { kneeSentences } from '../../../../src/harness/rules/disk/probe-knee.messages.ts';

const pass = (factor, isFull = true) => ({ factor, isFull, verdict: 'pass' });
const miss = { factor: 1, isFull: true, verdict: 'inconclusive', check: 'wal-fsync' };

it.each([
  ['a later, higher pass', [miss, pass(0.91), pass(1.82)], /182 jobs.*repeat the search/],
  ['only lower passes', [miss, pass(0.91)], /More IOPS/],
  ['an earlier, higher pass', [pass(1.82), miss, pass(0.91)], /More IOPS/],
  ['a short, higher pass', [miss, pass(1.82, false), pass(0.91)], /More IOPS/],
])('gives the next step for a miss with %s', (_, points, step) => {
  const headroom = { factor: 0.91, missedFactor: 1, limit: 'disk', isLowerBound: false };
  const knee = { headroom, points, remedy: 'more-iops', size: { unit: 'jobs', count: 100 } };
  expect(kneeSentences(knee, 'The disk').at(-1)).toMatch(step);
});
