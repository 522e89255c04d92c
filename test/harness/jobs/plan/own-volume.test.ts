/** A plan for the volume that the user has. */
import { expect, it } from 'vitest';
import { findDiskModel } from '../../../../src/common/disk-models/index.ts';
import { planned } from './planned.ts';

const OWN = '--disk=gp3:3000iops:500MiB/s:100GiB';
const GROWING = ['--nodes=1000', '--churn=10/s', '--growth=5%', '--quota=16GiB'];
const RAISED = await planned(...GROWING, OWN);

it('reports a sufficient volume with the last month of the planning period', async () => {
  const { order, disks } = await planned('--nodes=400', '--disk=gp3');
  expect([order.disk, disks.length, disks[0]!.iops, disks[0]!.mibPerS]).toEqual(['gp3', 1, 3000, 125]);
});

it('says when and how much to raise IOPS, and keeps the size and throughput of the volume', () => {
  const { answer, verdict, reason, order, disks } = RAISED;
  expect(reason).toBe('raise-disk');
  expect(answer.actions.filter(({ kind }) => kind === 'purchase')).toMatchObject([
    {
      day: answer.rows.find(({ resource }) => resource === 'iops')!.day,
      text: `Increase each volume to ${order.iops.toLocaleString('en')} IOPS.`,
    },
  ]);
  expect([verdict, answer.rows.find(({ resource }) => resource === 'iops')!.today! <= 3000]).toEqual([
    'inconclusive',
    true,
  ]);
  expect(disks[1]).toMatchObject({ name: order.disk, verdict: 'pass', sizeGiB: 100, iops: order.iops, mibPerS: 500 });
  expect(findDiskModel(order.disk!).limits[0]!.baselinePerS).toBe(order.iops);
});

it('names the month in which the volume stops being sufficient', async () => {
  const months = RAISED.byMonth.findIndex(
    ({ month }) => month === RAISED.answer.actions.find(({ kind }) => kind === 'purchase')!.day.slice(0, 7),
  );
  const verdictAfter = async (more: number) => (await planned(...GROWING, OWN, `--months=${months + more}`)).verdict;
  expect([await verdictAfter(-1), await verdictAfter(1)]).toEqual(['pass', 'inconclusive']);
});

it('notes that a disk has no published burst allowance, and uses the provider’s throughput unit', async () => {
  const plan = await planned('--nodes=300', '--disk=azure-premium-v2');
  expect(plan.order.sustained!.iops).toBe(plan.order.iops);
});

it('recommends more IOPS with --strict-commits', async () => {
  const { order } = await planned(...GROWING, OWN, '--strict-commits');
  expect(order.iops).toBeGreaterThan(2 * RAISED.order.iops);
});

it('names another disk if the current disk cannot be upgraded', async () => {
  const { answer } = await planned('--nodes=3000', '--disk=azure-p20', '--quota=8GiB');
  const iops = answer.rows.find(({ resource }) => resource === 'iops')!;
  // Its burst credits carry today's load, so the row shows no need that its baseline would miss.
  expect(iops).toMatchObject({ state: 'tight', has: 2300, today: null, atHorizon: 2800 });
  expect(answer.actions).toMatchObject([
    { id: 'measure-database' },
    { id: 'probe' },
    {
      id: 'upgrade-volume',
      day: iops.day,
      text: expect.stringMatching(/512\sGiB of azure-premium-v2 with 3,000\sIOPS/),
    },
  ]);
});

it.each(['--nodes=30', '--object=locks=200:500B:200/s --auto-compaction-retention=5m'])(
  'fails a volume that is 1 IOPS below the minimum for %s',
  async (flag) => {
    const planWith = (iops: number) => planned(...flag.split(' '), `--disk=ceph-rbd:50GiB:${iops}iops`);
    const { minimum } = (await planWith(1000)).order;
    expect(await planWith(minimum!.iops - 1)).toMatchObject({
      verdict: 'fail',
      order: { minimum },
      disks: [{ reason: 'below-minimum' }],
    });
    expect(await planWith(minimum!.iops)).toMatchObject({
      verdict: 'inconclusive',
      order: { minimum },
      disks: [{ reason: 'below-recommended' }],
    });
  },
);
