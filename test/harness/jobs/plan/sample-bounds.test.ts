/** A sample whose objects are far larger than the rest of their resource type. */
import { expect, it } from 'vitest';
import { GIB, MIB } from '../../../../src/common/base/byte-units.ts';
import { observedCluster } from '../../../../src/harness/measure/capacity/sources/observed.ts';
import { highMemoryUsage, memoryUsage } from '../../../../src/harness/jobs/plan/solve/estimate/memory.ts';
import { computeOverhead } from '../../../../src/harness/rules/estimate/needs.ts';
import { observeEtcd } from '../../../../src/harness/jobs/plan/measure/database.ts';
import { findStore } from '../../../../src/harness/measure/capacity/sources/store.ts';
import { APISERVER_COMPACTION } from '../../../../src/harness/rules/planning/compaction.ts';
import { sum } from '../../../../src/harness/base/stats/index.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { controlPlaneKeys, meteredEtcd, numbered } from '../../../support/metered-etcd.ts';
import { fakeWatch } from './fake-watch.ts';

const RELEASES = numbered(600, (i) => `/registry/secrets/team-${i % 40}/sh.helm.release.v1.app-${i}`);
const TOKENS = numbered(30_000, (i) => `/registry/secrets/team-${i % 40}/token-${i}`);
const KEYS = [...controlPlaneKeys('/registry/'), ...RELEASES, ...TOKENS];
const valueBytes = (key: string) => (key.includes('helm') ? 500_000 : 1_500);
const LIVE_BYTES = sum(KEYS, (key) => key.length + valueBytes(key));

async function observe(inUseBytes: number | undefined, sizeOf = valueBytes, keys = KEYS) {
  const { control } = meteredEtcd(keys, sizeOf);
  const clock = new ManualClock();
  const store = await findStore(control);
  const observing = observeEtcd({ ...control, watch: fakeWatch([]) }, clock, {
    store,
    file: inUseBytes ? { fileBytes: inUseBytes, inUseBytes } : undefined,
  });
  await new Promise(setImmediate);
  clock.advance(10_000);
  const observed = await observing;
  const kind = (name: string) => observed.kinds.find((each) => each.name === name)!;
  return { observed, secrets: kind('secrets'), pods: kind('pods'), configmaps: kind('configmaps') };
}

it('shrinks only that type, to what the database has room for', async () => {
  expect((await observe(undefined)).secrets.valueBytes).toBeGreaterThan(100_000);
  const { observed, secrets, pods } = await observe(LIVE_BYTES);
  expect((secrets.count * secrets.valueBytes!) / LIVE_BYTES).toBeCloseTo(1, 1);
  expect(pods.valueBytes).toBeCloseTo(1_500);
  expect(observed.warnings).toEqual([expect.stringMatching(/sampled objects of secrets .* plan --snapshot/)]);
});

it.each([
  ['a small database', LIVE_BYTES, 300 * MIB],
  ['a database that is mostly history', 3 * GIB, 1.99 * GIB],
])('allows for a full list of it in %s', async (_, inUseBytes, minListBytes) => {
  const { observed } = await observe(inUseBytes);
  expect(memoryOf(observed).worstListBytes).toBeGreaterThan(minListBytes);
});

it.each([
  [1.2, 1],
  [0.8, 0.8],
])('trusts a uniform sample in a database of %d times its size', async (factor, share) => {
  const { observed, secrets } = await observe(factor * 15_050 * KEYS.length, () => 15_000);
  expect(secrets.valueBytes! / 15_000).toBeCloseTo(share, 1);
  expect(observed.warnings).toEqual([]);
});

it.each([
  ['far beyond the database', 500_000],
  ['within the database', 9_000],
])('keeps the size of a large type beside one that is oversampled %s', async (_, releaseBytes) => {
  const keys = [...KEYS, ...numbered(30_000, (i) => `/registry/configmaps/team-${i % 40}/settings-${i}`)];
  const sizeOf = (key: string) => (key.includes('helm') ? releaseBytes : key.includes('configmaps') ? 20_000 : 1_500);
  const { configmaps } = await observe(
    sum(keys, (key) => key.length + sizeOf(key)),
    sizeOf,
    keys,
  );
  expect(configmaps.valueBytes).toBeCloseTo(20_000);
});

it('allows for its list even if other oversampled types leave it no room', async () => {
  const others = ['configmaps', 'services', 'deployments'].flatMap((type) => [
    ...numbered(600, (i) => `/registry/${type}/team-${i % 40}/a-${i}`),
    ...numbered(10_000, (i) => `/registry/${type}/team-${i % 40}/b-${i}`),
  ]);
  const keys = [...KEYS, ...others];
  const sizeOf = (key: string) => (key.includes('/a-') ? 20_000 : valueBytes(key));
  const { observed, secrets } = await observe(
    sum(keys, (key) => key.length + sizeOf(key)),
    sizeOf,
    keys,
  );
  expect(secrets.valueBytes).toBeGreaterThan(0);
  expect(secrets.valueBytes).toBeLessThan(1_500);
  expect(memoryOf(observed).worstListBytes).toBeGreaterThan(LIVE_BYTES);
});

