/** The plan against published sizings, to which no constant is fitted, and against itself as the cluster grows. */
import { expect, it } from 'vitest';
import type { Plan } from '../../../../src/harness/results/plan.ts';
import { planned } from './planned.ts';

const today = (...args: string[]): Promise<Plan> => planned(...args, '--months=0');

it.each([
  // OpenShift tests its cluster maximums on a default gp3.
  ['--nodes=3', 'gp3', 'pass'],
  ['--nodes=250', 'gp3', 'pass'],
  ['--nodes=500', 'gp3:3000iops:125MiB/s:220GiB', 'pass'],
  // RKE2's requirements.
  ['--nodes=1300 --quota=8GiB', 'gp3:20GiB', 'pass'],
  // Gardener's former default.
  ['--nodes=1', 'gp2:80GiB', 'pass'],
])('agrees with published sizing guidance for %s on the disk %s (verdict: %s)', async (cluster, disk, expected) => {
  const { verdict, disks } = await today(...cluster.split(' '), `--disk=${disk}`);
  expect([verdict, disks[0]!.verdict]).toEqual([expected, expected]);
});

// They create 100 pods a second, and left the default gp3 (kubernetes/kops#17233).
it.each([
  ['gp3', false],
  ['gp3:16000iops:1000MiB/s', true],
])(
  'reports whether the disk %s meets the recommendation for a 5,000-node scalability test: %s',
  async (disk, hasIt) => {
    expect((await today('--nodes=5000', '--churn=6000/min', `--disk=${disk}`)).disks[0]!.meetsOrder).toBe(hasIt);
  },
);

it.each([
  [50, 3600],
  [250, 6000],
  [1000, 8000],
  [3000, 16_000],
])('for %i nodes, recommends at most the %i IOPS in etcd’s hardware guide', async (nodes, iops) => {
  const { order, disks } = await planned(`--nodes=${nodes}`, '--provider=aws');
  expect(disks.find(({ name }) => name === order.disk)!.iops).toBeLessThanOrEqual(iops);
});

it.each(['aws', 'gcp', 'azure', 'metal'])('scales disk needs smoothly with each input on %s', async (provider) => {
  const base = { nodes: 120, pods: 4000, churn: 4, months: 20, 'database-size': 1e9 };
  const units: Record<string, string> = { churn: '/s', 'database-size': 'B' };
  const needsOf = async (sizes: object): Promise<number[]> => {
    const flags = Object.entries(sizes).map(([name, size]) => `--${name}=${size}${units[name] ?? ''}`);
    const { order } = await planned(...flags, `--provider=${provider}`);
    return [order.iops, order.mibPerS, order.minimum!.iops, order.minimum!.mibPerS];
  };
  const roundings = [100, 5, 50, 1];
  const before = await needsOf(base);
  for (const [name, size] of Object.entries(base)) {
    const after = await needsOf({ ...base, [name]: Number((1.05 * size).toPrecision(6)) });
    const isSmooth = after.map((need, i) => need >= before[i]! && need <= 1.15 * before[i]! + roundings[i]!);
    expect(isSmooth, `${name}: ${before.join()} became ${after.join()}`).not.toContain(false);
  }
});

it('recommends memory that grows with the cluster, covers etcd plus its database, and is within etcd’s guide', async () => {
  const plans = await Promise.all(
    [1, 50, 250, 1000, 3000].map((nodes) => today(`--nodes=${nodes}`, '--etcd-version=3.6', '--disk=gp3')),
  );
  const guideGiB = [8, 8, 16, 32, 64];
  for (const [i, { machineMemoryBytes, memoryBytes, databaseBytes }] of plans.entries()) {
    expect(machineMemoryBytes).toBeGreaterThan(2 ** 30 + memoryBytes.value + databaseBytes.value);
    expect(machineMemoryBytes).toBeLessThanOrEqual(guideGiB[i]! * 2 ** 30);
  }
  expect(plans.at(-1)!.machineMemoryBytes).toBeGreaterThanOrEqual(4 * plans[0]!.machineMemoryBytes);
});
