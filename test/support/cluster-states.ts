/** Puts real members into the states that people point etcdmark at. */
import { join } from 'node:path';
import { vi } from 'vitest';
import { MIB } from '../../src/common/base/byte-units.ts';
import { EtcdMembers, type MemberOptions } from './etcd-members.ts';

export const NEWER_ETCD = join(import.meta.dirname, '../../dist/peers/3.7.5/etcd');

interface State extends MemberOptions {
  /** Returns the options that reach the cluster. The default lists its founders. */
  readonly enter?: (members: EtcdMembers) => Promise<string[] | void>;
  /** What happens to the cluster once a workload runs. */
  readonly disturb?: (members: EtcdMembers) => Promise<void>;
}

const SMALL = { quotasMiB: { m3: 16, m4: 16 } };
const HIDDEN = { ...SMALL, isHidden: true };
const endpoints = (addresses: string): string[] => ['--endpoints', addresses];

function put(members: EtcdMembers, name: string, bytes: number): Promise<unknown> {
  return members.at(name, (etcd) => etcd.put({ key: '/app/big', value: new Uint8Array(bytes) }));
}

async function fillUntil(members: EtcdMembers, fileMiB: number, valueBytes: number): Promise<void> {
  while ((await members.fileBytes('m3')) < fileMiB * MIB) {
    await put(members, 'm1', valueBytes);
    // The size changes with the next backend commit, which a hash forces. Members that commit together grow alike.
    const commit = (name: string) =>
      members.at(name, (etcd) => etcd.range({ key: 'applied' }).then(() => etcd.hash({})));
    await Promise.all(['m1', 'm2', 'm3'].map(commit));
  }
}

async function add(members: EtcdMembers, isLearner: boolean): Promise<void> {
  await members.retry('m1', (etcd) =>
    etcd.memberAdd({ peerUrls: [`http://${members.address('m4', 'peer')}`], isLearner }),
  );
}

async function loseQuorum(members: EtcdMembers): Promise<void> {
  await Promise.all(['m2', 'm3'].map((name) => members.stop(name, 'SIGKILL')));
}

const balance = async (members: EtcdMembers): Promise<string[]> => endpoints(await members.relay('m1', 'm2', 'm3'));

