import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { compiledEntry } from '../../../../../src/common/platform/process.ts';
import { runCli } from '../../../../support/cli.ts';
import { itOnLinux } from '../../../../support/linux.ts';

itOnLinux('fleet clean waits for SIGTERM, then removes the given disk test directory and exits', async () => {
  const parent = mkdtempSync(join(tmpdir(), 'etcdmark-clean-'));
  const folder = join(parent, 'probe');
  mkdirSync(join(folder, '.etcdmark-probe-0123456789abcdef/load-0'), { recursive: true });
  const child = spawn(process.execPath, [
    fileURLToPath(compiledEntry('main.js')),
    'fleet',
    'clean',
    folder,
    '--verbose',
  ]);
  const exitCode = new Promise((resolve) => child.once('exit', resolve));
  // Its first line says that the command runs, so the signal is handled.
  await new Promise((resolve) => child.stderr.once('data', resolve));
  expect(existsSync(folder)).toBe(true);
  child.kill('SIGTERM');
  expect(await exitCode).toBe(0);
  expect(existsSync(folder)).toBe(false);
  rmSync(parent, { recursive: true });
});

it('fleet clean rejects a directory that contains etcd data, and keeps the data', async () => {
  const data = mkdtempSync(join(tmpdir(), 'etcdmark-clean-'));
  mkdirSync(join(data, 'member'));
  const { exitCode, stderr } = await runCli(['fleet', 'clean', data], { signal: AbortSignal.abort() });
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('contains etcd data')]);
  expect(existsSync(join(data, 'member'))).toBe(true);
  rmSync(data, { recursive: true });
});

it.each(['lib', 'lib/etcd/member', 'lib/etcd/member/wal', 'lib/etcd/member/wal/0.wal', 'link', 'link/'])(
  'fleet clean %s keeps and reports files that etcdmark did not create',
  async (path) => {
    const root = mkdtempSync(join(tmpdir(), 'etcdmark-clean-'));
    mkdirSync(join(root, 'lib/etcd/member/wal'), { recursive: true });
    writeFileSync(join(root, 'lib/etcd/member/wal/0.wal'), 'x');
    mkdirSync(join(root, 'other/.etcdmark-probe-0123456789abcdef'), { recursive: true });
    symlinkSync('other', join(root, 'link'));
    const before = readdirSync(root, { recursive: true });
    const { exitCode, stderr } = await runCli(['fleet', 'clean', join(root, path)], { signal: AbortSignal.abort() });
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining(`kept ${join(root, path)}`)]);
    expect(readdirSync(root, { recursive: true })).toEqual(before);
    rmSync(root, { recursive: true });
  },
);
