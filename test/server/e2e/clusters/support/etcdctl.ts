/** Runs the real etcdctl. */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { peerPath } from '../../../../support/peers.ts';
import { expect } from 'vitest';
import { freePorts } from '../../../../../src/harness/measure/cluster/ports.ts';
import { until } from './until.ts';
import { ready, type BenchMember, type MemberOptions, type Workbench } from './workbench.ts';

export interface CtlResult {
  readonly stdout: string;
  readonly stderr: string;
  readonly code: number | null;
}

export interface CtlOptions {
  readonly stdin?: string;
  readonly timeoutMs?: number;
  readonly env?: Readonly<Record<string, string>>;
  /** In front of etcdctl, for example `ip netns exec …`. */
  readonly wrapper?: readonly string[];
}

const TIMEOUT_MS = 60_000;

/** Longer than the default of 5 s, for slow machines. */
const PATIENT = ['--command-timeout=30s', '--dial-timeout=15s'];

export function runEtcdctl(args: readonly string[], options: CtlOptions = {}): Promise<CtlResult> {
  return startEtcdctl(args, options).done;
}

/** `snapshot status` and `snapshot restore` work on files. From 3.6 on, they are commands of etcdutl, which is beside etcdctl. */
export function runOnFile(args: readonly string[]): CtlResult {
  const etcdutl = join(dirname(peerPath('etcdctl')), 'etcdutl');
  const program = existsSync(etcdutl) ? etcdutl : peerPath('etcdctl');
  const { stdout, stderr, status } = spawnSync(program, args, { encoding: 'utf8' });
  // etcdutl also writes its log there.
  return { stdout, stderr: status === 0 ? '' : stderr, code: status };
}

export interface RunningCtl {
  readonly done: Promise<CtlResult>;
  /** Resolves when stdout matches. */
  saw(pattern: RegExp): Promise<void>;
  /** Sends SIGINT. */
  interrupt(): void;
}

export function startEtcdctl(args: readonly string[], options: CtlOptions = {}): RunningCtl {
  const { stdin = '', timeoutMs = TIMEOUT_MS, env = {}, wrapper = [] } = options;
  const [file, ...rest] = [...wrapper, peerPath('etcdctl'), ...PATIENT, ...args] as [string, ...string[]];
  const child = spawn(file, rest, {
    stdio: ['pipe', 'pipe', 'pipe'],
    env: { PATH: process.env['PATH'], HOME: process.env['HOME'], ...env },
  });
  let stdout = '';
  let stderr = '';
  let listeners: (() => void)[] = [];
  child.stdout.on('data', (text: Buffer) => {
    stdout += text.toString();
    for (const listener of listeners) listener();
  });
  child.stderr.on('data', (text: Buffer) => (stderr += text.toString()));
  // etcdctl may exit without reading stdin.
  child.stdin.on('error', () => undefined);
  child.stdin.end(stdin);
  const timer = setTimeout(() => child.kill('SIGKILL'), timeoutMs);
  const done = new Promise<CtlResult>((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code) => {
      clearTimeout(timer);
      resolve({ stdout, stderr, code });
      for (const listener of listeners) listener();
    });
  });
  return {
    done,
    saw: (pattern) =>
      new Promise((resolve, reject) => {
        const look = (): void => {
          if (pattern.test(stdout)) {
            listeners = listeners.filter((each) => each !== look);
            resolve();
          } else if (child.exitCode !== null || child.signalCode !== null) {
            reject(new Error(`etcdctl ${args.join(' ')} ended without ${pattern}:\n${stdout}\n${stderr}`));
          }
        };
        listeners.push(look);
        look();
      }),
    interrupt: () => child.kill('SIGINT'),
  };
}

export interface Grown {
  readonly member: BenchMember;
  /** In hexadecimal, as printed by etcdctl. */
  readonly id: string;
}

/** Adds a member, starts it, and waits until it serves clients. */
export async function grow(
  bench: Workbench,
  members: readonly BenchMember[],
  name: string,
  { learner = false, ...options }: MemberOptions & { learner?: boolean } = {},
): Promise<Grown> {
  const { id, member } = await addMember(bench, members, name, { learner, ...options });
  member.process.start();
  await ready(member);
  return { member, id };
}

/** Adds a member without starting it. */
export async function addMember(
  bench: Workbench,
  members: readonly BenchMember[],
  name: string,
  { learner = false, ...options }: MemberOptions & { learner?: boolean } = {},
): Promise<Grown> {
  const ports = (await freePorts(2)) as [number, number];
  const url = `http://127.0.0.1:${ports[1]}`;
  const args = ['member', 'add', name, `--peer-urls=${url}`, ...(learner ? ['--learner'] : [])];
  // After a change, it takes a few seconds until all members count as healthy.
  const stdout = await until(`${name} is added`, async () => {
    const result = await bench.ctl(members, args);
    if (result.code === 0) return result.stdout;
    if (/Peer URLs already exists/.test(result.stderr)) {
      // It was added, but the answer with the settings for its start was lost. Remove it and try again.
      const added = (await listMembers(bench, members)).find(({ peerUrls }) => peerUrls === url);
      if (added !== undefined) await bench.ctl(members, ['member', 'remove', added.id]);
      return undefined;
    }
    expect(result.stderr).toMatch(/unhealthy cluster|not enough started|too many learner|leader changed|timed out/);
    return undefined;
  });
  const id = /^Member +([0-9a-f]{1,16}) added (?:as learner )?to cluster +[0-9a-f]+$/m.exec(stdout)?.[1] ?? '';
  const cluster = /^ETCD_INITIAL_CLUSTER="(.*)"$/m.exec(stdout)?.[1] ?? '';
  expect(stdout).toContain('ETCD_INITIAL_CLUSTER_STATE="existing"');
  expect(stdout).toContain(`ETCD_NAME="${name}"`);
  const flags = [...(options.flags ?? []), '--initial-cluster-state=existing'];
  return { member: bench.plan(name, ports, cluster, { ...options, flags }), id };
}

/** The rows of `member list`. */
export async function listMembers(
  bench: Workbench,
  members: readonly BenchMember[],
): Promise<{ id: string; status: string; name: string; peerUrls: string; isLearner: string }[]> {
  const { stdout, stderr, code } = await bench.ctl(members, ['member', 'list']);
  expect({ stderr, code }).toEqual({ stderr: '', code: 0 });
  return stdout
    .trim()
    .split('\n')
    .map((line) => {
      const [id = '', status = '', name = '', peerUrls = '', , isLearner = ''] = line.split(', ');
      return { id, status, name, peerUrls, isLearner };
    });
}

export async function idOf(bench: Workbench, members: readonly BenchMember[], name: string): Promise<string> {
  const found = (await listMembers(bench, members)).find((row) => row.name === name);
  if (found === undefined) throw new Error(`no member ${name}`);
  return found.id;
}
