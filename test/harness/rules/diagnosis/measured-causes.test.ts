/** A cause was measured, and explains the miss: in runs, in watches and in logs. */
import { describe, expect, it } from 'vitest';
import { runResult } from '../../../../src/harness/rules/run/run.result.ts';
import { explainMiss } from '../../../../src/harness/rules/run/cause.ts';
import { judgeRun } from '../../../../src/harness/rules/run/reasons.ts';
import { addBuckets } from '../../../../src/harness/results/run/buckets.ts';
import type { Run } from '../../../../src/harness/results/run/index.ts';
import { bucketed, type Changes, exactly, loaded } from '../loaded.ts';
import { type Figures, MEMBERS, watch } from './short-watch.ts';
import { durations, findCause, MIB } from './support.ts';

const QUIET = { walFsyncMeanMs: 1, walFsyncP99Ms: 1, readMs: 1, pingMs: 1, cpuPercent: 10, cpuDeniedPercent: 0 };

/** A second in which one member answers in 400 ms, with a limit of 100 ms. `undefined` takes a figure away. */
function slowRun(figures: Record<string, number | undefined> = {}, changes: Changes = {}): Run {
  const known = Object.entries<number | undefined>({ ...QUIET, ...figures }).filter(([, value]) => value !== undefined);
  const responseMs = exactly(400);
  return loaded({
    profile: { thresholds: [{ metric: 'total.responseMs.p99', comparison: '<', value: 100 }] },
    operations: {},
    series: [{ t: 0, completed: { list: 1 }, errors: 0, skipped: 0, responseMs }],
    samples: [{ t: 1, member: 'm1', metrics: Object.fromEntries(known) as Record<string, number> }],
    ...changes,
    total: { responseMs, ...changes.total },
  });
}

const causeOf = (run: Run) => explainMiss(run, judgeRun(run))?.causes[0];
const stolen = (percent: number) => ({
  cpuDeniedPercent: percent,
  cpuStoppedPercent: percent,
  cpuStolenPercent: percent,
});

describe('steal time', () => {
  const members = MEMBERS.map((one) => ({ ...one, local: { pid: 7, disks: [] } }));

  it.each([
    [0.29, 200, 'none'],
    [0.31, 200, 'cpu'],
    [0.31, 3, 'none'],
  ])('at %d s per second, with responses of %d ms, is diagnosed as %s', (stolenS, answerMs, cause) => {
    const found = findCause(watch(() => ({ answerMs, process: { isStopped: false, stolenS } }), { members }));
    expect(found).toMatchObject(cause === 'cpu' ? { cause, id: 'steal-time', member: 'm1' } : { cause });
  });

  it.each([
    [19, 'fail', 'inside-etcd'],
    [20, 'fail', 'steal-time'],
    [30, 'fail', 'steal-time'],
    [31, 'inconclusive', 'steal-time'],
  ])('at %d percent gives a slow run the verdict %s and the cause %s', (percent, verdict, id) => {
    const run = slowRun(stolen(percent));
    expect([judgeRun(run)[0].verdict, causeOf(run)?.id]).toEqual([verdict, id]);
  });
});

describe('a few long fsyncs', () => {
  /** In an hour, so that they keep few writes waiting. */
  const withSyncs = (count: number, underMs: number, figures: Figures) => {
    const syncs = addBuckets([durations(100_000, 2), durations(count, underMs)]);
    return watch((t) => (t === 1 ? { seconds: 3600, syncs, ...figures } : {}));
  };

  it.each<[number, number, Figures, string]>([
    [1, 1024, { lateHeartbeats: 1 }, 'long-syncs'],
    [1, 1024, { leaderChanges: 1 }, 'long-syncs'],
    [3, 1024, {}, 'doubtful-disk'],
    [1, 512, { lateHeartbeats: 1 }, 'healthy'],
    [1, 2048, { leaderChanges: 1 }, 'slow-disk'],
  ])('diagnoses %d fsyncs of up to %d ms with %j as %s', (count, ms, figures, id) => {
    expect(findCause(withSyncs(count, ms, figures)).id).toBe(id);
  });

  it.each([
    [198, undefined],
    [199, 'long-syncs'],
  ])('attributes a slow second of a run with one %d ms fsync to %s', (walFsyncLongestOverMs, id) => {
    expect(causeOf(slowRun({ walFsyncLongestOverMs }, { generator: { eventLoopDelayP99Ms: 2 } }))?.id).toBe(id);
  });
});

