import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { emptyLatency, type Probe } from '../../../../src/harness/results/run/index.ts';
import { nearestRank } from '../../../../src/harness/base/stats/index.ts';
import { latencyFromDurations } from '../../../../src/harness/results/histogram.ts';
import { modelFromProbe } from '../../../../src/harness/rules/disk/model.result.ts';
import { modelQuantileMs } from '../../../../src/common/disk-models/index.ts';
import { modelledVolume } from '../../../../src/common/disk-models/modelled-volume.ts';
import { parseModel, serializeModel } from '../../../../src/common/disk-models/model-file.ts';
import { judgeModel } from '../../../../src/harness/rules/disk-models.ts';
import { fitText } from '../../../../src/harness/rules/disk-models.messages.ts';
import { runResult } from '../../../../src/harness/rules/run/run.result.ts';
import { upgradeResult } from '../../../../src/harness/store/upgrade.ts';
import { buildRun } from '../../../support/run-builder.ts';

function probe(valuesMs: readonly number[], more: Partial<Probe> = {}): Probe {
  return upgradeResult<Probe>({
    schemaVersion: 1,
    kind: 'probe',
    path: '/data',
    startedAt: '2026-01-02T03:04:05.000Z',
    durationS: 10,
    verdict: 'pass',
    band: 'healthy',
    walFsyncMs: latencyFromDurations(valuesMs),
    p99IntervalMs: null,
    confidence: 0.95,
    volume: { device: null, model: null, filesystem: null, mountOptions: null, rotational: null, class: null },
    warnings: [],
    ...more,
  });
}

const deviceUse = (writesPerSync: number): NonNullable<Probe['deviceUse']> => ({
  writesPerSync,
  writtenBytesPerSync: 4096,
  flushesPerSync: 1,
  reads: 0,
  busyShareBefore: null,
  writesPerSBefore: null,
  otherWriters: [],
});

describe('a simulated disk built from a probe’s measurements', () => {
  it('has the p50 and p99 of the probe', () => {
    const random = seededRandom(6);
    const measured = Array.from({ length: 20_000 }, () => 0.2 * Math.exp(random.float() * 3));
    const original = probe(measured);
    const volume = modelledVolume(modelFromProbe(original, 'mine'));
    const drawn = Float64Array.from({ length: 20_000 }, (_, i) => volume.nextSyncDelayMs(i * 5, 2300, random)).sort();
    expect(nearestRank(drawn, 0.5) / original.walFsyncMs.p50!).toBeCloseTo(1, 1);
    expect(nearestRank(drawn, 0.99) / original.walFsyncMs.p99!).toBeCloseTo(1, 1);
    expect(drawn.at(-1)).toBeLessThanOrEqual(original.walFsyncMs.max! * 1.001);
  });

  it('models stalls as periodic events outside the latency table, and includes the throughput limit', () => {
    const longest = [12, 27, 42].map((atS) => ({ atS, durationMs: 2500 }));
    const stalls = { count: 3, totalMs: 7500, everyS: 15, longest };
    const traits = {
      busySyncMs: latencyFromDurations([1]),
      idleSyncMs: latencyFromDurations([1]),
      idleMs: 50,
      bytesPerS: 1e7,
    };
    const syncs = [...new Array<number>(5000).fill(1), 2500, 2500, 2500];
    const model = modelFromProbe(probe(syncs, { durationS: 50, stalls, traits }), 'stalls');
    expect(model).toMatchObject({
      stalls: { everyS: 15, lengthMs: 2500 },
      limits: [{ unit: 'bytes', baselinePerS: 1e7 }],
    });
    expect(modelQuantileMs(model, 1)).toBeCloseTo(1, 1);
  });

  it('uses the latencies measured before the burst credits ran out', () => {
    const before = latencyFromDurations(new Array<number>(100).fill(0.5));
    const burst = { endedAtS: 600, ratePerS: 1000, baselineRatePerS: 100, walFsyncMs: before };
    const values = [...new Array<number>(100).fill(0.5), ...new Array<number>(100).fill(10)];
    const model = modelFromProbe(probe(values, { sustained: { changes: [], burst, exhaustion: null } }), 'burst');
    const random = seededRandom(1);
    const volume = modelledVolume(model);
    const delays = Array.from({ length: 500 }, (_, i) => volume.nextSyncDelayMs(i * 5, 1, random));
    expect(Math.max(...delays)).toBeLessThan(0.6);
  });

  it('has the burst credits that a sustained probe used up', () => {
    const burst = { endedAtS: 600, ratePerS: 1000, baselineRatePerS: 100 };
    const model = modelFromProbe(
      probe(new Array<number>(100).fill(0.5), { sustained: { changes: [], burst, exhaustion: null } }),
      'burst',
    );
    const volume = modelledVolume(model);
    const random = seededRandom(1);
    let syncs = 0;
    for (let nowMs = 0; nowMs < 590_000; syncs++) nowMs += Math.max(1, volume.nextSyncDelayMs(nowMs, 1, random));
    expect(syncs / 590).toBeCloseTo(1000, -2);
    expect(volume.credits()[0]).toBeLessThan(540_000 * 0.03);
  });

  const rung = (ratePerS: number, ms: number, withinBudget: boolean, achievedPerS = ratePerS) => ({
    ratePerS,
    achievedPerS,
    // Whoever queues waits for those before it; the volume itself is no slower for that.
    responseMs: latencyFromDurations(new Array<number>(50).fill(20 * ms)),
    serviceMs: latencyFromDurations(new Array<number>(50).fill(ms)),
    withinBudget,
  });

  function delayAt(ladder: NonNullable<Probe['ladder']>, ratePerS: number): number {
    const volume = modelledVolume(modelFromProbe(probe([1], { ladder }), 'l'));
    let delay = 0;
    for (let i = 0; i < 1000; i++) delay = volume.nextSyncDelayMs((i * 1000) / ratePerS, 1, seededRandom(i));
    return delay;
  }

  it('takes per-rate latencies from a probe at stepped fsync rates, excluding queueing time', () => {
    const ladder = [rung(50, 1, true), rung(100, 4, true), rung(200, 50, false)];
    expect(delayAt(ladder, 10)).toBeCloseTo(1, 1);
    expect(delayAt(ladder, 90)).toBeCloseTo(4, 1);
    expect(delayAt(ladder, 1000)).toBeCloseTo(4, 1);
  });

  it('takes its IOPS limit from the highest throughput of a probe at stepped fsync rates', () => {
    const ladder = [rung(100, 1, true), rung(400, 1, false, 210), rung(200, 1, true)];
    const model = modelFromProbe(probe([1], { ladder, deviceUse: deviceUse(3) }), 'l');
    expect(model.limits).toEqual([{ unit: 'writes', baselinePerS: 630, burstPerS: 630, credits: 0 }]);
    const volume = modelledVolume(model);
    let nowMs = 0;
    for (let i = 0; i < 1000; i++) nowMs += volume.nextSyncDelayMs(nowMs, 1, seededRandom(i));
    expect(1_000_000 / nowMs).toBeCloseTo(210, -1);
  });

  it('cannot be built without WAL fsync measurements', () => {
    expect(() => modelFromProbe(probe([1], { walFsyncMs: emptyLatency() }), 'x')).toThrow(
      /needs WAL fsync measurements/,
    );
  });
});

