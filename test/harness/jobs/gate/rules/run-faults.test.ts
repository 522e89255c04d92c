/** What the totals of runs do not show, in pairs and in a history. */
import { expect, it } from 'vitest';
import { compareStored } from '../../../../../src/harness/jobs/gate/rules/compare.ts';
import { compareWithHistory } from '../../../../../src/harness/jobs/gate/rules/newest.ts';
import { emptyLatency, type Run } from '../../../../../src/harness/results/run/index.ts';
import { buildProbe, CLEAN_AUDIT } from '../../../../support/run-builder.ts';
import { type Change, errors, lists, member, night, RUN, same, server, total } from './runs.ts';

const DAYS = [1, 2, 3, 4, 5, 6];
const inPairs = (before: Change, after: Change) =>
  compareStored(DAYS.flatMap((day) => [before(night(day, 100)), after(night(day, 100))]));
const inHistory = (before: Change, after: Change) =>
  compareWithHistory(
    DAYS.map((day) => before(night(day, 100))),
    after(night(7, 100)),
  );

/** Changes only the runs of the first days. */
const first =
  (count: number, change: Change, rest = same): Change =>
  (run) =>
    (new Date(run.startedAt).getUTCDate() <= count ? change : rest)(run);
const fields =
  (changes: Partial<Run>): Change =>
  (run) => ({ ...run, ...changes });
const rate = (factor: number): Change =>
  total({ scheduled: factor * RUN.total.scheduled, completed: factor * RUN.total.completed });
const closed = fields({ profile: { ...RUN.profile, loop: 'closed' } });
const election = server({ leaderChanges: 1 });
const strict = fields({
  profile: { ...RUN.profile, thresholds: [{ metric: 'total.responseMs.p99', comparison: '<', value: 0.1 }] },
});

it.each<[string, string, Change, Change]>([
  ['no change', 'pass', same, same],
  ['4% errors', 'fail', same, errors(0.04)],
  ['errors where the baseline had none', 'fail', same, errors(0.002)],
  ['errors in a run that was cut short', 'fail', same, (run) => ({ ...errors(0.04)(rate(0.5)(run)), partial: true })],
  ['the baseline’s error rate', 'pass', errors(0.04), errors(0.04)],
  ['as many errors as the worst baseline run', 'pass', first(1, errors(0.003)), errors(0.003)],
  ['more errors than any baseline run', 'inconclusive', first(1, errors(0.003)), errors(0.005)],
  ['errors over the limit for the first time', 'fail', first(1, errors(0.003)), errors(0.04)],
  ['more errors than all baseline runs but one', 'inconclusive', first(1, errors(0.5), errors(0.015)), errors(0.04)],
  ['elections', 'fail', same, election],
  ['elections that one baseline run also had', 'inconclusive', first(1, election), election],
  ['elections that half the baseline runs also had', 'pass', first(3, election), election],
  ['a slower member within the limit', 'pass', member(1), member(7)],
  ['a slow member', 'fail', member(1), member(70)],
  ['slow commits', 'fail', member(1), member(1, 200)],
  ['a slow member that was near the fsync limit in the baseline', 'inconclusive', member(9), member(20)],
  ['a member near the fsync limit', 'inconclusive', member(7), member(9)],
  ['a slow member that was equally slow in the baseline', 'pass', member(70), member(70)],
  ['a far slower member', 'fail', member(20), (run) => ({ ...member(200)(run), verdict: 'fail' })],
  ['a missed threshold that the baseline would miss too', 'pass', same, strict],
  ['lists that take 45 % longer', 'pass', same, lists(1.45)],
  ['lists that take 55 % longer', 'fail', lists(1, 10), lists(1.55)],
  ['too few lists for a median', 'pass', lists(1, 9), lists(1.55)],
  ['slow watches', 'fail', same, fields({ watch: { ...RUN.watch, deliveryMs: { ...RUN.watch.deliveryMs, p50: 50 } } })],
  ['more CPU time', 'fail', same, server({ cpuUsPerOp: 121 })],
  ['more memory', 'fail', server({ rssBytes: 100 }), server({ rssBytes: 151 })],
  ['no CPU measurement', 'inconclusive', same, server({ cpuUsPerOp: null })],
  ['no backend commit measurement', 'inconclusive', same, server({ backendCommitMs: emptyLatency() })],
  ['no consistency check', 'inconclusive', fields({ audit: CLEAN_AUDIT }), same],
  ['no disk probe', 'pass', fields({ disk: buildProbe({ samples: 100 }) }), same],
  ['8 % fewer requests', 'pass', same, rate(0.92)],
  ['12 % fewer requests', 'inconclusive', same, rate(0.88)],
  ['more requests in a closed-loop workload', 'pass', closed, (run) => closed(rate(2)(run))],
  ['a different duration', 'inconclusive', same, fields({ durationS: 4 })],
  ['fewer clients', 'inconclusive', same, fields({ profile: { ...RUN.profile, clients: 1 } })],
])(
  'gives a candidate with %s the verdict %s, both in paired runs and against earlier runs',
  (_, verdict, before, after) => {
    expect([inPairs(before, after).verdict, inHistory(before, after).verdict]).toEqual([verdict, verdict]);
  },
);

it.each<[string, string, Change, Change]>([
  ['errors in one', 'inconclusive', same, first(1, errors(0.002))],
  ['up to twice the errors in one', 'pass', first(1, errors(0.002)), first(1, errors(0.003))],
  ['over twice the errors in one', 'inconclusive', first(1, errors(0.002)), first(1, errors(0.005))],
  ['elections in three', 'inconclusive', same, first(3, election)],
  ['elections in four', 'fail', same, first(4, election)],
  ['a slow member in one', 'inconclusive', same, first(1, member(70))],
  ['missing member metrics in one', 'inconclusive', same, first(1, server({ unseenMembers: ['m3'] }))],
  ['a member near the limit in three', 'pass', member(7), first(3, member(9), member(7))],
  ['19 % more CPU time in all', 'pass', same, server({ cpuUsPerOp: 119 })],
])('with %s of six candidate runs, gives the verdict %s', (_, verdict, before, after) => {
  expect(inPairs(before, after).verdict).toBe(verdict);
});

it('names the slow member, even if it was also slow in the baseline', () => {
  const slow: Change = (run) => member(70)(member(1)(run));
  const missed = { id: 'missed-check', worst: { check: { member: 'm2' } }, candidate: [6, 6] };
  expect(inPairs(same, slow).reasons[0]).toMatchObject({ ...missed, verdict: 'fail', baseline: [0, 6] });
  expect(inPairs(slow, slow).reasons[0]).toMatchObject({ ...missed, verdict: 'pass', baseline: [6, 6] });
});