it('attributes a blocked write to the disk, although the fsyncs are fast', () => {
  expect([256, 2].map((walWriteLongestOverMs) => causeOf(slowRun({ walWriteLongestOverMs })).cause)).toEqual([
    'disk',
    'etcd',
  ]);
});

describe('attributing latency to etcd itself', () => {
  it('lists the causes that were ruled out, omitting the network for a single member', () => {
    const ruledOut = Object.entries({ wal: 2, cpu: 0, generator: 0 });
    expect(causeOf(slowRun())).toEqual({ id: 'inside-etcd', cause: 'etcd', measured: 398, ruledOut });
  });

  it.each([
    [100, 'inside-etcd'],
    [101, undefined],
  ])('requires that disk waits (100 ms) and generator lag (%d ms) explain at most half of the latency', (ms, id) => {
    expect(causeOf(slowRun({ walFsyncLongestOverMs: 99 }, { generator: { scheduleLagMs: exactly(ms) } }))?.id).toBe(id);
  });

  it.each(['walFsyncMeanMs', 'readMs', 'cpuDeniedPercent'])('names no cause if %s was not measured', (name) => {
    expect(causeOf(slowRun({ [name]: undefined }, { target: { members: 3 } }))).toBeUndefined();
  });

  it('names no cause if only the error rate exceeded its limit', () => {
    expect(causeOf(slowRun({}, { profile: { thresholds: [] }, total: { errors: 100 } }))).toBeUndefined();
  });
});

it.each([
  [1000, 200, 'cold-database'],
  [999, 200, 'inside-etcd'],
  [1000, 199, 'inside-etcd'],
])(
  'attributes a slow run with %d page faults/s and reads of %d ms to %s',
  (majorFaultsPerS, rangeLongestOverMs, id) => {
    expect(causeOf(slowRun({ majorFaultsPerS, rangeLongestOverMs, slowAppliesPerS: 3 }))?.id).toBe(id);
  },
);

