/**
 * Starts members as processes on free ports, with their data in one temporary directory. `close` stops the members and deletes
 * the directory. So does the end of the test process.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../../../../src/harness/measure/cluster/ports.ts';
import { compiledEntry } from '../../../../../src/common/platform/process.ts';
import { peerPath } from '../../../../support/peers.ts';
import { runEtcdctl, type CtlOptions, type CtlResult } from './etcdctl.ts';
import { ServerProcess } from './server-process.ts';

/** The program: the bundled server or a real etcd. */
export type Program = 'bundled' | 'etcd';

export interface MemberOptions {
  readonly program?: Program;
  readonly flags?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** In front of the program, for example `strace -D …`. */
  readonly wrapper?: readonly string[];
  readonly host?: string;
  readonly dataDir?: string;
}

export interface BenchMember {
  readonly name: string;
  readonly dataDir: string;
  /** The host and port for clients. */
  readonly endpoint: string;
  readonly clientUrl: string;
  readonly peerUrl: string;
  readonly process: ServerProcess;
}

export interface ClusterOptions extends MemberOptions {
  /** Flags for one member. */
  readonly flagsOf?: (index: number) => readonly string[];
}

/** How long a start may take on a busy machine. */
const READY_MS = 60_000;

export class Workbench {
  readonly root = mkdtempSync(join(tmpdir(), 'etcdmark-e2e-'));
  readonly #processes: ServerProcess[] = [];
  readonly #onExit = (): void => this.#endNow();

  constructor() {
    process.once('exit', this.#onExit);
  }

  /** The process. `plan` does not start it. */
  spawnable(args: readonly string[], options: MemberOptions = {}): ServerProcess {
    const { program = 'bundled', wrapper = [], env = {} } = options;
    const [file, ...rest] = [...wrapper, ...commandOf(program), ...args] as [string, ...string[]];
    const created = new ServerProcess(file, rest, env);
    this.#processes.push(created);
    return created;
  }

  /** Prepares a member on free ports without starting it. `cluster` is --initial-cluster. */
  plan(name: string, ports: readonly [number, number], cluster: string, options: MemberOptions = {}): BenchMember {
    const { host = '127.0.0.1', flags = [], dataDir = join(this.root, name) } = options;
    const clientUrl = `http://${host}:${ports[0]}`;
    const peerUrl = `http://${host}:${ports[1]}`;
    const own = [
      `--name=${name}`,
      `--data-dir=${dataDir}`,
      `--listen-client-urls=${clientUrl}`,
      `--advertise-client-urls=${clientUrl}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=${cluster}`,
      // Old versions of etcd write text by default.
      ...(options.program === 'etcd' ? ['--logger=zap', '--log-outputs=stderr'] : []),
    ];
    const member = this.spawnable([...own, ...flags], options);
    return { name, dataDir, endpoint: `${host}:${ports[0]}`, clientUrl, peerUrl, process: member };
  }

  /** Starts one member and waits until it serves clients. */
  async member(options: MemberOptions = {}, name = 'm1'): Promise<BenchMember> {
    const [client, peer] = (await freePorts(2)) as [number, number];
    const cluster = `${name}=http://${options.host ?? '127.0.0.1'}:${peer}`;
    const member = this.plan(name, [client, peer], cluster, options);
    member.process.start();
    await ready(member);
    return member;
  }

  /** Starts a cluster and waits until all members serve clients. */
  async cluster(count: number, options: ClusterOptions = {}): Promise<BenchMember[]> {
    const members = await this.planCluster(count, options);
    for (const member of members) member.process.start();
    await Promise.all(members.map((member) => ready(member)));
    return members;
  }

  async planCluster(count: number, options: ClusterOptions = {}): Promise<BenchMember[]> {
    const ports = await freePorts(2 * count);
    const names = Array.from({ length: count }, (_, i) => `m${i + 1}`);
    const peers = names.map((name, i) => `${name}=http://127.0.0.1:${ports[2 * i + 1]}`).join(',');
    return names.map((name, i) =>
      this.plan(name, [ports[2 * i]!, ports[2 * i + 1]!], peers, {
        ...options,
        flags: [...(options.flags ?? []), ...(options.flagsOf?.(i) ?? [])],
      }),
    );
  }

  /** Runs etcdctl with these members as endpoints. */
  ctl(
    members: readonly Pick<BenchMember, 'endpoint'>[],
    args: readonly string[],
    options: CtlOptions = {},
  ): Promise<CtlResult> {
    return runEtcdctl([`--endpoints=${members.map(({ endpoint }) => endpoint).join(',')}`, ...args], options);
  }

  async close(): Promise<void> {
    process.off('exit', this.#onExit);
    await Promise.all(this.#processes.map((each) => each.kill()));
    rmSync(this.root, { recursive: true, force: true, maxRetries: 5 });
  }

  #endNow(): void {
    for (const each of this.#processes) each.killNow();
    rmSync(this.root, { recursive: true, force: true });
  }
}

/** Resolves when the log says that the member serves clients. etcd 3.4 has another message. */
export function ready(member: BenchMember, timeoutMs = READY_MS): Promise<unknown> {
  return member.process.waitForLine(/ready to serve client requests|serving client traffic (in)?securely/, timeoutMs);
}

function commandOf(program: Program): string[] {
  if (program === 'etcd') return [peerPath('etcd')];
  return [process.execPath, fileURLToPath(compiledEntry('main.js')), 'serve'];
}
