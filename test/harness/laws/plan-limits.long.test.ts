/** Laws and known cases of a plan's table of limits. */
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { render } from '../../../src/harness/index.ts';
import { runCli } from '../../support/cli.ts';
import { fileSaver, planned } from '../capacity/planned.ts';

const save = fileSaver();
const GIB = 2 ** 30;
const plan = (flags) => planned(...flags.split(' '));
const row = ({ limits }, name) => limits.find(({ resource }) => resource === name);
const summary = async (result) => (await render(result, 'text', { summary: true })).replaceAll(/\s+/g, ' ');
const random = seededRandom(7);
const between = (low, high) => Math.round(low * (high / low) ** random.float());

describe.each([
  ['jobs', 'gp3:100GiB:3000iops:125MiB/s'],
  ['jobs', `io2:50GiB:${between(1000, 2500)}iops`],
  ['nodes', `io2:50GiB:${between(1900, 2400)}iops`],
  ['nodes', 'gp3:20GiB:8000iops:500MiB/s'],
])('the limits in %s on %s', (unit, disk) => {
  const at = (size, growth = 0, volume = disk) =>
    plan(`--${unit}=${Math.round(size)} --growth=${growth}% --disk=${volume}`);
  const sizes = [between(5, 50), between(150, 400), between(600, 800), 1000];

  it('depend on neither the size asked about nor the growth', async () => {
    const byHardware = {};
    for (const [i, size] of sizes.entries()) {
      const { limits, outlook } = await at(size, i);
      // The hardware holds the database after the steps that shrink it.
      const steps = outlook.byMonth?.at(-1).bytes;
      const factors = limits.map(({ growthFactor }) => growthFactor);
      expect(factors).toEqual(factors.toSorted((a, b) => a - b));
      for (const { resource, cpus, memoryBytes, quotaBytes, ...limit } of limits) {
        const counts = [limit[unit], limit.failsAbove[unit]];
        expect(counts[0]).toBeLessThan(counts[1]);
        const first = (byHardware[[resource, cpus, memoryBytes, quotaBytes, resource !== 'quota' && steps]] ??= counts);
        // A plan scales all requests of a workload with its jobs, also the few that have a fixed rate.
        const tolerance = resource === 'cpu' ? 0.1 : 0;
        for (const [j, count] of counts.entries())
          expect(Math.abs(count - first[j]), resource).toBeLessThanOrEqual(tolerance * count);
      }
    }
  });

  it('agree with the verdicts on either side of them', async () => {
    const limit = row(await at(sizes[0]), 'disk');
    expect((await at(0.98 * limit[unit])).disks[0].meetsOrder).toBe(true);
    expect((await at(1.1 * limit[unit])).verdict).not.toBe('pass');
    expect((await at(1.1 * limit.failsAbove[unit])).verdict).toBe('fail');
  });

  it.each([sizes[0], sizes[2]])('move with the next step from a plan for %i', async (size) => {
    const before = await at(size);
    const { next, ...limit } = row(before, 'disk');
    const after = await at(size, 0, next.volume);
    expect(row(after, 'disk')[unit]).toBeGreaterThan(Math.max(size - 1, limit[unit]));
    const addedPrice = after.disks[0].pricePerMonth - before.disks[0].pricePerMonth;
    if (next.instance) expect(next.addedPricePerMonth).toBeGreaterThan(addedPrice);
    else expect(next.addedPricePerMonth).toBeCloseTo(addedPrice);
  });
});

it.each(['jobs', 'nodes'])('never gives a better disk fewer %s', async (unit) => {
  const iops = Array.from({ length: 12 }, () => between(500, 8000)).sort((a, b) => a - b);
  const { disks } = await plan(`--${unit}=50 --disk=${iops.map((each) => `io2:100GiB:${each}iops`).join()}`);
  const counts = disks.map(({ carries }) => carries[unit]);
  expect(counts).toEqual(counts.toSorted((a, b) => a - b));
  expect(new Set(counts).size).toBeGreaterThan(6);
});

