/** What a killed run leaves in a real etcd, and the commands that remove it. */
import { dirname } from 'node:path';
import { execa } from 'execa';
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import {
  connectControl,
  type ControlClient,
  type ControlOptions,
} from '../../../../../src/harness/measure/cluster/control/index.ts';
import { startTarget } from '../../../../../src/harness/measure/cluster/index.ts';
import { buildCleanupCommand, cleanUp } from '../../../../../src/harness/measure/runner/clean-up.ts';
import { buildLeaseId, leaseTagFor } from '../../../../../src/harness/measure/runner/lease-ids.ts';
import { findLeftoverKeys } from '../../../../../src/harness/measure/runner/other-runs.ts';
import { runProfile } from '../../../../../src/harness/measure/runner/run-profile.ts';
import { composeProfile, parseProfile } from '../../../../../src/harness/workload/index.ts';
import { describeWithPeers, peerPath } from '../../../../support/peers.ts';
import { type RealEtcd, startRealEtcd } from '../../../../support/real-etcd.ts';

const RUN = '/etcdmark/0123abcd';
const value = Buffer.from('1');

function sh(command: string, { input = '', env = {} } = {}) {
  const PATH = `${dirname(peerPath('etcdctl'))}:${process.env['PATH']}`;
  return execa('sh', ['-c', command], { input, env: { ...env, PATH } });
}

