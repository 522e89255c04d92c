import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { compareStored } from '../../../../../src/harness/jobs/gate/rules/compare.ts';
import { buildHistory } from '../../../../../src/harness/jobs/gate/report/history-series.ts';
import { speedAdjustedCpuUs } from '../../../../../src/harness/jobs/gate/rules/host-speed.ts';
import { compareWithHistory } from '../../../../../src/harness/jobs/gate/rules/newest.ts';
import {
  valuesSinceLastChange,
  judgeAgainstHistory,
  type SeriesMetric,
} from '../../../../../src/harness/jobs/gate/rules/prediction-interval.ts';
import type { Run } from '../../../../../src/harness/results/run/index.ts';
import { buildProbe } from '../../../../support/run-builder.ts';
import type { GateDocument } from '../../../../../src/harness/results/gate.ts';
import { night, NIGHTS, RUN } from './runs.ts';

const OVERLOADED = { generator: { ...RUN.generator, saturated: true } };
const SLOW = { total: { ...RUN.total, responseMs: { ...RUN.total.responseMs, p50: 50 } } };
const SLOW_TAIL = { total: { ...RUN.total, responseMs: { ...RUN.total.responseMs, p99: 500 } } };
const ELSEWHERE = { environment: { ...RUN.environment, cpu: 'Graviton' } };

describe('comparing the newest run with earlier runs', () => {
  it.each<[string, Run, string]>([
    ['an unchanged run', night(21), 'pass'],
    ['half the CPU time', night(21, 50), 'pass'],
    ['20% more CPU time', night(21, 120), 'fail'],
    ['failed requests', night(21, 100, { total: { ...RUN.total, errors: 50 } }), 'fail'],
    ['a missing CPU measurement', night(21, 0), 'inconclusive'],
    ['a run cut short', night(21, 100, { partial: true }), 'inconclusive'],
    ['an overloaded generator', night(21, 100, { ...OVERLOADED, verdict: 'inconclusive' }), 'inconclusive'],
    ['a high median latency', night(21, 100, SLOW), 'fail'],
    ['a high p99 alone', night(21, 100, SLOW_TAIL), 'inconclusive'],
    ['a high p99 that misses a limit', night(21, 100, { ...SLOW_TAIL, verdict: 'fail' }), 'fail'],
    ['high latency with a saturated load generator', night(21, 100, { ...OVERLOADED, ...SLOW }), 'inconclusive'],
    ['normal latency with a saturated load generator', night(21, 100, OVERLOADED), 'pass'],
    ['a different request rate', night(21, 100, { total: { ...RUN.total, scheduled: 9 } }), 'inconclusive'],
    ['a run with only four earlier runs', night(5), 'inconclusive'],
    ['a run with five earlier runs', night(6), 'pass'],
    ['another kind of target', night(21, 100, { target: { ...RUN.target, kind: 'bundled' } }), 'inconclusive'],
    ['more CPU time with a saturated load generator', night(21, 130, OVERLOADED), 'fail'],
    [
      'a closed-loop run with a saturated load generator',
      night(21, 100, { ...OVERLOADED, profile: { ...RUN.profile, loop: 'closed' } }),
      'inconclusive',
    ],
  ])('gives the expected verdict for %s', (_, run, verdict) => {
    expect(compareWithHistory([...NIGHTS, run], run).verdict).toBe(verdict);
  });

  it('does not pass if noise in the history could hide a regression', () => {
    const noisy = NIGHTS.map((_, i) => night(i + 1, i % 2 === 0 ? 80 : 125));
    expect(compareWithHistory(noisy, night(21)).verdict).toBe('inconclusive');
  });

  it('passes even if an earlier run had a p99 outlier', () => {
    expect(compareWithHistory([...NIGHTS, night(21, 100, SLOW_TAIL)], night(22)).verdict).toBe('pass');
  });

  it('fails a run that falls back to the level before an earlier improvement', () => {
    const improved = NIGHTS.map((run, i) => (i < 12 ? run : night(i + 1, 60 + Math.sin(i))));
    expect(compareWithHistory(improved, night(21)).verdict).toBe('fail');
  });

  it('reports a changed host, and is inconclusive unless the host is the change under test', () => {
    const moved = night(21, 130, ELSEWHERE);
    const unasked = compareWithHistory(NIGHTS, moved);
    expect(unasked.verdict).toBe('inconclusive');
    expect(unasked.notes).toMatchObject([{ values: [RUN.environment.cpu, 'Graviton'] }, { id: 'other-machines' }]);
    expect(compareWithHistory(NIGHTS, moved, true).verdict).toBe('fail');
    const pairs = NIGHTS.map((run, i) => (i % 2 === 0 ? run : { ...run, ...ELSEWHERE }));
    expect([compareStored(pairs).verdict, compareStored(pairs, true).verdict]).toEqual(['inconclusive', 'pass']);
  });
});

