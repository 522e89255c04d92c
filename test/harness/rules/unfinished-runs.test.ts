import { expect, it } from 'vitest';
import { judgeByThresholds, judgeRun } from '../../../src/harness/rules/run/reasons.ts';
import { emptyLatency, VOLUME_FULL } from '../../../src/harness/results/run/index.ts';
import { GENERATOR_LOST } from '../../../src/harness/results/run/faults.ts';
import { recorded } from './diagnosis/recorded-runs.ts';
import { loaded } from './loaded.ts';

const run = recorded('none');

it('reports thresholds that were met as inconclusive if the run was cut short', () => {
  const verdicts = (partial: boolean): Set<string> =>
    new Set(
      judgeByThresholds({ ...run, partial }).deciding.flatMap(({ id, verdict }) => (id === 'limit' ? verdict : [])),
    );
  expect([verdicts(false), verdicts(true)]).toEqual([new Set(['pass']), new Set(['inconclusive'])]);
});

it('does not pass a run without requests just because its consistency check passed', () => {
  const empty = { ...run, total: { ...run.total, scheduled: 0 } };
  expect(empty.audit).toBeDefined();
  for (const [first] of [judgeRun(empty), judgeByThresholds(empty).deciding])
    expect(first).toMatchObject({ id: 'nothing-measured', verdict: 'inconclusive' });
});

it.each([
  [{ partial: true }, 'cut-short'],
  [{ warnings: [{ code: VOLUME_FULL, text: 'full' }] }, 'volume-full'],
  [{ partial: true, warnings: [{ code: 'volume-failed', text: 'EIO' }] }, 'volume-failed'],
])('reports only why a run ended early (%j), not that it had no requests', (changes, id) => {
  const rulings = judgeRun({ ...run, total: { ...run.total, scheduled: 0 }, ...changes });
  expect(rulings.filter(({ verdict }) => verdict !== 'pass')).toMatchObject([{ id }]);
});

it.each([
  [[], 'fail'],
  [[{ code: GENERATOR_LOST, text: 'lost' }], 'inconclusive'],
])('fails missing responses unless a load generator was lost (warnings %j: %s)', (warnings, verdict) => {
  expect(judgeRun(loaded({ total: { completed: 500 }, warnings }))[0]).toMatchObject({ id: 'limit', verdict });
});

it('does not pass a run without thresholds under --only-thresholds', () => {
  expect(judgeByThresholds(loaded({ audit: undefined })).deciding).toMatchObject([{ id: 'nothing-measured' }]);
});

it.each([
  ['no-fsyncs', { walFsyncMs: emptyLatency() }, false],
  ['no-metrics', { walFsyncMs: emptyLatency() }, true],
  ['no-metrics', { walFsyncMs: emptyLatency(), unseenMembers: ['m1'] }, false],
  ['no-metrics', { unseenMembers: ['m2'] }, false],
  ['metrics-end', { unseenMembers: ['m1'] }, false],
])('gives the reason %s for missing metrics: %#', (id, server, isBehindProxy) => {
  const members = [{ ...loaded().server, name: 'm1' }];
  const rulings = judgeRun(loaded({ server: { members, ...server }, target: { isBehindProxy } }));
  expect(rulings.filter(({ metric }) => metric === 'server.unseenMembers')).toMatchObject([
    { id, verdict: 'inconclusive' },
  ]);
});
