/** --junit and --markdown. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import { serializeProbe, serializeRun } from '../../../src/harness/results/run/index.ts';
import { runCli } from '../../support/cli.ts';
import { COMMANDS } from '../../support/commands.ts';
import { buildProbe } from '../../support/run-builder.ts';
import { fileSaver } from '../jobs/plan/planned.ts';
import { member, RUN } from '../jobs/gate/rules/runs.ts';

const save = fileSaver();

it('offers --junit and --markdown on every command that has a verdict', () => {
  const all = COMMANDS.flatMap((command) => command.subcommands ?? command);
  const names = all.filter(({ options }) => 'junit' in options && 'markdown' in options).map(({ name }) => name);
  expect(names.sort().join()).toBe('assess,backup,compare,diagnose,fleet probe,gate,plan,probe,report,run');
});

it.each([
  ['a good plan', () => ['plan', '--nodes=5', '--disk=gp3'], false],
  ['a bad plan', () => ['plan', '--nodes=5', '--disk=hdd'], true],
  [
    'a slow probe',
    () => ['report', save('probe.json', serializeProbe(buildProbe({ medianMs: 60, samples: 500 })))],
    true,
  ],
  ['a slow run', () => ['report', save('run.json', serializeRun(runResult(member(40)(RUN))))], true],
])('writes the verdict of %s to the JUnit and Markdown files', async (name, argv, hasFailed) => {
  const path = join(dirname(save('empty', '')), name);
  await runCli([...argv(), '--junit', `${path}.xml`, '--markdown', `${path}.md`]);
  expect(readFileSync(`${path}.xml`, 'utf8').includes('<failure ')).toBe(hasFailed);
  expect(readFileSync(`${path}.md`, 'utf8')).toMatch(hasFailed ? /^## ✗/ : /^## ✓/);
});

it.each([
  [['run', 'event-flood', '--slo', 'p95'], 'such as p99<50ms'],
  [['run', 'event-flood', '--only-thresholds', '--junit'], '--junit'],
  [['gate', '--baseline', 'a/run.json', '--candidate', 'etcd'], 'etcdmark compare BASELINE CANDIDATE'],
])('rejects the arguments %j, and suggests a correction', async (argv, text) => {
  expect((await runCli(argv)).stderr).toContain(text);
});

it.each([
  '- { metric: total.ratePerS, comparison: >, value: 5 }',
  '- metric: total.ratePerS\n  comparison: >\n  value: 5',
  '- metric: total.ratePerS\n  comparison: >=\n  value: 5',
])('asks for quotes around a YAML comparison operator: %s', async (threshold) => {
  const text = `schemaVersion: 1\nname: a\ndescription: a\nphases: [{ name: a, kind: hold, duration: 1s }]\nthresholds:\n${threshold}\n`;
  expect((await runCli(['run', save('a.yaml', text), '--dry-run'])).stderr).toMatch(/(with|in) quotes/);
});

it('writes each --report file, but none twice and none over an input', async () => {
  const input = save('input.json', serializeProbe(buildProbe({ samples: 50 })));
  const [page, csv] = [`${input}.html`, `${input}.csv`];
  const report = (...paths: string[]) =>
    runCli(['report', ...paths.flatMap((path) => ['--report', path]), input, '--force']);
  expect((await report(page, input)).exitCode).toBe(2);
  expect((await report(page, page)).stderr).toContain('is given twice');
  expect(existsSync(page)).toBe(false);
  expect((await report(page, csv)).exitCode).toBe(0);
  expect(readFileSync(page, 'utf8')).toMatch(/^<!doctype html>/);
  expect(readFileSync(csv, 'utf8')).toMatch(/^[^<\n]+,/);
});