describe('recorded nightly runs on a host whose speed varies', () => {
  const file = join(import.meta.dirname, '../../../../golden/gate/nights.json');
  const { idle } = JSON.parse(readFileSync(file, 'utf8')) as {
    idle: { runs: { cpuUsPerOp: number; generatorUs: number }[] };
  };
  const generator = (cpuUsPerOp: number) => ({ generator: { ...RUN.generator, cpuUsPerOp } });
  const nights = idle.runs.map(({ cpuUsPerOp, generatorUs }, i) => night(i + 1, cpuUsPerOp, generator(generatorUs)));

  it.each([
    [1, 'pass'],
    [1.2, 'fail'],
  ])('with %d times the CPU time, each of the last five must %s', (factor, verdict) => {
    for (const [i, { cpuUsPerOp, generatorUs }] of [...idle.runs.entries()].slice(20)) {
      expect(compareWithHistory(nights, night(i + 1, factor * cpuUsPerOp, generator(generatorUs))).verdict).toBe(
        verdict,
      );
    }
  });

  it('does not correct for host speed if the host is much slower or is the change under test', () => {
    expect(compareWithHistory(nights, night(26, 700, generator(600))).verdict).toBe('fail');
    expect(compareWithHistory(nights, night(26, 460, { ...generator(395), ...ELSEWHERE }), true).verdict).toBe(
      'inconclusive',
    );
  });
});

describe('the earlier runs used as a baseline', () => {
  it('are the latest 30 complete runs of the same profile', () => {
    const many = Array.from({ length: 40 }, (_, i) => night(40 - i));
    const others = [night(41, 100, { partial: true }), night(42, 100, { profile: { name: 'other' } })];
    const { baselines, notes } = compareWithHistory([...others, ...many], night(43));
    expect([baselines.length, baselines[0]!.id]).toEqual([30, 'night-11']);
    expect(notes).toEqual([{ id: 'left-out', count: 1 }]);
    expect(compareWithHistory(many, night(43)).notes).toEqual([]);
  });

  const { volume } = buildProbe({ samples: 1 });
  const on = (run: Run, other: object = {}): Run => ({
    ...run,
    target: { ...run.target, volume: { ...volume, ...other } },
  });

  it.each([
    [{ freeBytes: 1 }, 'pass'],
    [{ device: 'nvme2n1' }, 'pass'],
    [{ model: 'Samsung PM9A3' }, 'inconclusive'],
    [{ mountPoint: '/mnt/b' }, 'inconclusive'],
    [{ filesystem: 'xfs' }, 'inconclusive'],
  ])('must be from the same disk: the volume change %j gives the verdict %s', (other, verdict) => {
    expect(
      compareWithHistory(
        NIGHTS.map((run) => on(run)),
        on(night(21), other),
      ).verdict,
    ).toBe(verdict);
  });

  it('still count if they were stored without disk details', () => {
    expect(compareWithHistory(NIGHTS, on(night(21))).verdict).toBe('pass');
  });

  it.each([
    [4, 14],
    [5, 5],
  ])('are reset only by a lasting level shift: after %i runs at the new level, %i count', (nights, count) => {
    const values = Array.from({ length: 10 + nights }, (_, i) => (i < 10 ? 100 : 200) + Math.sin(i));
    expect(valuesSinceLastChange(values, 0.2)).toHaveLength(count);
  });

  it.each([
    [90, false],
    [91, true],
    [131, true],
    [133, false],
  ])(
    'are adjusted for host speed only if the generator’s CPU time is near their 100 to 120 µs (%i µs: %s)',
    (us, isCorrected) => {
      const at = (cpuUsPerOp: number, ofMembers = 2 * cpuUsPerOp): Run =>
        night(1, ofMembers, { generator: { ...RUN.generator, cpuUsPerOp } });
      expect(speedAdjustedCpuUs(at(us), [at(100), at(120)])).toEqual(isCorrected ? [2 * us, 2 * us] : undefined);
      expect(speedAdjustedCpuUs(at(us), [at(100), at(120, 220)])).toBeUndefined();
    },
  );
});

