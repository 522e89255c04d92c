/** Growth and rates from the history of an etcd. */
import { describe, expect, it } from 'vitest';
import { findDiskModel } from '../../../../src/common/disk-models/index.ts';
import { observedCluster } from '../../../../src/harness/measure/capacity/sources/observed.ts';
import { computeTrend, withTrend } from '../../../../src/harness/jobs/plan/measure/from-history.ts';
import { withMeasuredFile } from '../../../../src/harness/rules/estimate/file-parts.ts';
import { computeOverhead } from '../../../../src/harness/rules/estimate/needs.ts';
import { APISERVER_COMPACTION } from '../../../../src/harness/rules/planning/compaction.ts';
import type { History } from '../../../../src/harness/measure/cluster/metrics/history.ts';
import { storedPlan } from './planned.ts';

/** 10 MB of growth a month and 100 writes a second, with a daily rhythm, a restart, and one hour of six times the writes and the size. */
function historyOf(days: number): History {
  const readings = Array.from({ length: 24 * days }, (_, hour) => ({
    member: 'a',
    atMs: hour * 3_600_000,
    values: {
      dbSizeBytes: 2e9,
      dbInUseBytes: 1e7 * (hour / 730.5) + 1e8 * (hour === 30 ? 6 : 1 + (hour % 24) / 50),
      proposalsApplied: hour === 40 ? 0 : 1e9 + 360_000 * (hour < 30 ? hour : hour + 5),
      keys: 50_000,
    },
  }));
  return {
    fromMs: 0,
    toMs: days * 86_400_000,
    stepS: 3600,
    warnings: [],
    members: [{ name: 'a', readings, scrapes: [] }],
  };
}

it('measures database growth and the peak write rate despite a spike and a restart', () => {
  const trend = computeTrend(historyOf(30));
  expect(trend.growthBytesPerMonth! / 1e8).toBeCloseTo(0.1, 3);
  const cluster = observedCluster(withTrend(undefined, trend), { members: 3, compaction: APISERVER_COMPACTION });
  const { order, databaseBytes } = storedPlan({ cluster, source: '', disks: [], growthPerMonth: 0, nowMs: 0 });
  expect(order.burstWritesPerS).toBeCloseTo(600);
  expect(databaseBytes.value).toBeCloseTo(2e9);
});

it('reports no growth rate from two days of history, and rejects an empty history', () => {
  expect(computeTrend(historyOf(2))).toMatchObject({
    growthBytesPerMonth: undefined,
    warnings: [expect.stringMatching(/7 days/)],
  });
  expect(() => computeTrend(historyOf(0))).toThrow(/needs at least two samples/);
});

it('scales up the write rates of an apiserver that sees only some of the writes', () => {
  const kinds = [{ name: 'pods', count: 10, updatesPerS: 30, createsPerS: 0 }];
  const observed = withTrend({ kinds, source: '', sizeSpread: 1, rateSpread: 1 }, computeTrend(historyOf(1)));
  expect(observed.kinds[0]!.updatesPerS).toBeCloseTo(100);
});

it.each([
  ['10 min ago', [81_900, 82_200], {}, false],
  ['20 min ago', [81_300, 81_600], {}, true],
  ['20 min ago, with an interval of 30 min', [81_300, 81_600], { compactEveryS: 1_800 }, false],
  ['20 min ago, without Kubernetes', [81_300, 81_600], { retention: { everyS: 3_600, isSeen: true } }, false],
  ['twice, after a backup without any', [81_900, 82_200], { isCompactionStopped: true }, true],
  ['hourly', [76_000, 79_600], {}, false],
  ['once, 50 min ago', [79_800], {}, false],
  ['once, 4 h ago', [68_400], {}, true],
  ['by hand, days after the one before and 4 h ago', [1, 68_400], {}, true],
  ['never in a day', [0], {}, true],
  ['at an unknown time', [], {}, false],
])('tells whether compaction has stopped if it ran %s', (_, timesS, source, isStopped) => {
  // The history ends at 82,800 s.
  const history = historyOf(1);
  const { readings } = history.members[0]!;
  for (const [i, compactedAtS] of timesS.entries())
    Object.assign(readings.at(i - timesS.length)!.values, { compactedAtS, startedAtS: 1 });
  const observed = { kinds: [], source: '', sizeSpread: 1, rateSpread: 1, ...source };
  expect(withTrend(observed, computeTrend(history)).isCompactionStopped).toBe(isStopped);
  expect(withTrend(observed, computeTrend(history), undefined, 86_400).isCompactionStopped).toBe(
    'isCompactionStopped' in source,
  );
});

it.each([
  [undefined, 900],
  [82_200, undefined],
])(
  'knows that kube-apiserver’s metrics show no compactions, unless it has their time (%s)',
  (compactedAtS, countedS) => {
    const history = historyOf(1);
    Object.assign(history.members[0]!.readings.at(-1)!.values, { compactedAtS });
    const observed = { kinds: [], source: '', sizeSpread: 1, rateSpread: 1, countedS: 900 };
    expect(withTrend(observed, computeTrend(history)).countedS).toBe(countedS);
  },
);

