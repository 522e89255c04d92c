/** What a plan orders, which disk it takes, and at what price. */
import { expect, it } from 'vitest';
import { DISK_MODELS, findDiskModel, serializeModel } from '../../../../src/common/disk-models/index.ts';
import { diskSpeed } from '../../../../src/harness/rules/planning/fit.ts';
import type { KnownDisk } from '../../../../src/harness/results/documents.ts';
import { runCli } from '../../../support/cli.ts';
import { fileSaver, planned } from './planned.ts';

const save = fileSaver();

it('compares gp3 and io2 for 200 CI jobs, and recommends the cheaper gp3', async () => {
  const plan = await planned('--profile', 'ci-200-jobs', '--disk', 'gp3,io2');
  expect(plan.kinds.map(({ count }) => count)).toEqual([194, 194, 180_000, 50]);
  const [gp3, io2] = [plan.disks[0]!, plan.disks[1]!];
  expect(gp3.pricePerMonth).toBeCloseTo(
    3 * (0.08 * gp3.sizeGiB + 0.005 * (gp3.iops! - 3000) + 0.04 * (gp3.mibPerS! - 125)),
  );
  expect(io2.pricePerMonth).toBeCloseTo(3 * (0.125 * io2.sizeGiB + 0.065 * plan.order.iops));
  expect(plan.order.defragmentS.value).toBeGreaterThan(plan.order.databaseBytes.value / gp3.mibPerS! / 2 ** 20);
});

it('sizes the event-flood workload for one hour of retained Kubernetes Events', async () => {
  const { kinds, inputs } = await planned('--profile', 'event-flood');
  expect(kinds[0]!.count / 1e6).toBeCloseTo(1.2, 1);
  expect(inputs.filter(({ origin }) => origin === 'measured')).toEqual([]);
});

it('projects growth over the planning period, and fails if the cluster outgrows one etcd', async () => {
  const plan = await planned('--nodes=500', '--pods=20000', '--growth=10%', '--months=36');
  expect(plan.byMonth.at(-1)!.bytes / plan.databaseBytes.value / 1.1 ** 36).toBeCloseTo(1, 1);
  expect(plan.outlook.day! < plan.horizon.until).toBe(true);
  expect(plan.order.databaseBytes.value).toBeLessThanOrEqual(plan.order.sizing.quotaBytes);
  expect([plan.verdict, plan.reason, plan.beyond !== undefined]).toEqual(['fail', 'beyond-limits', true]);
});

it.each([
  [{ stalls: { everyS: 60, lengthMs: 2500 } }, 'fail'],
  [{ bytesPerS: 1e12 }, 'inconclusive'],
])('does not pass a probed disk with a good fsync p99 but the anomaly %j', async (fault, verdict) => {
  const file = save(
    'disk.json',
    serializeModel({
      ...findDiskModel('gp3'),
      confidence: 'measured',
      probe: { isProvisional: false, mayHaveCredits: false },
      limits: [],
      volume: { sizeBytes: 1e11, iops: 1e5 },
      ...fault,
    }),
  );
  expect((await planned('--nodes=5', '--disk', file)).disks).toMatchObject([{ verdict }]);
});

it('gives the same verdicts as the disks command, and never passes or fails a disk on an assumed latency', async () => {
  const listed = (JSON.parse((await runCli(['disks', '--json'])).stdout) as { disks: KnownDisk[] }).disks;
  const { disks } = await planned('--nodes=1', '--pods=1', '--months=0');
  expect(disks.map(({ name, verdict }) => [name, verdict])).toEqual(
    listed.slice(0, DISK_MODELS.length).map(({ name, verdict }) => [name, verdict]),
  );
  for (const { confidence, verdict, text } of disks) {
    if (confidence === 'low' && verdict !== 'inconclusive') expect(text).toMatch(/below the minimum/);
  }
});

it('cites a source URL for every disk model, and has the baseline IOPS and throughput of pd-ssd', () => {
  for (const { sources } of DISK_MODELS) expect(sources.join('\n')).toMatch(/: https:\S+$/m);
  expect(diskSpeed(findDiskModel('pd-ssd'))).toEqual({ iops: 9000, mibPerS: 288 });
});

it('accepts the disk aliases nvme and ssd in a price file', async () => {
  const prices = save('aliases.yaml', 'disks:\n  NVMe: { perVolume: 5 }\n  ssd: { perVolume: 2 }\n');
  const plan = await planned('--nodes=5', '--disk=nvme-plp,ssd', '--prices', prices);
  expect([plan.order.disk, ...plan.disks.map(({ pricePerMonth }) => pricePerMonth)]).toEqual(['sata-ssd', 15, 6]);
  expect(JSON.stringify(plan)).not.toContain('unknown disk');
});

it('uses no list prices with a --prices file in another currency, and rejects an unknown field', async () => {
  const prices = save(
    'prices.yaml',
    'currency: EUR\ndisks:\n  gp3: { perGiB: 1.125, perIops: 0, perMiBPerS: 0 }\n  nvme-plp: { perVolume: 5 }\n',
  );
  const { order, disks } = await planned('--nodes=5', '--disk=gp3,io2,nvme-plp', '--prices', prices);
  expect([order.disk, ...disks.map(({ pricePerMonth }) => pricePerMonth)]).toEqual(['gp3', 67.5, null, 15]);
  const wrong = await runCli(['plan', '--nodes=5', '--prices', save('p.yaml', 'disks: { gp3: { perGB: 1 } }')]);
  expect([wrong.exitCode, wrong.stderr]).toEqual([2, expect.stringContaining('perGB')]);
});

it('plans more memory for etcd 3.5, which keeps its Raft log until a snapshot', async () => {
  const memoryOf = async (version: string): Promise<number> => {
    const { host } = await planned('--nodes=500', '--pods=20000', '--etcd-version', version);
    return host.untunedReserveBytes ?? host.reserveBytes;
  };
  // 90,000 more entries of about 5 kB, unless the snapshot count is lowered.
  expect((await memoryOf('3.5')) - (await memoryOf('3.6'))).toBeGreaterThan(450e6);
});

it('sizes the volume for the database, its defragmentation copy and a snapshot', async () => {
  const plan = await planned('--nodes=5', '--object=secrets=1000000:3kB', '--months=0', '--disk=gp3:19GiB,gp3:22GiB');
  expect([plan.order.sizing.quotaBytes, plan.diskSizeBytes]).toEqual([8 * 2 ** 30, 30 * 2 ** 30]);
  expect(plan.disks.map(({ meetsOrder }) => meetsOrder)).toEqual([false, true]);
});

it.each([
  ['io2:280iops', 'iops'],
  ['gp3:1GiB', 'sizeBytes'],
  ['azure-p4', 'iops'],
])('finds %s short of %s for 500 nodes, and upgrades it now', async (disk, resource) => {
  const { answer, horizon } = await planned('--nodes=500', '--disk', disk);
  expect(answer.rows.find((row) => row.resource === resource).state).toBe('short');
  expect(answer.actions[0]).toMatchObject({ id: 'upgrade-volume', day: horizon.from });
});
