/** A plan accounts for every key of an etcd at a bounded cost, and says which control plane and which etcd it describes. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { MIB } from '../../../../src/common/base/byte-units.ts';
import { observeMetrics } from '../../../../src/harness/jobs/plan/measure/apiserver.ts';
import { ControlPlaneTally } from '../../../../src/harness/jobs/plan/measure/control-planes.ts';
import { observeEtcd } from '../../../../src/harness/jobs/plan/measure/database.ts';
import { findStore } from '../../../../src/harness/measure/capacity/sources/store.ts';
import { parseMetrics } from '../../../../src/harness/measure/cluster/metrics/text.ts';
import { sum } from '../../../../src/harness/base/stats/index.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { controlPlaneKeys, KEY_LAYOUTS, meteredEtcd, numbered } from '../../../support/metered-etcd.ts';
import { fakeWatch } from './fake-watch.ts';

async function observe(keys: readonly string[], valueBytes: (key: string) => number, prefix?: string) {
  const { control, cost } = meteredEtcd(keys, valueBytes);
  const clock = new ManualClock();
  const store = await findStore(control, prefix);
  const observing = observeEtcd({ ...control, watch: fakeWatch([]) }, clock, { store });
  await new Promise(setImmediate);
  clock.advance(10_000);
  const { kinds, warnings } = await observing;
  const counts = Object.fromEntries(kinds.map(({ name, count }) => [name, count]));
  const liveShare = sum(kinds, ({ count, valueBytes = 0 }) => count * valueBytes) / sum(keys, valueBytes);
  return { counts, liveShare, warnings, cost };
}

describe.each(Object.entries(KEY_LAYOUTS))('an etcd with its keys in %s', (_, keyOf) => {
  it('has 100,000 keys counted and sampled in a bounded number of requests', async () => {
    const { counts, liveShare, cost } = await observe(numbered(100_000, keyOf), () => 200);
    expect([counts, liveShare]).toEqual([{ other: 100_000 }, expect.closeTo(1)]);
    expect(cost.requests).toBeLessThan(1_200);
    expect(cost.visitedKeys).toBeLessThan(50 * 100_000);
  });

  it.each([undefined, '/registry/', '/blobs/'])('loads at most 64 MiB of large values under %s', async (prefix) => {
    const keys = numbered(2_000, (i) => (prefix ? prefix + keyOf(i).replace(/^\//, '') : keyOf(i)));
    const { liveShare, cost } = await observe(keys, () => 1.5 * MIB, prefix === '/blobs/' ? prefix : undefined);
    expect(liveShare).toBeCloseTo(1);
    expect(cost.loadedBytes).toBeLessThan(64 * MIB);
  });
});

it.each(['/app/blobs/', '/app/uploads/', '/uploads/'])(
  'finds 500 large values in %s among 100,000 small ones',
  async (directory) => {
    const keys = [...numbered(100_000, KEY_LAYOUTS['one directory']), ...numbered(500, (i) => `${directory}${i}`)];
    const { liveShare, cost } = await observe(keys, (key) => (key.startsWith(directory) ? MIB : 200));
    expect(liveShare).toBeCloseTo(1);
    expect(cost.loadedBytes).toBeLessThan(64 * MIB);
  },
);

describe('an etcd with keys outside the described prefix', () => {
  const valueBytes = (key: string) => (/pods|minions/.test(key) ? 6_000 : key.includes('secrets') ? 3_000 : 300);
  const tenants = numbered(30, (i) => `/tenant-${10 + i}/`).flatMap(controlPlaneKeys);

  it.each([
    [undefined, '/tenant-10/'],
    ['/tenant-25/', '/tenant-25/'],
  ])('counts 30 control planes as live data, given the prefix %s', async (given, described) => {
    const { counts, liveShare, warnings } = await observe(tenants, valueBytes, given);
    expect(counts).toMatchObject({ nodes: 3, pods: 60, other: (29 * tenants.length) / 30 });
    expect(liveShare).toBeCloseTo(1);
    expect(warnings).toEqual([expect.stringMatching(`holds 30 .* under ${described}`)]);
  });

  it('still counts every key if large values end the search for control planes', async () => {
    const { counts, warnings } = await observe(tenants, (key) => (key.includes('acme') ? MIB : 300));
    expect(counts['other']).toBe((29 * tenants.length) / 30);
    expect(warnings).toEqual([expect.stringContaining('at least')]);
  });

  it.each(['/app/', '/app/pods/web/', '/registry/'])(
    'counts another application’s keys under %s as live data',
    async (directory) => {
      const keys = [...controlPlaneKeys('/registry/'), ...numbered(5_000, (i) => `${directory}${i}`)];
      const { counts, liveShare, warnings } = await observe(keys, valueBytes);
      expect([counts['other'], liveShare, warnings]).toEqual([5_000, expect.closeTo(1), []]);
    },
  );

  it('adds nothing for the keys that kube-apiserver writes outside its resource types', async () => {
    const keys = [...controlPlaneKeys('/registry/'), '/registry/health', 'compact_rev_key'];
    expect((await observe(keys, () => 0)).counts).not.toHaveProperty('other');
  });
});

it('counts the other control planes in a backup, except deleted ones', () => {
  const tally = new ControlPlaneTally('/a/');
  for (const key of ['/a/', '/b/', '/c/', '/d/'].flatMap(controlPlaneKeys)) tally.add(key, Buffer.from('k8s\0'));
  for (const key of controlPlaneKeys('/c/')) tally.add(key, undefined);
  tally.add('/app/pods/default/web', Buffer.from('text'));
  expect(tally.count()).toBe(2);
});

describe('a control plane with several etcd clusters', () => {
  const text = readFileSync(new URL('cases/apiserver-split-etcd.txt', import.meta.url), 'utf8');
  const describeMain = (metrics: string) => {
    const { present, kinds, warnings } = observeMetrics(parseMetrics(metrics), undefined);
    const clusters = /has (\d+) etcd clusters/.exec(warnings!.join())?.[1];
    return { fileBytes: present?.fileBytes, hasEvents: kinds.some(({ name }) => name === 'events'), clusters };
  };

  it('pairs the main file with all objects except events', () => {
    expect(describeMain(text)).toEqual({ fileBytes: 120e6, hasEvents: false, clusters: '2' });
  });

  it('keeps the events if the other file is too small for them', () => {
    expect(describeMain(text.replace('1900000000', '5000000'))).toMatchObject({ hasEvents: true, clusters: '2' });
  });

  it('counts two overrides to the same cluster once', () => {
    const third = 'apiserver_storage_size_bytes{storage_cluster_id="etcd-2"} 1900000000\n';
    expect(describeMain(text + third).clusters).toBe('2');
  });
});
