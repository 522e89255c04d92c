/** Real etcd members that a test can stop, add, hide and put behind a relay. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { vi } from 'vitest';
import { MIB } from '../../src/common/base/byte-units.ts';
import { makeCertificates } from '../../src/harness/measure/cluster/certificates.ts';
import {
  type ControlClient,
  type ControlOptions,
  withControl,
} from '../../src/harness/measure/cluster/control/index.ts';
import { freePorts } from '../../src/harness/measure/cluster/ports.ts';
import { peerPath } from './peers.ts';

export interface MemberOptions {
  /** By member name. The others have 64 MiB. */
  readonly quotasMiB?: Readonly<Record<string, number>>;
  readonly binaries?: Readonly<Record<string, string>>;
  /** The members advertise client ports on which nothing listens. */
  readonly isHidden?: boolean;
  /** Clients need a certificate, and metrics are served on a port of their own. */
  readonly hasTls?: boolean;
  /** The members of the initial cluster. The default is m1 to m3. */
  readonly founders?: string[];
}

const NAMES = ['m1', 'm2', 'm3', 'm4', 'm5'];
const PATIENCE = { timeout: 120_000, interval: 100 };

export class EtcdMembers {
  readonly directory = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'etcdmark-members-'));
  access: Partial<ControlOptions> = {};
  private readonly options: MemberOptions;
  private ports: number[] = [];
  private tlsFlags: readonly string[] = [];
  private readonly processes = new Map<string, ReturnType<typeof spawn>>();
  private readonly closers: (() => void)[] = [];

  constructor(options: MemberOptions = {}) {
    this.options = options;
  }

  get founders(): string[] {
    return this.options.founders ?? ['m1', 'm2', 'm3'];
  }

  /** Starts the initial cluster, and makes m1 the leader. */
  async startAll(): Promise<void> {
    this.ports = await freePorts(4 * NAMES.length);
    if (this.options.hasTls) {
      const { flags, client } = await makeCertificates(this.directory, Date.now());
      this.tlsFlags = flags.filter((flag) => !flag.startsWith('--peer'));
      this.access = { tls: client };
    }
    await Promise.all(this.founders.map((name) => this.start(name)));
    await this.moveLeader('m1');
    await this.at('m1', async (etcd) => {
      const { id: lease } = await etcd.leaseGrant({ ttl: 3_600 });
      await etcd.put({ key: '/app/key', value: new Uint8Array(100), lease });
    });
  }

  address(name: string, port: 'client' | 'peer' | 'metrics' | 'closed' = 'client'): string {
    return `127.0.0.1:${this.ports[4 * NAMES.indexOf(name) + ['client', 'peer', 'metrics', 'closed'].indexOf(port)]}`;
  }

  addresses(...names: string[]): string {
    return names.map((name) => this.address(name)).join();
  }

  at<T>(name: string, use: (etcd: ControlClient) => Promise<T>): Promise<T> {
    return withControl({ endpoints: [this.address(name)], timeoutMs: 30_000, ...this.access } as ControlOptions, use);
  }

  /** Repeats the call until the cluster accepts it. */
  retry<T>(name: string, use: (etcd: ControlClient) => Promise<T>): Promise<T> {
    return vi.waitFor(() => this.at(name, use), PATIENCE);
  }

  async idOf(name: string): Promise<bigint> {
    const { members } = await this.retry('m1', (etcd) => etcd.memberList({}));
    return members.find(({ peerUrls }) => peerUrls[0]!.endsWith(this.address(name, 'peer')))!.id;
  }

  async start(name: string, peers = this.founders, flags: readonly string[] = []): Promise<void> {
    const { quotasMiB = {}, binaries = {}, isHidden, hasTls } = this.options;
    const scheme = hasTls ? 'https' : 'http';
    this.spawn(name, binaries[name] ?? peerPath('etcd'), [
      `--name=${name}`,
      `--data-dir=${join(this.directory, name)}`,
      `--quota-backend-bytes=${(quotasMiB[name] ?? 64) * MIB}`,
      `--listen-client-urls=${scheme}://${this.address(name)}`,
      `--advertise-client-urls=${scheme}://${this.address(name, isHidden ? 'closed' : 'client')}`,
      `--listen-peer-urls=http://${this.address(name, 'peer')}`,
      `--initial-advertise-peer-urls=http://${this.address(name, 'peer')}`,
      `--initial-cluster=${peers.map((peer) => `${peer}=http://${this.address(peer, 'peer')}`).join()}`,
      // A busy host must not cause an election.
      '--election-timeout=3000',
      '--strict-reconfig-check=false',
      ...(hasTls ? [...this.tlsFlags, `--listen-metrics-urls=http://${this.address(name, 'metrics')}`] : []),
      ...flags,
    ]);
    await this.retry(name, (etcd) => etcd.range({ key: 'ready', serializable: true }));
  }

  async stop(name: string, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const child = this.processes.get(name)!;
    this.processes.delete(name);
    if (child.exitCode === null && child.kill(signal)) await once(child, 'exit');
  }

  /** Starts the founders that were stopped. */
  async heal(): Promise<void> {
    await Promise.all(this.founders.filter((name) => !this.processes.has(name)).map((name) => this.start(name)));
  }

  async moveLeader(name: string): Promise<void> {
    const targetId = await this.idOf(name);
    const move = async (): Promise<void> => {
      const { leader } = await this.at(name, (etcd) => etcd.status({}));
      if (leader === targetId) return;
      const ids = await Promise.all(this.founders.map((one) => this.idOf(one)));
      await this.at(NAMES[ids.indexOf(leader)]!, (etcd) => etcd.moveLeader({ targetId }));
    };
    await vi.waitFor(move, PATIENCE);
  }

  async fileBytes(name: string): Promise<number> {
    return (await this.retry(name, (etcd) => etcd.status({}))).dbSize;
  }

  /** Passes each new connection to the next of these members. With one member, this is a forwarded port. */
  async relay(...names: string[]): Promise<string> {
    const sockets = new Set<Socket>();
    let connections = 0;
    const server = createServer({ noDelay: true }, (client) => {
      const port = Number(this.address(names[connections++ % names.length]!).split(':')[1]);
      const member = connect({ port, host: '127.0.0.1', noDelay: true });
      for (const [from, to] of [
        [client, member],
        [member, client],
      ] as const) {
        sockets.add(from);
        from.on('error', () => to.destroy()).on('close', () => sockets.delete(from));
        from.pipe(to);
      }
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    this.closers.push(() => {
      server.close();
      for (const socket of sockets) socket.destroy();
    });
    return `127.0.0.1:${(server.address() as { port: number }).port}`;
  }

  async grpcProxy(): Promise<string> {
    const address = this.address('m4');
    this.spawn('proxy', peerPath('etcd'), [
      'grpc-proxy',
      'start',
      `--endpoints=${this.addresses('m1', 'm2', 'm3')}`,
      `--listen-addr=${address}`,
      `--advertise-client-url=${address}`,
      `--data-dir=${join(this.directory, 'proxy')}`,
    ]);
    await this.retry('m4', (etcd) => etcd.status({}));
    return address;
  }

  async close(): Promise<void> {
    for (const close of this.closers) close();
    await Promise.all([...this.processes.keys()].map((name) => this.stop(name, 'SIGKILL')));
    rmSync(this.directory, { recursive: true, force: true });
  }

  private spawn(name: string, binary: string, flags: readonly string[]): void {
    this.processes.set(name, spawn(binary, flags, { stdio: 'ignore', env: {} }));
  }
}
