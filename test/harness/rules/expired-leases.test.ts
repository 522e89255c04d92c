import { describe, expect, it } from 'vitest';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import type { Run } from '../../../src/harness/results/run/index.ts';
import { buildRun } from '../../support/run-builder.ts';

function judge(leases: Run['leases'], errors: number): Run {
  const run = buildRun({ durationS: 10, changes: { leases } });
  const total = { ...run.total, errors, completed: run.total.scheduled - errors };
  return runResult({ ...run, total });
}

describe('a run with expired leases', () => {
  it('names them as the cause of its failed requests', () => {
    expect(judge({ expired: 20 }, 200)).toMatchObject({ verdict: 'fail', cause: { code: 'leases-expired' } });
    expect(judge(undefined, 200).cause?.cause).toBe('unknown');
  });

  it('fails although the share of errors is within its limit', () => {
    expect([judge(undefined, 1).verdict, judge({ expired: 1 }, 1).verdict]).toEqual(['pass', 'fail']);
  });

  it('does not pass if they expired outside the measured phases', () => {
    const verdicts = [undefined, { expired: 1 }, { expired: 0, unconfirmed: 1 }].map(
      (leases) => judge(leases, 0).verdict,
    );
    expect(verdicts).toEqual(['pass', 'fail', 'inconclusive']);
  });
});
