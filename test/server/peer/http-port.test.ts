import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { assertPortsFree } from '../../../src/server/peer/http-port.ts';
import { parseUrl } from '../../../src/server/config/values.ts';

it('throws an error with the URL if a listen port is in use, and leaves a free port unbound', async () => {
  const taken = createServer();
  await new Promise<void>((resolve) => taken.listen(0, '127.0.0.1', resolve));
  const url = parseUrl('listen-client-urls', `http://127.0.0.1:${(taken.address() as AddressInfo).port}`);
  await expect(assertPortsFree([url])).rejects.toThrow(`cannot listen on ${url.href}: `);
  await new Promise((resolve) => taken.close(resolve));
  await assertPortsFree([url]);
  await assertPortsFree([url]);
});

it('refuses a Unix socket that is in use without disturbing it, but accepts a stale socket', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-socket-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'member.sock');
  const url = parseUrl('listen-client-urls', `unix://${path}`);
  const taken = createServer((socket) => socket.end());
  await new Promise<void>((resolve) => taken.listen(path, resolve));
  await expect(assertPortsFree([url])).rejects.toThrow('another process listens on this socket');
  await new Promise<void>((resolve, reject) => connect(path, resolve).on('error', reject).resume());
  await new Promise((resolve) => taken.close(resolve));

  const code = 'require("net").createServer().listen(process.argv[1], () => process.kill(process.pid, "SIGKILL"))';
  spawnSync(process.execPath, ['-e', code, path]);
  expect(existsSync(path)).toBe(true);
  await assertPortsFree([url]);
});