it.each([
  ['memory', 50],
  ['memory', 200],
])('keeps the instance up to its %s limit, and then chooses that of the next step', async (resource, size) => {
  const at = (jobs) => plan(`--jobs=${Math.round(jobs)} --growth=0 --etcd-version=3.6 --disk=gp3`);
  const { jobs, cpus, memoryBytes, next } = row(await at(size), resource);
  const [under, over] = [await at(0.98 * jobs), await at(1.02 * jobs)];
  expect(row(under, resource)).toMatchObject(cpus ? { cpus } : { memoryBytes });
  expect(over.order.machine.instance.type).toBe(next.instance);
  expect(row(over, resource).jobs).toBeGreaterThan(1.5 * jobs);
});

it.each([5, 60, 300])('recommends a host that carries the %i jobs asked about', async (jobs) => {
  const result = await plan(`--jobs=${jobs} --growth=0 --provider=metal`);
  for (const resource of ['memory', 'cpu']) expect(row(result, resource).jobs).toBeGreaterThanOrEqual(jobs);
});

it('dates the current quota as the outlook does, and raises it for free', async () => {
  const result = await plan('--nodes=400 --disk=gp3 --quota=512MiB');
  expect(result.limits[0]).toMatchObject({
    resource: 'quota',
    hardware: 'current',
    day: result.outlook.day,
    next: { id: 'raise-quota', quotaBytes: 8 * GIB, addedPricePerMonth: 0 },
  });
});

it('gives the month in which a growing cluster reaches the limit', async () => {
  const result = await plan('--nodes=1000 --growth=100%/year --months=6 --disk=gp3');
  const { nodes, day, shareByMonth } = row(result, 'disk');
  const years = Math.log2(nodes / 1000);
  expect((Date.parse(day) - Date.parse(result.horizon.from)) / 86_400_000 / 365.25).toBeCloseTo(years, 1);
  expect(shareByMonth.findIndex((share) => share > 1)).toBe(Math.ceil(12 * years));
});

it.each(['hdd', 'sd-card'])('lets %s carry nothing', async (disk) => {
  const result = await plan(`--nodes=150 --jobs=1000 --growth=0 --disk=${disk}`);
  expect([result.limits[0].jobs, result.jobsFit.allowed]).toEqual([0, { jobs: 0, limit: 'volume' }]);
  expect(await summary(result)).toMatch(/^✗ .* Now: (choose another disk|move etcd to)/);
});

it.each(['gp3-busy', 'azure-p30'])('claims no limit for %s, whose latency is in doubt', async (disk) => {
  const result = await plan(`--nodes=5 --disk=${disk}`);
  expect(result.limits[0]).toMatchObject({ nodes: 0, isLowerBound: true, next: { id: 'measure' } });
  expect(await summary(result)).toMatch(/^\? .* needs a probe\./);
});

it('gives a recommended volume the same limit as when the user has it', async () => {
  const ordered = await plan('--nodes=150 --jobs=200 --provider=aws');
  const owned = await plan(`--nodes=150 --jobs=200 --growth=0 --disk=${ordered.order.volume}`);
  expect([row(ordered, 'disk').hardware, row(owned, 'disk').hardware]).toEqual(['recommended', 'current']);
  const counts = ({ limits, carries }) => [...limits.map(({ jobs }) => jobs), carries.nodes.value];
  expect(counts(owned)).toEqual(counts(ordered));
});

it('opens the report with the cost and the limits, and has a chart of the months', async () => {
  const page = await render(await plan('--nodes=150 --jobs=200 --provider=aws'), 'html');
  const header = /<header[^]*<\/header>/
    .exec(page)[0]
    .replaceAll(/<[^>]*>/g, '')
    .replaceAll(/\s+/g, ' ');
  expect(header).toMatch(/gp3.*\$\d+.*Up to \d+ jobs/);
  expect(page).not.toContain('Drive wear');
  expect(page).toContain('id="months-chart');
});

