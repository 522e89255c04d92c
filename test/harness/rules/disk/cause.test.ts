/** Tells the causes of slow fsyncs apart. */
import { describe, expect, it } from 'vitest';
import { reachedLimits } from '../../../../src/harness/rules/disk/activity.ts';
import { stallLog } from '../../../../src/harness/measure/probe/load/stall-log.ts';
import { exactly, timed } from '../loaded.ts';
import { formulaRunner, probeOf } from './formula-disk.ts';
import { simulatedRunner } from '../../measure/probe/support/simulated-runner.ts';
import { judged, observed, traitsOf } from './observations.ts';

const MIB = 2 ** 20;
const seconds = (each) => Array.from({ length: 60 }, (_, t) => each(t));
const samplesOf = (each) =>
  seconds((t) => ({ fromS: t, toS: t + 1, writes: 0, writtenBytes: 0, otherBytes: 0, ...each(t) }));

function failing(
  { busyMs = 1, idleMs = busyMs, mibPerS = 400, iops = 20_000, iopsSpread = 0 },
  changes = {},
  activity = undefined,
) {
  const { load, traits } = traitsOf(busyMs, idleMs, mibPerS * MIB, iops);
  const measured = { walFsyncMs: timed(1000, 100, 30), load, traits: { ...traits, iopsSpread }, ...changes };
  return judged(measured, { observations: observed('sata-ssd', { activity }) });
}

it.each([
  ['an IOPS limit with bursting', 'low-iops', ['iops'], { busyMs: 6, idleMs: 3, iops: 500, iopsSpread: 0.2 }],
  ['an IOPS limit without bursting', 'low-iops', ['iops'], { busyMs: 7, iops: 500 }],
  ['an IOPS limit that also slows large writes', 'low-iops', ['iops'], { mibPerS: 12, iops: 75 }],
  ['a throughput limit', 'low-throughput', ['mibPerS'], { mibPerS: 4, iops: 1024 }],
  ['IOPS and throughput limits', 'low-iops', ['iops', 'mibPerS'], { mibPerS: 10, iops: 200 }],
  ['a delay for each write', 'slow-sync', [], { busyMs: 3, iops: 2000, iopsSpread: 0.15 }],
  ['ample IOPS and throughput', undefined, [], {}],
])('diagnoses a failing volume with %s as %s, and recommends more of %j', (_, code, resources, disk) => {
  const { causeCode, provision = {} } = failing(disk).checks[0];
  expect([causeCode, Object.keys(provision)]).toEqual([code, resources]);
  for (const key of resources) expect(provision[key]).toBeGreaterThanOrEqual(2 * disk[key]);
});

it('blames fsync latency for a backlog of lease revocations', () => {
  const load = { ...traitsOf(1).load, peakRevocationsPerS: 100 };
  const backlog = { walFsyncMs: timed(1000, 0, 0), backendCommitMs: exactly(12), writeWaitMs: timed(6000, 3000, 4000) };
  expect(failing({ busyMs: 6 }, { ...backlog, load })).toMatchObject({
    decidedBy: 'write-wait',
    causeCode: 'slow-sync',
  });
});

it.each([
  [10, 900, 'burst-credits'],
  [1, 300, 'low-iops'],
  [60, 900, 'low-iops'],
])('a 150 IOPS volume that began with %i s at %i IOPS has the cause %s', (burstS, writes, code) => {
  const samples = samplesOf((t) => ({ writes: t < burstS ? writes : 150 }));
  expect(failing({ iops: 150 }, {}, { samples }).causeCode).toBe(code);
});

it('names the burst credits that a sustained probe exhausted', () => {
  const sustained = { changes: [], burst: { endedAtS: 20, ratePerS: 700, baselineRatePerS: 70 }, exhaustion: null };
  expect(judged({ walFsyncMs: timed(1000, 100, 30), sustained }).checks[0]).toMatchObject({
    causeCode: 'burst-credits',
    provision: { iops: 1500 },
  });
});

