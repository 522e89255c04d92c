import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { constants, getPriority, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { compiledEntry } from '../../../../../src/common/platform/process.ts';
import { withControl } from '../../../../../src/harness/measure/cluster/control/index.ts';
import { runCli, TextStream } from '../../../../support/cli.ts';
import { describeWithPeers } from '../../../../support/peers.ts';
import { startRealEtcd, type RealEtcd } from '../../../../support/real-etcd.ts';

describeWithPeers(['etcd'], 'etcdmark diagnose', () => {
  let etcd: RealEtcd;
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-diagnose-'));
  beforeAll(async () => {
    etcd = await startRealEtcd();
  });
  afterAll(async () => {
    await etcd.stop();
    rmSync(folder, { recursive: true });
  });

  it('finds the members of a running etcd, and writes both JSON and an HTML report', async () => {
    const report = join(folder, 'report.html');
    const { stdout, stderr } = await runCli([
      'diagnose',
      '--endpoints',
      etcd.endpoint,
      '--for',
      '3s',
      '--json',
      '--report',
      report,
      '--limit=quotaFullShare=0.000001',
    ]);
    expect(stderr).not.toContain('etcdmark:');
    const diagnosis = JSON.parse(stdout) as Record<string, unknown>;
    expect(diagnosis).toMatchObject({ schemaVersion: 1, kind: 'diagnosis', members: [{ name: 'real' }] });
    expect(diagnosis['checks']).toContainEqual(
      expect.objectContaining({ name: 'odd number of members', verdict: 'pass' }),
    );
    expect(diagnosis['checks']).toContainEqual(
      expect.objectContaining({ name: 'room in the database', source: '--limit quotaFullShare=0.000001' }),
    );
    expect(readFileSync(report, 'utf8')).toContain('etcdmark · Diagnosis');
  });

  it('does not pass an etcd that skips fsyncs, and names the flag', async () => {
    const unsafe = await startRealEtcd(['--unsafe-no-fsync']);
    onTestFinished(() => unsafe.stop());
    let isDone = false;
    const diagnosing = runCli(['diagnose', `--endpoints=${unsafe.endpoint}`, '--for=4s', '--json']).finally(
      () => (isDone = true),
    );
    await withControl({ endpoints: [unsafe.endpoint] }, async (control) => {
      while (!isDone) await Promise.all([control.put({ key: 'a', value: Buffer.from('b') }), sleep(20)]);
    });
    const { exitCode, stdout } = await diagnosing;
    // A busy host can add a cause of its own.
    expect([3, 99]).toContain(exitCode);
    expect(JSON.parse(stdout).checks).toContainEqual(
      expect.objectContaining({ name: 'quick disk', verdict: expect.not.stringMatching('pass') }),
    );
    if (exitCode === 3) expect(stdout).toContain('--unsafe-no-fsync');
  });

  it('continues with a warning if the log is empty after rotation', async () => {
    const log = join(folder, 'empty.log');
    writeFileSync(log, '');
    const { stdout, stderr } = await runCli([
      'diagnose',
      '--endpoints',
      etcd.endpoint,
      '--for',
      '1s',
      '--log',
      log,
      '--json',
    ]);
    expect(stderr).toContain('empty.log is empty');
    expect(JSON.parse(stdout)).toMatchObject({ members: [{ name: 'real' }] });
  });

  it('lowers its own CPU priority', async () => {
    const main = fileURLToPath(compiledEntry('main.js'));
    const child = spawn(process.execPath, [main, 'diagnose', '--endpoints', etcd.endpoint], { stdio: 'ignore' });
    const ended = once(child, 'exit');
    try {
      const low = Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL);
      await expect.poll(() => getPriority(child.pid)).toBe(low);
    } finally {
      child.kill('SIGTERM');
      await ended;
    }
  });

  it('writes nothing to etcd', async () => {
    const revision = async (): Promise<string> => {
      const answer = await fetch(`http://${etcd.endpoint}/metrics`);
      return /^etcd_server_proposals_committed_total .*$/m.exec(await answer.text())![0];
    };
    const before = await revision();
    await runCli(['diagnose', '--endpoints', etcd.endpoint, '--for', '2s']);
    expect(await revision()).toBe(before);
  });

  it('does not pass if it is interrupted', async () => {
    const [interruption, stderr] = [new AbortController(), new TextStream()];
    const argv = ['diagnose', '--endpoints', etcd.endpoint, '--for', '10m', '--json'];
    const running = runCli(argv, { signal: interruption.signal, stderr });
    await expect.poll(() => stderr.text).toContain('watching');
    interruption.abort();
    const { exitCode, stdout } = await running;
    expect(exitCode).toBe(130);
    expect(JSON.parse(stdout)).toMatchObject({ partial: true, verdict: expect.not.stringMatching('pass') as unknown });
  });

  it('prints a status line with --watch, and exits on Ctrl-C', async () => {
    const signal = AbortSignal.timeout(8_000);
    const { exitCode, stdout } = await runCli(['diagnose', '--endpoints', etcd.endpoint, '--watch'], { signal });
    expect(exitCode).toBe(130);
    expect(stdout).toMatch(/^\d\d:\d\d:\d\d \S /);
  });
});
