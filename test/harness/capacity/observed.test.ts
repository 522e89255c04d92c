/** Clusters as their apiserver, their etcd and their backups show them. */
import { describe, expect, it } from 'vitest';
import { encodeKeyValue } from '../../../src/common/api/key-value.ts';
import { encodeRevision, writeRevisionKey } from '../../../src/common/api/revision-key.ts';
import { writeBolt } from '../../../src/common/bolt/writer.ts';
import { observedInMetrics } from '../../../src/harness/capacity/apiserver.ts';
import { observeBackup, observeEtcd } from '../../../src/harness/capacity/database.ts';
import { makePlan, observedCluster, observeProfile } from '../../../src/harness/capacity/index.ts';
import { parseMetrics } from '../../../src/harness/cluster/metrics/text.ts';
import { loadProfile } from '../../../src/harness/runner/index.ts';
import { ManualClock } from '../../support/manual-clock.ts';

const METRICS = `
process_start_time_seconds 1000
apiserver_resource_objects{group="",resource="pods"} 200
apiserver_resource_objects{group="",resource="nodes"} 10
apiserver_resource_objects{group="",resource="secrets"} -1
apiserver_resource_size_estimate_bytes{group="",resource="pods"} 2e+06
etcd_requests_total{group="",operation="update",resource="pods"} 5000
etcd_requests_total{group="",operation="create",resource="pods"} 1100
etcd_requests_total{group="",operation="delete",resource="pods"} 1000
etcd_requests_total{group="",operation="create",resource="events"} 3000
etcd_requests_total{group="",operation="get",resource="nodes"} 99
`;

describe('the metrics of kube-apiserver', () => {
  it('have counts, sizes and rates', () => {
    const { kinds, source } = observedInMetrics(parseMetrics(METRICS), 2_000_000);
    expect(source).toContain('started 17 min ago');
    expect(kinds).toEqual([
      { name: 'pods', count: 200, valueBytes: 10_000, updatesPerS: 5, createsPerS: 1 },
      { name: 'nodes', count: 10, valueBytes: undefined, updatesPerS: 0, createsPerS: 0 },
      { name: 'events', count: 0, valueBytes: undefined, updatesPerS: 0, createsPerS: 3 },
    ]);
  });

  it('give a plan with ranges below a factor of two, because they are measured', () => {
    const observed = observedInMetrics(parseMetrics(METRICS), 2_000_000);
    const cluster = observedCluster(observed, { members: 3, compactEveryS: 300 });
    expect(cluster).toMatchObject({ nodes: 10, pods: 200 });
    const needs = makePlan({ cluster, source: '', disks: [], growthPerMonth: 0, nowMs: 0 });
    for (const { low, high } of [needs.databaseBytes, needs.memoryBytes, needs.walBytesPerS, needs.walSyncsPerS]) {
      expect(high / low).toBeLessThan(2);
    }
  });

  it('are refused if they are those of another program', () => {
    expect(() => observedInMetrics(parseMetrics('up 1'), 0)).toThrow(/not the metrics of a kube-apiserver/);
  });
});

const value = (bytes: number): Uint8Array => new Uint8Array(bytes);

describe('a running etcd', () => {
  it('shows rates by the versions of a few objects and the growth of the revision', async () => {
    const clock = new ManualClock();
    let revision = 10_000;
    const objects = [
      ...Array.from({ length: 30 }, (_, i) => ({ key: `/registry/leases/node-${i + 10}`, version: 91, bytes: 500 })),
      ...Array.from({ length: 30 }, (_, i) => ({ key: `/registry/secrets/a/s-${i + 10}`, version: 1, bytes: 3000 })),
    ];
    const range = ({ key = '', rangeEnd = '', limit = 0, countOnly = false }): Promise<unknown> => {
      if (key === '/registry/') clock.advance(5_000);
      revision = 10_000 + clock.nowMs() / 100;
      const found = objects.filter((one) => one.key >= key && one.key < rangeEnd);
      const kvs = (countOnly ? [] : found.slice(0, limit)).map(({ bytes, ...one }) => ({
        ...one,
        value: value(bytes),
        createRevision: 1,
      }));
      return Promise.resolve({ header: { revision }, kvs, count: found.length });
    };
    const observing = observeEtcd({ range } as unknown as Parameters<typeof observeEtcd>[0], clock);
    await settled();
    clock.advance(10_000);
    const { kinds } = await observing;
    expect(kinds.map(({ name, count, valueBytes }) => [name, count, valueBytes])).toEqual([
      ['leases', 30, 500],
      ['secrets', 30, 3000],
    ]);
    const [leases, secrets] = kinds;
    expect(leases!.updatesPerS).toBeGreaterThan(5);
    // They are all equally old, so none is created any more.
    expect(secrets).toMatchObject({ updatesPerS: 0, createsPerS: 0 });
    expect(secrets!.lengths).toHaveLength(30);
  });

  it('counts new events, although all of the sample are old', async () => {
    const clock = new ManualClock();
    const range = ({ key = '', rangeEnd = '', limit = 0, countOnly = false }): Promise<unknown> => {
      const added = (7 * clock.nowMs()) / 1000;
      const events = Array.from({ length: 500 + added }, (_, i) => `/registry/events/a/e-${1000 + i}`);
      const found = ['/registry/leases/a', ...events].sort().filter((one) => one >= key && one < rangeEnd);
      const kvs = found
        .slice(0, countOnly ? 0 : limit)
        .map((one) => ({ key: one, value: value(9), version: one.includes('leases') ? 9000 : 1, createRevision: 1 }));
      return Promise.resolve({ header: { revision: 10_000 + (27 * clock.nowMs()) / 1000 }, kvs, count: found.length });
    };
    const observing = observeEtcd({ range } as unknown as Parameters<typeof observeEtcd>[0], clock);
    await new Promise(setImmediate);
    clock.advance(10_000);
    const [events, leases] = (await observing).kinds;
    expect(events!.createsPerS).toBeCloseTo(7, 0);
    expect(leases!.updatesPerS! + leases!.createsPerS!).toBeCloseTo(19, -1);
  });
});

