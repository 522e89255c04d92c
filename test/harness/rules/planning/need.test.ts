/** What a load needs of a volume. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { growingLoad } from '../../../../src/harness/jobs/plan/solve/growing-load.ts';
import { typicalCluster } from '../../../../src/harness/rules/estimate/cluster.ts';
import { APISERVER_COMPACTION } from '../../../../src/harness/rules/planning/compaction.ts';
import { diskNeed, isSufficient, speedNeed } from '../../../../src/harness/rules/planning/need.ts';
import { predictLatency } from '../../../../src/harness/rules/planning/predicted-latency.ts';
import { IDLE_CLUSTER, writeRatesWithBursts } from '../../../../src/harness/rules/planning/load.ts';
import { sizeDatabase } from '../../../../src/harness/rules/sizing.ts';

const GIB = 2 ** 30;

it.each([
  [{}, { burstWritesPerS: 120, sizeBytes: 10 * GIB }],
  [{ pods: 1500 }, { burstWritesPerS: 420 }],
  [{ pods: 150_000 }, { burstWritesPerS: 420 }],
  [{ writesPerS: 2000, burstFactor: 3 }, { burstWritesPerS: 6000 }],
  // A large database takes longer to copy, but needs no more throughput.
  [{ databaseBytes: 6e9 }, { mibPerS: diskNeed(IDLE_CLUSTER).mibPerS }],
  [{ sizing: sizeDatabase(0, false) }, { sizeBytes: 20 * GIB, minimum: { sizeBytes: 16 * GIB + 448e6 } }],
])('derives from the cluster load %j the disk requirements %j', (load, need) => {
  expect(diskNeed({ ...IDLE_CLUSTER, ...load })).toMatchObject(need);
});

const BUSY = { ...IDLE_CLUSTER, writesPerS: 300, walBytesPerS: 5e5, pods: 9000, burstFactor: 3 };

it('predicts IOPS-bound commit latency once the burst allowance is used up', () => {
  const commitMs = (savedS: number, load = BUSY): number =>
    predictLatency({ iops: 3000, mibPerS: Infinity, savedS }, writeRatesWithBursts(load)).compactionCommitMs;
  // 120 writes of the largest batch and some ten more, at three a millisecond.
  expect(commitMs(0)).toBeCloseTo(45, -1);
  expect(commitMs(1)).toBe(commitMs(0));
  expect(commitMs(1, { ...BUSY, writesPerS: 30 })).toBe(2);
});

it('refills the burst allowance only with what the load leaves unused between bursts', () => {
  const commitMs = (iops: number): number =>
    predictLatency({ iops, mibPerS: Infinity, savedS: 1e6 }, writeRatesWithBursts(BUSY)).compactionCommitMs;
  expect(commitMs(3000)).toBe(2);
  expect(commitMs(500)).toBeGreaterThan(100);
});

it('requires more IOPS without a burst allowance, and also more in strict mode', () => {
  const { iops } = diskNeed(BUSY, 1);
  expect(diskNeed(BUSY, 0).iops).toBeGreaterThan(1.3 * iops);
  expect(diskNeed({ ...BUSY, isStrict: true }, 1).iops).toBeGreaterThan(3 * iops);
});

it.each([IDLE_CLUSTER, BUSY, { ...BUSY, isStrict: true }, { ...BUSY, databaseBytes: 6e9 }])(
  'needs exactly the least speed that is sufficient, whatever the time to copy the database (%#)',
  (load) => {
    for (const savedS of [0, 1]) {
      const need = speedNeed(load, savedS);
      expect(need).toEqual(speedNeed({ ...load, databaseBytes: 0 }, savedS));
      for (const key of ['iops', 'mibPerS'] as const)
        expect([0.01, 0].map((less) => isSufficient(key, need[key] - less, load, savedS, true))).toEqual([false, true]);
    }
  },
);

const between = (from: number, to: number) =>
  fc.integer({ min: 0, max: 1000 }).map((step) => from * (to / from) ** (step / 1000));
const cases = fc
  .record({
    writesPerS: between(1, 20_000),
    writeBytes: between(300, 20_000),
    pods: between(1, 150_000),
    databaseBytes: between(1e6, 2e10),
    burstFactor: between(3, 10),
    isStrict: fc.boolean(),
    savedS: fc.constantFrom(0, 1),
  })
  .map(({ savedS, writeBytes, ...load }) => ({
    savedS,
    load: { ...IDLE_CLUSTER, ...load, walBytesPerS: writeBytes * load.writesPerS },
  }));
const FIGURES = ['writesPerS', 'walBytesPerS', 'pods', 'databaseBytes'] as const;

it('never requires less for a higher load, and at most 15% more for 5% more load', async () => {
  await fc.assert(
    fc.property(cases, fc.subarray([...FIGURES], { minLength: 1 }), ({ load, savedS }, figures) => {
      const more = { ...load, ...Object.fromEntries(figures.map((name) => [name, 1.05 * load[name]])) };
      const [before, after] = [diskNeed(load, savedS), diskNeed(more, savedS)];
      // The minimum is rounded to 50 IOPS and 1 MiB/s, and the recommendation to 100 and 5.
      for (const [from, to, step] of [
        [before.minimum.iops, after.minimum.iops, 50],
        [before.minimum.mibPerS, after.minimum.mibPerS, 1],
        [before.iops, after.iops, 100],
        [before.mibPerS, after.mibPerS, 5],
      ] as const) {
        expect(to).toBeGreaterThanOrEqual(from);
        expect(to).toBeLessThanOrEqual(1.15 * from + step);
      }
    }),
    { numRuns: Number(process.env['RUNS'] ?? 40) },
  );
});

// Whatever the model of latencies: each write is in the WAL and in the database, and each commit has two syncs.
it('sets a minimum that covers the load’s burst throughput and fsyncs', async () => {
  await fc.assert(
    fc.property(cases, ({ load, savedS }) => {
      const { minimum, burstBytesPerS } = diskNeed(load, savedS);
      // A burst lasts for ten seconds.
      expect(minimum.mibPerS * 2 ** 20 * (10 + savedS)).toBeGreaterThanOrEqual(10 * burstBytesPerS);
      // One sync of two device writes must end within 10 ms.
      expect(minimum.iops).toBeGreaterThanOrEqual(200);
    }),
    { numRuns: Number(process.env['RUNS'] ?? 40) },
  );
});

// The real etcd of `npm run bench -- real-cluster`, on volumes that save up a second. See docs/internals/validation.md.
it.each([
  { nodes: 200, pods: 3000, missedOnIops: 240, heldOnIops: 1700 },
  { nodes: 50, pods: 300, missedOnIops: 225, heldOnIops: 900 },
])(
  'puts the minimum IOPS for $nodes nodes between the volumes on which a real etcd failed and passed',
  ({ nodes, pods, ...real }) => {
    const cluster = {
      ...typicalCluster({ nodes, pods, eventTtlS: 3600 }),
      members: 3,
      compaction: APISERVER_COMPACTION,
    };
    const { iops } = diskNeed(growingLoad(cluster).loadAt(1), 1).minimum;
    expect([iops > real.missedOnIops, iops <= real.heldOnIops]).toEqual([true, true]);
  },
);
