/** Which writes of a 10 s watch count as keys that accumulate. */
import { expect, it } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { NewKeys } from '../../../../src/harness/jobs/plan/measure/accumulation.ts';

interface Series {
  readonly count: number;
  readonly change?: string;
  readonly prefix?: string;
  readonly hasLease?: boolean;
  readonly valueBytes?: number;
  readonly fromS?: number;
  readonly toS?: number;
}

function keysPerS(...series: Series[]): number | undefined {
  const writes = series.flatMap(
    ({ count, change = 'create', prefix = 'new', hasLease = false, valueBytes = 1_000, fromS = 0, toS = 10 }) =>
      Array.from({ length: count }, (_, i) => ({
        atS: fromS + ((toS - fromS) * i) / count,
        write: { change, hasLease, valueBytes, kv: { key: `${prefix}/${i}` } },
      })),
  );
  const keys = new NewKeys();
  for (const { write, atS } of writes.sort((a, b) => a.atS - b.atS)) keys.add(write, atS);
  return keys.accumulation(10)?.keysPerS;
}

const deletions = (count: number, prefix = 'old'): Series => ({
  count,
  prefix,
  change: 'delete',
  fromS: 0.1,
  toS: 10.1,
});

it.each<[string, Series[], number | undefined]>([
  ['steady creations', [{ count: 140 }], 14],
  ['three creations per deletion', [{ count: 150 }, deletions(50)], 10],
  [
    'a leak beside keys that expire',
    [{ count: 50 }, { count: 900, prefix: 'lock', hasLease: true }, deletions(900, 'lock')],
    5,
  ],
  [
    'two batches',
    [
      { count: 50, fromS: 2, toS: 2.1 },
      { count: 50, prefix: 'next', fromS: 7, toS: 7.1 },
    ],
    10,
  ],
  ['a few large keys', [{ count: 15, valueBytes: 60_000 }], 1.5],
  ['churn of a few large keys', [{ count: 15, valueBytes: 60_000 }, deletions(6)], undefined],
  ['a few creations', [{ count: 12 }], undefined],
  [
    'one rollout',
    [
      { count: 300, fromS: 3, toS: 5 },
      { count: 5, prefix: 'stray' },
    ],
    undefined,
  ],
  ['churn of long-lived keys', [{ count: 500 }, deletions(400)], undefined],
  ['churn of short-lived keys', [{ count: 500 }, deletions(470, 'new')], undefined],
  ['leased events', [{ count: 5_000, hasLease: true }], undefined],
  [
    'keys that get a lease later',
    [
      { count: 100, toS: 9 },
      { count: 100, change: 'update', hasLease: true, fromS: 1 },
    ],
    undefined,
  ],
  ['updates', [{ count: 5_000, change: 'update' }], undefined],
])('finds the rate of new keys in %s', (_, series, expected) => {
  expect(keysPerS(...series)).toBe(expected);
});

it.each([1, 3, 5, 10, 50])(
  'takes under 1% of the samples of %d random creations and deletions per second for a leak',
  (perS) => {
    const random = seededRandom(perS);
    const draw = (): number => {
      let count = 0;
      for (let atS = 0; (atS -= Math.log(1 - random.float()) / perS) < 10;) count++;
      return count;
    };
    const alarms = Array.from({ length: 300 }, () => keysPerS({ count: draw() }, deletions(draw()))).filter(Boolean);
    expect(alarms.length).toBeLessThan(3);
  },
);
