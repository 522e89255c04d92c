/** A plan for several named disks. */
import { describe, expect, it } from 'vitest';
import { render } from '../../../src/harness/report/index.ts';
import { plannedSize } from '../../../src/harness/judge/plan/chosen.ts';
import { runCli } from '../../support/cli.ts';
import { planned } from './planned.ts';

const FOUR_DISKS = '--jobs=200 --disk=nvme,ssd,gp3,io2';

const plan = (line: string) => planned(...line.split(' '));
const comparison = async (line: string) => (await plan(line)).diskComparison;
const summary = async (line: string) => (await runCli(['plan', ...line.split(' ')])).stdout;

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
    expect(io2.pricePerMonth).toBe((await plan('--jobs=200 --disk=io2:3000iops')).disks[0].pricePerMonth);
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

describe('the headline', () => {
  it.each([
    [
      FOUR_DISKS,
      'For 200 CI jobs, gp3 is the cheapest disk that is sufficient (modeled; nvme and ssd would need a probe). Use dedicated 20 GiB volumes, on hosts such as m6in.large,',
    ],
    [
      '--nodes=50 --disk=hdd,io2',
      'For 50 nodes, io2 is the only one of these disks that is sufficient (modeled). Use dedicated 20 GiB volumes at 1,600 IOPS, on control-plane hosts such as m7i.large',
    ],
    ['--nodes=50 --disk=ssd,nvme', 'For 50 nodes, only a probe can tell whether nvme or ssd is sufficient.'],
    ['--nodes=50 --disk=hdd,io2:100iops', 'For 50 nodes, none of these disks is sufficient (modeled).'],
    ['--jobs=200 --disk=hdd,io2:1500iops', 'For 200 CI jobs, none of these disks has the recommended margin'],
    ['--jobs=20 --disk=gp3,io2 --set=job-duration=30s', 'For 20 CI jobs of 30 s, gp3 is the cheapest'],
  ])('answers %s', async (line, start) => {
    expect((await plan(line)).text.slice(0, start.length)).toBe(start);
  });

  it.each([
    ['--jobs=400 --quota=2GiB', /but the cluster is short of quota/],
    ['--nodes=2000 --cpus=2 --memory=4GiB', /is short of memory, .* more memory and vCPUs now, then a larger quota by/],
    ['--jobs=200 --instance=t3.medium', /hosts with more instance IOPS and memory now/],
  ])('names what else does not fit with %s', async (line, finding) => {
    expect((await plan(`${line} --disk=gp3,io2`)).text).toMatch(finding);
  });
});

describe('the report', () => {
  it('has the disks before the rows and the steps', async () => {
    expect(await summary(`${FOUR_DISKS} --quota=2GiB`)).toMatch(
      /✓ gp3 [^]*\? nvme .*depends on the drive; probe it[^]*Per member[^]*To do/,
    );
  });

  it('labels every line of the chart at both widths, and shows one price per disk', async () => {
    const page = await render(await plan(FOUR_DISKS), 'html');
    const [figure] = /<figure[^]*?<\/figure>/.exec(page);
    expect(figure).toContain('Modeled, not measured');
    for (const label of ['nvme (varies by drive)', 'ssd (varies by drive)', 'gp3', 'io2', 'Your load: 200 jobs'])
      expect(figure.split(`>${label}</text>`), label).toHaveLength(3);
    expect(page).not.toContain('2,600 IOPS for this plan');
  });
});

it('says what longer jobs change about the hosts', async () => {
  const text = (await summary(`${FOUR_DISKS} --details`)).replace(/\s+/g, ' ');
  expect(text).toMatch(/With 6 min jobs, 3 × m7i\.large are enough/);
});

it('shows no passing latency for a volume that its IOPS throttle', async () => {
  const details = await summary('--nodes=12 --jobs=100 --disk=gp2:100GiB --details');
  expect(details).toMatch(/✗ gp2:100GiB +300 +\$30.00 +throttled/);
  expect(details).toMatch(/✓ gp3:100GiB\S* +3,000 +\$24.00 +5 ms/);
});

it('shows the measured latency of a probed volume that is below the minimum', async () => {
  const result = await plan('--nodes=12 --jobs=100 --disk=gp2:100GiB');
  for (const disk of plannedSize(result).disks) disk.confidence = 'measured';
  expect(await render(result, 'markdown')).toMatch(/gp2:100GiB *\| *300 *\|[^|]*\| *7\.1\sms/);
});
