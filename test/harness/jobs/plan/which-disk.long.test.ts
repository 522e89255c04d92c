/** A plan for several named disks. */
import { describe, expect, it } from 'vitest';
import { planned } from './planned.ts';

const FOUR_DISKS = '--jobs=200 --disk=nvme,ssd,gp3,io2';

const plan = (line: string) => planned(...line.split(' '));
const comparison = async (line: string) => (await plan(line)).diskComparison;

describe('the stored comparison', () => {
  it.each(['--nodes=400', '--nodes=400 --provider=aws', '--nodes=400 --disk=gp3'])('is absent for %s', async (line) => {
    expect(await comparison(line)).toBeUndefined();
  });

  it('keeps the typed names, and leaves the released fields as they are', async () => {
    const { diskComparison, disks } = await plan(FOUR_DISKS);
    expect(diskComparison.disks.map(({ label }) => label)).toEqual(['nvme', 'ssd', 'gp3', 'io2']);
    expect(disks.map(({ name }) => name)).toEqual(['nvme-plp', 'sata-ssd', 'gp3', 'io2']);
    expect(disks[3].iops).toBeLessThan(3000);
  });

  it('compares provisioned volumes at equal IOPS, with the price of those IOPS', async () => {
    const [gp3, io2, fixed] = (await comparison('--jobs=200 --disk=gp3,io2,io2:2800iops')).disks;
    expect([gp3.iops, io2.iops, fixed.iops]).toEqual([3000, 3000, 2800]);
    expect(io2.sustains).toEqual(gp3.sustains);
    expect(io2.pricePerMonth).toBe((await plan('--jobs=200 --quota=8GiB --disk=io2:3000iops')).disks[0].pricePerMonth);
  });

  it('gives no capacity for a drive class, a shared volume or an unlisted model', async () => {
    const { disks } = await comparison('--jobs=200 --disk=nvme,gp3:root,ceph-rbd');
    expect(disks.map(({ sustains }) => sustains)).toEqual([undefined, undefined, undefined]);
  });

  it('gives a range if the burst allowance is unknown', async () => {
    const [{ sustains }] = (await comparison('--jobs=200 --disk=io1,gp3')).disks;
    expect(sustains.high).toBeGreaterThan(sustains.low);
  });

  it('has limits that hold when they are planned', async () => {
    const volume = 'io2:2600iops:1000GiB';
    const [{ sustains, failure }] = (await comparison(`--jobs=200 --disk=${volume},nvme`)).disks;
    const diskAt = async (jobs: number) =>
      (await plan(`--jobs=200 --what-if=jobs=${Math.round(jobs)} --growth=0% --disk=${volume},nvme`)).target.disks[0];
    expect((await diskAt(sustains.low)).verdict).toBe('pass');
    expect((await diskAt(1.05 * sustains.low)).meetsOrder).toBe(false);
    expect((await diskAt(failure.aboveLoad)).verdict).not.toBe('fail');
    expect((await diskAt(1.05 * failure.aboveLoad)).verdict).toBe('fail');
  });

  it.each([FOUR_DISKS, '--nodes=400 --disk=gp2,io1,hdd,io2:1000iops', '--profile=event-flood --disk=gp3,azure-p20'])(
    'ends no line after it has crossed the limit (%s)',
    async (line) => {
      const { loads, disks } = await comparison(line);
      for (const { label, failure, syncP99MsByLoad } of disks) {
        const passing = syncP99MsByLoad.filter((_, i) => loads[i] <= (failure?.aboveLoad ?? Infinity));
        if (label !== 'azure-p20') expect(Math.max(...passing), label).toBeLessThan(10);
      }
    },
  );

  it('is for the size after --what-if', async () => {
    expect(await comparison(`${FOUR_DISKS} --what-if=jobs=400`)).toMatchObject({ unit: 'jobs', load: 400 });
  });
});
