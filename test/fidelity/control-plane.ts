/**
 * Starts a Kubernetes control plane for a test: the released kube-apiserver, kube-controller-manager and kube-scheduler, and
 * kwok, which simulates nodes. All files are in one directory that the caller provides.
 */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { closeSync, mkdirSync, openSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../../src/harness/measure/cluster/ports.ts';
import { ApiClient } from './api-client.ts';

export interface Binaries {
  /** Folder with kube-apiserver, kube-controller-manager, kube-scheduler and kubectl. */
  readonly kubernetes: string;
  readonly kwok: string;
  /** Folder with kwok's stages for pods. The built-in ones write the status only once before a pod ends. */
  readonly stages?: string | undefined;
}

export type Part = 'kube-apiserver' | 'kube-controller-manager' | 'kube-scheduler' | 'kwok';

const TOKEN = 'administrator';
const READY_MS = 120_000;
/** The address that the apiserver announces. Nothing is sent to it. Source: RFC 5737. */
const ADVERTISED = '192.0.2.1';
/** Keeps the controllers' own rate limits from slowing down the test. */
const CLIENT_RATE = ['--kube-api-qps=500', '--kube-api-burst=1000'];

export class ControlPlane {
  readonly api: ApiClient;
  readonly kubeconfigPath: string;
  private readonly binaries: Binaries;
  private readonly directory: string;
  private readonly ports: readonly number[];
  private readonly children = new Map<Part, ChildProcess>();

  private constructor(binaries: Binaries, directory: string, ports: readonly number[]) {
    this.binaries = binaries;
    this.directory = directory;
    this.ports = ports;
    this.api = new ApiClient(ports[0]!, TOKEN);
    this.kubeconfigPath = this.file('kubeconfig');
  }

  /** Writes keys and configuration files. Starts nothing. */
  static async in(directory: string, binaries: Binaries): Promise<ControlPlane> {
    const plane = new ControlPlane(binaries, directory, await freePorts(3));
    mkdirSync(directory, { recursive: true });
    const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    writeFileSync(plane.file('account.pub'), publicKey.export({ type: 'spki', format: 'pem' }));
    writeFileSync(plane.file('account.key'), privateKey.export({ type: 'pkcs8', format: 'pem' }));
    writeFileSync(plane.file('tokens.csv'), `${TOKEN},administrator,1,system:masters\n`);
    writeFileSync(plane.kubeconfigPath, plane.kubeconfig());
    return plane;
  }

  /** Starts the apiserver and waits until it is ready. `flags` are appended. */
  async startApiserver(etcdServers: string, flags: readonly string[] = []): Promise<void> {
    this.start('kube-apiserver', [
      `--etcd-servers=${etcdServers}`,
      `--secure-port=${this.ports[0]!}`,
      '--bind-address=127.0.0.1',
      `--advertise-address=${ADVERTISED}`,
      `--cert-dir=${this.file('certificates')}`,
      '--service-cluster-ip-range=10.0.0.0/16',
      '--authorization-mode=RBAC',
      `--token-auth-file=${this.file('tokens.csv')}`,
      '--service-account-issuer=https://kubernetes.default.svc',
      `--service-account-key-file=${this.file('account.pub')}`,
      `--service-account-signing-key-file=${this.file('account.key')}`,
      ...flags,
    ]);
    await this.until('kube-apiserver is ready', async () => (await this.api.send('GET', '/readyz')).status === 200);
  }

  /** `limits`: flags for both, in place of limits that are too high to matter. `managerFlags` are for the controller manager only. */
  startControllers(limits?: readonly string[], managerFlags: readonly string[] = []): void {
    const common = [`--kubeconfig=${this.kubeconfigPath}`, '--bind-address=127.0.0.1', ...(limits ?? CLIENT_RATE)];
    this.start('kube-controller-manager', [
      ...common,
      `--secure-port=${this.ports[1]!}`,
      `--cert-dir=${this.file('controller-certificates')}`,
      `--service-account-private-key-file=${this.file('account.key')}`,
      '--use-service-account-credentials=true',
      ...(limits === undefined ? ['--concurrent-job-syncs=20'] : []),
      ...managerFlags,
    ]);
    this.start('kube-scheduler', [
      ...common,
      `--secure-port=${this.ports[2]!}`,
      `--cert-dir=${this.file('scheduler-certificates')}`,
    ]);
  }

  /** Starts kwok, which updates the Leases and statuses of nodes and the statuses of their pods. */
  startKubelets(): void {
    const { stages } = this.binaries;
    const files = stages === undefined ? [] : readdirSync(stages).filter((name) => /^pod-.*\.yaml$/.test(name));
    this.start('kwok', [
      `--kubeconfig=${this.kubeconfigPath}`,
      '--manage-all-nodes=true',
      '--node-lease-duration-seconds=40',
      ...files.map((name) => `--config=${join(stages!, name)}`),
    ]);
  }

  /** Resolves to stdout. Rejects with stderr if kubectl fails. */
  kubectl(args: readonly string[], input?: string): Promise<string> {
    return new Promise((resolve, reject) => {
      const child = execFile(
        join(this.binaries.kubernetes, 'kubectl'),
        [`--kubeconfig=${this.kubeconfigPath}`, `--cache-dir=${this.file('discovery')}`, ...args],
        { maxBuffer: 1 << 28 },
        (error, stdout, stderr) => {
          if (error === null) resolve(stdout);
          else reject(new Error(`kubectl ${args.join(' ')}: ${stderr.slice(0, 2_000)}`));
        },
      );
      child.stdin?.end(input);
    });
  }

  pidOf(part: Part): number | undefined {
    return this.children.get(part)?.pid;
  }

  async stop(part: Part, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const child = this.children.get(part);
    this.children.delete(part);
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const exited = new Promise<void>((resolve) => child.once('exit', () => resolve()));
    child.kill(signal);
    await exited;
  }

  /** Uses SIGKILL, because an apiserver that gets SIGTERM waits a minute for its watchers. */
  async stopAll(): Promise<void> {
    for (const part of ['kwok', 'kube-scheduler', 'kube-controller-manager', 'kube-apiserver'] as const) {
      await this.stop(part, 'SIGKILL');
    }
  }

  /** Repeats `condition` until it resolves to true. A rejection counts as false. */
  async until(what: string, condition: () => Promise<boolean>, withinMs = READY_MS): Promise<void> {
    for (let waitedMs = 0; waitedMs < withinMs; waitedMs += 250) {
      if (await condition().catch(() => false)) return;
      for (const [part, { exitCode }] of this.children) {
        if (exitCode !== null) throw new Error(`${part} exited with code ${exitCode}: see ${this.file(part)}.log`);
      }
      await sleep(250);
    }
    throw new Error(`timeout after ${withinMs} ms, waiting until ${what}: see the logs in ${this.directory}`);
  }

  private start(part: Part, args: readonly string[]): void {
    const binary = part === 'kwok' ? this.binaries.kwok : join(this.binaries.kubernetes, part);
    const log = openSync(`${this.file(part)}.log`, 'a');
    this.children.set(part, spawn(binary, args, { stdio: ['ignore', log, log], env: { HOME: this.directory } }));
    closeSync(log);
  }

  private file(name: string): string {
    return join(this.directory, name);
  }

  private kubeconfig(): string {
    return JSON.stringify({
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [
        { name: 'here', cluster: { server: `https://127.0.0.1:${this.ports[0]!}`, 'insecure-skip-tls-verify': true } },
      ],
      users: [{ name: 'administrator', user: { token: TOKEN } }],
      contexts: [{ name: 'here', context: { cluster: 'here', user: 'administrator' } }],
      'current-context': 'here',
    });
  }
}
