/** Nights on a machine whose speed varies, with the times of the CPU suite. */
import { expect, it } from 'vitest';
import { compareStored } from '../../../../../src/harness/jobs/gate/rules/compare.ts';
import { cpuNoise } from '../../../../../src/harness/jobs/gate/rules/host-speed.ts';
import { compareWithHistory } from '../../../../../src/harness/jobs/gate/rules/newest.ts';
import type { Run, SuiteTimes } from '../../../../../src/harness/results/run/index.ts';
import { night, RUN } from './runs.ts';

const times = (p50Ms: number, meanMs = p50Ms): SuiteTimes => ({ p50Ms, meanMs, stdDevMs: 0.01 });

/** The machine takes `slowdown` times as long, and etcd `cost` times as much. Each night has another etcdmark. */
function timed(day: number, slowdown: number, cost = 1): Run {
  const cpuSuite = { p50Ms: slowdown, before: times(slowdown), after: times(slowdown) };
  return night(day, (100 + Math.sin(day)) * slowdown * cost, {
    cpuSuite,
    environment: { ...RUN.environment, etcdmark: `0.${day}.0` },
  });
}

const VARYING = Array.from({ length: 12 }, (_, i) => timed(i + 1, 1 + 0.25 * Math.sin(2 * i)));
const STEADY = Array.from({ length: 12 }, (_, i) => timed(i + 1, 1));

it.each([
  [1.2, 1, 'pass'],
  [0.8, 1.2, 'fail'],
])(
  'corrects for a host slowdown of %d× across etcdmark versions: %d× the CPU cost gives %s',
  (slowdown, cost, verdict) => {
    const newest = timed(20, slowdown, cost);
    expect(compareWithHistory(VARYING, newest).verdict).toBe(verdict);
    // Runs of earlier releases do not stand in the way, and alone they cannot tell.
    expect(compareWithHistory([night(-1), ...VARYING], newest).verdict).toBe(verdict);
    expect(compareWithHistory(VARYING, { ...newest, cpuSuite: undefined }).verdict).toBe('inconclusive');
  },
);

it.each([
  [1.4, 1, 'inconclusive', true],
  [1.4, 1.5, 'fail', true],
  [0.7, 1.4, 'inconclusive', true],
  [1.05, 1.4, 'fail', false],
])(
  'mentions the host’s speed only if unusual: host slowdown %d×, CPU cost %d×, verdict %s',
  (slowdown, cost, verdict, isNamed) => {
    const { notes, ...comparison } = compareWithHistory(STEADY, timed(20, slowdown, cost));
    expect([comparison.verdict, notes]).toEqual([verdict, isNamed ? [{ id: 'other-speed', slowdown }] : []]);
  },
);

it('fails a slower run without correcting for host speed if the Node.js version changed', () => {
  const newest = timed(20, 1.4);
  const environment = { ...newest.environment, node: 'v99.0.0' };
  expect(compareWithHistory(STEADY, { ...newest, environment })).toMatchObject({ verdict: 'fail', notes: [] });
});

it.each([
  [times(1, 1.4), times(1.4), undefined],
  [times(1), times(1, 1.6), 'other-work'],
  [times(1.6), times(1), 'drift'],
])('classifies host noise from the CPU benchmarks %j (before) and %j (after) as %s', (before, after, why) => {
  const run = night(20, 100, { cpuSuite: { p50Ms: 1, before, after } });
  expect(cpuNoise(run)?.id).toBe(why);
  expect(compareStored([night(1), run]).notes).toMatchObject(why ? [{ id: 'noisy', noise: { id: why } }] : []);
});

it('fails a slower external cluster even if this host slowed down too, but is inconclusive for a local etcd', () => {
  const slower = (day: number, slowdown: number, kind: string): Run => {
    const { total, target, ...run } = timed(day, slowdown);
    const ms = (10 + Math.sin(day) / 10) * slowdown;
    const latency = { ...total.responseMs, p50: ms };
    return { ...run, target: { ...target, kind }, total: { ...total, responseMs: latency, serviceMs: latency } };
  };
  const verdicts = ['etcd', 'endpoints'].map((kind) => {
    const history = Array.from({ length: 12 }, (_, i) => slower(i + 1, 1, kind));
    return compareWithHistory(history, slower(20, 2, kind)).verdict;
  });
  expect(verdicts).toEqual(['inconclusive', 'fail']);
});