describe('judging a metric against the variance of its history', () => {
  // The logarithms have the deviation 0.1, so a new one has 0.1095. Student's t with 4 degrees is 2.132 at 5 %, and 3.747 at 1 %.
  const earlier = [-0.1, -0.1, 0, 0.1, 0.1].map((log) => 50 * Math.exp(log));
  const metric = (log: number): SeriesMetric => ({ better: 'lower', step: 0.5, earlier, newest: 50 * Math.exp(log) });

  it.each([
    [0.17, 'pass'],
    [0.174, 'inconclusive'],
    [0.408, 'inconclusive'],
    [0.413, 'fail'],
  ])('gives a value whose log ratio to the historical mean is %d the verdict %s', (log, verdict) => {
    expect(judgeAgainstHistory([metric(log)])).toEqual([verdict]);
    expect(judgeAgainstHistory([{ ...metric(-log), better: 'higher' }])).toEqual([verdict]);
  });

  it('splits the false positive rate among the metrics, and needs five earlier runs', () => {
    expect(judgeAgainstHistory([metric(0.413), { ...metric(-1), earlier: earlier.slice(1) }])).toEqual([
      'inconclusive',
      'inconclusive',
    ]);
  });

  it.each([
    [1.24, 'pass'],
    [1.26, 'fail'],
  ])('allows half the 50% threshold if the history is constant: a ratio of %d is a %s', (newest, verdict) => {
    expect(judgeAgainstHistory([{ ...metric(0), earlier: [1, 1, 1, 1, 1], newest }])).toEqual([verdict]);
  });
});

describe('a metric’s trend across stored results', () => {
  it.each([
    [108, []],
    [113, [{ index: 10 }]],
  ])(
    'marks only changes of over half the threshold, and skips partial runs (CPU time from 100 to %i µs)',
    (us, changes) => {
      const runs = NIGHTS.map((_, i) => night(i + 1, (i < 10 ? 100 : us) + Math.sin(i) / 10, { partial: i === 0 }));
      const modelled = night(30, 100, { target: { ...RUN.target, kind: 'bundled', diskModel: 'gp3' } });
      const { series } = buildHistory([modelled, ...runs]);
      expect(series.map(({ name, entries }) => [name, entries[0]!.version])).toEqual([
        ['kubectl-apply-storm', '3.5.12'],
        ['kubectl-apply-storm on gp3', 'bundled'],
      ]);
      const trend = series[0]!.trends.find(({ metric }) => metric === 'server.cpuUsPerOp')!;
      expect([trend.values[0], trend.baselines, trend.changes]).toMatchObject([null, undefined, changes]);
    },
  );

  it('includes the baseline and candidate values from regression gate results', () => {
    const gate = JSON.parse(
      readFileSync(join(import.meta.dirname, '../../../../golden/released/087bb78/gate.json'), 'utf8'),
    ) as GateDocument;
    const trends = gate.results.map(({ metric, baseline, candidate }) => ({
      metric,
      baselines: [baseline],
      values: [candidate],
    }));
    expect(buildHistory([gate]).series).toMatchObject([{ name: 'Gates', trends }]);
  });
});
