import { describe, expect, it } from 'vitest';
import { UsageError } from '../../../../src/common/base/errors.ts';
import { findKnee, type Trial, formatTrial } from '../../../../src/harness/jobs/benchmark/knee.ts';
import { canKeepKeys } from '../../../../src/harness/measure/runner/kept-keys.ts';
import { parseSlo } from '../../../../src/harness/workload/slo.ts';
import { KneeSchema } from '../../../../src/harness/results/run/knee.ts';
import { emptyOperationStats } from '../../../support/run-builder.ts';
import { latencyFromDurations } from '../../../../src/harness/results/histogram.ts';
import { loadProfile, loadProfiles } from '../../../../src/harness/workload/profiles/load.ts';
import {
  atScale,
  burstProfile,
  fullTrialProfile,
  plannedLoadShare,
  plannedPerS,
  shortTrialProfile,
  trialLengths,
  withPace,
} from '../../../../src/harness/jobs/benchmark/knee-trials.ts';
import { growingLoad, jobLoadOf } from '../../../../src/harness/jobs/plan/solve/growing-load.ts';
import { sum } from '../../../../src/harness/base/stats/index.ts';
import { clusterWithJobs } from '../../../../src/harness/jobs/plan/probed-load.ts';
import { fitProfile, measuredMs, newLedger, writeChains } from '../../../../src/harness/workload/index.ts';

const BASE_PER_S = 100;

/** A server whose response time grows without bound as the rate approaches `capacityPerS` (M/M/1). */
function server(capacityPerS: number) {
  return (scale: number): Promise<Trial> => {
    const ratePerS = scale * BASE_PER_S;
    const latencyMs = ratePerS < capacityPerS ? 1_000 / (capacityPerS - ratePerS) : 60_000;
    const total = {
      ...emptyOperationStats(),
      scheduled: 1_000,
      completed: 1_000,
      ratePerS: Math.min(ratePerS, capacityPerS),
      responseMs: latencyFromDurations([latencyMs]),
    };
    const row = { name: 'Latency p99', value: '60 s', limit: 'must be below 50 ms' };
    const reason = { metric: 'total.responseMs.p99', verdict: 'fail', text: '', row } as const;
    return Promise.resolve({
      ratePerS,
      total,
      miss: latencyMs < 50 ? undefined : { reason, limit: 'disk', code: 'slow-disk', isLowerBound: false },
    });
  };
}

/** Every trial takes a second, and the load is proportional to the scale. */
function steady() {
  let nowMs = 0;
  const lengths = { shortS: 1, fullS: 1, compacts: false, hasNormalRate: true };
  return { ...lengths, seed: 1, clock: { nowMs: () => (nowMs += 1_000) }, loadShare: (low, high) => low / high };
}

