/** Limits of a gate and of a history that no whole scenario comes close to. */
import { expect, it } from 'vitest';
import { compareStored } from '../../../../../src/harness/jobs/gate/rules/compare.ts';
import { defaultRules, knownMetric } from '../../../../../src/harness/jobs/gate/rules/metrics.ts';
import { compareWithHistory } from '../../../../../src/harness/jobs/gate/rules/newest.ts';
import { CPU, type RunMetric } from '../../../../../src/harness/jobs/gate/rules/run-figures.ts';
import { judgeAgainstHistory } from '../../../../../src/harness/jobs/gate/rules/prediction-interval.ts';
import { judgeMetric } from '../../../../../src/harness/jobs/gate/rules/regression-test.ts';
import type { Run } from '../../../../../src/harness/results/run/index.ts';
import { CLEAN_AUDIT } from '../../../../support/run-builder.ts';
import { type Change, errors, night, RUN, same, server, total } from './runs.ts';

const DAYS = [1, 2, 3, 4, 5, 6];
const nights = (change: (day: number) => Change = () => same): Run[] => DAYS.map((day) => change(day)(night(day, 100)));
const elsewhere: Change = (run) => ({ ...run, environment: { ...run.environment, cpu: 'other' } });

it.each([
  ['mine.update pods.p50Ms', 0.25],
  ['mine.grant lease.p50Ms', 1],
  ['mine.memoryBytes', 0.2],
  ['mine.nothing', undefined],
  ['toString', undefined],
])('the regression threshold of %s is %s', (key, effect) => {
  expect(knownMetric(key)?.smallestEffect).toBe(effect);
});

it('has no default rule for the failover time', () => {
  expect(defaultRules(['failoverMs', 'memoryBytes'])).toMatchObject([{ metric: 'memoryBytes' }]);
});

it.each([
  { baseline: undefined, candidate: 100 },
  { baseline: 100, candidate: undefined },
])('stays inconclusive if one of seven pairs lacks its baseline or candidate value: %j', (lacking) => {
  const verdictWith = (candidate: number) => {
    const pairs = [...DAYS.map(() => ({ baseline: 100, candidate })), lacking];
    return judgeMetric(
      { name: 'a', better: 'lower', smallestEffect: 0.05, margin: 0.05, pairs },
      { fail: 0.01, pass: 0.05 },
    );
  };
  expect([verdictWith(100), verdictWith(200)]).toEqual(['inconclusive', 'inconclusive']);
});

it('does not pass a run far beyond the threshold, however noisy the history is', () => {
  const metric = { better: 'lower', step: 0.2, earlier: [80, 90, 100, 110, 125] } as const;
  expect(judgeAgainstHistory([{ ...metric, newest: 200 }])).toEqual(['inconclusive']);
});

it.each([
  [3, 'pass'],
  [4, 'inconclusive'],
])('if %i of six earlier runs had a consistency check, a run without one gets the verdict %s', (count, verdict) => {
  const audited: Change = (run) => ({ ...run, audit: CLEAN_AUDIT });
  const history = nights((day) => (day <= count ? audited : same));
  expect(compareWithHistory(history, night(7, 100)).verdict).toBe(verdict);
});

it.each([
  [0.003, 'pass'],
  [0.005, 'inconclusive'],
])('judges an error rate of %d after an earlier run with 0.003: %s', (share, verdict) => {
  const history = nights((day) => (day === 1 ? errors(0.003) : same));
  expect(compareWithHistory(history, errors(share)(night(7, 100))).verdict).toBe(verdict);
});

it('is inconclusive if the durations of the earlier runs and the newest run differ by over 10%', () => {
  const verdictAfter = (durationS: number) =>
    compareWithHistory(
      nights(() => (run) => ({ ...run, durationS })),
      night(7, 100, { durationS: 10 }),
    ).verdict;
  expect([11, 11.1].map(verdictAfter)).toEqual(['pass', 'inconclusive']);
});

it('does not let an outlier in the history hide a p99 regression', () => {
  const p99 = (factor: number): Change =>
    total({ responseMs: { ...RUN.total.responseMs, p99: factor * RUN.total.responseMs.p99! } });
  const history = nights((day) => p99(day === 1 ? 100 : 1));
  expect(compareWithHistory(history, { ...p99(10)(night(7, 100)), verdict: 'fail' }).verdict).toBe('fail');
});

it('gives separate reasons for a metric that the newest run lacks, that earlier runs lack, or that regressed', () => {
  const lacking = server({ cpuUsPerOp: null });
  const reasonOf = (history: Run[], newest: Run) =>
    compareWithHistory(history, newest).reasons.find(
      (one) => 'metric' in one && (one.metric as RunMetric).path === CPU.path,
    );
  expect(reasonOf(nights(), lacking(night(7)))?.id).toBe('unmeasured');
  const history = nights((day) => (day <= 2 ? lacking : same));
  expect(reasonOf(history, night(7))).toMatchObject({ id: 'few-runs', metric: { earlier: [100, 100, 100, 100] } });
  expect(reasonOf(nights(), night(7, 150))).toMatchObject({ id: 'spread', verdict: 'fail', measured: 150 });
});

it('counts only runs of the same profile as excluded from the history', () => {
  const others = [night(7, 100, { partial: true }), night(8, 100, { profile: { name: 'other' } })];
  expect(compareWithHistory(nights(), night(9)).notes).toEqual([]);
  expect(compareWithHistory([...nights(), ...others], night(9)).notes).toEqual([{ id: 'left-out', count: 1 }]);
});

it('suggests --machine-changed only if all baselines ran on one host and all candidates on another', () => {
  const notesOf = (...changes: Change[]) => compareStored(changes.map((change, i) => change(night(i + 1)))).notes;
  expect(notesOf(same, elsewhere, same, elsewhere)).toEqual([{ id: 'machine-hint' }]);
  expect(notesOf(same, elsewhere, same, same)).toEqual([]);
  expect(notesOf(same, same)).toEqual([]);
});
