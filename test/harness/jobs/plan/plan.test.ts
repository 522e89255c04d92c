import { describe, expect, it } from 'vitest';
import { findDiskModel } from '../../../../src/common/disk-models/index.ts';
import { typicalCluster, type Cluster, type ObjectKind } from '../../../../src/harness/rules/estimate/cluster.ts';
import { APISERVER_COMPACTION } from '../../../../src/harness/rules/planning/compaction.ts';
import { assumed, estimate, measured } from '../../../../src/harness/rules/estimate/estimate.ts';
import { indexBytes, estimateUsage } from '../../../../src/harness/rules/estimate/needs.ts';
import { syncsPerS } from '../../../../src/harness/rules/disk/writes.ts';
import { storedPlan } from './planned.ts';

const BARE = { nodes: 1, pods: 1, members: 3, compaction: APISERVER_COMPACTION };

function cluster(nodes: number, pods: number): Cluster {
  return {
    ...typicalCluster({ nodes, pods, eventTtlS: 3600 }),
    members: 3,
    compaction: APISERVER_COMPACTION,
    version: '3.6',
  };
}

function plan(nodes: number, pods: number, target?: { nodes: number; pods: number }) {
  return storedPlan({
    cluster: cluster(nodes, pods),
    source: 'a test',
    disks: ['gp3', 'hdd', 'azure-p4'].map(findDiskModel),
    growthPerMonth: 0.02,
    nowMs: Date.UTC(2026, 0, 1),
    target,
  });
}

describe('estimate', () => {
  it('lists inputs by their influence, and combines their uncertainties', () => {
    const size = assumed('size', [50, 100, 200], 'a guess');
    const count = measured('count', 10, 'metrics', 1.1);
    const result = estimate((read) => read(size) * read(count) * read(measured('factor', 2, 'known')));
    expect(result).toMatchObject({ value: 2000, because: ['size (assumed: a guess)', 'count (measured: metrics)'] });
    expect(result.high).toBeCloseTo(2000 * Math.exp(Math.hypot(Math.log(2), Math.log(1.1))));
  });
});

describe('makePlan', () => {
  it.each([
    [5, 100],
    [500, 20_000],
    [5000, 150_000],
  ])('keeps the bounds of each estimate within a factor of four for %i nodes and %i pods', (nodes, pods) => {
    const { databaseBytes, memoryBytes, walBytesPerS, walSyncsPerS } = plan(nodes, pods);
    for (const { low, value, high } of [databaseBytes, memoryBytes, walBytesPerS, walSyncsPerS]) {
      expect(low).toBeLessThanOrEqual(value);
      expect(high).toBeGreaterThanOrEqual(value);
      expect(high / low).toBeLessThanOrEqual(4);
    }
  });

  it('reports which disks are sufficient for the cluster', () => {
    const { disks } = plan(3000, 90_000);
    expect(disks.map(({ name, verdict }) => [name, verdict])).toEqual([
      ['gp3', 'pass'],
      ['hdd', 'fail'],
      ['azure-p4', 'fail'],
    ]);
    expect(disks[2]!.text).toMatch(/120 IOPS is below the minimum of [\d,]+ IOPS/);
  });

  it('fails a throughput-limited HDD for 5,000 nodes', () => {
    const slow = {
      ...findDiskModel('hdd'),
      limits: [{ unit: 'bytes', baselinePerS: 4e6, burstPerS: 4e6, credits: 0 } as const],
    };
    const { disks } = storedPlan({
      cluster: cluster(5000, 150_000),
      source: '',
      disks: [slow],
      growthPerMonth: 0,
      nowMs: 0,
    });
    expect(disks[0]).toMatchObject({ verdict: 'fail' });
  });

  it('forecasts when the quota fills up for the target cluster size, not the current size', () => {
    const small = plan(500, 15_000);
    const grown = plan(500, 15_000, { nodes: 5000, pods: 150_000 });
    expect(grown.answer.rows[0]!.today).toBeGreaterThan(small.answer.rows[0]!.today!);
    const { low, value } = small.outlook.forecast!.full;
    expect(low! < (value ?? '9')).toBe(true);
    expect(grown.outlook.forecast).toEqual(plan(5000, 150_000).outlook.forecast);
  });

  it('scales the database size to a larger target cluster', () => {
    const { target, databaseBytes } = plan(500, 15_000, { nodes: 5000, pods: 150_000 });
    expect(target!.databaseBytes.value / databaseBytes.value).toBeCloseTo(10, 0);
  });
});

describe('estimateUsage', () => {
  it('matches the measured WAL throughput for pod creates and deletes', () => {
    const pods: ObjectKind = {
      name: 'pods',
      growsWith: 'nothing',
      keyBytes: '/registry/pods/namespace-01/0000000000'.length,
      count: () => 500,
      valueBytes: () => 500,
      updatesPerS: () => 0,
      createsPerS: () => 100,
    };
    const syncMs = measured('time of a WAL sync', 2.4, 'metrics');
    // An etcd 3.6.16 wrote as many bytes per second when 100 pods were created, and 100 deleted.
    expect(estimateUsage({ ...BARE, kinds: [pods], syncMs }).walBytesPerS.value / 89_705).toBeCloseTo(1, 1);
  });
});

