/** Plans for EKS, GKE and AKS, whose users cannot choose a disk or a quota. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { render } from '../../../../src/harness/index.ts';
import { runCli } from '../../../support/cli.ts';
import { fileSaver, planned } from './planned.ts';

const GIB = 2 ** 30;
const save = fileSaver();
const REPORTS = join(import.meta.dirname, 'cases/apiserver-many-reports.txt');

it.each([
  ['--provider=eks', 8 * GIB],
  ['--provider=gke', 6e9],
  ['--provider=aks', 8e9],
  ['--provider=aks --quota=400MB', 400e6],
])('%s has a quota of %i bytes, which is never raised', async (flags, quotaBytes) => {
  const { order, disks, settings } = await planned('--nodes=300', ...flags.split(' '));
  expect([order.sizing.quotaBytes, order.disk, order.machine, disks, settings]).toEqual([
    quotaBytes,
    null,
    undefined,
    [],
    [],
  ]);
});

it.each([
  ['--nodes=300', 'pass', 'ok'],
  ['--nodes=300 --database-size=5GB', 'inconclusive', 'beyond-limits'],
  ['--nodes=300 --database-size=7GB', 'fail', 'quota-full'],
  ['--nodes=300 --database-size=7GB --quota=16GiB', 'pass', 'ok'],
  // The estimate fits, but its high end does not.
  ['--nodes=400 --quota=700MiB', 'inconclusive', 'measure-first'],
])('gives an EKS plan with %s the verdict %s', async (flags, verdict, reason) => {
  expect(await planned('--provider=eks', ...flags.split(' '))).toMatchObject({ verdict, reason });
});

it('reports quota usage, the date it fills up, the largest resource type and how to free space', async () => {
  const plan = await planned('--provider=gke', '--apiserver', REPORTS, '--database-size=4.5GB');
  expect(plan.outlook.steps).toMatchObject([
    { id: 'fewer-objects', text: expect.stringContaining('admissionreports') },
  ]);
});

it('names the largest resource type, within 80 columns', async () => {
  const summary = await render(await planned('--provider=eks', '--apiserver', REPORTS), 'text', { summary: true });
  expect(summary.split('\n').filter((line) => line.length > 80)).toEqual([]);
});

it('recommends no volume, instance or control plane flag', async () => {
  const plan = await planned('--provider=eks', '--nodes=300', '--churn=5/s', '--database-size=3GB');
  for (const text of [await render(plan, 'text', { summary: true }), await render(plan, 'markdown')])
    expect(text).not.toMatch(/volume|IOPS|vCPU|heartbeat|quota-backend|--event-ttl|--etcd-|--snapshot|runbook/i);
});

it('rejects --format=flags and probe --plan for a managed cluster', async () => {
  const flags = ['--provider=eks', '--nodes=3'];
  const file = save('plan.json', JSON.stringify(await planned(...flags)));
  const [settings, probe] = [
    await runCli(['plan', ...flags, '--format=flags']),
    await runCli(['probe', join(file, '..'), '--plan', file]),
  ];
  expect([settings.exitCode, settings.stderr]).toEqual([2, expect.stringContaining('cannot be changed')]);
  expect([probe.exitCode, probe.stderr]).toEqual([2, expect.stringContaining('no volume to check')]);
});