describe('another process writing to the disk', () => {
  const isWriting = (t) => t % 15 < 4;
  const samples = samplesOf((t) => ({ otherBytes: isWriting(t) ? 100 * MIB : 0 }));
  const slowWhen = (isSlow) => ({
    series: seconds((t) => ({ t, count: 100, p50: 1, p99: 2, max: isSlow(t) ? 90 : 3 })),
  });

  it.each([
    ['only while it writes', 'other-writer', isWriting],
    ['all the time', 'low-iops', () => true],
    ['at other times', 'low-iops', (t) => t % 15 === 9],
  ])('with fsyncs that are slow %s gives the cause %s', (_, code, isSlow) => {
    expect(failing({ iops: 2000 }, slowWhen(isSlow), { samples }).causeCode).toBe(code);
  });

  it('is named, but is not the cause, if it writes most of the time and the disk is always slow', () => {
    const mostly = samplesOf((t) => ({ otherBytes: isWriting(t) ? 0 : 100 * MIB }));
    const topWriter = { command: 'tar', writtenBytes: 900 * MIB };
    const { causeCode, warnings } = failing(
      { iops: 2000 },
      slowWhen(() => true),
      { samples: mostly, topWriter },
    );
    expect([causeCode, warnings.find(({ code }) => code === 'other-writer').text]).toEqual([
      'low-iops',
      expect.stringContaining('(tar)'),
    ]);
  });

  it.each([
    [900, true],
    [1, false],
  ])('is named only if it wrote enough (%i MiB, named: %s)', (mib, isNamed) => {
    const topWriter = { command: 'tar', writtenBytes: mib * MIB };
    expect(failing({}, slowWhen(isWriting), { samples, topWriter }).cause.includes('(tar)')).toBe(isNamed);
  });

  it.each([
    [900, 'other-writer'],
    [60, 'low-iops'],
  ])('with a constant %i small writes/s on a 1,000 IOPS volume gives the cause %s', (idleWritesPerS, code) => {
    expect(
      failing(
        { iops: 1000 },
        slowWhen(() => true),
        { samples: [], idleWritesPerS },
      ).causeCode,
    ).toBe(code);
  });
});

describe('a cgroup I/O limit', () => {
  const limitOf = (writesPerS) => [{ cgroup: '/etcd', device: '8:0', writesPerS }];

  it('counts as reached at 320 of 300 IOPS, but not at 6,706 of 16,000', () => {
    expect(reachedLimits(limitOf(16_000), { iops: 6706, bytesPerS: 1e8 })).toEqual([]);
    expect(reachedLimits(limitOf(300), { iops: 320, bytesPerS: 1e8 })).toEqual(limitOf(300));
  });

  it('is named in the suggested next step', () => {
    expect(failing({ iops: 320 }, { volume: { ioLimits: limitOf(300) } }).next).toContain('cgroup /etcd');
  });
});

it.each([
  [[10, 10.5, 11.6], 1, null],
  [[10, 10.5, 25, 25.5, 40], 3, 15],
  [seconds((t) => t + 1), 20, 3],
])('counts clustered stalls as one episode (%#)', (startsS, episodes, everyS) => {
  const log = stallLog(
    () => {},
    () => 0,
  );
  for (const startS of startsS) log.add(1000 * startS + 200, 200, false);
  expect(log.stalls()).toMatchObject({ count: startsS.length, episodes, everyS });
});

it('does not count a slow sync of the IOPS or throughput microbenchmark as a stall', async () => {
  const [usual, slow] = [formulaRunner({ host: (atMs) => atMs }), simulatedRunner(() => 1010)];
  const start = (spec, onBatch) => (spec.shape.kind === 'database' ? slow : usual).start(spec, onBatch);
  const probe = await probeOf({}, {}, undefined, { ...usual, start });
  expect([probe.verdict, probe.longestSync, Math.round(probe.traits.iops)]).toEqual(['pass', undefined, 254]);
});
