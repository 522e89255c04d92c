import { describe, expect, it } from 'vitest';
import { metricAt } from '../../../../src/harness/results/run/index.ts';
import { latencyFromDurations } from '../../../../src/harness/results/histogram.ts';
import { buildRun } from '../../../support/run-builder.ts';

const run = buildRun({ durationS: 3 });

describe('metricAt', () => {
  it('looks up a dotted path in a run result', () => {
    expect(metricAt(run, 'total.responseMs.p99')).toBe(run.total.responseMs.p99);
    expect(metricAt(run, 'operations.create.completed')).toBe(run.operations['create']?.completed);
  });

  it('computes the error and completion rates as fractions of the scheduled requests', () => {
    const failing = { ...run, total: { ...run.total, scheduled: 200, completed: 190, errors: 10 } };
    expect(metricAt(failing, 'total.errorShare')).toBe(0.05);
    expect(metricAt(failing, 'total.completedShare')).toBe(0.95);
  });

  it('accepts dots in the name of an operation', () => {
    const named = { ...run, operations: { 'update example.com/widgets': run.total } };
    expect(metricAt(named, 'operations.update example.com/widgets.completed')).toBe(run.total.completed);
    expect(metricAt(named, 'operations.update example.com/widgets.serviceMs.p99')).toBe(run.total.serviceMs.p99);
  });

  it('finds the standard deviation', () => {
    const serviceMs = latencyFromDurations([10, 20, 30, 400]);
    expect(metricAt({ ...run, total: { ...run.total, serviceMs } }, 'total.serviceMs.stdDev')).toBeCloseTo(164.5, 0);
  });

  it.each(['total.nothing', 'nothing.at.all', 'total', 'total.constructor.length', '', 'operations.none.errorShare'])(
    'returns undefined for the path %j',
    (path) => {
      expect(metricAt(run, path)).toBeUndefined();
    },
  );

  it('returns no error rate if no request was scheduled', () => {
    expect(metricAt({ ...run, total: { ...run.total, scheduled: 0 } }, 'total.errorShare')).toBeUndefined();
  });
});