describe('the capacity model compared with published figures', () => {
  const GB = 1e9;
  const fixed = (value: number) => () => value;

  /**
   * The scale test of NVSentinel (2026): nodes of 55,138 bytes, Leases of 869. Writes per node were measured with 25,000 nodes. The
   * report has two rates for Leases that differ by a factor of two, so the rates are that uncertain. With 100,000 nodes they were not measured, but known to be fewer.
   */
  const nvsentinel = (nodes: number, pods: number, podBytes: number, share: readonly [number, number, number]) => {
    const writes = assumed('writes of a node', share, 'measured with 25,000 nodes');
    const kind = (name: string, count: number, valueBytes: number, perS: number): ObjectKind => ({
      name,
      growsWith: 'nodes',
      count: fixed(count),
      valueBytes: fixed(valueBytes),
      updatesPerS: (read) => ((read(writes) * perS) / 25_000) * nodes,
      createsPerS: fixed(0),
    });
    const kinds = [
      kind('nodes', nodes, 55_138, 97.9),
      kind('leases', nodes, 869, 1114.6),
      kind('pods', pods, podBytes, 42.1),
      kind('events', nodes, 993, 24.5),
    ];
    return estimateUsage({ ...BARE, kinds }).databaseBytes;
  };
  const MEASURED = [0.6, 1, 1.6] as const;
  const FEWER = [0.05, 0.2, 0.6] as const;

  it.each([
    [10_000, 12_000, 2.33],
    [50_021, 642_243, 16.7],
  ])('estimates bounds that contain the published database size for %i nodes and %i pods', (nodes, pods, gb) => {
    const { low, high } = nvsentinel(nodes, pods, 9_626, MEASURED);
    expect(low).toBeLessThan(gb * GB);
    expect(high).toBeGreaterThan(gb * GB);
    expect(high / low).toBeLessThan(4);
  });

  it('says that 100,005 nodes can fit into 16 GB with 101,533 pods of 50 KB, but not with 203,411', () => {
    expect(nvsentinel(100_005, 101_533, 50_000, FEWER).low).toBeLessThan(16 * GB);
    expect(nvsentinel(100_005, 203_411, 50_000, FEWER).value).toBeGreaterThan(16 * GB);
  });

  it.each([
    [64, 1, 218],
    [64, 5, 432],
    [256, 1, 409],
    [256, 5, 506],
  ])('estimates the index of a million %i-byte keys with %i versions at about %i MB', (keyBytes, versions, mb) => {
    const ratio = indexBytes(1e6, 1e6 * versions, keyBytes) / (mb * 1e6);
    expect(ratio).toBeGreaterThan(0.8);
    expect(ratio).toBeLessThan(1.25);
  });

  it('reaches 10 GiB with 5.7 million revisions of about 1 KB (etcd-io/etcd#12951)', () => {
    const objects = { count: () => 5.7e6, valueBytes: () => 1000, updatesPerS: () => 0, createsPerS: () => 0 };
    const { databaseBytes } = estimateUsage({
      ...BARE,
      kinds: [{ name: 'keys', growsWith: 'nothing', ...objects }],
    });
    expect(databaseBytes.low).toBeLessThan(10 * 2 ** 30);
    expect(databaseBytes.high).toBeGreaterThan(10 * 2 ** 30);
  });
});

describe('syncsPerS', () => {
  it('equals the write rate on a fast disk, and is limited by fsync latency under heavy load', () => {
    expect(syncsPerS(100, 0.0001)).toBeCloseTo(100, 0);
    expect(syncsPerS(100_000, 0.001)).toBeCloseTo(1 / 0.0012, 0);
  });
});

describe('the estimated range of the WAL fsync rate', () => {
  // Measured by test/bench/capacity.mjs on etcd 3.6.16.
  it.each([
    ['event flood', 600, 2.603, 296.2],
    ['only leases', 500, 2.263, 312],
    ['long history', 250, 3.676, 167.4],
    ['a busy mixed workload', 380, 2.808, 216.2],
  ])('contains the measured fsync rate for %s: %d writes/s, %d ms fsyncs', (_name, writes, syncMs, syncs) => {
    const kind: ObjectKind = {
      name: 'leases',
      growsWith: 'nothing',
      count: () => 100,
      valueBytes: () => 600,
      updatesPerS: () => writes,
      createsPerS: () => 0,
    };
    const { walSyncsPerS } = estimateUsage({
      ...BARE,
      kinds: [kind],
      compaction: { mode: 'interval', everyS: 5 },
      syncMs: measured('time of a WAL sync', syncMs, 'metrics of etcd'),
    });
    expect(Math.abs(walSyncsPerS.value / syncs - 1)).toBeLessThan(0.1);
    expect(walSyncsPerS.low).toBeLessThan(syncs);
    expect(walSyncsPerS.high).toBeGreaterThan(syncs);
    expect(walSyncsPerS.high / walSyncsPerS.low).toBeLessThan(2);
  });
});
