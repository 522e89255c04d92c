import { describe, expect, it } from 'vitest';
import { latencyFromDurations } from '../../../../src/harness/results/histogram.ts';
import { emptyLatency, type SeriesPoint } from '../../../../src/harness/results/run/index.ts';
import { judgeSteadyState } from '../../../../src/harness/measure/runner/summarize.ts';
import { simulatedRun } from '../../../support/simulated-run.ts';
import { PODS, constant, profileOf } from '../../workload/profiles.ts';
import { saturation } from '../../../../src/harness/rules/saturation.ts';

describe('load generator saturation', () => {
  const judgeGenerator = (lagMs: number, responseMs: number, cpuShare = 0.1) =>
    saturation(latencyFromDurations([lagMs]), emptyLatency(), cpuShare, latencyFromDurations([responseMs]));

  it('is reported if requests are sent late by over a tenth of the response time, but not by just 1 ms', () => {
    expect(judgeGenerator(20, 100)).toHaveLength(1);
    expect(judgeGenerator(20, 1_000)).toEqual([]);
    expect(judgeGenerator(1, 2)).toEqual([]);
  });

  it('is reported if a generator process uses nearly a whole CPU', () => {
    expect(judgeGenerator(0, 100, 0.95)).toEqual([{ id: 'cpu', measured: 95 }]);
  });

  it('caps the reported CPU usage of a multithreaded generator at 100%', () => {
    const { generator } = simulatedRun({ durationS: 2, requestsPerS: 5, troubleAtS: 9, generatorCpuUs: 2_800_000 });
    expect(generator).toMatchObject({ saturation: [{ id: 'cpu', measured: 100 }] });
  });
});

const profile = profileOf({
  phases: [
    { name: 'hold', kind: 'hold', duration: '60s' },
    { name: 'burst', kind: 'burst', duration: '10s', level: 3 },
  ],
  objects: { pod: PODS },
  sources: [{ name: 'get', model: 'get', object: 'pod', arrivals: constant('10/s') }],
});

/** Ten answers per second, each with the response time of its second. */
const series = (msAt: (second: number) => number): SeriesPoint[] =>
  Array.from({ length: 70 }, (_, t) => {
    const latency = latencyFromDurations(Array<number>(10).fill(msAt(t)));
    return {
      t,
      completed: { 'get pods': 10 },
      errors: t === 5 || t === 40 ? 1 : 0,
      responseMs: latency,
      serviceMs: latency,
    };
  });

describe('the steady state of a run', () => {
  it('excludes the initial slow seconds and a later burst from its statistics', () => {
    // Slow for twenty seconds, then steady; the burst is slow again.
    const ripple = (t: number): number => 4 + 0.1 * (t % 3);
    const judged = judgeSteadyState(
      series((t) => (t < 20 ? 40 : t < 60 ? ripple(t) : 80)),
      profile,
    );
    expect(judged.reached).toBe(true);
    expect(judged.fromS).toBeGreaterThanOrEqual(19);
    expect(judged.fromS).toBeLessThanOrEqual(21);
    const { total } = judged;
    expect(total).toMatchObject({
      durationS: 60 - judged.fromS!,
      completed: 10 * (60 - judged.fromS!),
      errors: 1,
      ratePerS: 10,
    });
    expect(total!.responseMs.max).toBeLessThan(5);
    expect(judged.text).toContain('10');
  });

  it('is not reached while response times keep growing, and then has no statistics', () => {
    const judged = judgeSteadyState(
      series((t) => 1.1 ** t),
      profile,
    );
    expect(judged).toMatchObject({ reached: false, fromS: null });
    expect(judged).not.toHaveProperty('total');
  });
});