describe('the parts of an order', () => {
  it.each(['--nodes=20 --churn=90/s --disk=pd-ssd:20GB', '--jobs=600 --provider=gcp', '--jobs=600 --provider=azure'])(
    'include an instance that can use the recommended speed: %s',
    async (flags) => {
      const { order } = await plan(`${flags} --growth=0`);
      for (const key of ['iops', 'mibPerS']) expect(order.machine.instance[key]).toBeGreaterThanOrEqual(order[key]);
    },
  );

  it('include the database size that the memory limit of the stated version covers', async () => {
    const { order } = await plan('--nodes=100 --etcd-version=3.5 --disk=gp3');
    expect(order.addMemoryAtBytes).toBeGreaterThan(1.5 * order.newerAddMemoryAtBytes);
    for (const nodes of [600, 760]) {
      const grown = await plan(`--nodes=${nodes} --growth=0 --etcd-version=3.5 --disk=gp3`);
      const isOver = [
        grown.databaseBytes.value > order.addMemoryAtBytes,
        grown.order.memoryLimitBytes > order.memoryLimitBytes,
      ];
      expect(isOver).toEqual([nodes === 760, nodes === 760]);
    }
  });

  it('mark burst figures, after their baseline', async () => {
    const result = await plan(
      `--nodes=3 --disk=gp2:4Gi --prices=${save('gp2.yaml', 'currency: USD\ndisks: { gp2: { perGiB: 0.1 } }')}`,
    );
    expect(await render(result, 'text')).toMatch(/100 +150 \(burst 3,000\)/);
  });

  it.each([
    ['--peer-rtt-ms=30', 'pass'],
    ['--peer-rtt-ms=65', 'inconclusive'],
    ['--peer-rtt-ms=80', 'fail'],
    ['--peer-rtt-ms=300 --members=1', 'pass'],
  ])('include the network: %s gives %s', async (flags, expected) => {
    const { verdict, answer } = await plan(`--nodes=150 --disk=gp3 ${flags}`);
    const text = answer.actions.map((action) => action.text).join();
    const { stderr } = await runCli(`plan --nodes=150 --disk=gp3 --format=flags ${flags}`.split(' '));
    expect([verdict, ...[text, stderr].map((each) => each.includes('peer RTT'))]).toEqual([
      expected,
      expected !== 'pass',
      expected !== 'pass',
    ]);
  });
});

it('keeps a needed volume upgrade beside an inconclusive peer RTT', async () => {
  const { answer } = await plan('--jobs=900 --growth=0 --disk=gp3 --peer-rtt-ms=45');
  expect(answer.actions.map(({ id }) => id)).toEqual(expect.arrayContaining(['upgrade-volume', 'test-network']));
});

it('names the volume that a larger quota needs, on which that quota then passes', async () => {
  const cluster = '--nodes=20 --database-size=300MB --growth=0';
  const small = await plan(`${cluster} --quota=4GiB --disk=gp3:12GiB`);
  const { quotaBytes, sizeBytes } = row(small, 'quota').next;
  expect((await plan(`${cluster} --quota=${quotaBytes} --disk=gp3:12GiB`)).verdict).toBe('fail');
  expect((await plan(`${cluster} --quota=${quotaBytes} --disk=gp3:${sizeBytes / GIB}GiB`)).verdict).toBe('pass');
  const near = await plan('--nodes=20 --database-size=1GiB --growth=0 --quota=4GiB --disk=gp3:12GiB');
  expect(await render(near, 'csv')).toMatch(/resize\s+the\s+volume\s+to\s+\d+\sGiB,\s+then\s+raise/);
});

it('does not call the best of several unsuitable disks the user’s own', async () => {
  expect(await summary(await plan('--jobs=200 --disk=hdd,sd-card'))).not.toContain('You have');
});
