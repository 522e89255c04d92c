/**
 * After a SIGKILL the program cannot clean up, so its child processes must notice its end and clean up. After a SIGTERM it stores
 * what it has measured.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { compiledEntry } from '../../../src/common/platform/process.ts';
import { describeWithPeers } from '../../support/peers.ts';

/** Longer than a test may take, so that nothing ends by itself. */
const DURATION = '10m';

let root: string;
let program: ChildProcess | undefined;
let started: Started[] = [];

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'etcdmark-killed-'));
});

afterEach(() => {
  program?.kill('SIGKILL');
  // Only if the test has failed.
  for (const each of started) if (isAlive(each)) process.kill(each.pid, 'SIGKILL');
  rmSync(root, { recursive: true, force: true });
});

/** The start time is needed because the pid may be reused. */
interface Started {
  readonly pid: number;
  readonly startTime: string;
  readonly command: string;
}

/** Undefined if the process has ended or is a zombie. */
function statOf(pid: number): { parent: number; startTime: string } | undefined {
  try {
    // After the command name, which may contain any character. Source: proc(5).
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)!.split(' ');
    return fields[0] === 'Z' ? undefined : { parent: Number(fields[1]), startTime: fields[19]! };
  } catch {
    return undefined;
  }
}

const isAlive = ({ pid, startTime }: Started): boolean => statOf(pid)?.startTime === startTime;

function descendantsOf(root: number): Started[] {
  const all = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  const found: Started[] = [];
  const parents = new Set([root]);
  for (let before = 0; before !== parents.size;) {
    before = parents.size;
    for (const name of all) {
      const pid = Number(name);
      const stat = statOf(pid);
      if (stat === undefined || parents.has(pid) || !parents.has(stat.parent)) continue;
      parents.add(pid);
      const command = readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ');
      found.push({ pid, startTime: stat.startTime, command });
    }
  }
  return found;
}

/** Kills the program when all `wanted` processes run, and expects all its processes and directories to disappear. */
async function killWhile(args: readonly string[], wanted: readonly string[]): Promise<void> {
  const env = { ...process.env, TMPDIR: root };
  const options = ['--output', join(root, 'runs'), '--duration', DURATION, '--quiet'];
  const main = fileURLToPath(compiledEntry('main.js'));
  program = spawn(process.execPath, [main, 'run', ...args, ...options], { env, stdio: 'ignore' });
  const { pid } = program;
  const missing = (): string[] => {
    started = descendantsOf(pid!);
    return wanted.filter((name) => !started.some(({ command }) => command.includes(name)));
  };
  await expect.poll(missing, { interval: 50 }).toEqual([]);
  program.kill('SIGKILL');
  const left = (): string[] => started.filter(isAlive).map(({ command }) => command);
  await expect.poll(left, { interval: 50 }).toEqual([]);
  const directories = (): string[] => readdirSync(root).filter((name) => name.startsWith('etcdmark-'));
  await expect.poll(directories, { interval: 50 }).toEqual([]);
}

describe.skipIf(!existsSync('/proc/self/stat'))('after a SIGKILL', () => {
  it('no bundled member, load generator or watchdog process keeps running', () =>
    killWhile(['event-flood', '--members', '3'], ['--name=member-3', 'load-process', 'etcdmark-guard']));

  describeWithPeers(['etcd'], 'with a real etcd', () => {
    it('no etcd process keeps running', () =>
      killWhile(['check-perf-s', '--etcd', 'etcd', '--members', '1'], ['--name=member-1', 'load-process']));
  });
});

/** `timeout` and `systemctl stop` signal the whole process group. */
it('after a SIGTERM to its process group, a run is stored and marked as partial', async () => {
  const runs = join(root, 'runs');
  const main = fileURLToPath(compiledEntry('main.js'));
  const args = ['run', 'event-flood', '--members', '1', '--duration', DURATION, '--json', '--output', runs];
  const child = spawn(process.execPath, [main, ...args, '--verbose'], {
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  program = child;
  const output = { stdout: '', stderr: '' };
  child.stdout.on('data', (text: Buffer) => (output.stdout += text.toString()));
  child.stderr.on('data', (text: Buffer) => (output.stderr += text.toString()));
  await expect.poll(() => output.stderr).toContain('event-flood: rise');
  const closed = once(child, 'close');
  process.kill(-child.pid!, 'SIGTERM');
  expect(await closed).toEqual([130, null]);
  expect(JSON.parse(output.stdout)).toMatchObject({ kind: 'run', partial: true });
  expect(readdirSync(runs)).toHaveLength(1);
});
