/**
 * Today's interface, as text in test/golden/interface/. A line that a change removes there needs an upgrade step in the changelog,
 * if the manual documents it.
 */
import { join } from 'node:path';
import ts from 'typescript';
import { expect, it } from 'vitest';
import { GLOBAL_OPTIONS } from '../../src/harness/cli/global-options.ts';
import * as api from '../../src/harness/index.ts';
import { METRIC_NAMES } from '../../src/harness/jobs/gate/rules/metrics.ts';
import { COMPARED_METRICS } from '../../src/harness/jobs/gate/rules/run-figures.ts';
import { MAIN_TABLES } from '../../src/harness/jobs/csv.ts';
import { SCHEMA_KINDS } from '../../src/harness/results/kinds.ts';
import { resultJsonSchema } from '../../src/harness/store/json-schema.ts';
import type { Option } from '../../src/harness/measure/setup/options/options.ts';
import { ALIASES, FLAGS } from '../../src/server/config/flags.ts';
import { runCli } from '../support/cli.ts';
import { COMMANDS } from '../support/commands.ts';
import { expectGolden } from '../support/golden.ts';
import { readJson, RELEASES } from './fields.ts';
import { schemaLines } from './schema-lines.ts';

const ROOT = join(import.meta.dirname, '../..');

function expectLines(name: string, lines: readonly string[]): void {
  expectGolden(`interface/${name}.txt`, `${lines.join('\n')}\n`);
}

it('has the reviewed flags', () => {
  const lineOf = (command: string, { flag, placeholder, isList, defaultText }: Option): string =>
    [command, flag, placeholder, isList && '...', defaultText && `= ${defaultText}`].filter(Boolean).join(' ');
  const commands = [
    { name: '*', options: GLOBAL_OPTIONS },
    ...COMMANDS.flatMap((command) => command.subcommands ?? command),
  ];
  const lines = commands.flatMap(({ name, options }) => Object.values(options).map((option) => lineOf(name, option)));
  const serve = Object.keys({ ...FLAGS, ...ALIASES }).map((name) => `serve --${name}`);
  expectLines('flags', [...lines, ...serve].sort());
});

it('has the reviewed JSON Schemas', () => {
  expectLines('schemas', schemaLines(SCHEMA_KINDS.map((kind) => [kind, resultJsonSchema(kind)])));
});

it('has the reviewed exports and API options', async () => {
  const { exports, bin } = readJson(join(ROOT, 'package.json')) as { exports: object; bin: object };
  const files = ['index.ts', 'jobs/api-options.ts'].map((name) => join(ROOT, 'src/harness', name));
  const program = ts.createProgram(files, { noResolve: true, noLib: true, types: [] });
  const checker = program.getTypeChecker();
  const names = checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(files[0]!)!)!);
  const tasks = [api.probe, api.run, api.assess, api.gate, api.plan, api.diagnose, api.startCluster];
  const options = tasks.map(async (task) => {
    // The error for an unknown option lists the known ones.
    const known = (await task({ somethingElse: 1 } as never).then(() => '', String)).split(': use ')[1]!;
    return known.split(/, | or /).map((name) => `option ${task.name} ${name}`);
  });
  const lines = [
    ...Object.keys(bin).map((name) => `bin ${name}`),
    ...Object.keys(exports).map((path) => `path ${path}`),
    ...names.map(({ name }) => `${name in api ? 'value' : 'type'} ${name}`),
    ...(await Promise.all(options)).flat(),
  ];
  expectLines('exports', lines.sort());
});

const PROFILE_METRICS = ['cpuMsPerRequest', 'allocationsPerRequest', 'allocatedBytesPerRequest', 'memoryBytes'];
const ALL_METRICS = [
  ...METRIC_NAMES,
  ...COMPARED_METRICS.map(({ path }) => path),
  ...[...PROFILE_METRICS, 'watchP50Ms', 'p99Ms', 'ratePerS', 'REQUEST.p50Ms'].map((name) => `profile.${name}`),
];

function withAllMetrics(history) {
  const [{ trends, ...series }] = history.series;
  return { ...history, series: [{ ...series, trends: ALL_METRICS.map((metric) => ({ ...trends[0], metric })) }] };
}

/** The result that a command prints. `@` is the directory of the releases' files. */
async function printed(line: string) {
  const argv = line.split(' ').map((word) => word.replace('@', `${RELEASES}/`));
  return JSON.parse((await runCli([...argv, '--json'])).stdout);
}

/** A result for each table. None is measured, so the columns do not depend on the host. */
const TABLES = {
  run: () => printed('report @25d3ced/run'),
  runs: () => printed('report @9c4d3be/run @2722733/run'),
  sweep: () => printed('report @829534e/sweep.json'),
  assessment: () => printed('report @876e679/assess'),
  'disk-comparison': () => printed('report @../results/disk-comparison.json'),
  probe: () => printed('report @23672f2/probe-knee.json'),
  probes: async () => ({ kind: 'probes', probes: [await TABLES.probe()] }),
  fleet: () => printed('report @25d3ced/fleet.json'),
  plan: () => printed('plan --nodes 30 --disk gp3'),
  gate: () => printed('report @25d3ced/gate.json'),
  gates: () => printed('report @../results/gates.json'),
  'gate-self-test': async () => ({ ...(await TABLES.gates()), kind: 'gate-self-test' }),
  comparison: () => printed('compare @9c4d3be/run @2722733/run'),
  history: async () => withAllMetrics(await printed('report @9c4d3be/gate-history.jsonl')),
  diagnosis: () => printed('report @25d3ced/diagnosis-live.json'),
  'diagnosis-of-logs': () => printed('report @25d3ced/diagnosis.json'),
  backup: () => printed('report @25d3ced/backup.json'),
  advice: () => printed('advise @2722733/run'),
  'advice-verified': () => api.readResult(join(RELEASES, '../results/advice-verified.json')),
  'dry-run': () => printed('run event-flood --duration 1s --dry-run'),
  disks: () => printed('disks'),
  profile: async () => ({ ...(await printed('profiles show mixed-read-write')), kind: 'profile' }),
  profiles: () => printed('profiles'),
  'profile-check': () => printed('profiles check gate/one-writer'),
  runbooks: () => printed('runbook'),
  runbook: () => ({ kind: 'runbook', steps: [{ title: 'Save a backup', lines: [] }] }),
  'runbook-done': () => ({ kind: 'runbook', done: ['Saved a backup'] }),
  alerts: () => printed('alerts'),
  cluster: () => ({ kind: 'cluster', members: [{ name: 'a', clientUrl: 'http://a:2379', pid: 1 }] }),
};

it('has the reviewed CSV headers', async () => {
  const kinds = new Set<string>();
  const lines: string[] = [];
  for (const [name, resultOf] of Object.entries(TABLES)) {
    const result = await resultOf();
    kinds.add(result.kind);
    const [header] = (await api.render(result, 'csv')).split('\n');
    lines.push(...header!.match(/"[^"]*"|[^,]+/g)!.map((column) => `${name}: ${column}`));
  }
  expect(Object.keys(MAIN_TABLES).filter((kind) => !kinds.has(kind))).toEqual([]);
  expectLines('csv', lines);
});
