import { expect, it } from 'vitest';
import { judgeByThresholds, judgeRun } from '../../../src/harness/judge/run/reasons.ts';
import { recorded } from './diagnosis/recorded-runs.ts';

const run = recorded('none');

it('meets no threshold in a run that was cut short', () => {
  const verdicts = (partial: boolean): Set<string> =>
    new Set(
      judgeByThresholds({ ...run, partial }).deciding.flatMap(({ id, verdict }) => (id === 'limit' ? verdict : [])),
    );
  expect([verdicts(false), verdicts(true)]).toEqual([new Set(['pass']), new Set(['inconclusive'])]);
});

it('does not pass a run without requests on its audit', () => {
  const empty = { ...run, total: { ...run.total, scheduled: 0 } };
  expect(empty.audit).toBeDefined();
  for (const [first] of [judgeRun(empty), judgeByThresholds(empty).deciding])
    expect(first).toMatchObject({ id: 'nothing-measured', verdict: 'inconclusive' });
});