async function settled(): Promise<void> {
  for (let i = 0; i < 100; i++) await Promise.resolve();
}

describe('a backup', () => {
  it('shows live objects with their sizes, and what was written since the last compaction', () => {
    const revisions = [
      { main: 5, key: '/registry/minions/a', createRevision: 5, value: value(1000) },
      { main: 11, key: '/registry/pods/x/a', createRevision: 11, value: value(100) },
      { main: 12, key: '/registry/pods/x/a', createRevision: 11, value: value(300) },
      { main: 13, key: '/registry/pods/x/b', createRevision: 13, value: value(500) },
      { main: 14, key: '/registry/pods/x/b' },
    ];
    const entries = revisions.map(({ main, ...kv }) => {
      const isTombstone = kv.value === undefined;
      const key = new Uint8Array(isTombstone ? 18 : 17);
      writeRevisionKey(main, 0, isTombstone, key, 0);
      return { key, value: encodeKeyValue({ ...kv, modRevision: main, version: 1 }) };
    });
    const meta = [{ key: Buffer.from('finishedCompactRev'), value: encodeRevision(10) }];
    const output = writeBolt([
      { name: 'key', entries: () => entries },
      { name: 'meta', entries: () => meta },
    ]);
    const bytes = Buffer.concat([...output.pages()]);
    const { kinds } = observeBackup({
      sizeBytes: () => bytes.length,
      read: (into: Uint8Array, position: number) => bytes.copy(into, 0, position),
    });
    expect(kinds).toEqual([
      { name: 'nodes', count: 1, valueBytes: 1000, updatesPerS: 0, createsPerS: 0 },
      { name: 'pods', count: 1, valueBytes: 300, updatesPerS: 1 / 450, createsPerS: 2 / 450 },
    ]);
  });
});

describe('a backup that was never compacted', () => {
  it('is planned with usual rates, because its history has no known age', () => {
    const kinds = [
      { name: 'nodes', count: 100, valueBytes: 9000, updatesPerS: undefined, createsPerS: undefined },
      { name: 'leases', count: 100, valueBytes: 500, updatesPerS: undefined, createsPerS: undefined },
    ];
    const cluster = observedCluster(
      { kinds, source: 'a backup', sizeSpread: 1, rateSpread: 1 },
      { members: 3, compactEveryS: 300 },
    );
    const { writesPerS } = makePlan({ cluster, source: '', disks: [], growthPerMonth: 0, nowMs: 0 });
    expect(writesPerS.value).toBeGreaterThan(10);
  });
});

describe('a workload profile', () => {
  it('has Leases that grow with the nodes, and leaders that do not', () => {
    const { kinds } = observedCluster(observeProfile(loadProfile('steady-state')), { members: 3, compactEveryS: 300 });
    const growth = Object.fromEntries(kinds.map(({ name, growsWith }) => [name, growsWith]));
    expect(growth).toMatchObject({ 'kube-node-lease': 'nodes', 'kube-system': 'nothing', pods: 'pods' });
  });

  it('has the writes of its model, at the rate of its load', () => {
    const profile = loadProfile('mixed-read-write');
    const arrivals = { kind: 'constant', rate: 100 } as const;
    const sources = profile.sources.map((source) => ({ ...source, arrivals }));
    const [kind] = observeProfile({ ...profile, sources }).kinds;
    // Three of four requests of this profile are reads.
    expect(kind).toMatchObject({ count: 10_000, updatesPerS: 25, createsPerS: 0 });
  });
});
