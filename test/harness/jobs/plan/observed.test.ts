/** Clusters as their apiserver, their etcd and their backups show them. */
import { describe, expect, it } from 'vitest';
import { apiError } from '../../../../src/common/api/errors.ts';
import { encodeKeyValue } from '../../../../src/common/api/key-value.ts';
import { encodeRevision, writeRevisionKey } from '../../../../src/common/api/revision-key.ts';
import { writeBolt } from '../../../../src/common/bolt/writer.ts';
import { observeMetrics } from '../../../../src/harness/jobs/plan/measure/apiserver.ts';
import { APISERVER_COMPACTION } from '../../../../src/harness/rules/planning/compaction.ts';
import {
  isCompactionStopped,
  observeCompaction,
} from '../../../../src/harness/jobs/plan/measure/compaction-interval.ts';
import { observeBackup } from '../../../../src/harness/jobs/plan/measure/from-backup.ts';
import { observeEtcd } from '../../../../src/harness/jobs/plan/measure/database.ts';
import {
  observedCluster,
  sampledRateSpread,
  mergeSmallKinds,
  resolveCompaction,
} from '../../../../src/harness/measure/capacity/sources/observed.ts';
import { observeProfile } from '../../../../src/harness/measure/capacity/sources/from-profile.ts';
import { parseMetrics } from '../../../../src/harness/measure/cluster/metrics/text.ts';
import { loadProfiles } from '../../../../src/harness/workload/profiles/load.ts';
import { loadProfile } from '../../../../src/harness/measure/runner/index.ts';
import { storedPlan } from './planned.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { fakeWatch, type FakeWrites } from './fake-watch.ts';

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
  it('provide object counts, sizes and write rates', () => {
    const { kinds, source } = observeMetrics(parseMetrics(METRICS), 2_000_000);
    expect(source).toContain('covering 17 min of uptime');
    expect(kinds).toMatchObject([
      { name: 'pods', count: 200, valueBytes: 10_000, updatesPerS: 5, createsPerS: 1 },
      { name: 'nodes', count: 10, valueBytes: undefined, updatesPerS: 0, createsPerS: 0 },
      { name: 'events', count: 0, valueBytes: undefined, updatesPerS: 0, createsPerS: 3 },
    ]);
  });

  it('give less certain write rates with under an hour of uptime, or without a timestamp', () => {
    const spreadAt = (atMs: number | undefined): number => observeMetrics(parseMetrics(METRICS), atMs).rateSpread;
    expect([4_600_000, 4_599_000, undefined].map(spreadAt)).toEqual([1.35, 2, 2]);
  });

  it('give plan estimates whose upper bound is less than twice the lower bound', () => {
    const observed = observeMetrics(parseMetrics(METRICS), 5_000_000);
    const cluster = observedCluster(observed, { members: 3, compaction: APISERVER_COMPACTION });
    expect(cluster).toMatchObject({ nodes: 10, pods: 200 });
    const needs = storedPlan({ cluster, source: '', disks: [], growthPerMonth: 0, nowMs: 0 });
    for (const { low, high } of [needs.databaseBytes, needs.memoryBytes, needs.walBytesPerS, needs.walSyncsPerS]) {
      expect(high / low).toBeLessThan(2);
    }
  });

  it('give a plan with a warning if they count neither nodes nor pods', () => {
    const counts = 'apiserver_storage_objects{resource="ephemeralreports.reports.kyverno.io"} 640000';
    const cluster = observedCluster(observeMetrics(parseMetrics(counts), undefined), {
      members: 3,
      compaction: APISERVER_COMPACTION,
    });
    const { databaseBytes, writesPerS, warnings } = storedPlan({
      cluster,
      source: '',
      disks: [],
      growthPerMonth: 0,
      nowMs: 0,
    });
    expect(warnings.join()).toContain('no count of nodes or pods');
    expect(writesPerS.value).toBeGreaterThan(0);
    // Such reports took 6 kB each in kyverno/kyverno#8974.
    expect(databaseBytes.high).toBeGreaterThan(640_000 * 6_000);
  });

  it('are merged from thousands of resource types into about 100 rows, preserving the totals', () => {
    const idle = Array.from({ length: 3000 }, (_, i) => ({
      name: `k${i}.example.com`,
      count: 10,
      updatesPerS: 0.001,
      createsPerS: 0,
    }));
    const kinds = mergeSmallKinds([...idle, { name: 'busy.example.com', count: 1, updatesPerS: 7, createsPerS: 0 }]);
    expect(kinds).toHaveLength(101);
    expect(kinds.slice(-2)).toMatchObject([
      { name: 'busy.example.com' },
      { count: 29_010, valueBytes: undefined, updatesPerS: expect.closeTo(2.901) as number },
    ]);
  });

  it('are rejected if they come from another program', () => {
    expect(() => observeMetrics(parseMetrics('up 1'), 0)).toThrow(/not from kube-apiserver/);
  });
});