export const STATES = {
  healthy: {},
  down: { enter: (members) => members.stop('m3') },
  'five-2': {
    founders: ['m1', 'm2', 'm3', 'm4', 'm5'],
    async enter(members) {
      await Promise.all(['m4', 'm5'].map((name) => members.stop(name, 'SIGKILL')));
    },
  },
  'no-quorum': {
    async enter(members) {
      await loseQuorum(members);
      const hasNoLeader = async () => (await members.at('m1', (etcd) => etcd.status({}))).leader === 0n;
      await vi.waitUntil(hasNoLeader, { timeout: 60_000, interval: 200 });
    },
  },
  'lose-quorum': { disturb: loseQuorum },
  small: SMALL,
  'small-down': { ...SMALL, enter: (members) => members.stop('m3') },
  forwarded: { ...HIDDEN, enter: async (members) => endpoints(await members.relay('m1')) },
  balancer: { ...HIDDEN, enter: balance },
  'balancer-open': { ...SMALL, enter: balance },
  'balancer-down': {
    ...HIDDEN,
    async enter(members) {
      await members.stop('m2');
      return balance(members);
    },
  },
  proxy: { ...HIDDEN, enter: async (members) => endpoints(await members.grpcProxy()) },
  'proxy-full': {
    ...HIDDEN,
    async enter(members) {
      await fillUntil(members, 13, 400_000);
      return endpoints(await members.grpcProxy());
    },
  },
  learner: {
    ...SMALL,
    quotasMiB: { m4: 16 },
    async enter(members) {
      await add(members, true);
      await members.start('m4', ['m1', 'm2', 'm3', 'm4'], ['--initial-cluster-state=existing']);
      return endpoints(members.addresses('m4', 'm1', 'm2', 'm3'));
    },
  },
  removed: {
    async enter(members) {
      const id = await members.idOf('m3');
      await members.retry('m1', (etcd) => etcd.memberRemove({ id }));
      await members.stop('m3');
      return endpoints(members.addresses('m1', 'm2'));
    },
  },
  unstarted: { enter: (members) => add(members, false) },
  fragmented: {
    async enter(members) {
      await fillUntil(members, 52, MIB);
      const { header } = await members.at('m1', (etcd) => etcd.deleteRange({ key: '/app/big' }));
      await members.at('m3', (etcd) => etcd.compact({ revision: header!.revision, physical: true }));
      const shrink = async (name: string): Promise<void> => {
        await members.at(name, (etcd) => etcd.defragment({}));
        if ((await members.fileBytes(name)) > 4 * MIB) throw new Error(`${name} has not compacted yet`);
      };
      for (const name of ['m1', 'm2']) await vi.waitFor(() => shrink(name), { timeout: 60_000 });
      // Freed pages count as free only after further commits.
      for (let i = 0; i < 3; i++) await put(members, 'm1', 1).then(() => members.at('m3', (etcd) => etcd.hash({})));
    },
  },
  mixed: { binaries: { m3: NEWER_ETCD } },
  nospace: {
    ...SMALL,
    async enter(members) {
      await fillUntil(members, 15, MIB / 2);
      const isRefused = (): Promise<boolean> => put(members, 'm3', MIB).then(() => false, Boolean);
      await vi.waitUntil(isRefused, { timeout: 60_000, interval: 200 });
      await vi.waitUntil(async () => (await members.at('m1', (etcd) => etcd.alarm({}))).alarms.length > 0, 60_000);
    },
  },
  transfer: { disturb: (members) => members.moveLeader('m2') },
  rolling: {
    async disturb(members) {
      for (const name of ['m3', 'm2', 'm1']) {
        await members.stop(name);
        await members.start(name);
        // Each member stays up long enough to be sampled.
        await new Promise((resolve) => setTimeout(resolve, 3_000));
      }
    },
  },
  tls: {
    ...SMALL,
    hasTls: true,
    enter(members) {
      const [cert, key] = ['client.crt', 'client.key'].map((name) => join(members.directory, name));
      const metrics = ['m3', 'm1', 'm2'].map((name) => members.address(name, 'metrics')).join();
      const access = ['--cacert', cert!, '--cert', cert!, '--key', key!, '--metrics-endpoints', metrics];
      return Promise.resolve([...endpoints(members.addresses('m1', 'm2', 'm3')), ...access]);
    },
  },
  limited: {
    async enter(members) {
      await members.at('m1', async (etcd) => {
        for (const name of ['root', 'app']) {
          await etcd.userAdd({ name, password: 'pw' });
          await etcd.roleAdd({ name });
          await etcd.userGrantRole({ user: name, role: name });
        }
        await etcd.roleGrantPermission({ name: 'app', perm: { permType: 2, key: '/app/', rangeEnd: '/app0' } });
        await etcd.authEnable({});
      });
      members.access = { user: { name: 'root', password: 'pw' } };
      return [...endpoints(members.addresses('m1', 'm2', 'm3')), '--user', 'app:pw', '--etcd-prefix', '/app/'];
    },
  },
  'two-clusters': {
    async enter(members) {
      await members.start('m4', ['m4']);
      return endpoints(members.addresses('m1', 'm4'));
    },
  },
} satisfies Record<string, State>;

export type StateName = keyof typeof STATES;

export interface ClusterInState {
  readonly members: EtcdMembers;
  /** What `readUserData` returned before the cluster entered its state. */
  readonly userData: unknown;
  /** The options that reach the cluster. */
  readonly options: string[];
  readonly disturb: (() => Promise<void>) | undefined;
}

/** All keys except the one with which some states fill the database, and all leases. */
export function readUserData(members: EtcdMembers): Promise<unknown> {
  return members.retry('m1', async (etcd) => {
    const before = await etcd.range({ key: '\0', rangeEnd: '/app/big' });
    const after = await etcd.range({ key: '/app/big\0', rangeEnd: '\0' });
    return { keys: [...before.kvs, ...after.kvs], leases: (await etcd.leaseLeases({})).leases };
  });
}

export async function startInState(name: StateName): Promise<ClusterInState> {
  const { enter, disturb, ...options }: State = STATES[name];
  const members = new EtcdMembers(options);
  try {
    await members.startAll();
    const userData = await readUserData(members);
    const given = (await enter?.(members)) ?? endpoints(members.addresses(...members.founders));
    return { members, userData, options: given, disturb: disturb && (() => disturb(members)) };
  } catch (error) {
    await members.close();
    throw error;
  }
}