describe('the search for the maximum rate (findKnee)', () => {
  it.each([
    ['a minimum rate', (scale: number) => Math.max(0.25, scale), 0, [1, 0.5, 0.25, 0.25]],
    ['an integer client count', Math.round, 150, [1, 2, 1, 2]],
  ])(
    'retests the same load only to confirm a result, if the load is constrained by %s',
    async (_, load, capacityPerS, expected) => {
      const loads: number[] = [];
      const trial = (scale: number) => {
        loads.push(load(scale));
        return server(capacityPerS)(load(scale));
      };
      const loadShare = (low: number, high: number) => load(low) / load(high);
      const knee = await findKnee({ slo: parseSlo('p99<50ms'), ...steady(), loadShare, trial });
      expect(loads).toEqual(expected);
      expect(knee.isUnfinished).toBeUndefined();
    },
  );

  it('predicts when scaling a short workload down further no longer lowers its request rate', () => {
    const share = plannedLoadShare(fitProfile(loadProfile('steady-state'), { durationS: 2 }), 1);
    expect(share(1 / 2, 1)).toBeLessThan(0.9);
    expect(share(1 / 256, 1 / 128)).toBeGreaterThan(0.9);
  });

  it('stops with a lower bound rather than exceed the announced time if trials get slower', async () => {
    let nowS = 0;
    const limitsS: number[] = [];
    const knee = await findKnee({
      slo: parseSlo('p99<50ms'),
      ...steady(),
      clock: { nowMs: () => 1_000 * nowS },
      trial: (scale) => server(1e9)(scale).finally(() => (nowS += 10 * scale)),
      onTrial: ({ maxLeftS }) => limitsS.push(nowS + maxLeftS),
    });
    expect(limitsS).toEqual([324, 324, 324, 324, 310]);
    expect(knee).toMatchObject({ isUnfinished: true, headroom: { factor: 16, isLowerBound: true } });
  });

  it('finds the highest rate that meets the SLO, within 15%', async () => {
    const knee = await findKnee({ slo: parseSlo('p99<50ms'), ...steady(), trial: server(1_500) });
    // 1,000 / (1,500 - rate) < 50 up to 1,480.
    expect(knee.maxRatePerS).toBeGreaterThan(1_480 / 1.15);
    expect(knee.maxRatePerS).toBeLessThanOrEqual(1_480);
    expect(knee.intervalPerS![1] / knee.intervalPerS![0]).toBeLessThan(1.16);
    expect(knee.intervalPerS![1]).toBeGreaterThan(1_480);
    expect(knee.headroom).toMatchObject({ limit: 'disk', isLowerBound: false });
    expect(knee.headroom!.factor).toBeCloseTo(knee.maxRatePerS! / BASE_PER_S);
    expect(KneeSchema.parse(knee).usl?.lambda).toBeGreaterThan(0);
  });

  it('finds a maximum rate below the starting rate', async () => {
    const knee = await findKnee({ slo: parseSlo('p99<50ms'), ...steady(), trial: server(45) });
    expect(knee.maxRatePerS).toBeGreaterThan(20);
    expect(knee.maxRatePerS).toBeLessThan(45);
  });

  it('loses at most one step to a wrong trial result at any position, and never overstates the limit', async () => {
    const truth = server(2_020);
    for (let wrong = 1; wrong <= 12; wrong++) {
      let count = 0;
      const trial = async (scale: number): Promise<Trial> => {
        const real = await truth(scale);
        return ++count === wrong ? server(real.miss ? 1e9 : 0)(scale) : real;
      };
      const { headroom } = await findKnee({ slo: parseSlo('p99<50ms'), ...steady(), trial });
      expect([wrong, headroom!.factor > 18 / 1.2 && headroom!.factor <= 20]).toEqual([wrong, true]);
    }
  });

  it('stops at a trial without requests, and reports the bottleneck of the earlier trials', async () => {
    const reason = { metric: 'total.scheduled', verdict: 'inconclusive', text: 'Nothing was measured.' } as const;
    const miss = { reason, limit: 'inconclusive', isLowerBound: true, isUnmeasured: true };
    const trial = (scale: number): Promise<Trial> =>
      scale < 0.2 ? Promise.resolve({ ratePerS: 0, total: emptyOperationStats(), miss }) : server(0)(scale);
    const knee = await findKnee({ slo: parseSlo('p99<50ms'), ...steady(), trial });
    expect(knee).toMatchObject({ maxRatePerS: null, headroom: { factor: 0, limit: 'disk', isLowerBound: false } });
    expect(knee.points.map(({ held }) => held)).toEqual([false, false, false, false]);
  });

  it('reports no rate if every trial fails', async () => {
    const knee = await findKnee({ slo: parseSlo('p99<1ms'), ...steady(), trial: server(0) });
    expect(knee).toMatchObject({ maxRatePerS: null, intervalPerS: null });
  });

  it('terminates with a lower bound if every rate meets the SLO', async () => {
    const progress: (number | undefined)[] = [];
    const onTrial = ({ nextPerS }: { nextPerS: number | undefined }): void => void progress.push(nextPerS);
    const knee = await findKnee({ slo: parseSlo('p99<50ms'), ...steady(), trial: server(1e30), onTrial });
    expect(progress.indexOf(undefined)).toBe(progress.length - 1);
    expect(knee).toMatchObject({
      maxRatePerS: knee.points.at(-1)!.ratePerS,
      intervalPerS: null,
      headroom: { limit: 'none', isLowerBound: true },
    });
  });
});

