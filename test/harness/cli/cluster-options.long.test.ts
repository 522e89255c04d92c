/** The cluster is described once, and every job answers for it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Probe } from '../../../src/harness/results/run/index.ts';
import { describedSizing } from '../../../src/harness/jobs/plan/probed-load.ts';
import { YOUR_CLUSTER } from '../../../src/harness/measure/setup/options/your-cluster.ts';
import { runCli } from '../../support/cli.ts';
import { COMMANDS } from '../../support/commands.ts';
import { planned } from '../jobs/plan/planned.ts';
import { plannedNeeds } from '../../../src/harness/store/capacity-inputs.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-your-cluster-'));
afterAll(() => rmSync(folder, { recursive: true }));

const DESCRIBED = { ETCDMARK_NODES: '300', ETCDMARK_DATABASE_SIZE: '4GB', ETCDMARK_PEER_RTT_MS: '40' };

async function json<Result>(argv: readonly string[], env: Record<string, string> = {}): Promise<Result> {
  const { stdout, stderr } = await runCli([...argv, '--json'], { env });
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout) as Result;
}

it.each(['probe', 'fleet', 'assess', 'run', 'gate', 'plan'])(
  '%s accepts every option that describes the user’s cluster',
  (name) => {
    const { options } = COMMANDS.find((command) => command.name === name)!;
    const inGroup = Object.keys(options).filter((key) => options[key]!.group === 'Your cluster');
    expect(inGroup).toEqual(Object.keys(YOUR_CLUSTER));
  },
);

describe('--set on the command line', () => {
  const env = { ETCDMARK_SET: 'job-duration=8m' };

  it('merges with the parameters in ETCDMARK_SET', async () => {
    expect(await json(['plan', '--disk=gp3', '--set=jobs=50'], env)).toMatchObject({
      cluster: (await planned('--disk=gp3', '--set=jobs=50', '--set=job-duration=8m')).cluster!,
    });
  });

  it('selects the profile, and warns about ETCDMARK_SET parameters of another profile', async () => {
    const { stdout, stderr } = await runCli(['run', '--dry-run', '--set=deployments=5', '--json'], { env });
    expect(JSON.parse(stdout)).toMatchObject({ profile: 'kubectl-apply-storm' });
    expect(stderr).toContain('Ignoring --set job-duration');
  });

  it('rejects a parameter that the profile does not have', async () => {
    const { exitCode, stderr } = await runCli(['run', 'ci-200-jobs', '--dry-run', '--set=jbos=5'], { env });
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining('jbos')]);
  });
});

describe('a plan', () => {
  it('uses --database-size, and reports the cluster size and the minimum write latency', async () => {
    const plan = await planned('--nodes=300', '--database-size=4GB', '--peer-rtt-ms=40', '--disk=gp3');
    expect(plan.databaseBytes.value).toBeCloseTo(4e9, -6);
    expect(plan.order.sizing.quotaBytes).toBeGreaterThan(6e9);
    expect(plan.inputs).toContainEqual({ name: 'a database file of 3.73 GiB', origin: 'given' });
    expect(plan.cluster).toMatchObject({
      nodes: 300,
      databaseBytes: 4e9,
      leastWriteMs: expect.closeTo(42, -0.6) as number,
    });
    const { stdout } = await runCli(['plan', '--disk=gp3', '--details'], { env: DESCRIBED });
    expect(stdout.replace(/\s+/g, ' ')).toMatch(/300 nodes .* Database: 3.73 GiB,.* at least 4\d/);
  });

  it('scales the part of --database-size that objects do not account for only in the upper estimate', async () => {
    const { target } = await planned('--nodes=300', '--database-size=2GB', '--what-if=nodes=600', '--disk=gp3');
    const { value, high } = target!.databaseBytes;
    expect([value > 2.2e9, value < 2.3e9, high > 3.8e9]).toEqual([true, true, true]);
  });

  it('marks only the --set parameters as user input, and reports the writes of a Deployment rollout', async () => {
    const { inputs, rollout } = await planned('--set=deployments=20', '--disk=gp3');
    expect(inputs.filter(({ origin }) => origin === 'given')).toEqual([{ name: 'deployments=20', origin: 'given' }]);
    expect(rollout).toMatchObject({ deployments: 20, writes: { pods: 360 } });
  });

  it('names the most write-heavy of several workloads in the "profile" field of its JSON', async () => {
    expect((await planned('--profile=event-flood', '--profile=ci-200-jobs')).profile).toBe('ci-200-jobs');
  });
});

describe('a probe', () => {
  const probe = (env: Record<string, string>, ...flags: string[]) =>
    json<Probe>(['probe', folder, '--duration=1s', '--live-etcd-at-risk', ...flags], env);

  it('derives its workload from the node count', async () => {
    const { load, cluster, database } = await probe(DESCRIBED);
    const { burstWritesPerS } = plannedNeeds(await planned('--nodes=300', '--months=0', '--disk=gp3'));
    expect(load).toMatchObject({ name: 'steady-state', burstWritesPerS });
    expect([cluster?.nodes, database?.sizeBytes]).toEqual([300, 4e9]);
    expect(cluster?.leastWriteMs).toBeGreaterThan(40);
  });

  it('omits the node count and database size from the result if --rate is given', async () => {
    expect(Object.keys((await probe(DESCRIBED, '--rate=20')).cluster!)).toEqual(['peerRttMs', 'leastWriteMs']);
  });
});

describe('the quota and minimum volume size derived from the cluster options', () => {
  it.each([
    ['--nodes=1000', { nodes: 1000 }],
    ['--nodes=100 --pods=30000', { nodes: 100, pods: 30_000 }],
    ['--nodes=300 --database-size=3GB', { nodes: 300, databaseBytes: 3e9 }],
  ])('match the order without growth for %s', async (flags, cluster) => {
    const { quotaBytes, minVolumeBytes } = (await planned(...flags.split(' '), '--provider=aws', '--growth=0%')).order
      .sizing;
    const none = { nodes: undefined, pods: undefined, databaseBytes: undefined, peerRttMs: undefined };
    expect(describedSizing({ ...none, profile: [], set: [], ...cluster }, [])).toMatchObject({
      quotaBytes,
      minVolumeBytes,
    });
  });
});

describe('a run', () => {
  const nameOf = async (argv: string[], env: Record<string, string>) =>
    JSON.stringify(await json(['run', ...argv, '--dry-run', '--duration=1s'], env));

  it.each([
    [[], { ETCDMARK_NODES: '10' }, 'steady-state'],
    [[], { ETCDMARK_PROFILE: 'event-flood' }, 'event-flood'],
    [['lease-churn'], { ETCDMARK_PROFILE: 'event-flood' }, 'lease-churn'],
    [['lease-churn'], { ETCDMARK_SET: 'jobs=5' }, 'lease-churn'],
  ])('with arguments %j and environment %j, selects the profile %s', async (argv, env, name) => {
    expect(await nameOf(argv, env)).toContain(`"${name}"`);
  });
});

it.each([
  ['probe --nodes=3 --rate=10', '--nodes and --rate both set the workload'],
  ['probe --nodes=3 --recipe=wal', '--nodes has no effect with --recipe wal'],
  ['probe --from-fio=fio.txt --database-size=4GB', '--from-fio and --database-size cannot be combined'],
  ['plan --nodes=3 --snapshot=a.db', '--snapshot and --nodes cannot be combined'],
  ['plan --profile=ci-200-jobs --set=jobs=1 --set=jobs=2', '--set jobs is given twice'],
  ['run lease-churn --dry-run --set=jobs=5', 'jobs'],
  ['gate --baseline=bundled --candidate=127.0.0.1:1 --database-size=1GB', 'add --allow-fill'],
  ['run', 'missing argument'],
  ['fleet probe --kubernetes --print-yaml --nodes=300', '--nodes has no effect on the printed Job'],
])('exits with a usage error for the command line %s', async (line, message) => {
  const { exitCode, stderr } = await runCli(line.split(' '));
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining(message)]);
});

it.each(['role=etcd', 'etcd', 'role in (etcd)', '!worker', 'node-role.kubernetes.io/etcd', '3scale.net/etcd'])(
  'names --node-selector if the label selector %s is given as the number of nodes',
  async (label) => {
    const fleet = ['fleet', 'probe', '--kubernetes', '--print-yaml'];
    const refused = { exitCode: 2, stderr: expect.stringContaining('use --node-selector') };
    expect(await runCli([...fleet, `--nodes=${label}`])).toMatchObject(refused);
    for (const argv of [fleet, ['plan']])
      expect(await runCli(argv, { env: { ETCDMARK_NODES: label } })).toMatchObject(refused);
  },
);
