import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import type { LoadRunner, LoadSpec } from '../../../../src/harness/measure/probe/load/load.ts';
import { fixedSize } from '../../../../src/harness/measure/probe/load/record-sizes.ts';
import { measure, type MeasureOptions } from '../../../../src/harness/measure/probe/load/measurement.ts';
import { sampleStore } from '../../../../src/harness/measure/probe/load/sample-store.ts';
import { lognormalSeries } from '../../base/stats/series.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { simulatedRunner } from './support/simulated-runner.ts';

const spec: LoadSpec = {
  shape: { kind: 'append', directory: '/d', fileBytes: 1e6, recordSizes: fixedSize(2300), atEnd: 'again' },
  seed: 1,
};

const options: MeasureOptions = {
  spec,
  budgetMs: 10,
  limits: { confidence: 0.95 },
  minDurationS: 5,
  maxDurationS: 60,
  judged: 'sync',
};

function run(runner: LoadRunner, changes: Partial<MeasureOptions> = {}, signal?: AbortSignal) {
  return measure({ ...options, ...changes }, { runner, clock: new ManualClock(), signal, onSecond: () => {} });
}

/** Latencies with a known p99. */
function withP99(p99Ms: number, seed = 1) {
  const values = lognormalSeries(p99Ms, 0).draw(seededRandom(seed), 200_000);
  let next = 0;
  return simulatedRunner(() => values[next++ % values.length]!);
}

describe('an fsync latency measurement', () => {
  it('stops once the verdict is certain, but not before its minimum time', async () => {
    const result = await run(withP99(1));
    expect(result.verdict).toBe('pass');
    expect(result.durationS).toBeGreaterThanOrEqual(5);
    expect(result.durationS).toBeLessThan(6);
    expect(result.p99IntervalMs![1]).toBeLessThan(1.3);
    expect(result.judgedMs.count).toBe(result.samples);
    expect(result.judgedMs.p99).toBeCloseTo(1, 0);
  });

  it('also stops early for a slow volume', async () => {
    const result = await run(withP99(40));
    expect(result).toMatchObject({ verdict: 'fail', partial: false });
    expect(result.durationS).toBeLessThan(15);
  });

  it('runs for its full duration if the p99 is near the limit, and reaches a verdict with enough samples', async () => {
    expect((await run(withP99(9.4, 7), { maxDurationS: 6 })).verdict).toBe('inconclusive');
    const long = await run(withP99(9.4, 7), { maxDurationS: 300 });
    expect([long.verdict, long.durationS]).toEqual(['pass', expect.closeTo(300, 0)]);
  });

  it('keeps a first fsync that outlasts the whole duration', async () => {
    const result = await run(
      simulatedRunner(() => 3000),
      { maxDurationS: 1 },
    );
    expect(result).toMatchObject({ samples: 1, verdict: 'fail' });
  });

  it.each([
    ['keeps a stall', 500, 500],
    ['drops a shorter fsync', 90, 1],
  ])('%s that is under way when the time ends', async (_, lastMs, maxMs) => {
    let steps = 0;
    const runner = simulatedRunner(() => (++steps === 99 ? lastMs : 1));
    const { judgedMs } = await run(runner, { spec: { ...spec, ratePerS: 100 }, maxDurationS: 1 });
    expect(judgedMs.max).toBeCloseTo(maxMs, -1);
  });

  it('is inconclusive, without a p99 confidence interval, if there are few samples', async () => {
    const result = await run(withP99(1), { spec: { ...spec, ratePerS: 10 }, maxDurationS: 10 });
    expect(result.samples).toBeLessThanOrEqual(101);
    expect(result.p99IntervalMs).toBeNull();
    expect(result.verdict).toBe('inconclusive');
  });

  it('measures response time from each write’s scheduled start, so that it includes queueing', async () => {
    // 5 ms a sync at 250/s: every second adds a delay of 250 ms.
    const runner = (): LoadRunner => simulatedRunner(() => 5);
    const slow = { spec: { ...spec, ratePerS: 250 }, maxDurationS: 10, minDurationS: 10 };
    expect((await run(runner(), { ...slow, judged: 'sync' })).judgedMs.max).toBeCloseTo(5, 1);
    expect((await run(runner(), { ...slow, judged: 'response' })).judgedMs.max).toBeGreaterThan(2000);
  });

  it('records one time series entry per second', async () => {
    const { seconds, samples } = await run(
      simulatedRunner(() => 1),
      { maxDurationS: 7, minDurationS: 7 },
    );
    expect(seconds.length).toBe(7);
    expect(seconds.reduce((sum, second) => sum + second.count, 0)).toBe(samples);
    expect(seconds[3]).toMatchObject({ t: 3, p50: 1, p99: 1, max: 1 });
  });

  it('is marked partial after an abort, and has the samples until then', async () => {
    const controller = new AbortController();
    let steps = 0;
    const runner = simulatedRunner(() => {
      if (++steps === 3000) controller.abort();
      return 1;
    });
    const result = await run(runner, {}, controller.signal);
    expect(result.partial).toBe(true);
    expect(result.samples).toBeGreaterThanOrEqual(2000);
    expect(result.samples).toBeLessThan(4000);
  });

  it('rejects with the error that the write workload throws', async () => {
    const runner = simulatedRunner(() => {
      throw new Error('no space left on the device');
    });
    await expect(run(runner)).rejects.toThrow('no space left');
  });

  it('runs for its full duration even if the write workload starts late', async () => {
    const clock = new ManualClock();
    let start = (): void => {};
    const late: LoadRunner = {
      start: (...given) => {
        let isStopped = false;
        let stop = (): void => void (isStopped = true);
        const ended = new Promise<void>((resolve) => (start = resolve)).then(() => {
          if (isStopped) return undefined;
          const load = simulatedRunner(() => 1).start(...given);
          stop = () => load.stop();
          return load.ended;
        });
        return { stop: () => stop(), ended };
      },
    };
    const context = { runner: late, clock, signal: undefined, onSecond: () => {} };
    const running = measure({ ...options, minDurationS: 2, maxDurationS: 2 }, context);
    for (let second = 0; second < 10; second++) clock.advance(1000);
    start();
    expect((await running).durationS).toBeCloseTo(2, 1);
  });

  it('rejects if the volume does not respond for 60 s', async () => {
    const clock = new ManualClock();
    const silent: LoadRunner = { start: () => ({ stop: () => {}, ended: new Promise(() => {}) }) };
    const running = measure(options, { runner: silent, clock, signal: undefined, onSecond: () => {} });
    const refused = expect(running).rejects.toThrow(/the volume is not responding: .* for 60 s/);
    for (let second = 0; second < 61; second++) clock.advance(1000);
    await refused;
  });
});

describe('the sample store', () => {
  it('downsamples to every second, then every fourth sample, and so on, as it fills up', () => {
    const store = sampleStore(2048);
    for (let i = 0; i < 100_000; i++) store.add(i, i);
    const { values } = store;
    expect(values.length).toBeLessThanOrEqual(2048);
    expect(values.length).toBeGreaterThan(1000);
    const step = values[1]! - values[0]!;
    for (let i = 1; i < values.length; i++) expect(values[i]! - values[i - 1]!).toBe(step);
    expect(store.atMs).toEqual(values);
  });
});
