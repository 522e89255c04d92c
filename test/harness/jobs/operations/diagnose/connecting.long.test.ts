/** How a diagnosis reaches members that have no TCP address, or no leader. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { findMembers } from '../../../../../src/harness/jobs/operations/diagnose/members.ts';
import { hostTree } from '../../../../../src/harness/measure/host/index.ts';
import { runCli } from '../../../../support/cli.ts';
import { describeWithNewEtcd } from '../../../../support/peers.ts';
import { startRealEtcd } from '../../../../support/real-etcd.ts';

describeWithNewEtcd('a member on a Unix socket', () => {
  it('has metrics, and passes the checks of its client traffic', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'socket-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const url = `unix://${directory}/s`;
    const etcd = await startRealEtcd(['--listen-client-urls', url]);
    onTestFinished(() => etcd.stop());
    const { stdout } = await runCli(['diagnose', '--endpoints', url, '--for', '2s', '--json']);
    const verdicts = Object.fromEntries(JSON.parse(stdout).checks.map(({ name, verdict }) => [name, verdict]));
    expect(verdicts).toMatchObject({ 'encrypted connections': 'pass', 'closed client port': 'pass' });
    expect(stdout).not.toMatch(/not supported|metrics are missing/);
  });
});

it('names lost quorum, and not authentication, if only the metrics of a member without a leader respond', async () => {
  const server = createServer((_, response) => response.end('etcd_server_has_leader 0\n'));
  server.on('clientError', (_, socket) => socket.destroy());
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const finding = findMembers({ endpoints: [endpoint], timeoutMs: 300, dialTimeoutMs: 300 }, hostTree());
  await expect(finding).rejects.toThrow(/^the cluster has lost quorum(?!.*authentication)/);
});