describe('a search that starts from a burst', () => {
  const search = (trial, firstScale = 10) =>
    findKnee({ slo: parseSlo('p99<50ms'), ...steady(), hasNormalRate: false, firstScale, trial });

  it.each([0.2, 0.6, 1.2, 5])('finds the limit from %d times it, with one full trial that passes', async (share) => {
    const passes = [];
    const trial = async (scale, kind) => {
      const result = await server(1_520)(scale);
      if (kind !== 'short' && !result.miss) passes.push(result.ratePerS);
      return result;
    };
    const { maxRatePerS } = await search(trial, 15 * share);
    expect([maxRatePerS > 1_500 / 1.2, maxRatePerS < 1_500, passes]).toEqual([true, true, [maxRatePerS]]);
  });

  it('overrules a disturbed trial below the saturated throughput', async () => {
    let fullTrials = 0;
    const trial = (scale, kind) => server(kind === 'full' && ++fullTrials === 1 ? 0 : 90)(scale);
    expect((await search(trial, 0.66)).maxRatePerS).toBeGreaterThan(65);
  });

  it('does not fail a workload that has no rate of its own', async () => {
    expect(await search(server(60), 0.6)).not.toHaveProperty('finding');
  });

  it('names the cause of a clear overload, and not the host that tipped a close miss', async () => {
    const trial = async (scale, kind) => {
      const result = await server(1_520)(scale);
      const seen = { overload: { limit: 'unknown' }, 'long-overload': { limit: 'network', code: 'slow-network' } }[
        kind
      ];
      return {
        ...result,
        miss: result.miss && { ...result.miss, ...(seen ?? { limit: 'machine', isLowerBound: true }) },
      };
    };
    expect(await search(trial)).toMatchObject({ bottleneck: 'peer-rtt', headroom: { isLowerBound: false } });
  });

  it('gives a lower bound if the overload passes', async () => {
    const { headroom } = await search((scale, kind) => server(kind === 'overload' ? 1e9 : 1_520)(scale));
    expect(headroom).toMatchObject({ limit: 'unconfirmed', isLowerBound: true });
  });
});

describe('the trials of closed-loop clients', () => {
  const mixed = (parameters) => loadProfiles(['mixed-read-write'], { parameters })[0];

  it('have a schedule, and the same clients at any rate', () => {
    const profile = atScale(withPace(mixed({ clients: '4' }), 300, 1), 0.5);
    expect(profile.sources[0].arrivals).toEqual({ kind: 'closed', clients: 4, rate: expect.closeTo(150, 0) });
    expect(plannedPerS(profile, 1)).toBeCloseTo(150, 0);
  });

  it('start from the same burst with any rate, and have no compaction', () => {
    expect(burstProfile(mixed({ rate: '7' })).sources).toEqual(burstProfile(mixed({})).sources);
    const profiles = [mixed({ rate: '7' }), loadProfile('event-flood')];
    expect(profiles.map((profile) => trialLengths(profile, undefined).compacts)).toEqual([false, true]);
  });

  it('share their keys, unless a trial adds keys or a write got no response', () => {
    const ledger = newLedger();
    ledger.unanswered({ kind: 'put', space: 0, object: 0 });
    const others = ['check-perf-s', 'event-flood'].map((name) => canKeepKeys(loadProfile(name), []));
    expect([canKeepKeys(mixed({}), []), canKeepKeys(mixed({}), [ledger.report()]), ...others]).toEqual([
      true,
      false,
      false,
      false,
    ]);
  });
});

it('steps down if a trial with a full compaction fails, and names the check', async () => {
  const trial = (scale: number, kind) => server(kind === 'full' ? 500 : 1_500)(scale);
  const knee = await findKnee({
    slo: parseSlo('p99<50ms'),
    ...steady(),
    fullS: 330,
    compacts: true,
    jobLoad: { jobs: 100 },
    trial,
  });
  expect(knee).toMatchObject({ unconfirmed: null, miss: expect.stringContaining('Latency p99') });
  expect([knee.headroom.jobs > 480 / 1.42, knee.headroom.jobs <= 480]).toEqual([true, true]);
});

describe('a search whose full trials take five and a half minutes', () => {
  const search = (truth: (isFull: boolean) => number) => {
    let nowS = 0;
    const trial = (scale, kind) =>
      server(truth(kind === 'full'))(scale).finally(() => (nowS += kind === 'full' ? 335 : 15));
    const clock = { nowMs: () => 1000 * nowS };
    return findKnee({ slo: parseSlo('p99<50ms'), ...steady(), clock, fullS: 330, compacts: true, trial });
  };

  it.each([1, 1.5, 3, 5, 8])('confirms a limit if the short trials are %d times too high', async (ratio) => {
    const knee = await search((isFull) => 20 + 1500 / (isFull ? ratio : 1));
    expect([knee.unconfirmed, knee.finding]).toEqual([null, undefined]);
    expect([knee.maxRatePerS > 1500 / ratio / 1.45, knee.maxRatePerS <= 1500 / ratio]).toEqual([true, true]);
  });

  it('fails the normal rate if only a short trial sustains it', async () => {
    expect((await search((isFull) => (isFull ? 110 : 250))).finding).toMatchObject({ verdict: 'fail', factor: 1 });
  });
});