describe('the cause of a missed latency SLO in a run', () => {
  const requests = (completed: number) => ({
    ...loaded().total,
    completed,
    ratePerS: completed,
    serviceMs: exactly(300),
  });
  const operations = { 'create events': requests(900), 'get events': requests(98), list: requests(2) };
  const flood = (sloMs: number, figures: Record<string, number>, changes: Changes = {}): Run =>
    slowRun(figures, {
      operations,
      watch: { ...loaded().watch, events: 0 },
      total: { completed: 1_000, scheduled: 1_000 },
      profile: { thresholds: [{ metric: 'total.responseMs.p99', comparison: '<', value: sloMs }] },
      ...changes,
    });
  const watched = { watch: { ...loaded().watch, events: 2_700 } };
  const traffic = (mib: number) => ({
    clientSentBytesPerS: mib * MIB,
    clientReceivedBytesPerS: (mib * MIB) / 3,
    readsPerS: 9_999,
  });

  it.each([
    [0.9, true],
    [1.1, false],
  ])(
    'blames the SLO if it is below the 1 ms fsync latency, but not if above (SLO %d ms, blamed: %s)',
    (sloMs, isBelow) => {
      const run = flood(sloMs, traffic(30), { server: { walFsyncMs: bucketed({ 1: 1_000 }) } });
      expect(causeOf(run)?.id === 'slo-below-fsync').toBe(isBelow);
    },
  );

  it('reports that the SLO is below the fsync tail latency, unless CPU waits caused the tail', () => {
    const server = { walFsyncMs: bucketed({ 1: 950, 4: 50 }) };
    expect(causeOf(flood(2, {}, { server }))?.id).toBe('slo-below-fsync');
    expect(causeOf(flood(2, stolen(60), { server }))?.cause).toBe('cpu');
  });

  it('reports that the SLO is below the fsync latency if CPU waits explain too few of the slow fsyncs', () => {
    const run = flood(1, stolen(60), { server: { walFsyncMs: bucketed({ 1: 200, 8: 800 }) } });
    expect(explainMiss(run, judgeRun(run))!.causes.map(({ id }) => id)).toContain('slo-below-fsync');
  });

  it.each([
    [1, true],
    [5, false],
  ])('excludes CPU waits when checking whether an SLO of %d ms is below the fsync latency: %s', (sloMs, isNamed) => {
    const run = flood(sloMs, { ...stolen(80), walFsyncMeanMs: 8 });
    expect(explainMiss(run, judgeRun(run))!.causes.some(({ id }) => id === 'slo-below-fsync')).toBe(isNamed);
  });

  it('does not blame fsync latency in a read-only workload', () => {
    expect(causeOf(flood(0.5, {}, { operations: { 'get events': requests(1_000) } }))?.id).not.toBe('slo-below-fsync');
  });

  it('does not mistake watch events for reads', () => {
    expect(causeOf(flood(100, traffic(9), watched))?.cause).not.toBe('clients');
    expect(runResult(flood(100, traffic(30), watched)).cause?.because).toBe('etcd was busy sending watch events');
  });

  it('blames the CPU, not moderate read traffic, if steal time is high', () => {
    expect(causeOf(flood(100, { ...traffic(9), ...stolen(60), cpuPercent: 5 }))?.cause).toBe('cpu');
  });

  it('cites the read rate of the run’s operations, not of the server’s metrics', () => {
    expect(runResult(flood(100, traffic(9))).cause?.evidence).toContain('The read rate over the whole run was 100/s.');
  });
});

describe('telling kube-apiserver lists from a flooding client', () => {
  it.each([
    [100, 0.9, 'apiserver-lists', 'etcd'],
    [101, 0.9, 'flooding-client', 'clients'],
    [100, 1, 'flooding-client', 'clients'],
  ])('attributes a run that reads %d MiB of a 100 MiB database at %d lists/s to %s', (mib, ratePerS, id, cause) => {
    const operations = { list: { ...loaded().total, ratePerS, serviceMs: exactly(300) } };
    const run = slowRun({ clientSentBytesPerS: mib * MIB }, { operations, server: { dbInUseBytes: 100 * MIB } });
    expect(causeOf(run)).toMatchObject({ id, cause });
  });

  it.each([
    [600, 'none'],
    [601, 'clients'],
  ])('diagnoses reading %d MiB of a 600 MiB database as %s', (mib, cause) => {
    const watched = watch((t) => ({ inUseBytes: 600 * MIB, sentBytes: t === 6 ? mib * MIB : 0 }));
    expect(findCause(watched).cause).toBe(cause);
  });
});

describe('a slow disk, one election and a database at 81% of its quota', () => {
  it('blames the disk in a run', () => {
    const server = { walFsyncMs: bucketed({ 64: 1000 }), leaderChanges: 1, dbSizeBytes: 81 * MIB };
    const changes = { server, target: { settings: { quotaBackendBytes: 100 * MIB } } };
    for (const run of [loaded(changes), slowRun({ walFsyncMeanMs: 50 }, changes)])
      expect(causeOf(run)).toMatchObject({ id: 'slow-disk', cause: 'disk' });
  });

  it('blames the disk first in a diagnosis, and also lists the quota', () => {
    const figures = { syncs: durations(20, 64), databaseBytes: 81 * MIB, quotaBytes: 100 * MIB };
    const { causes } = findCause(watch((t) => ({ ...figures, leaderChanges: Number(t === 6) })));
    expect(causes[0]).toMatchObject({ id: 'slow-disk', cause: 'disk' });
    expect(causes.map(({ id }) => id)).toContain('near-quota');
  });
});
