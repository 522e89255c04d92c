import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { describeSkipped } from '../../../src/harness/jobs/gate/rules/decide.result.ts';
import { readResult, render } from '../../../src/harness/index.ts';
import { toCsv } from '../../../src/harness/report/csv/table.ts';
import { runCli } from '../../support/cli.ts';
import { buildRun } from '../../support/run-builder.ts';

const RELEASED = join(import.meta.dirname, '../../golden/released');
const released = (name) => readResult(join(RELEASED, '25d3ced', name));

const root = mkdtempSync(join(tmpdir(), 'etcdmark-csv-'));
afterAll(() => rmSync(root, { recursive: true }));
for (const id of ['a', 'b']) writeFileSync(join(root, id), JSON.stringify({ ...buildRun({ durationS: 3 }), id }));

function parse(csv) {
  const [header, ...rows] = csv
    .trimEnd()
    .split('\n')
    .map((line) => line.split(/,(?=(?:[^"]*"[^"]*")*[^"]*$)/));
  for (const row of rows) expect(row).toHaveLength(header.length);
  return rows.map((row) => Object.fromEntries(header.map((name, i) => [name, row[i]])));
}

it.each([
  [-1.5, '-1.5'],
  [2 ** 33, '8589934592'],
  [0.1 + 0.2, '0.3'],
  [1e-9, '0'],
  [NaN, ''],
  [null, ''],
  ['a,"b"', '"a,""b"""'],
  ['=1+1', "'=1+1"],
  ['+1', "'+1"],
  ['-1', "'-1"],
  ['@SUM(A1)', "'@SUM(A1)"],
  ['\t=1', "' =1"],
  ['a\r\n=1', 'a  =1'],
  ['a;=1', `"a;'=1"`],
  ['\uff1d1', "'\uff1d1"],
])('encodes %j as %j', (value, cell) => {
  expect(toCsv([[value]])).toBe(`${cell}\n`);
});

it('has the stored numbers of a run, a gate and an assessment', async () => {
  const [run, gate, assessment] = await Promise.all(['run', 'gate.json', 'assess'].map(released));
  const column = async (result, name) => parse(await render(result, 'csv')).map((row) => Number(row[name]));
  const near = (value = 0) => expect.closeTo(value, 5);
  expect(await column(run, 'Latency p99 (ms)')).toEqual(
    [...Object.values(run.operations), run.total].map(({ responseMs }) => near(responseMs.p99 ?? 0)),
  );
  expect(await column(gate, 'Candidate')).toEqual(gate.results.map(({ candidate }) => near(candidate)));
  expect(await column(assessment, 'WAL fsync p99 (ms)')).toEqual(
    assessment.runs.map(({ server }) => near(server.walFsyncMs.p99)),
  );
});

it('has a table with plain numbers for the results of every release', async () => {
  const paths = readdirSync(RELEASED).flatMap((release) =>
    readdirSync(join(RELEASED, release))
      .filter((name) => /^(assess|run|history|(plan|gate|probe|fleet|diagnosis|backup).*\.jsonl?)$/.test(name))
      .map((name) => join(RELEASED, release, name)),
  );
  for (const path of paths) {
    const { stdout, stderr } = await runCli(['report', path, '--format', 'csv']);
    const cells = parse(stdout).flatMap(Object.entries);
    // A managed cluster has no disks to list.
    if (!path.endsWith('plan-managed.json')) expect(cells.length, `${path} ${stderr}`).toBeGreaterThan(0);
    expect(cells.filter(([name, cell]) => /(?<!UTC)\)$/.test(name) && !/^-?[\d.]*$/.test(cell))).toEqual([]);
  }
});

it('has a confidence interval only with enough pairs', async () => {
  const short = await render(await released('gate.json'), 'csv');
  expect(short).not.toContain('interval');
  for (const row of parse(short)) {
    expect(row).toMatchObject({ '95% CI low (%)': '', '95% CI high (%)': '' });
    expect(row['Gate reason']).toContain('Too few pairs');
  }
  const [row] = parse(await render(await readResult(join(RELEASED, '2722733/gate.json')), 'csv'));
  expect(row['95% CI low (%)']).toMatch(/\d/);
});

it.each([
  ['limits.cpu', [{ name: 'limits.cpu', isTested: false, affectsPerformance: true }], {}],
  ['flag provided but not defined', [], { candidate: 'flag provided but not defined' }],
])('has the reason for a block without measurements: %s', async (reason, differences, refusals) => {
  const gate = {
    ...(await released('gate.json')),
    ...describeSkipped(differences, refusals),
    differences,
    isSkipped: true,
  };
  expect(parse(await render(gate, 'csv'))[0].Reason).toContain(reason);
});

it('has the answer of a plan', async () => {
  const plan = JSON.parse((await runCli(['plan', '--nodes=400', '--disk=gp3', '--quota=512MiB', '--json'])).stdout);
  const answer = parse(await render(plan, 'csv'));
  expect(answer.map((row) => [row['Per member'], row.State, row.Action !== '', row.Resource])).toEqual([
    ['Quota', 'tight', true, 'quotaBytes'],
    ['IOPS', 'fits', false, 'iops'],
    ['Throughput', 'fits', false, 'mibPerS'],
  ]);
  expect(answer.map((row) => [Number(row['You have']), Number(row['Needed now']), row.Unit])).toEqual(
    plan.answer.rows.map(({ has, today }, i) => [
      has,
      i === 0 ? Math.round(today) : today,
      ['bytes', 'IOPS', 'MiB/s'][i],
    ]),
  );
  expect(answer.map((row) => row.Verdict)).toEqual(['inconclusive', 'pass', 'pass']);
  expect(new Set(answer.map((row) => row['Plan verdict']))).toEqual(new Set([plan.verdict]));
});

it('has the cost of the actions of each row of the answer', async () => {
  const plan = JSON.parse(
    (await runCli(['plan', '--nodes=400', '--disk=gp3', '--instance=m6i.large', '--json'])).stdout,
  );
  const { resource, addedPricePerMonth } = plan.answer.actions.find(({ kind }) => kind === 'purchase');
  const rows = parse(await render(plan, 'csv'));
  const costOf = (name) => rows.find((row) => row.Resource === name)['Added cost (USD/month)'];
  expect([costOf('quotaBytes'), Number(costOf(resource))]).toEqual(['0', expect.closeTo(addedPricePerMonth, 5)]);
});

it('has the host and the price that a plan orders, in every row', async () => {
  const plan = JSON.parse((await runCli(['plan', '--nodes=300', '--disk=gp3,io2', '--json'])).stdout);
  const { type, pricePerMonth } = plan.order.machine.instance;
  for (const row of parse(await render(plan, 'csv'))) {
    const [storage, total] = ['Storage', 'Total'].map((name) => Number(row[`${name} cost (USD/month)`]));
    // The price of each host is rounded to cents.
    expect([row['Ordered host'], total]).toEqual([type, expect.closeTo(pricePerMonth + storage, 1)]);
  }
});

const PLAN = 'plan --nodes 3 --disk gp3';
const [CSV, HTML] = [/^[\w ]+,/, /^<!doctype/i];

it.each([
  ['report ROOT/a --output ROOT/1.csv', CSV, false],
  ['report ROOT/a --report ROOT/2.CSV', CSV, false],
  ['compare ROOT/a ROOT/b --output ROOT/3.csv', CSV, false],
  [`${PLAN} --output ROOT/4.csv`, CSV, false],
  [`${PLAN} --format csv --output ROOT/5`, CSV, false],
  ['report ROOT/a --format html --output ROOT/6.csv', HTML, true],
  ['advise ROOT/a --report ROOT/7.pdf', HTML, true],
  ['report ROOT/a --output ROOT/8.html', HTML, false],
])('chooses the format of %s, and warns if the name promises another', async (line, content, warns) => {
  const argv = line.split(' ').map((word) => word.replace('ROOT', root));
  const { stderr } = await runCli(argv);
  expect(readFileSync(argv.at(-1), 'utf8')).toMatch(content);
  expect(stderr.includes('will contain')).toBe(warns);
});
