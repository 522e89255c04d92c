import { describe, expect, it } from 'vitest';
import { compareStored } from '../../../../../src/harness/jobs/gate/rules/compare.ts';
import { decide } from '../../../../../src/harness/jobs/gate/rules/decide.ts';
import { defaultRules } from '../../../../../src/harness/jobs/gate/rules/metrics.ts';
import { comparedFigures as changes } from '../../../../../src/harness/jobs/gate/rules/run-figures.ts';
import { summarizePairs } from '../../../../../src/harness/measure/probe/fio.ts';
import type { Run } from '../../../../../src/harness/results/run/index.ts';
import { buildRun, CLEAN_AUDIT } from '../../../../support/run-builder.ts';

const base = buildRun({ durationS: 5 });

/** A run that is `factor` times as slow, with a little noise that favours each side in turn. */
function slower(factor: number, place: number): Run {
  const { responseMs } = base.total;
  const noisy = factor * (1 + 0.01 * [0, 1, 1, 0][place % 4]!);
  return {
    ...base,
    total: { ...base.total, responseMs: { ...responseMs, p50: responseMs.p50! * noisy, p99: responseMs.p99! * noisy } },
  };
}

const compare = (...runs: Run[]) => compareStored(runs);
const pairs = (factor: number, count = 8): Run[] =>
  Array.from({ length: 2 * count }, (_, i) => slower(i % 2 === 0 ? 1 : factor, i));

describe('comparing pairs of baseline and candidate runs', () => {
  it('shows the changes between two runs, but is inconclusive with a single pair', () => {
    const comparison = compare(base, slower(1.5, 1));
    expect(comparison.verdict).toBe('inconclusive');
    const figures = changes(comparison.baselines, comparison.candidates);
    expect(figures.find(({ path }) => path === 'total.responseMs.p99')?.ratio).toBeCloseTo(1.5, 1);
    expect(comparison.reasons).toMatchObject([{ id: 'one-pair' }]);
  });

  it('fails a 50% regression and passes an unchanged candidate, given several pairs', () => {
    expect(compare(...pairs(1.5)).verdict).toBe('fail');
    expect(compare(...pairs(1)).verdict).toBe('pass');
  });

  it.each([
    [5, 3 / 32],
    [6, 3 / 64],
    [9, 0.01],
  ])(
    'reaches a verdict from %i pairs, and reports its false positive and false negative rates',
    (count, falseAlarms) => {
      const { verdict, reasons } = compare(...pairs(1.2, count));
      expect(verdict).toBe('fail');
      const p99 = { name: 'Latency p99', smallestEffect: 0.1 };
      expect(reasons[1]).toMatchObject({
        id: 'ratio',
        verdict: 'fail',
        metric: p99,
        ratio: expect.closeTo(1.2, 1) as number,
      });
      expect(reasons.at(-1)).toMatchObject({ id: 'error-rates', pairs: count, falseAlarms, missed: 0.05 });
      expect(compare(...pairs(1, count)).verdict).toBe('pass');
    },
  );

  it.each([0.5, 2])('is inconclusive with only four pairs, at %d times the baseline', (factor) => {
    const { verdict, reasons } = compare(...pairs(factor, 4));
    expect(verdict).toBe('inconclusive');
    expect(reasons[0]).toMatchObject({ id: 'few-pairs', measured: 4, needed: 5 });
  });

  it('is inconclusive if the change equals the threshold', () => {
    expect(compare(...pairs(1.05, 12)).reasons[0]).toMatchObject({ id: 'ratio', verdict: 'inconclusive' });
  });

  it.each([
    [0.6, 'pass'],
    [1.03, 'pass'],
    [1.05, 'inconclusive'],
    [1.07, 'fail'],
    [2, 'fail'],
  ])('agrees with gate and probe --with-fio on the same pairs, at %d times the baseline', (factor, verdict) => {
    const runs = pairs(factor, 12);
    const latencies = Array.from(
      { length: 12 },
      (_, i) => [runs[2 * i]!.total.responseMs, runs[2 * i + 1]!.total.responseMs] as const,
    );
    const gate = decide(
      { pairs: latencies.map(([a, b]) => ({ baseline: { writeP50Ms: a.p50! }, candidate: { writeP50Ms: b.p50! } })) },
      defaultRules().map((rule) => ({ ...rule, margin: rule.smallestEffect })),
    );
    expect([gate.verdict, compare(...runs).verdict]).toEqual([verdict, verdict]);
    const { ratio, low, high } = summarizePairs(
      latencies.map(([a, own]) => ({ own, fio: { version: 'fio', samples: 1, p50Ms: a.p50!, p99Ms: 1, p999Ms: 1 } })),
    ).p50Ratio!;
    expect(gate.results[0]).toMatchObject({ ratio, interval: [low, high] });
  });

  it.each([
    [{ generator: { ...base.generator, saturated: true } }, 'saturated-runs'],
    [{ partial: true }, 'partial-runs'],
  ])('is inconclusive if a run was cut short or its load generator was saturated', (fields, id) => {
    const { verdict, reasons } = compare(...pairs(1).with(1, { ...base, ...fields }));
    expect(verdict).toBe('inconclusive');
    expect(reasons).toContainEqual({ id, verdict, count: 1, runs: 16 });
  });

  it('is inconclusive if the hosts differ, and names the differences', () => {
    const runs = pairs(1.5);
    runs[1] = { ...runs[1]!, environment: { ...base.environment, cpu: 'Other CPU', kernel: 'Linux 9' } };
    const { verdict, reasons } = compare(...runs);
    expect(verdict).toBe('inconclusive');
    expect(reasons).toMatchObject([
      { id: 'differs', condition: 'CPU model', values: [base.environment.cpu, 'Other CPU'] },
      { id: 'differs', condition: 'kernel', values: [base.environment.kernel, 'Linux 9'] },
    ]);
  });

  it('fails a candidate that lost a write, even if it is faster', () => {
    const wrong = { ...base, audit: { ...CLEAN_AUDIT, lostWrites: 1, violations: ['key /a is lost'] } };
    expect(compare(base, wrong).verdict).toBe('fail');
    expect(compare(...pairs(0.5).with(1, wrong)).verdict).toBe('fail');
  });
});
