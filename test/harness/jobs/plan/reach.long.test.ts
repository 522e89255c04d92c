/** A plan claims no more than was shown: what it leaves out, how far it reaches, and what rests on an assumption. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { planned } from './planned.ts';

const plan = (flags: string): ReturnType<typeof planned> => planned(...flags.split(' '));

describe('the objects and writes that a plan includes or leaves out', () => {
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

describe('assumptions in a plan', () => {
  it.each(['gp3-busy', 'azure-p30'])('asks for a probe before passing %s', async (disk) => {
    expect((await plan(`--nodes=50 --disk=${disk}`)).reason).toBe('probe-first');
  });

  it.each(['--nodes=30', '--nodes=50'])('asks for a disk probe if burst credits are assumed: %s', async (nodes) => {
    const { verdict, reason } = await plan(`${nodes} --disk=gp2:1000GiB`);
    expect([verdict, reason]).toEqual(['inconclusive', 'probe-first']);
  });
});