describe('objects that the source has not seen', () => {
  const kinds = [{ name: 'pods', count: 10, valueBytes: 1_000, updatesPerS: 100, createsPerS: 0 }];
  const source = { kinds, source: '', sizeSpread: 1, rateSpread: 1 };
  const backupOf = (inUseBytes: number) => ({
    ...source,
    present: { fileBytes: 2e9, inUseBytes },
    contents: { fileBytes: 2e9, freeBytes: 2e9 - inUseBytes, liveBytes: 1e4, historyBytes: 0, kinds: [] },
  });

  it.each([
    ['metrics alone', undefined, true],
    ['a model', source, true],
    ['a sample', { ...backupOf(1.5e9), contents: { ...backupOf(1.5e9).contents, watchedS: 10 } }, true],
    ['kube-apiserver’s sizes', { ...source, hasAllTypes: true }, false],
    ['its counts alone', { ...source, hasAllTypes: true, kinds: [{ ...kinds[0], valueBytes: undefined }] }, true],
    ['a new backup', backupOf(1.5e9), false],
    ['an old backup', backupOf(1e8), true],
  ])('are possible or not with %s', (_, observed, isPossible) => {
    const history = historyOf(1);
    for (const { values } of history.members[0]!.readings) Object.assign(values, { dbInUseBytes: 1.5e9 });
    const trend = { ...computeTrend(history), bytesPerWrite: 1_000 };
    const cluster = observedCluster(withTrend(observed, trend), { members: 3, compaction: APISERVER_COMPACTION });
    expect(withMeasuredFile(cluster, computeOverhead(cluster)).unexplained!.unseenBytes > 5e8).toBe(isPossible);
  });

  it('are not counted as history if a sampled Kubernetes cluster is not compacted', () => {
    const sample = { ...backupOf(1.5e9), contents: { ...backupOf(1.5e9).contents, watchedS: 10 } };
    const cluster = observedCluster(sample, { members: 3, compaction: APISERVER_COMPACTION });
    const uncompacted = { ...cluster, replacedCompaction: { mode: 'none' } } as const;
    expect(withMeasuredFile(uncompacted, computeOverhead(cluster)).unexplained!.bytes).toBeGreaterThan(1e9);
  });
});

describe('the resident memory of a member', () => {
  const GIB = 2 ** 30;
  const memoryOf = ({ answer }) => answer.rows.find(({ resource }) => resource === 'memoryBytes');

  /** `heapGiB` gives its memory beyond the database file in each hour. */
  function planFor(
    heapGiB: (hour: number) => number,
    hostGiB: number,
    { running = '3.6', bytesPerWrite, ...changes } = {},
  ) {
    const history = historyOf(2);
    for (const [hour, { values }] of history.members[0]!.readings.entries())
      Object.assign(values, { rssBytes: values.dbSizeBytes! + heapGiB(hour) * GIB, dbInUseBytes: 2e9, keys: 1_000 });
    const trend = computeTrend(history);
    const members = trend.members.map((member) => ({ ...member, version: running }));
    const observed = withTrend(undefined, { ...trend, members, bytesPerWrite });
    const cluster = {
      ...observedCluster(observed, { members: 3, compaction: APISERVER_COMPACTION }),
      version: running,
      defaultQuotaBytes: 8 * GIB,
      ...changes,
    };
    const host = { given: { cpus: 8, memoryBytes: hostGiB * GIB }, isDedicated: true };
    return storedPlan({ cluster, host, source: '', disks: [findDiskModel('gp3')], growthPerMonth: 0, nowMs: 0 });
  }

  it.each([
    ['changes nothing below the estimate', () => 0.2, 24, 'fits', undefined],
    ['makes a smaller host short', () => 10, 8, 'short', 2e9 + 10 * GIB],
    ['makes a host tight that is below an earlier peak', (hour) => (hour === 5 ? 10 : 0.2), 8, 'tight', 2e9 + 10 * GIB],
    ['fits a host that holds it', () => 10, 32, 'fits', 2e9 + 10 * GIB],
    ['does not show that a list of the database fits', () => 0.2, 8, 'unknown', undefined],
  ])('%s', (_, heapGiB, hostGiB, ...expected) => {
    const plan = planFor(heapGiB, hostGiB);
    expect([memoryOf(plan).state, plan.answer.observedMemoryBytes]).toEqual(expected);
  });

  it('is covered by the reservation', () => {
    expect(planFor(() => 10, 16).host!.reserveBytes).toBeGreaterThanOrEqual(2e9 + 9.9 * GIB);
  });

  it('comes on top of the margin for peaks, unless it was itself a peak', () => {
    const reservedGiB = (heapGiB) => planFor(heapGiB, 32).host!.reserveBytes / GIB;
    expect(reservedGiB(() => 10) - reservedGiB(() => 0.2)).toBeGreaterThanOrEqual(9.5);
    expect(reservedGiB((hour) => (hour === 5 ? 10 : 0.2))).toBe(12);
  });

  const LONG_LOG = { running: '3.5.21', bytesPerWrite: 40_000, settings: { snapshotCount: 100_000 } };

  it.each([
    ['a long Raft log', 10, LONG_LOG, ['snapshot-count']],
    ['a long Raft log that an upgrade ends', 10, { ...LONG_LOG, version: '3.6' }, []],
    ['more than that log', 25, LONG_LOG, ['snapshot-count', 'larger-host']],
    ['a Raft log of unknown length', 10, { ...LONG_LOG, settings: {} }, ['snapshot-count', 'larger-host']],
  ])('gets the steps for %s', (_, heapGiB, cluster, expected) => {
    const { actions } = planFor(() => heapGiB, 12, cluster).answer;
    expect(
      actions.filter(({ resource, kind }) => resource === 'memoryBytes' && kind !== 'measurement').map(({ id }) => id),
    ).toEqual(expected);
  });
});