describe('a disk model saved from a probe', () => {
  const all = (ms: number) => new Array<number>(600).fill(ms);
  const load = { name: 'ci-200-jobs', writesPerS: 300, bytesPerS: 2e6, writesPerChain: 1 };
  const saved = (more: Partial<Probe>) =>
    parseModel(
      serializeModel(modelFromProbe(probe(all(2), { load, durationS: 60, p99IntervalMs: [1, 3], ...more }), 'mine')),
      'mine',
    );
  const busy = { code: 'cpu-wait', text: '', rulesOutVerdict: true } as const;
  const slowCommits = { backendCommitMs: latencyFromDurations(all(140)) };

  it.each<[string, Partial<Probe>, string, RegExp]>([
    ['a good disk', {}, 'pass', /as probed/],
    ['slow commits', slowCommits, 'fail', /Backend commit p99: 140 ms .* with the ci-200-jobs workload/],
    ['commits that only warn', { backendCommitMs: latencyFromDurations(all(40)) }, 'pass', /as probed/],
    ['slow commits within a looser custom limit', { ...slowCommits, budgetMs: 50 }, 'fail', /must be below 100 ms/],
    ['a failure of a stricter custom limit', { verdict: 'fail', budgetMs: 1 }, 'pass', /as probed/],
    [
      'long write queueing',
      { writeWaitMs: latencyFromDurations(all(300)) },
      'fail',
      /Write latency p99 \(with queueing\): 300 ms/,
    ],
    [
      'slow fsyncs during CPU starvation',
      { walFsyncMs: latencyFromDurations(all(82)), verdict: 'inconclusive', band: 'critical', warnings: [busy] },
      'inconclusive',
      /^inconclusive when probed, because the probe was waiting for CPU$/,
    ],
    ['an in-memory filesystem', { warnings: [{ code: 'memory', text: '' }] }, 'inconclusive', /in-memory filesystem/],
    ['too few fsyncs', { verdict: 'inconclusive', p99IntervalMs: null }, 'inconclusive', /inconclusive when probed/],
  ])('is rated in a capacity plan by the probe’s results and the default limits: %s', (_, more, verdict, text) => {
    const judged = judgeModel(saved(more));
    expect(judged.verdict).toBe(verdict);
    expect(fitText(judged)).toMatch(text);
  });

  it('prevents a benchmark on the simulated disk from passing if the probe failed', () => {
    const run = buildRun();
    const probedUnder = (profile: string) =>
      runResult({ ...run, target: { ...run.target, diskModelFault: { text: 'slow commits', profile } } }).verdict;
    expect([runResult(run).verdict, probedUnder(run.profile.name), probedUnder('other')]).toEqual([
      'pass',
      'fail',
      'inconclusive',
    ]);
  });
});
