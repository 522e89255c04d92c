/** Data that no source has seen may be objects, whose full list takes memory. */
import { expect, it } from 'vitest';
import { planned } from './planned.ts';

const GIB = 2 ** 30;
const plan = (command: string) => planned(...command.split(' '));
const memory = ({ answer }) => answer.rows.find(({ resource }) => resource === 'memoryBytes');
const steps = ({ answer }) => answer.actions.map(({ id }) => id);

const SIZE = '--nodes 100 --database-size 1GiB --quota 8GiB --cpus 4 --growth 0';

it('is unknown on a host that fits only without that list, and buys nothing', async () => {
  const result = await plan(`${SIZE} --memory 12GiB`);
  const { state, today, worstCase } = memory(result);
  expect([result.verdict, result.host.verdict, state]).toEqual(['inconclusive', 'inconclusive', 'unknown']);
  expect(steps(result)).toEqual(['measure-contents']);
  expect(worstCase.today - today).toBeCloseTo(result.answer.unseenMemoryBytes, -9);
});

it('fits on a host with the upper end of the range', async () => {
  const { worstCase } = memory(await plan(`${SIZE} --memory 12GiB --etcd-version 3.6`));
  const withMemory = (bytes: number) => plan(`${SIZE} --memory ${bytes / GIB}GiB --etcd-version 3.6`);
  expect(memory(await withMemory(worstCase.atHorizon - GIB / 2)).state).toBe('unknown');
  const result = await withMemory(worstCase.atHorizon);
  expect([result.verdict, steps(result)]).toEqual(['pass', []]);
});

it('is unknown if only a lower snapshot count leaves room for that list', async () => {
  const load =
    '--object keys=1000:50kB:5/s --auto-compaction-retention 5m --database-size 1GiB --quota 8GiB --growth 0';
  const withMemory = (gib: number) => plan(`${load} --etcd-version 3.5 --cpus 8 --memory ${gib}GiB`);
  const untuned = await withMemory(16);
  expect([memory(untuned).state, steps(untuned)]).toEqual(['short', ['snapshot-count']]);
  const result = await withMemory(memory(untuned).today / GIB);
  expect([memory(result).state, steps(result)]).toEqual(['unknown', ['measure-contents']]);
});

it('asks for the backup before a move to hosts that may be too small as well', async () => {
  const result = await plan(`${SIZE} --memory 4GiB --etcd-version 3.6`);
  expect(steps(result)).toEqual(['measure-contents', 'larger-host']);
  expect(result.host.next.memoryBytes).toBe(8 * GIB);
});

it.each([
  ['comes later', '--nodes 480 --growth 2%', ['measure-contents', 'larger-host']],
  ['is due now', '--nodes 700 --growth 0', ['larger-host']],
])('is settled by a move to large enough hosts only if that %s', async (_, load, expected) => {
  const result = await plan(`${load} --database-size 1GiB --quota 8GiB --instance m6i.xlarge --etcd-version 3.6`);
  expect([memory(result).state, steps(result)]).toEqual(['tight', expected]);
});

it.each(['--nodes 100', '--nodes 100 --database-size 1GiB --database-in-use 50MiB --quota 8GiB'])(
  'fits %s, which has little such data',
  async (options) => {
    const result = await plan(`${options} --cpus 4 --memory 12GiB`);
    expect(memory(result).state).toBe('fits');
    expect(result.answer.unseenMemoryBytes ?? 0).toBeLessThanOrEqual(GIB);
  },
);

// Each of three members of etcd 3.5.35 used about 2.6 GiB, because one object of 100 kB was rewritten every second.
it.each([
  ['3.5', '3GiB', 'unknown'],
  ['3.5', '6GiB', 'unknown'],
  ['3.5', '8GiB', 'fits'],
  ['3.6', '3GiB', 'fits'],
])('allows for a Raft log of unseen writes on etcd %s with %s', async (version, size, state) => {
  const options = '--nodes 50 --database-size 125267968 --growth 0 --dedicated-host --cpus 4';
  expect(memory(await plan(`${options} --etcd-version ${version} --memory ${size}`)).state).toBe(state);
});

it('trusts writes that the user gives', async () => {
  const load = '--object a=100:10kB:1/s --database-size 60MB --auto-compaction-retention 5m --growth 0';
  const result = await plan(`${load} --etcd-version 3.5 --quota 2GiB --cpus 4 --memory 8GiB`);
  expect([memory(result).state, steps(result)]).toEqual(['fits', []]);
});