const value = (bytes: number): Uint8Array => new Uint8Array(bytes);

describe('collecting plan inputs from a running etcd', () => {
  /** Its pods were written often, but long ago. Its revision grows by `revisions` while it is watched. */
  async function observed(writes: readonly FakeWrites[], revisions: number): Promise<Record<string, object>> {
    const clock = new ManualClock();
    const keys = ['leases', 'minions', 'pods/a'].flatMap((kind) =>
      Array.from({ length: 30 }, (_, i) => `/registry/${kind}/o-${i + 10}`),
    );
    const range = ({ key = '', rangeEnd = '', limit = 0, countOnly = false }): Promise<unknown> => {
      const found = keys.filter((one) => one >= key && one < rangeEnd);
      const kvs = found.slice(0, countOnly ? 0 : limit).map((one) => ({ key: one, value: value(500), version: 90 }));
      const revision = 10_000 + (clock.nowMs() > 0 ? revisions : 0);
      return Promise.resolve({ header: { revision }, kvs, count: found.length });
    };
    const control = { range, watch: fakeWatch(writes) } as unknown as Parameters<typeof observeEtcd>[0];
    const observing = observeEtcd(control, clock);
    await new Promise(setImmediate);
    clock.advance(10_000);
    return Object.fromEntries((await observing).kinds.map((kind) => [kind.name, kind]));
  }
  const LEASES = { key: '/registry/leases/o-10', times: 30 };

  it('measures write rates with a watch, even for a resource type that had no objects', async () => {
    const event = { key: '/registry/events/a/e', bytes: 700 };
    const kinds = await observed(
      [LEASES, { ...event, times: 70, version: 1 }, { ...event, bytes: 0, times: 9, version: 0 }],
      109,
    );
    expect(Object.keys(kinds)).toEqual(['leases', 'nodes', 'pods', 'events']);
    expect(kinds).toMatchObject({
      leases: { count: 30, valueBytes: 500, updatesPerS: 3, createsPerS: 0 },
      nodes: { updatesPerS: undefined },
      pods: { updatesPerS: 0, createsPerS: 0 },
      events: { valueBytes: 700, createsPerS: 7 },
    });
  });

  it('attributes writes outside the watched prefix to "other"', async () => {
    expect(await observed([LEASES], 530)).toMatchObject({ leases: { updatesPerS: 3 }, other: { updatesPerS: 50 } });
  });
});

