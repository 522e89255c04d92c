/** Laws and known cases of the load that a plan's hardware sustains. */
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { runCli } from '../../support/cli.ts';
import { planned } from '../jobs/plan/planned.ts';
const GIB = 2 ** 30;
const plan = (flags) => planned(...flags.split(' '));
const random = seededRandom(7);
const between = (low, high) => Math.round(low * (high / low) ** random.float());

it.each([
  ['jobs', 'gp3:100GiB:3000iops:125MiB/s'],
  ['jobs', `io2:50GiB:${between(1000, 2500)}iops`],
  ['nodes', `io2:50GiB:${between(1900, 2400)}iops`],
])('the %s that %s sustains agree with the verdicts on either side', async (unit, disk) => {
  const at = (size, disks = disk) => plan(`--${unit}=${Math.round(size)} --growth=0 --disk=${disks}`);
  const [{ sustains, failure }] = (await at(20, `${disk},hdd`)).diskComparison.disks;
  expect((await at(0.98 * sustains.low)).disks[0].meetsOrder).toBe(true);
  expect((await at(1.1 * sustains.high)).verdict).not.toBe('pass');
  expect((await at(1.1 * failure.aboveLoad)).verdict).toBe('fail');
});

it.each(['jobs', 'nodes'])('never gives a better disk fewer %s', async (unit) => {
  const iops = Array.from({ length: 12 }, () => between(500, 8000)).sort((a, b) => a - b);
  const { diskComparison } = await plan(`--${unit}=50 --disk=${iops.map((each) => `io2:100GiB:${each}iops`).join()}`);
  const counts = diskComparison.disks.map(({ sustains }) => sustains?.low ?? 0);
  expect(counts).toEqual(counts.toSorted((a, b) => a - b));
  expect(new Set(counts).size).toBeGreaterThan(6);
});

it.each([5, 60, 300])('recommends a host that carries the %i jobs asked about', async (jobs) => {
  const result = await plan(`--jobs=${jobs} --growth=0 --provider=metal`);
  for (const { state } of result.answer.rows.filter(({ resource }) => /memory|cpus/.test(resource)))
    expect(state).toBe('fits');
});

it('dates the current quota as the outlook does, and raises it for free', async () => {
  const result = await plan('--nodes=400 --disk=gp3 --quota=512MiB');
  expect(result.answer.actions.at(-1)).toMatchObject({ id: 'raise-quota', kind: 'setting', day: result.outlook.day });
  expect(result.order.sizing.quotaBytes).toBe(2 * GIB);
});

it.each(['hdd', 'sd-card'])('lets %s carry nothing', async (disk) => {
  const result = await plan(`--nodes=150 --jobs=1000 --growth=0 --disk=${disk}`);
  expect(result.answer.jobLimit).toBeUndefined();
});

it.each(['gp3-busy', 'azure-p30'])('claims no limit for %s, whose latency is in doubt', async (disk) => {
  const result = await plan(`--nodes=5 --disk=${disk}`);
  expect(result.reason).toBe('probe-first');
});

describe('the parts of an order', () => {
  it.each([
    '--nodes=20 --churn=90/s --disk=pd-ssd:20GB --instance=n2-standard-2',
    '--jobs=600 --provider=gcp',
    '--jobs=600 --provider=azure',
  ])('include an instance that can use the recommended speed: %s', async (flags) => {
    const { order } = await plan(`${flags} --growth=0`);
    for (const key of ['iops', 'mibPerS']) expect(order.machine.instance[key]).toBeGreaterThanOrEqual(order[key]);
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
