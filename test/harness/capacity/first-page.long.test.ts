/** What a manager and an engineer read first: the cluster, the recommendation, the cost and the disks. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { findDiskModel } from '../../../src/common/disk-models/index.ts';
import { render } from '../../../src/harness/index.ts';
import type { Plan } from '../../../src/harness/results/plan.ts';
import { formatMonth } from '../../../src/harness/format/figures.ts';
import { runCli } from '../../support/cli.ts';
import { fileSaver, planned } from './planned.ts';

const save = fileSaver();
const REPORTS = join(import.meta.dirname, 'cases/apiserver-many-reports.txt');
const words = (text: string): string => text.replaceAll(/\s+/g, ' ');
const summaryOf = (plan: Plan): Promise<string> => render(plan, 'text', { summary: true });
const pageText = async (plan: Plan): Promise<string> => words((await render(plan, 'html')).replaceAll(/<[^>]*>/g, ''));

describe('the plan summary and its options', () => {
  it('shows the cluster name, current and future node counts, and a cost that includes instances', async () => {
    const plan = await planned('--nodes=400', '--provider=aws', '--label=prod-eu');
    expect(words(await summaryOf(plan))).toMatch(
      /order 3 × m7i.2xlarge .* \$888 per month.* prod-eu: 400 nodes growing to 643 at 2% per month, 3 members.* m7i.large is enough \(\$226\)/,
    );
    expect(await pageText(plan)).toMatch(/Capacity plan · prod-eu.* 400 nodes.*\$888 per month/);
  });

  it('escapes a label in HTML and quotes it in commands', async () => {
    const plan = await planned('--nodes=3', '--disk=gp3', '--label', '<i>a;b</i>', '--label=team=ci');
    expect(plan.labels).toEqual({ cluster: '<i>a;b</i>', team: 'ci' });
    expect(await render(plan, 'html')).not.toContain('<i>');
    expect(await summaryOf(plan)).toContain("--label '<i>a;b</i>'");
  });

  it('compounds a yearly growth rate, and shows it as given', async () => {
    const plan = await planned('--nodes=100', '--disk=gp3', '--growth=30%/year');
    expect((1 + plan.growthPerMonth) ** 12).toBeCloseTo(1.3);
    expect(await summaryOf(plan)).toContain('100 nodes growing to 169 at 30% per year');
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
      save('p.yaml', 'disks: { gp3: { perGiB: 1 } }'),
    );
    expect(plan.order.machine!.instance!.pricePerMonth).toBeNull();
    expect(words(await summaryOf(plan))).toContain('The volumes cost about $60 per month');
  });

  it('includes an instance for every member on Google Cloud', async () => {
    const { order } = await planned('--nodes=3', '--provider=gcp', '--members=5');
    expect(order.machine!.instance).toMatchObject({
      type: 'n2-standard-2',
      pricePerMonth: expect.closeTo(5 * 730 * 0.097118) as number,
    });
  });
});

it('shows the current quota in the growth chart, and the month by which it must be raised', async () => {
  const plan = await planned('--nodes=400', '--disk=gp3', '--quota=512MiB');
  const month = formatMonth(plan.outlook.forecast!.alert.value!);
  expect(words(await summaryOf(plan))).toMatch(
    new RegExp(`need a larger quota by ${month}.* By ${month}: raise the quota to 8 GiB`),
  );
  expect(await pageText(plan)).toMatch(new RegExp(`512 MiB quota.*${month}: take the steps`));
});

describe('the disks in a plan', () => {
  it('lists each disk in one row, with its verdict and reason', async () => {
    const plan = await planned('--nodes=300', '--disk=nvme,ssd,gp3,io2,azure-p4,hdd,gp3:4GiB');
    const rows = (await summaryOf(plan)).match(/^ {2}[✓?✗] \S+ +[\d.]+ [mµ]s .*$/gm)!.map((row) => words(row).trim());
    expect(rows).toEqual([
      expect.stringMatching(/^✓ gp3 5 ms .* at 3,000 IOPS \$2\.40$/),
      expect.stringMatching(/^✓ io2 5 ms .* at 3,000 IOPS \$[\d.]+$/),
      '? nvme 635 µs depends on the drive; probe it unknown',
      '? ssd 921 µs depends on the drive; probe it unknown',
      expect.stringMatching(/^✗ hdd .* too slow unknown$/),
      expect.stringMatching(/^✗ gp3:4GiB .* too small /),
      expect.stringMatching(/^✗ azure-p4 .* too slow unknown$/),
    ]);
    expect(await render(plan, 'markdown')).toMatch(/IOPS with a burst allowance .* without one/);
  });

  it('shows the IOPS that one disk type needs if that is more than the plan recommends overall', async () => {
    const plan = await planned('--nodes=23', '--disk=io1:120GiB:2000iops,gp3');
    expect(plan.order.iops).toBeLessThan(2000);
    expect(await render(plan, 'text')).toMatch(/io1:120GiB:2000iops: 2,000 IOPS [^.]*3,000\s+IOPS/);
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

  it.each(['instance-nvme', 'hyperdisk-balanced'])('suggests no incompatible instance type for %s', async (disk) => {
    const { order } = await planned('--nodes=200', `--disk=${disk}`);
    expect([order.machine!.types, order.machine!.instance]).toEqual([[], undefined]);
  });
});

describe('a plan for a database that is mostly one custom resource', () => {
  const flags = ['--disk=gp3', '--months=0'];

  it('is inconclusive if the object size is assumed, and keeps every warning in the summary', async () => {
    const plan = await planned('--apiserver', REPORTS, ...flags);
    expect([plan.verdict, plan.reason]).toEqual(['inconclusive', 'measure-first']);
    const many = { ...plan, warnings: Array.from({ length: 20 }, (_, i) => `Warning ${i}.`) };
    expect(words(await summaryOf(many))).toMatch(
      /is admissionreports.kyverno.io, at an assumed .*--database-size.*--snapshot.* Warning 19/,
    );
  });

  it('passes with a caveat if ten times the assumed object size would still fit', async () => {
    const counts = ['nodes"} 10', 'pods"} 100', 'reports.kyverno.io"} 50000'];
    const file = save('few.txt', counts.map((count) => `apiserver_storage_objects{resource="${count}\n`).join(''));
    const { verdict, answer } = await planned('--apiserver', file, ...flags);
    const { text } = answer!.assumptions.find(({ id }) => id === 'object-size')!;
    expect([verdict, text]).toEqual(['pass', expect.stringContaining('reports.kyverno.io')]);
  });

  it.each(['--database-size=3GB', '--object=admissionreports.kyverno.io=1550000:2kB'])(
    'no longer assumes an object size when given %s',
    async (flag) => {
      const { order } = await planned('--apiserver', REPORTS, ...flags, flag);
      expect([order.assumedSize, order.restsOnSizes]).toEqual([undefined, undefined]);
    },
  );
});

it('states the network bandwidth assumed for the catch-up time of a new member', async () => {
  const plan = await planned('--nodes=5', '--database-size=700MB', '--peer-rtt-ms=30', '--disk=nvme', '--months=0');
  expect(await render(plan, 'markdown')).toMatch(/New member catch-up .* assumes 3\sGbit\/s/s);
});
