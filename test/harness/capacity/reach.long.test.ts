/** A plan claims no more than was shown: what it leaves out, how far it reaches, and what rests on an assumption. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { render } from '../../../src/harness/index.ts';
import { runCli } from '../../support/cli.ts';
import { planned } from './planned.ts';

const GIB = 2 ** 30;
const plan = (flags: string): ReturnType<typeof planned> => planned(...flags.split(' '));

/** In one line. */
async function shortAnswer(flags: string): Promise<string> {
  const { stdout } = await runCli(['plan', ...flags.split(' ')]);
  expect(stdout.trimEnd().split('\n').length, stdout).toBeLessThanOrEqual(40);
  return stdout.replaceAll(/\s+/g, ' ');
}

describe('the objects and writes that a plan includes or leaves out', () => {
  it.each([
    ['--set=jobs=280 --set=job-duration=15m', 'The cluster runs nothing else', /--set system=tekton/],
    ['--nodes=36 --pods=3000', 'No custom resources', /No custom resources.*--snapshot/],
    ['--profile=event-flood --event-ttl=10m', 'The cluster runs nothing else', /The cluster runs nothing else.*--/],
  ])('notes the omission in the summary for %s, and its remedy in the details', async (flags, summary, details) => {
    const result = await plan(`${flags} --disk=gp3`);
    expect((await render(result, 'text', { summary: true })).replaceAll(/\s+/g, ' ')).toContain(summary);
    expect(await render(result, 'markdown')).toMatch(details);
  });

  it.each([
    ['workflows=600:250kB', true],
    ['workflows=600:250kB:0/s', false],
    ['workflows=600:250kB:1/s', false],
    ['pods=600:20kB', false],
  ])('warns only if a custom resource has no write rate: --object=%s (warning: %s)', async (object, isWarned) => {
    expect((await shortAnswer(`--nodes=25 --object=${object} --disk=gp3`)).includes('The plan assumes no writes')).toBe(
      isWarned,
    );
  });

  it('does not scale database space that objects do not account for with --what-if', async () => {
    const { databaseBytes, target, warnings } = await plan(
      '--nodes=8 --database-size=3GB --what-if=nodes=120 --disk=gp3',
    );
    const [small, large] = await Promise.all([8, 120].map((nodes) => plan(`--nodes=${nodes} --disk=gp3`)));
    const addedBytes = large!.databaseBytes.value - small!.databaseBytes.value;
    expect((target!.databaseBytes.value - databaseBytes.value) / addedBytes).toBeCloseTo(1);
    expect(warnings.join()).toMatch(/is unexplained/);
  });

  it('counts no deletes or history for a create-only workload', async () => {
    const { writesPerS, historyBytes } = await planned(
      '--profile',
      join(import.meta.dirname, 'cases/only-creates.yaml'),
      '--disk=gp3',
    );
    expect([writesPerS.value, Math.round(historyBytes.value)]).toEqual([2000, 0]);
  });
});

it.each([
  ['--nodes=5000 --months=0', undefined],
  ['--nodes=5001 --pods=1000 --months=0', 'nodes'],
  ['--nodes=20000', 'nodes'],
  ['--nodes=4000', 'nodes'],
  ['--nodes=100 --what-if=nodes=6000,pods=6000', 'nodes'],
  ['--nodes=1500 --pods=150001 --months=0', 'pods'],
  ['--nodes=10 --database-size=6GiB --months=0', undefined],
  ['--nodes=10 --database-size=7GiB --months=0', 'databaseBytes'],
  ['--object=nodes=6000:1kB:1/s', undefined],
])(
  'passes the plan for %s only if the cluster is within the supported scale (limit exceeded: %s)',
  async (flags, figure) => {
    const { verdict, beyond, ...all } = await plan(`${flags} --provider=aws`);
    const passes = [verdict, ...(all.target ?? all).disks.map((disk) => disk.verdict)].includes('pass');
    expect([beyond?.figure, passes]).toEqual([figure, figure === undefined]);
  },
);

it.each([
  ['--nodes=1000 --months=0', undefined],
  ['--nodes=1001 --months=0', '1,000 nodes'],
  ['--nodes=700', '1,000 nodes'],
  ['--nodes=10 --database-size=4GiB --months=0', 'a database'],
  ['--object=keys=10:1kB:2000/s --compaction-interval=1m', 'writes/s'],
])('for %s, says in the summary whether estimates are extrapolated (limit: %s)', async (flags, limit) => {
  const text = await shortAnswer(`${flags} --disk=gp3`);
  if (limit === undefined) expect(text).not.toContain('extrapolated');
  else expect(text).toMatch(new RegExp(`Estimates above .*${limit}.* are extrapolated`));
});

describe('assumptions in a plan', () => {
  it.each(['--nodes=30', '--nodes=50'])('asks for a disk probe if burst credits are assumed: %s', async (nodes) => {
    const { text, verdict, reason } = await plan(`${nodes} --disk=gp2:1000GiB`);
    expect([text, verdict, reason]).toEqual([
      expect.stringMatching(/the disk needs a probe/),
      'inconclusive',
      'probe-first',
    ]);
  });

  it('asks for a disk probe before passing a volume that etcd shares with other processes', async () => {
    expect((await plan('--nodes=50 --disk=gp3-busy')).text).toMatch(/the disk needs a probe/);
  });

  it.each(['azure-p30', 'azure-p30,hdd'])('shows that the assumed latency of %s is too high', async (disks) => {
    expect(await shortAnswer(`--nodes=200 --disk=${disks}`)).toContain('? fsync p99 11.8 ms (assumed) under 10 ms');
  });

  it('also gives the lower memory requirement of etcd 3.6 if etcd 3.5 is assumed', async () => {
    const flags = '--nodes=80 --disk=gp3';
    const [unknown, newer] = [await plan(flags), await plan(`${flags} --etcd-version=3.6`)];
    expect([unknown.machineMemoryBytes, unknown.order.newerMemoryBytes]).toEqual([4 * GIB, newer.machineMemoryBytes]);
    expect(newer.order.newerMemoryBytes).toBeUndefined();
    expect(await render(unknown, 'text')).toMatch(/With\s+a\s+later\s+version,\s+a\s+host\s+for\s+etcd\s+alone/);
  });
});

it('says that more IOPS do not reduce fsync latency if IOPS are not the bottleneck', async () => {
  const details = async (flags: string) => render(await plan(flags), 'markdown');
  const [idle, busy] = [await details('--nodes=200 --pods=3000 --disk=gp3'), await details('--nodes=1500 --disk=gp3')];
  expect([idle, busy].map((text) => text.includes('does not reduce fsync latency'))).toEqual([true, false]);
  expect(/IOPS vs. cost[^]*?Modeled for/.exec(busy)![0]).not.toMatch(/ [12]\sms/);
});