describeWithPeers(['etcd', 'etcdctl'], 'the leftovers of a run', () => {
  let etcd: RealEtcd;
  let connection: ControlOptions;
  let control: ControlClient;
  let before: unknown;

  const contents = async () => ({
    keys: (await control.range({ key: '/', rangeEnd: '0' })).kvs.map(({ key }) => key),
    leases: new Set((await control.leaseLeases({})).leases.map(({ id }) => id)),
  });
  const grant = async (id: bigint, key?: string): Promise<void> => {
    const granted = await control.leaseGrant({ id, ttl: 3_600 });
    if (key !== undefined) await control.put({ key, value, lease: granted.id });
  };
  const ownId = (number: number): bigint => buildLeaseId(leaseTagFor(RUN), number);
  const findCommands = async (): Promise<string[][]> =>
    (await findLeftoverKeys(control, '/etcdmark', connection)).map(({ code, text }) => [
      code,
      ...text.split(' with: '),
    ]);

  beforeAll(async () => {
    etcd = await startRealEtcd(['--bcrypt-cost=4']);
    connection = { endpoints: [etcd.endpoint], dialTimeoutMs: 60_000, timeoutMs: 60_000 };
    control = connectControl({ ...connection, user: { name: 'root', password: 'a b' } });
    // The user's leases. The last one has an ID that looks like a run's.
    await grant(0n);
    await grant(0n, '/app/a');
    await grant(buildLeaseId(leaseTagFor('/app'), 1), '/app/b');
    before = await contents();
  });
  afterEach(async () => expect(await contents()).toEqual(before));
  afterAll(async () => {
    control.close();
    await etcd.stop();
  });

  it('are not reported if there are none, and their command then succeeds', async () => {
    expect(await findCommands()).toEqual([]);
    await sh(buildCleanupCommand(RUN, connection));
  });

  it('are removed by the printed command, including leases without keys', async () => {
    await grant(ownId(1), `${RUN}/compact_rev_key`);
    await grant(ownId(2));
    const found = await findCommands();
    expect(found).toEqual([['keys-of-other-run', expect.stringContaining('1 key and 2 leases'), expect.any(String)]]);
    await sh(found[0]![2]!);
  });

  it('are reported if only leases remain', async () => {
    await grant(ownId(1));
    const found = await findCommands();
    expect(found).toEqual([['leases-of-other-run', expect.stringContaining('1 lease '), expect.any(String)]]);
    await sh(found[0]![2]!);
  });

  it('are removed whatever output format the shell sets for etcdctl', async () => {
    await grant(ownId(1));
    const commandTarget = { endpoints: [], variables: ['ETCDCTL_ENDPOINTS', 'ETCDCTL_WRITE_OUT'] };
    const env = { ETCDCTL_ENDPOINTS: etcd.endpoint, ETCDCTL_WRITE_OUT: 'json' };
    await sh(buildCleanupCommand(RUN, { ...connection, commandTarget }), { env });
  });

  it('are removed under a prefix that starts with a dash', async () => {
    await control.put({ key: '-a b/key', value });
    await sh(buildCleanupCommand('-a b', connection, false));
    expect((await control.range({ key: '-a b/key' })).count).toBe(0);
  });

  it('are removed even if a lease expires after it was listed', async () => {
    await grant(ownId(1), `${RUN}/a`);
    await grant(ownId(2));
    const expire = `command etcdctl --endpoints=${etcd.endpoint} lease revoke ${ownId(1).toString(16)} >&2`;
    const etcdctl = `etcdctl() { command etcdctl "$@" && if [ "$2" = list ]; then ${expire}; fi; }`;
    await sh(`${etcdctl}; ${buildCleanupCommand(RUN, connection)}`);
  });

  it('keep their keys if a lease cannot be revoked', async () => {
    await grant(ownId(1), `${RUN}/a`);
    const etcdctl = 'etcdctl() { [ "$2" != revoke ] && command etcdctl "$@"; }';
    await expect(sh(`${etcdctl}; ${buildCleanupCommand(RUN, connection)}`)).rejects.toMatchObject({ exitCode: 1 });
    expect((await contents()).keys).toContain(`${RUN}/a`);
    await sh(buildCleanupCommand(RUN, connection));
  });

  it('do not exist after a run whose TTL etcd lengthened, which warns about that', async () => {
    const written = {
      schemaVersion: 1,
      name: 'registry',
      description: 'Leases below the minimum TTL',
      phases: [{ name: 'load', kind: 'hold', duration: '500ms' }],
      objects: { instance: { resource: 'instances', size: '128B' } },
      sources: [{ name: 'agents', object: 'instance', model: 'standing-leases', leases: 4, ttl: '1s' }],
    };
    const profile = composeProfile(parseProfile(written, 'registry'), () => undefined);
    const clock = realClock();
    const target = await startTarget({ kind: 'endpoints', connection }, { clock });
    const { warnings } = await runProfile({ profile, target, seed: 1, client: 'lean', clock, signal: undefined });
    expect(warnings).toContainEqual({ code: 'ttl-changed', text: expect.stringContaining('2 s instead of 1 s') });
  });

  it('are removed with authentication, also for a user who may not read every key', async () => {
    await grant(ownId(1), `${RUN}/a`);
    const setup = [
      "user add 'root:a b'",
      'user grant-role root root',
      'user add bench:bench',
      'role add bench',
      'role grant-permission bench --prefix readwrite /etcdmark/',
      'user grant-role bench bench',
      'auth enable',
    ];
    await sh(setup.map((words) => `etcdctl --endpoints=${etcd.endpoint} ${words}`).join(' && '));
    control.close();
    control = connectControl({ ...connection, user: { name: 'root', password: 'a b' } });
    const limited = connectControl({ ...connection, user: { name: 'bench', password: 'bench' } });
    onTestFinished(() => limited.close());
    await findLeftoverKeys(limited, '/etcdmark', connection);
    expect(await cleanUp(limited, RUN, connection)).toBeUndefined();
    expect(await contents()).toEqual(before);

    await grant(ownId(1), `${RUN}/compact_rev_key`);
    await grant(ownId(2), `${RUN}/pods/a`);
    await control.put({ key: `${RUN}/pods/b`, value });
    const left = await contents();
    const asBench = { ...connection, commandTarget: { endpoints: [], userName: 'bench' } };
    const denied = sh(buildCleanupCommand(RUN, asBench), { input: 'bench\n' });
    await expect(denied).rejects.toThrow('permission denied');
    const [warning] = await findLeftoverKeys(limited, '/etcdmark', asBench);
    const command = warning!.text.split(' with: ')[1]!;
    await expect(sh(command, { input: 'wrong\n' })).rejects.toThrow('authentication failed');
    expect(await contents()).toEqual(left);
    await sh(command, { input: 'bench\n' });
    expect(await contents()).toEqual(before);

    for (const number of [1, 2, 3]) await grant(ownId(number));
    const commandTarget = { endpoints: [], userName: 'root' };
    await sh(buildCleanupCommand(RUN, { ...connection, commandTarget }), { input: 'a b\na b\n' });
  });
});