it('allows for the list of a type that it missed, although oversampled ones explain the database', async () => {
  const large = numbered(600, (i) => `/registry/secrets/team-${i % 40}/zz-helm-${i}`);
  const others = ['configmaps', 'services', 'deployments'].flatMap((type) => [
    ...numbered(600, (i) => `/registry/${type}/team-${i % 40}/a-${i}`),
    ...numbered(10_000, (i) => `/registry/${type}/team-${i % 40}/b-${i}`),
  ]);
  const keys = [...controlPlaneKeys('/registry/'), ...TOKENS, ...large, ...others];
  const sizeOf = (key: string) => (key.includes('/a-') ? 12_000 : valueBytes(key));
  const inUseBytes = sum(keys, (key) => key.length + sizeOf(key));
  const { observed } = await observe(inUseBytes, sizeOf, keys);
  const { listBytes, worstListBytes } = memoryOf(observed);
  expect(listBytes).toBeLessThan(150e6);
  expect(worstListBytes).toBeGreaterThan(345e6);
});

/** The usual list, and what the worst list and the worst Raft log add up to. */
function memoryOf(observed, fields = {}) {
  const unexplained = { bytes: 0, unseenBytes: 0, nodeBytes: 0, nodeFactor: 1 };
  const cluster = {
    ...observedCluster(observed, { members: 3, compaction: APISERVER_COMPACTION }),
    measured: { fileBytes: 0, hasSizes: true },
    unexplained,
    ...fields,
  };
  const overhead = computeOverhead(cluster);
  const usual = memoryUsage(cluster, overhead);
  const [listed, logged] = highMemoryUsage(cluster, overhead, usual, Infinity).map(({ use }) => use);
  return {
    listBytes: usual.listBytes,
    worstListBytes: listed.listBytes,
    unseenLogBytes: logged.logBytes - usual.logBytes,
  };
}

it.each([1.5 * GIB, undefined])(
  'counts one namespace of large objects once, and for all others only in the worst case (used size: %s)',
  async (inUseBytes) => {
    const things = (count, namespaceOf) =>
      numbered(count, (i) => `/registry/a.example.com/things/${namespaceOf(i)}/x-${i}`);
    const keys = [
      ...controlPlaneKeys('/registry/'),
      ...things(50, () => 'a'),
      ...things(2_000, (i) => `team-${i % 100}`),
    ];
    const sizeOf = (key: string) => (key.includes('/things/a/') ? 600_000 : 2_000);
    const { observed } = await observe(inUseBytes, sizeOf, keys);
    const { count, valueBytes: meanBytes, likelyShare } = observed.kinds.find(({ name }) => name.startsWith('things'))!;
    const { listBytes, worstListBytes } = memoryOf(observed);
    expect(listBytes).toBeCloseTo(50 * 600_000 + 2_000 * 2_000 + likelyShare! * count * 100, -3);
    expect(count * meanBytes!).toBeGreaterThan(2 * listBytes);
    expect(worstListBytes).toBeGreaterThan(count * meanBytes!);
  },
);

it('counts large objects that every sampled namespace has', async () => {
  const keys = [
    ...controlPlaneKeys('/registry/'),
    ...numbered(3_000, (i) => `/registry/secrets/team-${i % 40}/s-${i}`),
  ];
  const sizeOf = (key: string) => (key.includes('/s-') && key.split('-').at(-1)! % 3 === 0 ? 300_000 : 2_000);
  const { observed, secrets } = await observe(400e6, sizeOf, keys);
  expect(secrets.valueBytes).toBeGreaterThan(50_000);
  expect(memoryOf(observed).listBytes).toBeCloseTo(secrets.count * (secrets.valueBytes! + 100), -3);
});

it('trusts the sample of a small database whose used size lacks the latest writes', async () => {
  const { observed, secrets } = await observe(16_384, () => 300);
  expect([secrets.valueBytes, observed.warnings]).toEqual([expect.closeTo(300), []]);
});

it('allows for a Raft log of writes that the watch missed, on top of memory whose cause is unknown', async () => {
  const { observed } = await observe(LIVE_BYTES);
  const kinds = observed.kinds.map((kind) => ({ ...kind, updatesPerS: 1, createsPerS: 0 }));
  const unexplained = { bytes: 100 * MIB, unseenBytes: 100 * MIB, nodeBytes: 0, nodeFactor: 1 };
  const logBytesWith = (latestBytes: number) =>
    memoryOf(
      { ...observed, kinds },
      { version: '3.5', unexplained, unexplainedHeap: { latestBytes, peakBytes: latestBytes } },
    ).unseenLogBytes;
  expect(logBytesWith(0)).toBeGreaterThan(200 * MIB);
  // On etcd 3.5, 30,000 idle watch streams took this much while the log was a fifth full.
  expect(logBytesWith(900 * MIB)).toBe(logBytesWith(0));
});