describe('collecting plan inputs from a backup', () => {
  interface Revision {
    readonly main: number;
    readonly key: string;
    readonly createRevision?: number;
    readonly version?: number;
    readonly value?: Uint8Array;
  }

  function backupOf(revisions: readonly Revision[], compactedAt = 10): Parameters<typeof observeBackup>[0] {
    const entries = revisions.map(({ main, ...kv }) => {
      const isTombstone = kv.value === undefined;
      const key = new Uint8Array(isTombstone ? 18 : 17);
      writeRevisionKey(main, 0, isTombstone, key, 0);
      return { key, value: encodeKeyValue({ version: 1, ...kv, modRevision: main }) };
    });
    const meta = [{ key: Buffer.from('finishedCompactRev'), value: encodeRevision(compactedAt) }];
    const output = writeBolt([
      { name: 'key', entries: () => entries },
      { name: 'meta', entries: () => meta },
    ]);
    const bytes = Buffer.concat([...output.pages()]);
    return {
      sizeBytes: () => bytes.length,
      read: (into: Uint8Array, position: number) => bytes.copy(into, 0, position),
    };
  }
  const OBJECTS = [
    { main: 5, key: '/registry/minions/a', createRevision: 5, value: value(1000) },
    { main: 11, key: '/registry/pods/x/a', createRevision: 11, value: value(100) },
    { main: 12, key: '/registry/pods/x/a', createRevision: 11, value: value(300) },
    { main: 13, key: '/registry/pods/x/b', createRevision: 13, value: value(500) },
    { main: 14, key: '/registry/pods/x/b' },
  ];

  it('reports live objects, their sizes, and write rates since the last compaction', async () => {
    expect((await observeBackup(backupOf(OBJECTS))).kinds).toEqual([
      { name: 'nodes', count: 1, valueBytes: 1000, updatesPerS: 0, createsPerS: 0 },
      { name: 'pods', count: 1, valueBytes: 300, writeBytes: 300, updatesPerS: 1 / 450, createsPerS: 2 / 450 },
    ]);
  });

  it('assumes write rates, with a warning, unless the age of the MVCC history is known', async () => {
    const clusterOf = async (everyS?: number) =>
      observedCluster(await observeBackup(backupOf(OBJECTS), undefined, everyS), {
        members: 3,
        compaction: APISERVER_COMPACTION,
      });
    expect(await clusterOf()).toMatchObject({
      ratesOrigin: 'assumed',
      warnings: [expect.stringContaining('--compaction-interval')],
    });
    expect(await clusterOf(60)).toMatchObject({ ratesOrigin: 'measured', warnings: [] });
  });

  const renewals = (first: number, length: number): Revision[] =>
    Array.from({ length }, (_, i) => ({
      main: first + i,
      key: `/registry/masterleases/${i % 2}`,
      createRevision: 2,
      value: value(60),
    }));

  it('infers the history age and compaction interval from masterlease renewals', async () => {
    const compaction = { main: 40, key: 'compact_rev_key', createRevision: 3, value: Buffer.from('10') };
    // Two apiservers renew six times before the last compaction, and twice after it.
    const observed = await observeBackup(backupOf([...OBJECTS, ...renewals(20, 12), compaction, ...renewals(50, 4)]));
    expect(observed.kinds.find(({ name }) => name === 'pods')).toMatchObject({ createsPerS: 2 / 80 });
    expect(observed.compactEveryS).toBe(60);
    expect(observed.rateWarnings).toBeUndefined();
  });

  const MARK = { main: 400, key: 'compact_rev_key', createRevision: 3, value: Buffer.from('10') };
  const overwrites = (length: number) => Array.from({ length }, (_, i) => ({ ...OBJECTS[2], main: 1_000 + i }));

  it.each([
    ['10 min after a compaction', [MARK, ...renewals(500, 120)], 10, undefined],
    [
      '10 min after one that took 10 min',
      [...renewals(20, 120), { ...MARK, value: Buffer.from('7') }, ...renewals(500, 120)],
      10,
      undefined,
    ],
    ['a moment after a manual compaction', [{ ...renewals(500, 1)[0], version: 120 }], 10, true],
    ['20 min after it', [MARK, ...renewals(500, 240)], 10, true],
    [
      '20 min after it, if the one before took 30 min',
      [...renewals(20, 360), MARK, ...renewals(500, 240)],
      10,
      undefined,
    ],
    ['20 min after a manual compaction', renewals(500, 240), 10, true],
    ['of a new cluster', [...renewals(500, 40), ...overwrites(11_000)], 0, undefined],
    ['without masterleases, and a few overwrites', overwrites(9_000), 0, undefined],
    ['without masterleases, and many', overwrites(11_000), 0, true],
    ['without masterleases, but with a compaction', overwrites(11_000), 10, undefined],
  ])('tells whether kube-apiserver has stopped compacting: %s', async (_, revisions, compactedAt, isStopped) => {
    const observed = await observeBackup(backupOf([...OBJECTS, ...revisions], compactedAt));
    expect(observed.isCompactionStopped).toBe(isStopped);
  });

  it('measures no write rates without a compaction and without masterleases', async () => {
    const { isCompactionStopped, source } = await observeBackup(backupOf([...OBJECTS, ...overwrites(11_000)], 0));
    expect([isCompactionStopped, source]).toEqual([true, 'an etcd backup']);
  });

  it.each([
    [20, 100 / 1_200],
    [3, undefined],
  ])('measures write rates in %d min without any compaction only if that has stopped', async (minutes, perS) => {
    const { kinds } = await observeBackup(backupOf([...OBJECTS, ...renewals(500, 12 * minutes), ...overwrites(99)], 0));
    expect(kinds.find(({ name }) => name === 'pods')!.updatesPerS).toBe(perS);
  });
});

