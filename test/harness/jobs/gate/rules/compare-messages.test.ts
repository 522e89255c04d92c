import { expect, it } from 'vitest';
import { historyComparison, pairComparison } from '../../../../../src/harness/jobs/gate/rules/compare.result.ts';
import { compareStored } from '../../../../../src/harness/jobs/gate/rules/compare.ts';
import { compareWithHistory } from '../../../../../src/harness/jobs/gate/rules/newest.ts';
import { buildHistory } from '../../../../../src/harness/jobs/gate/report/history-series.ts';
import { render } from '../../../../../src/harness/jobs/reports.ts';
import { noiseText } from '../../../../../src/harness/jobs/gate/rules/compare.messages.ts';
import type { Run } from '../../../../../src/harness/results/run/index.ts';
import { markdownOf, pageOf } from '../../../../support/reports.ts';
import { buildRun } from '../../../../support/run-builder.ts';
import { type Change, member, night, NIGHTS, RUN, same, total } from './runs.ts';

const compare = (...runs: Run[]) => pairComparison(compareStored(runs));
const inPairs = (before: Change, after: Change, count = 6) =>
  compare(...NIGHTS.slice(0, count).flatMap((run) => [before(run), after(run)]));
const texts = ({ reasons }: { reasons: readonly { text: string }[] }): string =>
  reasons.map(({ text }) => text).join('\n');
const target =
  (fields: Partial<Run['target']>): Change =>
  (run) => ({ ...run, target: { ...run.target, ...fields } });

it('reports the change in each metric, and the false positive and false negative rates for the number of pairs', () => {
  const { responseMs } = RUN.total;
  const slower = inPairs(same, total({ responseMs: { ...responseMs, p99: 1.5 * responseMs.p99! } }));
  expect(texts(slower)).toContain('Latency p99 regressed by more than 10%: +50% (confidence interval +50% to +50%).');
  expect(slower.reasons.find(({ verdict }) => verdict === 'fail')?.change?.name).toBe('Latency p99');
  expect(slower.figures.map(({ name }) => name)).toContain('Throughput');
  expect(texts(slower)).toContain('6 pairs, the latency and throughput tests have a false alarm rate of at most 4.69%');
  expect(slower.errorRates).toEqual({ falseAlarms: 3 / 64, missed: 0.05 });
  expect(slower).not.toHaveProperty('notes');
});

it('says that at least five pairs of baseline and candidate runs are needed', () => {
  expect(texts(inPairs(same, same, 1))).toContain('at least five pairs');
  expect(texts(inPairs(same, same, 4))).toContain('measured in 4 pairs; at least 5 pairs are needed');
});

const times = { restoreS: 1, startS: 1, compactS: 1, defragmentS: 1, defragmentedBytes: 1, listedObjects: 1 };
const snapshot = { sizeBytes: 1024, revision: 7, hash: 'ab', ...times };

it.each<[string, Change]>([
  [
    `CPU model: ${RUN.environment.cpu} vs. Other`,
    (run) => ({ ...run, environment: { ...run.environment, cpu: 'Other' } }),
  ],
  ['disk model: none vs. gp3', target({ diskModel: 'gp3' })],
  ['TLS: off vs. on', target({ tls: true })],
  ['peer RTT: none vs. 40 ms', target({ links: { rttMs: 40 } })],
  ['backup: none vs. 1 KiB at revision 7 (hash ab)', target({ snapshot })],
  ['cluster: default vs. 300 nodes', (run) => ({ ...run, cluster: { nodes: 300 } })],
  ['profile parameters: default vs. rate=5/s', (run) => ({ ...run, cluster: { parameters: { rate: '5/s' } } })],
  ['duration: 3 s vs. 4 s', (run) => ({ ...run, durationS: 4 })],
])('names a difference in the %s', (difference, change) => {
  expect(texts(inPairs(same, change))).toBe(`The runs differ in ${difference}.`);
});

it('names the slow member, even if it was also slow in the baseline', () => {
  const slow: Change = (run) => member(70)(member(1)(run));
  expect(inPairs(same, slow).reasons[0]!.text).toMatch(/of m2: .*candidate 6 of 6, baseline 0 of 6/);
  expect(inPairs(slow, slow).reasons[0]!.text).toMatch(/^Not counted as a regression: .*of m2/);
});

it('prints a check that both sides missed only with --details', async () => {
  const comparison = inPairs(member(70), member(70));
  expect(await render(comparison, 'text')).not.toContain('Not counted');
  expect(await render(comparison, 'text', { details: true })).toContain('Not counted');
});

it('says which earlier runs formed the baseline, and by how much the newest run differs', () => {
  const history = [...NIGHTS.map((_, i) => night(i + 1, 100)), night(21, 100, { partial: true })];
  const { baseline, notes, reasons } = historyComparison(compareWithHistory(history, night(22, 150)));
  expect(baseline).toMatch(/^20 earlier runs since 1 March 2026/);
  expect(notes).toEqual([expect.stringMatching(/^Excluded 1 run /)]);
  expect(reasons.find(({ verdict }) => verdict === 'fail')).toEqual({
    verdict: 'fail',
    text: 'CPU time per request was 150 µs (20 earlier runs: 100 µs to 100 µs). The regression is larger than the run-to-run variation.',
    change: { name: 'CPU time per request', ratio: 1.5 },
  });
});

it('describes changes in host speed between runs and during a run', () => {
  const notes = [1.4, 0.7].map((slowdown) => ({ id: 'other-speed', slowdown }) as const);
  const { notes: said } = historyComparison({ ...compareWithHistory(NIGHTS, night(21)), notes });
  expect(said!.join()).toMatch(/1\.40× slower.*1\.43× faster/);
  expect(noiseText({ id: 'drift', beforeMs: 1.6, afterMs: 1 })).toContain('1.6 ms before the run and 1 ms after');
});

it('escapes names from the runs in every format', async () => {
  const hostile = buildRun({ durationS: 2, name: '<img src=x>|\u001b[2J' });
  const comparison = compare(hostile, hostile);
  expect(await pageOf(comparison)).not.toContain('<img src=x>');
  expect(await markdownOf(comparison)).not.toContain('<img');
  expect(await render(comparison, 'text', { color: false, width: 80 })).not.toContain('\u001b');
});

const LIMITED = {
  ...RUN.profile,
  thresholds: [{ metric: 'total.responseMs.p99', comparison: '<' as const, value: 1 }],
};

it('uses a neutral headline for an inconclusive comparison, and marks values over a threshold', async () => {
  const text = await render(compare(night(1), night(2, 50, { profile: LIMITED })), 'text');
  expect(text).toMatch(/^\? INCONCLUSIVE +These runs cannot confirm or rule out a regression/);
  expect(text).toMatch(/Latency p99 +! .* 1 ms\n/);
});

it('marks the limit and inconclusive runs in a trend, and says how many results it needs', async () => {
  const history = buildHistory([...NIGHTS.slice(0, 5), night(6, 100, { profile: LIMITED, verdict: 'inconclusive' })]);
  const page = await render(history, 'html');
  for (const text of ['at least 9 are needed', 'limit: <span', '<span>inconclusive</span></li>', '>?</text>'])
    expect(page).toContain(text);
});
