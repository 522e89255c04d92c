import { expect, it } from 'vitest';
import { MIB } from '../../../../src/common/base/byte-units.ts';
import { UNINTERRUPTIBLE } from '../../../../src/common/platform/interrupt.ts';
import { EndpointError } from '../../../../src/harness/measure/cluster/control/index.ts';
import { keyValueBytes, prefixRange, type Ranges } from '../../../../src/harness/measure/cluster/key-ranges.ts';
import { readPages } from '../../../../src/harness/measure/cluster/pages.ts';
import { sum } from '../../../../src/harness/base/stats/index.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { KEY_LAYOUTS, meteredEtcd, numbered } from '../../../support/metered-etcd.ts';

const TIMEOUT_MS = 5_000;
const SMALL = numbered(5_000, (i) => `/p/a-${i}`);
const LARGE = numbered(220, (i) => `/p/large-${i}`);

async function readOver(bytesPerS: number, keys: readonly string[]) {
  const clock = new ManualClock();
  const { control } = meteredEtcd(keys, (key) => (key.includes('large') ? 100_000 : 10));
  let timeouts = 0;
  const range: Ranges['range'] = async (request) => {
    const page = await control.range(request);
    const durationMs = 50 + (1000 * sum(page.kvs, keyValueBytes)) / bytesPerS;
    clock.advance(Math.min(TIMEOUT_MS, durationMs));
    if (durationMs <= TIMEOUT_MS) return page;
    timeouts++;
    throw new EndpointError('etcd:2379', 'deadline', 'did not respond', false);
  };
  const options = { clock, signal: UNINTERRUPTIBLE, retryForMs: 0, maxKeys: 2_000 };
  const pages = [];
  for await (const kvs of readPages({ range }, prefixRange('/p/'), options)) pages.push(kvs);
  return { pages, timeouts, read: pages.flat().map(({ key }) => key) };
}

it.each([30e3, 1e6, 1e9])('reads large values at %i B/s in pages of at most 8 MiB, without a timeout', async (rate) => {
  const { pages, timeouts, read } = await readOver(rate, LARGE);
  expect([read, timeouts]).toEqual([LARGE.toSorted(), 0]);
  expect(Math.max(...pages.map((kvs) => sum(kvs, keyValueBytes)))).toBeLessThanOrEqual(8 * MIB);
});

it('reads each key once if large values follow small ones on a slow link', async () => {
  expect((await readOver(100e3, [...SMALL, ...LARGE])).read).toEqual([...SMALL, ...LARGE].sort());
});

it('reads small values in a few pages', async () => {
  expect((await readOver(1e9, SMALL)).pages.length).toBeLessThan(10);
});

it('fails if a single key does not arrive', async () => {
  await expect(readOver(1, LARGE)).rejects.toThrow('did not respond');
});

it.each(
  Object.entries({
    ...KEY_LAYOUTS,
    'padded numbers': (i: number) => `/ns-${i % 5}/${String(i).padStart(300, '0')}`,
    'the highest bytes': (i: number) =>
      String.fromCharCode(255 - (i % 4), 255, 255 - ((i >> 2) % 16), i >> 14, (i >> 6) % 256),
  }),
)('reads 500 pages of keys with %s without visiting the rest for each page', async (_, keyOf) => {
  const keys = numbered(50_000, keyOf);
  const { control, cost } = meteredEtcd(keys);
  const options = { clock: new ManualClock(), signal: UNINTERRUPTIBLE, maxKeys: 100 };
  const pages = await Array.fromAsync(readPages(control, prefixRange(''), options));
  expect(
    pages
      .flat()
      .map(({ key }) => key)
      .join(),
  ).toBe(keys.toSorted().join());
  // Pages to the end of the range would visit each key 250 times.
  expect(cost.visitedKeys / keys.length).toBeLessThan(25);
  expect(cost.requests).toBeLessThan(700);
});

it('stays within the range', async () => {
  const { control } = meteredEtcd(numbered(3_000, (i) => `/${i % 3}/${i}`));
  const options = { clock: new ManualClock(), signal: UNINTERRUPTIBLE, maxKeys: 10 };
  const read = (await Array.fromAsync(readPages(control, prefixRange('/1/'), options))).flat();
  expect(read.map(({ key }) => key)).toEqual(numbered(1_000, (i) => `/1/${3 * i + 1}`).sort());
});