describe('the compaction of a running etcd', () => {
  /** The masterlease is renewed at every 100th revision. Without `target`, kube-apiserver has never compacted. */
  function observe(
    target: string | undefined,
    { oldest = 0, createRevision = 1, latest = 3_000, hasLease = true } = {},
  ) {
    const range = ({ key = '', revision = 0 }): Promise<unknown> => {
      const at = revision || latest;
      if (at < oldest) return Promise.reject(apiError('compacted'));
      if (key === 'compact_rev_key')
        return Promise.resolve({
          header: { revision: latest },
          kvs: target ? [{ modRevision: 2800, value: Buffer.from(target) }] : [],
        });
      const created = at < createRevision ? 1 : createRevision;
      const lease = { key: `${key}a`, createRevision: created, version: Math.ceil((at - created) / 100) };
      return Promise.resolve({ kvs: hasLease ? [lease] : [] });
    };
    return observeCompaction({ range } as unknown as Parameters<typeof observeCompaction>[0], '/registry/', latest);
  }
  const measured = async (...args: Parameters<typeof observe>) => (await observe(...args)).everyS;

  it('has its interval measured by counting masterlease renewals between the last two compactions', async () => {
    expect(await measured('1000')).toBe(180);
  });

  it('is unknown to a user who may not read its key, and a timeout is an error', async () => {
    const failing = (name: 'permissionDenied' | 'timeout') =>
      observeCompaction({ range: () => Promise.reject(apiError(name)) }, '/registry/', 0);
    expect((await failing('permissionDenied')).idleS).toBeUndefined();
    await expect(failing('timeout')).rejects.toThrow(/timed out/);
  });

  it('has an unknown interval before the first one, after an auto-compaction, and after a restart of kube-apiserver', async () => {
    const cases = [measured('0'), measured('1000', { oldest: 2000 }), measured('1000', { createRevision: 2000 })];
    expect(await Promise.all(cases)).toEqual([undefined, undefined, undefined]);
  });

  it.each([
    ['10 min after the last one', '1000', { latest: 8_800 }, false],
    ['20 min after it', '1000', { latest: 14_800 }, true],
    ['10 min after a restart', '1000', { createRevision: 20_000, oldest: 5_000, latest: 26_000 }, false],
    ['20 min after a restart', '1000', { createRevision: 20_000, oldest: 5_000, latest: 32_000 }, true],
    ['5 min after another compaction', '1000', { oldest: 11_800, latest: 14_800 }, false],
    ['20 min after another compaction', '1000', { oldest: 2_900, latest: 14_800 }, true],
    ['in a new cluster', undefined, { latest: 3_000 }, false],
    ['after 20 min without any', undefined, { latest: 12_000 }, true],
    ['without masterleases, and a few overwrites', undefined, { hasLease: false, latest: 9_000 }, false],
    ['without masterleases, and many', undefined, { hasLease: false, latest: 11_000 }, true],
    ['without masterleases, but with a mark', '0', { hasLease: false, latest: 11_000 }, false],
    ['without masterleases, but compacted', undefined, { hasLease: false, oldest: 50, latest: 11_000 }, false],
  ])('is known to have stopped or not %s', async (_, target, etcd, isStopped) => {
    expect(isCompactionStopped(await observe(target, etcd))).toBe(isStopped);
  });

  it('counts as none once it has stopped, unless the user or etcd’s flags name one', () => {
    const stopped = { isCompactionStopped: true, compactEveryS: 300 };
    const auto = { mode: 'periodic', retentionS: 3_600 } as const;
    const warningsWith = (stated) =>
      observedCluster(
        { ...stopped, kinds: [], source: '', sizeSpread: 1, rateSpread: 1 },
        { members: 3, ...resolveCompaction(stopped, stated) },
      ).warnings!.length;
    expect([{}, { everyS: 60 }, { auto }].map(warningsWith)).toEqual([1, 1, 0]);
    expect(resolveCompaction(stopped)).toEqual({ compaction: { mode: 'none' }, compactionOrigin: 'assumed' });
    expect(resolveCompaction(stopped, { auto }).compaction).toEqual(auto);
    expect(resolveCompaction(stopped, { everyS: 60 }).compaction).toEqual({ mode: 'interval', everyS: 60 });
  });
});

