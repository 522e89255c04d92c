/** An etcd that holds the keys of another program than Kubernetes. */
import { expect, it } from 'vitest';
import { apiError } from '../../../../src/common/api/errors.ts';
import { observeEtcd } from '../../../../src/harness/jobs/plan/measure/database.ts';
import {
  compactedRevision,
  findStore,
  resourceTypeFromKey,
  resourceRoot,
} from '../../../../src/harness/measure/capacity/sources/store.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { fakeWatch } from './fake-watch.ts';

type Control = Parameters<typeof observeEtcd>[0];

/** At revision 50,000, with ten writes a second. */
function etcd(keys: readonly string[], compactedAt = 0, clock = new ManualClock()): Control {
  const range = ({ key = '', rangeEnd = '', limit = 0, countOnly = false, revision = Infinity }) => {
    if (key === '') return Promise.reject(new Error('key is not provided'));
    if (revision < compactedAt) return Promise.reject(apiError('compacted'));
    const found = keys.toSorted().filter((one) => one >= key && (rangeEnd === '\0' || one < rangeEnd));
    const kvs = found.slice(0, countOnly ? 0 : limit).map((one) => ({
      key: one,
      value: new Uint8Array(one.includes('large') ? 20_000 : 100),
      version: 9,
      createRevision: 1,
    }));
    return Promise.resolve({ header: { revision: 50_000 + clock.nowMs() / 100 }, kvs, count: found.length });
  };
  return { range, watch: fakeWatch([{ key: keys[0]!, times: 100 }]) } as unknown as Control;
}

const APISIX = ['/apisix/routes/1', '/apisix/routes/2', '/apisix/upstreams/1'];
const PATRONI = Array.from({ length: 40 }, (_, i) => `/service/pg${i}/leader`);

it.each([
  ['APISIX keys', APISIX, undefined, { routes: 2, upstreams: 1 }],
  ['a prefix that selects some APISIX keys', APISIX, '/apisix/routes/', { other: 2 }],
  ['the keys of 40 Patroni clusters', PATRONI, undefined, { other: 40 }],
  ['both APISIX and Patroni keys', [...APISIX, ...PATRONI], undefined, { other: 43 }],
  ['keys without slashes', ['a', 'b'], undefined, { other: 2 }],
  ['a key directly under the application’s prefix', [...APISIX, '/apisix/plugins'], undefined, { other: 4 }],
])('counts every key of a non-Kubernetes etcd, given %s', async (_, keys, prefix, counts) => {
  const store = await findStore(etcd(keys), prefix);
  expect(store.isKubernetes).toBe(false);
  expect(Object.fromEntries(store.kinds.map(({ name, count }) => [name, count]))).toEqual(counts);
  expect(Object.keys(counts)).toContain(resourceTypeFromKey(keys[0]!, resourceRoot(store)));
});

it('detects Kubernetes data under a custom prefix', async () => {
  expect(await findStore(etcd(['/k/namespaces/default']), '/k/')).toMatchObject({ root: '/k/', isKubernetes: true });
});

it.each([
  [0, true],
  [32_000, undefined],
])('tells from a compaction at revision %i whether a Kubernetes etcd has none', async (compactedAt, isStopped) => {
  const clock = new ManualClock();
  const observing = observeEtcd(etcd(['/registry/pods/a/b'], compactedAt, clock), clock);
  await new Promise(setImmediate);
  clock.advance(10_000);
  expect((await observing).isCompactionStopped).toBe(isStopped);
});

it('refuses an empty etcd, and a prefix without keys', async () => {
  await expect(findStore(etcd([]))).rejects.toThrow('has no keys');
  await expect(findStore(etcd(APISIX), '/service/')).rejects.toThrow('no keys under /service/');
});

it.each([0, 2, 777, 50_000])('detects that etcd was last compacted at revision %i', async (revision) => {
  expect(await compactedRevision(etcd(APISIX, revision), '', 50_000)).toBe(revision);
});

it.each([
  [APISIX, 0, { everyS: 3600, isSeen: false }, /^$/],
  [APISIX, 32_000, { everyS: 1800, isSeen: true }, /retains about 30 min/],
  [['/registry/pods/a/b'], 32_000, undefined, /^$/],
])('for keys %j compacted at revision %i, infers the retention %j', async (keys, compactedAt, expected, warning) => {
  const clock = new ManualClock();
  const observing = observeEtcd(etcd(keys, compactedAt, clock), clock);
  await new Promise(setImmediate);
  clock.advance(10_000);
  const { retention, warnings = [] } = await observing;
  expect([retention, warnings.join()]).toEqual([expected, expect.stringMatching(warning)]);
});

it.each([
  ['/app/a/#', '/app/large/#'],
  ['/app/v1/data/a/#', '/app/v1/data/large/#'],
  ['/app/v1/data/z/#', '/app/v1/data/large/#'],
  ['/app/v1/a/#', '/app/v1/large-#'],
  ['/app/v1/a/#/lock', '/app/v1/large/#/body'],
  ['/apisix/routes/v1/a/#', '/apisix/routes/v1/large/#'],
  ['/registry/pods/a/#', '/registry/pods/large/#'],
])('finds the mean size of 30 small values at %s and 1,000 large values at %s', async (small, large) => {
  const numbered = (key: string, length: number) => Array.from({ length }, (_, i) => key.replace('#', `${i}`));
  const clock = new ManualClock();
  const observing = observeEtcd(etcd([...numbered(small, 30), ...numbered(large, 1000)], 0, clock), clock);
  await new Promise(setImmediate);
  clock.advance(10_000);
  const { count, valueBytes } = (await observing).kinds[0]!;
  expect(count * valueBytes!).toBeCloseTo(30 * 100 + 1000 * 20_000, -3);
});
