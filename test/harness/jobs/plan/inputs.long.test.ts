/** What a plan makes of small, partial and absurd inputs, and how it is handed on. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { runCli } from '../../../support/cli.ts';
import { fileSaver, planned } from './planned.ts';

const save = fileSaver();
const pathOf = (name: string): string => join(import.meta.dirname, 'cases', name);
const caseOf = (name: string): string => readFileSync(pathOf(name), 'utf8');

describe('a plan for a database that is larger than its objects account for', () => {
  it.each(['14000000', '60000000'])(
    'does not scale the excess space of a %s-byte database up to a larger --what-if cluster',
    async (bytes) => {
      const file = save('m.txt', caseOf('apiserver-small-cluster.txt').replace('14000000', bytes));
      const { target } = await planned('--apiserver', file, '--what-if=nodes=500,pods=15000');
      const typed = await planned('--nodes=500', '--pods=15000');
      expect(Math.abs(target!.databaseBytes.value / typed.databaseBytes.value - 1)).toBeLessThan(0.2);
      expect(target!.order.sizing.quotaBytes).toBe(2 * 2 ** 30);
    },
  );

  it('scales the excess space only in the upper size estimate if object sizes are unknown', async () => {
    const plan = await planned('--apiserver', pathOf('apiserver-large-database.txt'), '--what-if=nodes=200,pods=6000');
    const { value, high } = plan.target!.databaseBytes;
    expect([value < 1.1 * plan.databaseBytes.value, high > 9e9]).toEqual([true, true]);
    expect(plan.warnings[0]).toContain('is unexplained');
  });
});

it('plans from object counts alone, and includes node lease renewals', async () => {
  const { nodes, pods, kinds, inputs, warnings } = await planned('--apiserver', pathOf('apiserver-only-counts.txt'));
  expect([nodes, pods]).toEqual([640, 52_000]);
  expect(kinds.find(({ name }) => name === 'scanreports.example.com')!.count).toBe(48_000);
  expect(kinds.find(({ name }) => name === 'leases')!.writesPerS).toBeGreaterThanOrEqual(64);
  expect(inputs).toContainEqual({ name: 'rates of writes', origin: 'assumed' });
  expect(warnings.join()).toMatch(/metrics are incomplete.*typical rates are assumed/);
});

it('warns that five minutes of writes are too short a sample, and keeps the measured object sizes', async () => {
  const metrics = `process_start_time_seconds 1000
go_memstats_last_gc_time_seconds 1300
apiserver_storage_size_bytes 9000000
apiserver_resource_objects{resource="pods"} 441
apiserver_resource_size_estimate_bytes{resource="pods"} 1395000
etcd_requests_total{operation="update",resource="pods"} 6000
`;
  const { warnings, kinds, liveBytes, historyBytes } = await planned('--apiserver', save('m.txt', metrics));
  expect(warnings.join()).toMatch(/only 5 min of writes, which is too short/);
  expect(kinds[0]!.liveBytes).toBeGreaterThan(1_395_000);
  expect(liveBytes.value + historyBytes.value).toBeLessThanOrEqual(9e6);
});

it('plans a non-Kubernetes etcd from --object alone', async () => {
  const plan = await planned('--object=routes=50000:2kB:10/s');
  expect(plan).toMatchObject({ nodes: 0, pods: 0, kinds: [{ name: 'routes', count: 50_000, writesPerS: 10 }] });
  expect(plan.liveBytes.value).toBeGreaterThan(50_000 * 2_000);
  expect(plan.settings.at(-1)).toMatchObject({ setting: 'auto-compaction-retention', recommended: '1h' });
  const often = await planned('--object=routes=50000:2kB:10/s', '--compaction-interval=5m');
  expect(plan.historyBytes.value / often.historyBytes.value).toBeGreaterThan(8);
});

it.each([
  ['--nodes=300 --growth=100%', /write --growth 100%\/year/],
  ['--nodes=3 --months=120 --growth=6%', /1,000 times/],
  ['--nodes=1e7', /1024 GiB/],
  ['--nodes=3 --what-if=nodes=1e7', /1024 GiB/],
  ['--nodes=3 --churn=1e308/s', /2,000,000 per second/],
  ['--nodes=3 --event-ttl=1e300s', /1024 GiB/],
  ['--nodes=3 --compaction-interval=1e300s', /1024 GiB/],
  ['--nodes=3 --database-size=1e300B', /1024 GiB/],
  ['--object=a=9e15:0B', /1024 GiB/],
  ['--object=a=0:1e300B', /1024 GiB/],
  [Array.from({ length: 51 }, (_, i) => `--object=k${i}=1:1kB`).join(' '), /50 names/],
  ['--object=a=1:1B:1e9/s', /2,000,000 per second/],
])('rejects the out-of-range plan options %s', async (flags, reason) => {
  const { exitCode, stderr } = await runCli(['plan', ...flags.split(' ')]);
  expect([exitCode, stderr]).toEqual([2, expect.stringMatching(reason)]);
});

describe('an exported plan', () => {
  it.each([
    ['', 'is empty'],
    ['✓ Take gp3: it carries this load.', 'is not a JSON plan'],
    ['{}', 'is not a JSON plan'],
  ])('rejects a --plan file that contains %j', async (text, what) => {
    const file = save('plan.json', text);
    const { exitCode, stderr } = await runCli(['probe', dirname(file), '--plan', file]);
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining(`${what}: use the output of etcdmark plan --json`)]);
  });

  it('asks for --profile if the plan refers to a missing profile file', async () => {
    const file = save('plan.json', JSON.stringify({ ...(await planned('--nodes=3')), profile: 'mine.yaml' }));
    const { exitCode, stderr } = await runCli(['assess', dirname(file), '--plan', file]);
    expect([exitCode, stderr]).toEqual([2, expect.stringMatching(/refers to the profile mine\.yaml.*--profile FILE/)]);
  });
});