it('keeps a stall at a rate that other trials sustain', async () => {
  let count = 0;
  const reason = { metric: 'server.walFsyncMs.max', verdict: 'fail', text: 'stalled' };
  const trial = async (scale) => ({
    ...(await server(1_500)(scale)),
    ...(++count === 3 && { miss: { reason, limit: 'disk', isLowerBound: false } }),
  });
  const { finding } = await findKnee({ slo: parseSlo('p99<50ms'), ...steady(), trial });
  expect(finding).toMatchObject({ verdict: 'inconclusive', factor: 4 });
});

it.each([
  ['ci-200-jobs', 0.5],
  ['event-flood', 1],
  ['steady-state', 3],
])('schedules one compaction of almost five minutes in a full trial of %s at %d times its rate', (name, rateScale) => {
  const profile = fitProfile(fullTrialProfile(loadProfile(name), undefined, rateScale), { rateScale });
  const compactors = profile.sources.filter(({ model }) => model === 'compact');
  expect([measuredMs(profile), ...compactors.flatMap(({ arrivals }) => arrivals.offsets)]).toEqual(
    [330_000, profile.warmup + 290_000, profile.warmup + 300_000].map((ms) => expect.closeTo(ms)),
  );
});

it.each([{}, { jobs: '200' }, { jobs: '200', 'job-duration': '1m' }, { system: 'tekton' }])(
  'sends the usual and the burst writes of a probe in a search for %j',
  (parameters) => {
    const [given] = loadProfiles(['ci-200-jobs'], { parameters });
    const cluster = clusterWithJobs(given);
    const [jobs, planned] = [jobLoadOf(cluster), growingLoad(cluster).writesAt(1)];
    const chains = writeChains(shortTrialProfile(given, 60, jobs), 60_000, 1);
    const perS = (fromS, toS, count) =>
      sum(chains, ({ atMs, bytes }) => (atMs >= 1000 * fromS && atMs < 1000 * toS ? count(bytes) : 0)) / (toS - fromS);
    for (const [usual, count] of [
      [planned.writesPerS, (bytes) => bytes.length],
      [planned.walBytesPerS, sum],
    ]) {
      const ratios = [perS(0, 40, count) / usual, perS(40, 50, count) / (jobs.burstFactor * usual)];
      for (const ratio of ratios) expect(Math.abs(ratio - 1), String(ratios)).toBeLessThan(0.15);
    }
    const bursts = fullTrialProfile(given, jobs, 1).phases.filter(
      ({ level, duration }) => level > 0 && duration === 10_000,
    );
    expect(bursts).toHaveLength(5);
  },
);

it('reports each trial of a search and the next rate', async () => {
  const lines: string[] = [];
  await findKnee({
    slo: parseSlo('p99<50ms'),
    ...steady(),
    trial: server(1_500),
    onTrial: (progress) => lines.push(formatTrial(progress)),
  });
  expect(lines[0]).toBe('trial 1: 100/s, p99 714 µs, met the SLO; next: 200/s');
  expect(lines[4]).toBe(
    'trial 5: 1,600/s, p99 60 s, missed the SLO: Latency p99: 60 s (must be below 50 ms); next: 1,131/s',
  );
  expect(lines.at(-1)).toMatch(/; next: the last measurement$/);
});

describe('parseSlo', () => {
  it('reads a percentile and a limit', () => {
    expect(parseSlo('p999 < 0.5s')).toEqual({ text: 'p999 < 0.5s', quantile: 'p999', limitMs: 500 });
  });

  it.each([
    ['p95<5ms', 'p95'],
    ['p(95)<5ms', 'p95'],
    ['p99.99<5ms', 'p99.99'],
    ['p9999<5ms', 'p99.99'],
  ])('accepts %s', (text, quantile) => {
    expect(parseSlo(text).quantile).toBe(quantile);
  });

  it.each(['p0<5ms', 'p101.5<5ms', 'p99>5ms', 'p99<5', '', 'p99<ms'])('rejects the invalid SLO "%s"', (text) => {
    expect(() => parseSlo(text)).toThrow(UsageError);
  });
});
