/** A plan's labels, growth, prices and disks. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { findDiskModel } from '../../../../src/common/disk-models/index.ts';
import { runCli } from '../../../support/cli.ts';
import { fileSaver, planned } from './planned.ts';

const save = fileSaver();
const REPORTS = join(import.meta.dirname, 'cases/apiserver-many-reports.txt');

describe('the options of a plan', () => {
  it('stores the labels', async () => {
    const plan = await planned('--nodes=3', '--disk=gp3', '--label', '<i>a;b</i>', '--label=team=ci');
    expect(plan.labels).toEqual({ cluster: '<i>a;b</i>', team: 'ci' });
  });

  it('compounds a yearly growth rate', async () => {
    const plan = await planned('--nodes=100', '--disk=gp3', '--growth=30%/year');
    expect((1 + plan.growthPerMonth) ** 12).toBeCloseTo(1.3);
  });

  it.each(['30%/week', '30/year', '-5%/year', '1%/year/year'])('rejects the invalid growth rate %s', async (growth) => {
    expect((await runCli(['plan', '--nodes=3', `--growth=${growth}`])).exitCode).toBe(2);
  });

  it('says how to get a PDF', async () => {
    const { stderr } = await runCli(['plan', '--nodes=3', '--disk=gp3', '--force', '--report', save('plan.pdf', '')]);
    expect(stderr).toMatch(/plan.pdf will contain HTML. For a PDF, .* print it/);
  });
});

describe('the cost', () => {
  it('shows only the storage cost if instance prices are unknown', async () => {
    const plan = await planned(
      '--nodes=3',
      '--provider=aws',
      '--prices',
      save('p.yaml', 'currency: EUR\ndisks: { gp3: { perGiB: 1, perIops: 0, perMiBPerS: 0 } }'),
    );
    expect(plan.order.machine!.instance!.pricePerMonth).toBeNull();
  });

  it('includes an instance for every member on Google Cloud', async () => {
    const { order } = await planned('--nodes=3', '--provider=gcp', '--members=5');
    expect(order.machine!.instance).toMatchObject({
      type: 'n4-standard-2',
      pricePerMonth: expect.closeTo(5 * 730 * 0.0907) as number,
    });
  });
});

describe('the disks in a plan', () => {
  it('judges each disk', async () => {
    const plan = await planned('--nodes=300', '--disk=nvme,ssd,gp3,io2,azure-p4,hdd,gp3:4GiB');
    const verdicts = plan.disks.map(({ verdict }) => verdict);
    expect(verdicts).toEqual(['inconclusive', 'inconclusive', 'pass', 'pass', 'fail', 'fail', 'fail']);
  });

  it('shows the IOPS that one disk type needs if that is more than the plan recommends overall', async () => {
    const plan = await planned('--nodes=23', '--disk=io1:120GiB:2000iops,gp3');
    expect(plan.order.iops).toBeLessThan(2000);
  });

  it('provisions enough IOPS to meet the fsync limit, even for a light workload', async () => {
    const load = ['--object=keys=200:1kB:1/s', '--auto-compaction-retention=1h'];
    const { disks } = await planned(...load, '--disk=io2,io1,io2:200iops');
    expect(Object.fromEntries(disks.map(({ name, verdict, syncP99Ms }) => [name, [verdict, syncP99Ms < 10]]))).toEqual({
      io2: ['pass', true],
      io1: ['inconclusive', true],
      'io2:200iops': ['inconclusive', false],
    });
  });

  it.each([
    'ceph-rbd:10GiB',
    'nvme:10GiB',
    'azure-p6:10GiB',
    'gp3-busy:10GiB',
    'hyperdisk-balanced:10GiB:3000iops:140MiB/s',
  ])('%s is too small for an 8 GiB quota', async (disk) => {
    const { verdict, order } = await planned('--nodes=20', `--disk=${disk}`, '--quota=8GiB');
    expect([verdict, order.present!.lacks[0]]).toMatchObject(['fail', { resource: 'sizeBytes', has: 10 * 2 ** 30 }]);
  });

  it('accepts an IOPS value in a disk name, except for fixed-tier disks', () => {
    expect(findDiskModel('hyperdisk-balanced:100GiB:6000iops').limits.map(({ baselinePerS }) => baselinePerS)).toEqual([
      6000,
      140 * 2 ** 20,
    ]);
    for (const name of ['azure-p6:5000iops', 'azure-p6:large', 'nfs:0iops'])
      expect(() => findDiskModel(name)).toThrow('unknown disk model');
  });

  it('suggests no incompatible instance type for instance-nvme', async () => {
    const { order } = await planned('--nodes=200', '--disk=instance-nvme');
    expect([order.machine!.types, order.machine!.instance]).toEqual([[], undefined]);
  });
});

describe('a plan for a database that is mostly one custom resource', () => {
  const flags = ['--disk=gp3', '--months=0', '--quota=8GiB'];

  it('is inconclusive if the object size is assumed', async () => {
    const plan = await planned('--apiserver', REPORTS, ...flags);
    expect([plan.verdict, plan.reason]).toEqual(['inconclusive', 'measure-first']);
  });

  it.each(['--database-size=3GB', '--object=admissionreports.kyverno.io=1550000:2kB'])(
    'no longer assumes an object size when given %s',
    async (flag) => {
      const { order } = await planned('--apiserver', REPORTS, ...flags, flag);
      expect([order.assumedSize, order.restsOnSizes]).toEqual([undefined, undefined]);
    },
  );
});
