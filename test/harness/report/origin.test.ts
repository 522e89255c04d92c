/** The summary of a page says what was tested, where, when, and with which version and command. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { render } from '../../../src/harness/jobs/reports.ts';
import { formatInstant } from '../../../src/harness/results/run/index.ts';
import { runCli } from '../../support/cli.ts';
import { pageOf, probesOf, runsOf } from '../../support/reports.ts';
import { buildRun } from '../../support/run-builder.ts';
import { measuredResult, releasedResult } from '../../support/stored-results.ts';

const textOf = (markup) =>
  markup
    .replaceAll(/<[^>]*>/g, '')
    .replaceAll('&#39;', "'")
    .replaceAll('&lt;', '<')
    .replaceAll(/\s+/g, ' ');
const originOf = async (result) => textOf(/<div class="origin">[^]*?<\/header>/.exec(await pageOf(result))![0]);
const probe = await measuredResult('probe');
const run = buildRun({ durationS: 2 });

it.each([
  ['probe', () => probe, (result) => [result, result.path, result.volume.filesystem]],
  ['run', () => measuredResult('run'), (result) => [result, result.profile.name, '3 members']],
  ['assessment', () => measuredResult('assessment'), ({ runs }) => [runs[0], runs[0].disk.path, runs[1].profile.name]],
  ['gate', () => measuredResult('gate'), (result) => [result, result.candidate.target]],
  ['diagnosis', () => releasedResult('25d3ced/diagnosis.json'), (result) => [result]],
  ['fleet', () => releasedResult('25d3ced/fleet.json'), (result) => [{ ...result.hosts[0].probe, ...result }]],
  ['comparison of runs', () => runsOf([run, { ...run, id: 'b' }]), () => [run, run.profile.name]],
  [
    'comparison of disks',
    () => ({ kind: 'disk-comparison', verdict: 'pass', disks: [{ model: 'a', run, verdict: 'pass' }] }),
    () => [run, run.profile.name],
  ],
])('has the host, date, version and command of a %s', async (_, load, select) => {
  const result = await load();
  const [{ environment, startedAt, command }, ...subject] = select(result);
  const origin = await originOf(result);
  const { hostName = '', cpu, etcdmark } = environment;
  for (const text of [hostName, cpu, `etcdmark ${etcdmark}`, formatInstant(startedAt), command, ...subject])
    expect(origin).toContain(text);
});

it('has the inputs of a plan, and the figure of each input and need', async () => {
  const argv = 'plan --nodes 250 --instance m6i.xlarge --disk gp3:50GiB --json';
  const plan = JSON.parse((await runCli(argv.split(' '))).stdout);
  const version = (await runCli(['--version'])).stdout.match(/\d\S+/)![0];
  const origin = await originOf(plan);
  for (const text of ['250 nodes', 'Host m6i.xlarge', 'Disk gp3:50GiB', plan.horizon.from, `etcdmark ${version}`, argv])
    expect(origin).toContain(text);
  const page = textOf(await pageOf(plan));
  expect(page).toContain('Given number of nodes (250)');
  const [, need] = /Volume 50 GiB \S+ GiB (\S+ GiB)/.exec(textOf((await pageOf(plan)).replaceAll('</t', ' </t')))!;
  expect(page).toContain(`Disk space ${need}, for a full quota`);
  expect(await originOf({ ...plan, etcdmark: undefined })).not.toContain('Version');
});

it('does not present the importing host as the one that fio tested', async () => {
  const path = join(import.meta.dirname, '../../golden/fio/fio-direct.txt');
  const origin = await originOf(JSON.parse((await runCli(['probe', '--from-fio', path, '--json'])).stdout));
  expect(origin).toContain(`fio output ${path} Imported on`);
});

it('names disks by the labels that differ', async () => {
  const labeled = (path, vendor) => ({
    ...probe,
    path,
    cluster: { nodes: 250 },
    environment: { ...probe.environment, labels: { site: 'x', vendor } },
  });
  const summaryOf = (...probes) => render(probesOf(probes), 'text', { summary: true, width: 200 });
  expect(await summaryOf(labeled('/a', 'A'), labeled('/b', 'B'))).toMatch(/vendor=A \(\/a\)[^]*vendor=B \(\/b\)/);
  expect(await summaryOf(labeled('/a', 'A'), labeled('/b', 'A'))).not.toContain('vendor');
  expect(await originOf(probesOf([labeled('/a', 'A'), labeled('/b', 'A')]))).toMatch(/250 nodes.*site=x, vendor=A/);
});