it('gives a write rate sampled for 10 s a wide uncertainty range, and a longer sample a narrower range', () => {
  for (const sampledPerS of [58, 178])
    expect(Math.max(sampledPerS / 99, 99 / sampledPerS)).toBeLessThan(sampledRateSpread(10));
  expect(sampledRateSpread(300)).toBe(1.2);
});

describe('a backup that was never compacted', () => {
  it('is planned with typical write rates, because the age of its history is unknown', () => {
    const kinds = [
      { name: 'nodes', count: 100, valueBytes: 9000, updatesPerS: undefined, createsPerS: undefined },
      { name: 'leases', count: 100, valueBytes: 500, updatesPerS: undefined, createsPerS: undefined },
    ];
    const cluster = observedCluster(
      { kinds, source: 'a backup', sizeSpread: 1, rateSpread: 1 },
      { members: 3, compaction: APISERVER_COMPACTION },
    );
    const { writesPerS } = storedPlan({ cluster, source: '', disks: [], growthPerMonth: 0, nowMs: 0 });
    expect(writesPerS.value).toBeGreaterThan(10);
  });
});

describe('collecting plan inputs from a workload profile', () => {
  it('maps the objects of the steady-state profile to resource types that scale with nodes and pods', () => {
    const { kinds } = observedCluster(observeProfile(loadProfile('steady-state')), {
      members: 3,
      compaction: APISERVER_COMPACTION,
    });
    const growth = Object.fromEntries(kinds.map(({ name, growsWith }) => [name, growsWith]));
    expect(growth).toMatchObject({ leases: 'nodes', 'secrets and configmaps': 'pods', pods: 'pods' });
  });

  it('plans for the padded keys of a profile', () => {
    const keyBytes = (parameters) => {
      const [profile] = loadProfiles(['mixed-read-write'], { parameters: { rate: '100', ...parameters } });
      return observedCluster(observeProfile(profile), { members: 3, compaction: APISERVER_COMPACTION }).kinds[0]
        .keyBytes;
    };
    expect([keyBytes({ 'key-size': '2kB' }), keyBytes({})]).toEqual([2_000, undefined]);
  });

  it('derives the write rate from the request rate and the read/write mix', () => {
    const profile = loadProfile('mixed-read-write');
    const arrivals = { kind: 'constant', rate: 100 } as const;
    const sources = profile.sources.map((source) => ({ ...source, arrivals }));
    const [kind] = observeProfile({ ...profile, sources }).kinds;
    // Three of four requests of this profile are reads.
    expect(kind).toMatchObject({ count: 10_000, updatesPerS: 25, createsPerS: 0 });
  });
});
