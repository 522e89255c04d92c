/** Plans on two vCPUs for workloads that mostly read, watch or renew leases. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { planned } from './planned.ts';

const HOST = ['--cpus', '2', '--memory', '8GiB', '--disk', 'gp3', '--auto-compaction-retention', '1h'];

async function planCpus(profile: string, ...args: string[]) {
  const { verdict, answer } = await planned('--profile', join(import.meta.dirname, 'cases', profile), ...HOST, ...args);
  return { verdict, state: answer.rows.find(({ resource }) => resource === 'cpus')!.state };
}

it('passes a light load', async () => {
  expect(await planCpus('lookups.yaml', '--growth', '0')).toEqual({ verdict: 'pass', state: 'fits' });
});

it.each([
  ['50,000 reads', 'lookups.yaml', ['--set', 'reads=50000/s']],
  ['a million watch events', 'lookups.yaml', ['--set', 'watchers=10000']],
])('fails %s per second', async (_, profile, args) => {
  expect(await planCpus(profile, '--growth', '0', ...args)).toEqual({ verdict: 'fail', state: 'short' });
});

it('leaves no margin for 20,000 lease renewals per second', async () => {
  expect(await planCpus('lease-renewals.yaml', '--growth', '0')).toEqual({ verdict: 'inconclusive', state: 'tight' });
});

it('counts the growth of the reads', async () => {
  const reads = ['--set', 'reads=9000/s'];
  expect(await planCpus('lookups.yaml', ...reads, '--growth', '0')).toMatchObject({ state: 'fits' });
  expect(await planCpus('lookups.yaml', ...reads)).not.toMatchObject({ state: 'fits' });
});
