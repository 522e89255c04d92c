/**
 * Every CSV table keeps the columns that a release printed, and still fills those that the release filled in every row.
 * With RECORD_RELEASE set to a built checkout, this file first records that release's tables.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { beforeAll, expect, it } from 'vitest';
import { render } from '../../src/harness/index.ts';
import { METRIC_NAMES } from '../../src/harness/judge/gate/metrics.ts';
import { COMPARED_METRICS } from '../../src/harness/judge/gate/run-figures.ts';
import { MAIN_TABLES } from '../../src/harness/report/csv/render.ts';
import { runCli } from '../support/cli.ts';
import { filesIn, readJson, RELEASES } from './fields.ts';
import { RECORDED, toArgv } from './recordings.ts';

const FILE = 'csv.json';
const PROFILE_METRICS = ['cpuMsPerRequest', 'allocationsPerRequest', 'allocatedBytesPerRequest', 'memoryBytes'];
const ALL_METRICS = [
  ...METRIC_NAMES,
  ...COMPARED_METRICS.map(({ path }) => path),
  ...[...PROFILE_METRICS, 'watchP50Ms', 'p99Ms', 'ratePerS', 'update pods.p50Ms'].map((name) => `mine.${name}`),
];

const stored = (path) => readJson(join(RELEASES, path));

function withAllMetrics(history) {
  const [{ trends, ...series }] = history.series;
  return { ...history, series: [{ ...series, trends: ALL_METRICS.map((metric) => ({ ...trends[0], metric })) }] };
}

/** Each case is a call that prints a result, and a function that turns it into one that only a measurement gives. */
const CASES = {
  run: ['report ../25d3ced/run'],
  runs: ['report ../9c4d3be/run ../2722733/run'],
  sweep: ['report ../829534e/sweep.json'],
  assessment: ['report ../876e679/assess'],
  'disk-comparison': ['report ../../results/disk-comparison.json'],
  probe: ['report ../23672f2/probe-knee.json'],
  'probe-history': ['report ../25d3ced/history'],
  probes: ['report ../23672f2/probe-knee.json', (probe) => ({ kind: 'probes', probes: [probe] })],
  fleet: ['report ../25d3ced/fleet.json'],
  plan: ['plan --nodes 300 --disk gp3,io2'],
  'plan-host': ['plan --jobs 200 --disk gp3 --instance m6i.large'],
  'plan-managed': ['plan --nodes 500 --provider eks'],
  'plan-stored': ['report ../e355009/plan.json'],
  'plan-without-limits': ['report ../25d3ced/plan.json'],
  gate: ['report ../25d3ced/gate.json'],
  gates: ['report ../../results/gates.json'],
  'gate-self-test': ['report ../../results/gates.json', (gates) => ({ ...gates, kind: 'gate-self-test' })],
  comparison: ['compare ../9c4d3be/run ../2722733/run'],
  history: ['report ../9c4d3be/gate-history.jsonl'],
  'history-of-all-metrics': ['report ../9c4d3be/gate-history.jsonl', withAllMetrics],
  diagnosis: ['report ../25d3ced/diagnosis-live.json'],
  'diagnosis-of-logs': ['report ../25d3ced/diagnosis.json'],
  backup: ['report ../25d3ced/backup.json'],
  advice: ['advise ../2722733/run'],
  'advice-verified': ['profiles', () => stored('../results/advice-verified.json')],
  'dry-run': ['run ci-200-jobs --dry-run'],
  disks: ['disks'],
  profile: ['profiles show mixed-read-write', (profile) => ({ ...profile, kind: 'profile' })],
  profiles: ['profiles'],
  'profile-check': ['profiles check event-flood'],
  runbooks: ['runbook'],
  runbook: ['runbook', () => ({ kind: 'runbook', steps: [{ title: 'Save a backup', lines: [] }] })],
  'runbook-done': ['runbook', () => ({ kind: 'runbook', done: ['Saved a backup'] })],
  alerts: ['alerts'],
  cluster: ['profiles', () => ({ kind: 'cluster', members: [{ name: 'a', clientUrl: 'http://a:2379', pid: 1 }] })],
};

/** Maps each header to whether every row fills its column. */
function columnsOf(csv) {
  const [header, ...rows] = csv
    .trimEnd()
    .split('\n')
    .map((line) => line.split(/,(?=(?:[^"]*"[^"]*")*[^"]*$)/));
  return Object.fromEntries(header.map((name, i) => [name, rows.length > 0 && rows.every((row) => row[i] !== '')]));
}

async function resultOf(name, run) {
  const [call, change = (result) => result] = CASES[name];
  const { stdout } = await run([...toArgv({ release: '25d3ced', call }, ''), '--json']);
  return stdout === '' ? undefined : change(JSON.parse(stdout));
}

async function record({ checkout, release }) {
  const api = await import(pathToFileURL(resolve(checkout, 'dist/harness/index.js')).href);
  const run = (argv) => execa(process.execPath, [resolve(checkout, 'dist/main.js'), ...argv], { reject: false });
  const tables = {};
  for (const name of Object.keys(CASES)) {
    const result = await resultOf(name, run);
    // A release cannot read what a later one stored.
    if (result !== undefined) tables[name] = columnsOf(await api.render(result, 'csv'));
  }
  // A release names a metric that it does not know by its key.
  const columns = Object.entries(tables['history-of-all-metrics']);
  const isKnown = ([header]) => !ALL_METRICS.some((key) => header.replace(/^"/, '').startsWith(`${key} (`));
  tables['history-of-all-metrics'] = Object.fromEntries(columns.filter(isKnown));
  mkdirSync(join(RELEASES, release), { recursive: true });
  writeFileSync(join(RELEASES, release, FILE), `${JSON.stringify(tables, null, 1)}\n`);
}

beforeAll(async () => {
  if (RECORDED !== undefined && !existsSync(join(RELEASES, RECORDED.release, FILE))) await record(RECORDED);
});

const MAY_HAVE_GAPS = {
  // These describe one limit. The rows of the answer have none, and a limit that is many years away has no figures.
  plan: /^(Size \(bytes\)|Limit used|Max load|Runs out|Fails above|Next step)/,
  // For a search that measured no capacity, 1.6.0 printed "at least 0".
  probe: /^Max load/,
  probes: /^Max load/,
  // The column is empty if only the target limited a point. Earlier releases also blamed a generator that a faster point refutes.
  runs: /^Limited by/,
};

const kinds = new Set();

it.each(Object.keys(CASES))('the table of %s keeps its released columns', async (name) => {
  const result = await resultOf(name, runCli);
  kinds.add(result.kind);
  const now = columnsOf(await render(result, 'csv'));
  const released = filesIn(RELEASES, FILE).flatMap((file) => JSON.parse(readFileSync(file, 'utf8'))[name] ?? []);
  expect(released).not.toEqual([]);
  const columns = released.flatMap(Object.entries);
  const mayHaveGaps = (header) => MAY_HAVE_GAPS[result.kind]?.test(header);
  expect(columns.filter(([header]) => !(header in now)).map(([header]) => `${header} is gone`)).toEqual([]);
  expect(
    columns
      .filter(([header, isFilled]) => isFilled && !now[header] && !mayHaveGaps(header))
      .map(([header]) => `${header} has gaps`),
  ).toEqual([]);
});

it('has a case for every kind of result that has a table', () => {
  expect(Object.keys(MAIN_TABLES).filter((kind) => !kinds.has(kind))).toEqual([]);
});
