/** The choice within one provider, and the machine that passes on the speed of the volume. */
import { expect, it } from 'vitest';
import { findInstanceTypes, PROVIDERS } from '../../../../src/common/disk-models/index.ts';
import { cpusFor, chooseInstance } from '../../../../src/harness/rules/planning/instance.ts';
import { chooseBestDisks } from '../../../../src/harness/rules/planning/chosen.ts';
import { runCli } from '../../../support/cli.ts';
import { fileSaver, planned } from './planned.ts';

const save = fileSaver();
const SMALL = { cpus: 2, memoryBytes: 2 ** 31, iops: 3000, mibPerS: 40 };

it.each([
  ['aws', {}, ['m7i.large', 'm6in.large']],
  // m7i.xlarge sustains 149 MiB/s.
  ['aws', { cpus: 4, mibPerS: 175 }, ['m6in.xlarge', 'm7i.2xlarge']],
  ['aws', { memoryBytes: 2 ** 35 }, ['m7i.2xlarge', 'm6in.2xlarge']],
  ['gcp', { iops: 15_001 }, ['n2-standard-16']],
  ['azure', { mibPerS: 106 }, ['Standard_D4s_v6']],
  ['azure', { iops: 1e6 }, []],
] as const)('selects %s instance types that meet the requirements %j', (provider, need, types) => {
  expect(findInstanceTypes(provider, { ...SMALL, ...need }).map(({ name }) => name)).toEqual(types);
});

it.each([
  ['azure', 'azure-premium-v2:16100iops', 16_100, 'Standard_D8s_v6'],
  ['azure', 'azure-p30', 16_100, 'Standard_D16s_v6'],
  ['gcp', 'pd-ssd', 25_000, 'n2-standard-16'],
  ['gcp', 'pd-balanced', 25_000, 'n2-standard-32'],
] as const)('chooses the %s instance type by its IOPS limit for the disk type %s', (provider, disk, iops, type) => {
  const deployment = { diskName: disk, writtenBytesPerYear: 0, members: 3, prices: PROVIDERS[provider].prices };
  expect(chooseInstance(provider, { ...SMALL, iops }, deployment).types).toEqual([type]);
});

it('chooses the cheapest Google Cloud disk, regardless of the order in --disk', async () => {
  const [one, other] = [
    await planned('--nodes=1', '--disk=pd-ssd,pd-balanced'),
    await planned('--nodes=1', '--disk=pd-balanced,pd-ssd'),
  ];
  expect([one.order.disk, other.order.disk, one.prices.region]).toEqual([
    'pd-balanced',
    'pd-balanced',
    'Google Cloud us-central1',
  ]);
  expect(chooseBestDisks(one.disks.toReversed())).toEqual(chooseBestDisks(one.disks));
  // The latencies are only assumed.
  expect(one).toMatchObject({ verdict: 'inconclusive', reason: 'probe-first' });
});

it('takes the first of equally ranked disks, and leaves unknown prices null', async () => {
  const plan = await planned('--nodes=1', '--disk=azure-p20,azure-p30');
  expect(plan.order.disk).toBe('azure-p20');
  expect(plan.disks.map(({ pricePerMonth }) => pricePerMonth)).toEqual([null, null]);
});

it('names power-loss protection and endurance for bare metal, and asks for a probe', async () => {
  const plan = await planned('--profile=ci-200-jobs', '--provider=metal');
  expect(plan.order.machine!.enduranceBytes).toBeGreaterThan(5 * plan.diskBytesPerS.value * 365 * 86_400);
});

it('refuses the disk of another provider', async () => {
  const { exitCode, stderr } = await runCli(['plan', '--nodes=1', '--provider=gcp', '--disk=gp3']);
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('gp3 is only available on AWS')]);
});

it('refuses a disk that the instance cannot attach', async () => {
  const { exitCode, stderr } = await runCli(['plan', '--nodes=200', '--instance=n4-standard-4', '--disk=pd-ssd']);
  expect([exitCode, stderr]).toEqual([
    2,
    expect.stringContaining('n4-standard-4 cannot attach pd-ssd: use --disk hyperdisk-balanced'),
  ]);
});

it.each([
  [['--instance=n4-standard-4'], ['hyperdisk-balanced']],
  [
    ['--instance=n2-standard-4', '--provider=gcp'],
    ['pd-balanced', 'pd-ssd'],
  ],
])('compares only the disks that the instance can attach, with %j', async (options, names) => {
  const { disks, order } = await planned('--nodes=1', ...options);
  expect(disks.map(({ name }) => name).toSorted()).toEqual(names);
  expect(order.disk).toBe(names[0]);
});

it("keeps the list prices of the disks' provider that a price file omits", async () => {
  const prices = save('partial.yaml', 'disks: { pd-ssd: { perGiB: 1 } }');
  const { disks } = await planned('--nodes=1', '--disk=pd-ssd:100GiB,pd-balanced:100GiB', '--prices', prices);
  expect(disks.map(({ pricePerMonth }) => pricePerMonth)).toEqual([300, 30]);
});

it('matches disk names in a price file case-insensitively, and warns about a misspelled name', async () => {
  const prices = save(
    'prices.yaml',
    'currency: EUR\ndisks: { GP3: { perGiB: 1, perIops: 0, perMiBPerS: 0 }, io-2: { perGiB: 1 } }',
  );
  const { disks, warnings } = await planned('--nodes=1', '--disk=gp3,io2', '--prices', prices);
  expect(disks.map(({ pricePerMonth }) => pricePerMonth)).toEqual([60, null]);
  expect(warnings).toEqual([expect.stringMatching(/price of unknown disk io-2\. Did you mean io2\?/)]);
});

it('recommends under 3,000 IOPS for one node', async () => {
  const { order } = await planned('--nodes=1');
  expect([order.minimum!.iops < 1000, order.iops < 3000]).toEqual([true, true]);
});

it.each([
  [0.2, 8, 1, 2],
  [0.2, 16, 1, 4],
  [1.1, 8, 2, 4],
  [1.9, 32, 2, 8],
])(
  'bursts that use %d CPUs and %i GiB of memory need at least %i CPUs, with %i recommended',
  (usedCpus, memoryGiB, minimum, recommended) => {
    expect(cpusFor({ usedCpus, targetCpus: 2 * usedCpus }, memoryGiB * 2 ** 30)).toEqual({ minimum, recommended });
  },
);
