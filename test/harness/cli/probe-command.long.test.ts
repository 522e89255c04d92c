/** The probe command: its files, its errors, and its behaviour next to a running etcd. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { freePorts } from '../../../src/harness/measure/cluster/ports.ts';
import { parseProbe } from '../../../src/harness/results/run/index.ts';
import { runCli, TextStream } from '../../support/cli.ts';
import { describeWithPeers, peerPath } from '../../support/peers.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'etcdmark-cli-probe-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** A short probe, whatever else runs on this machine. */
const QUICK = ['--duration', '1s', '--live-etcd-at-risk'];

describe('probe', () => {
  it('writes an HTML report, a disk model and a history file that report can render', async () => {
    const volume = join(folder, 'volume');
    mkdirSync(volume);
    const files = ['--report', join(folder, 'p.html'), '--save-model', join(folder, 'm.json'), '--history', folder];
    const { exitCode, stdout, stderr } = await runCli(['probe', volume, '--details', ...QUICK, ...files]);
    expect([0, 3, 99], stderr).toContain(exitCode);
    expect(stdout).toContain('The member recipe reproduces the I/O of one etcd member');
    expect(stdout).toMatch(/WAL fsync +[\d,]+/);
    expect(readFileSync(join(folder, 'p.html'), 'utf8')).toMatch(/^<!doctype html>/i);
    expect(JSON.parse(readFileSync(join(folder, 'm.json'), 'utf8'))).toMatchObject({ kind: 'disk-model' });
    expect(readdirSync(volume)).toEqual([]);
    const kept = readdirSync(folder).find((name) => name.startsWith('probe-'))!;
    expect(parseProbe(readFileSync(join(folder, kept), 'utf8'), kept).path).toBe(volume);
    expect((await runCli(['report', join(folder, kept)])).stdout).toMatch(/^<!doctype html>/i);
    expect((await runCli(['report', join(folder, kept), '--format', 'text'])).stdout).toContain(volume);
  });

  it.each([
    [['--report', 'taken'], /--report \S+ already exists/],
    [['--save-model', 'taken'], /--save-model \S+ already exists/],
    [['--peer', 'nowhere'], /peer 'nowhere' is not HOST:PORT/],
    [['--confidence', '1'], /--confidence: '1' is not at least 0\.5/],
    [['--record-sizes', '0:1'], /record sizes '0:1'/],
    [['--recipe', 'fio-2300', '--record-sizes', '900:1'], /--record-sizes has no effect with --recipe fio-2300/],
    [['--project-rate', '100'], /--project-rate has no effect with --recipe member: use it with sustained/],
    [['--budget', 'fast'], /unknown budget 'fast'/],
  ])('rejects the flags %j before it measures', async (flags, message) => {
    writeFileSync(join(folder, 'taken'), 'mine');
    const args = flags.map((flag) => (flag === 'taken' ? join(folder, 'taken') : flag));
    const { exitCode, stderr } = await runCli(['probe', folder, ...args]);
    expect(exitCode).toBe(2);
    expect(stderr).toMatch(message);
    expect(readdirSync(folder)).toEqual(['taken']);
  });

  it('prints one line with --quiet', async () => {
    const { stdout, stderr } = await runCli(['probe', folder, ...QUICK, '--quiet']);
    expect(stdout, stderr).toMatch(/^(PASS|FAIL|INCONCLUSIVE) {2}.*WAL fsync p99.*\n$/);
  });

  it('writes the probed directory as an absolute path to the --record-facts file', async () => {
    const file = join(folder, 'facts.json');
    expect((await runCli(['probe', '.', '--record-facts', file])).exitCode).toBe(0);
    expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({ origin: 'recorded', path: process.cwd() });
  });

  it('prints one JSON document and leaves no files', async () => {
    const path = mkdtempSync(join(folder, 'probe-'));
    const outcome = await runCli(['probe', path, '--json', '--quiet', '--duration', '6s', '--live-etcd-at-risk']);
    expect([0, 3, 99], outcome.stderr).toContain(outcome.exitCode);
    expect(parseProbe(outcome.stdout, 'stdout').walFsyncMs.count).toBeGreaterThan(0);
    expect(outcome.stderr).toBe('');
    expect(readdirSync(path)).toEqual([]);
  });

  it('skips a damaged history file, saves a disk model, and does not overwrite a --record-facts file', async () => {
    const path = mkdtempSync(join(folder, 'probe-'));
    const history = join(folder, 'history');
    const model = join(folder, 'model.json');
    const argv = [
      'probe',
      path,
      '--duration',
      '6s',
      '--live-etcd-at-risk',
      '--history',
      history,
      '--save-model',
      model,
    ];
    mkdirSync(history);
    writeFileSync(join(history, 'probe-damaged.json'), '{"kind":"probe"');
    const first = await runCli(argv);
    expect(first.stdout).toContain(`History of ${path} (1 probe)`);
    expect(first.stderr).toMatch(/skipped a history file: \S+probe-damaged\.json is truncated/);
    expect(readdirSync(history)).toHaveLength(2);
    expect(JSON.parse(readFileSync(model, 'utf8'))).toMatchObject({ kind: 'disk-model' });
    const facts = join(folder, 'facts.json');
    expect((await runCli(['probe', path, '--record-facts', facts])).exitCode).toBe(0);
    const again = await runCli(['probe', path, '--record-facts', facts]);
    expect(again.stderr).toContain('already exists');
    expect(again.exitCode).toBe(2);
  });

  it('prints a partial result when it is interrupted, and leaves no files', async () => {
    const path = mkdtempSync(join(folder, 'probe-'));
    const interruption = new AbortController();
    const argv = ['probe', path, '--json', '--duration', '1h', '--recipe', 'fio-8000', '--live-etcd-at-risk'];
    const stderr = new TextStream();
    const running = runCli([...argv, '--verbose'], { signal: interruption.signal, stderr });
    // The progress has a p99 once there are fsyncs to keep.
    await expect.poll(() => stderr.text).toContain('"p99Ms"');
    interruption.abort();
    const outcome = await running;
    expect(outcome.exitCode).toBe(130);
    expect(parseProbe(outcome.stdout, 'stdout').partial).toBe(true);
    expect(parseProbe(outcome.stdout, 'stdout').verdict).not.toBe('pass');
    expect(readdirSync(path)).toEqual([]);
  });
});

describeWithPeers(['etcd'], 'a probe next to a real etcd', () => {
  it('probes at a low write rate with a warning, and rejects an I/O-heavy --recipe', async () => {
    const [client, peer] = (await freePorts(2)) as [number, number];
    const data = join(folder, 'etcd');
    const url = (port: number): string => `http://127.0.0.1:${port}`;
    const etcd = spawn(
      peerPath('etcd'),
      [
        `--data-dir=${data}`,
        `--listen-client-urls=${url(client)}`,
        `--advertise-client-urls=${url(client)}`,
        `--listen-peer-urls=${url(peer)}`,
        `--initial-advertise-peer-urls=${url(peer)}`,
        `--initial-cluster=default=${url(peer)}`,
      ],
      { stdio: 'ignore' },
    );
    try {
      for (let i = 0; i < 300 && !existsSync(join(data, 'member', 'wal')); i++) await sleep(100);
      const probed = JSON.parse((await runCli(['probe', folder, '--duration', '2s', '--json'])).stdout) as {
        walFsyncMs: { count: number };
        warnings: { code: string }[];
        liveEtcd: object;
      };
      // At most 30 per second, and one at the start.
      expect(probed.walFsyncMs.count).toBeLessThanOrEqual(61);
      expect(probed.warnings.map(({ code }) => code)).toContain('live-etcd');
      // Other tests may run an etcd on this disk too, and any of them may be found.
      expect(probed.liveEtcd).toMatchObject({ pid: expect.any(Number) as number, pacedToPerS: 30 });
      const heavy = await runCli(['probe', folder, '--recipe', 'ladder']);
      expect(heavy.exitCode).toBe(2);
      expect(heavy.stderr).toMatch(/would slow it down.*--live-etcd-at-risk/);
      expect(await runCli(['probe', folder, '--find-knee'])).toMatchObject({
        exitCode: 2,
        stderr: expect.stringContaining('would saturate'),
      });
      // The data directory identifies etcd, even if its process is not visible.
      expect((await runCli(['probe', data, '--recipe', 'fio-8000'])).stderr).toContain('--live-etcd-at-risk');
    } finally {
      etcd.kill('SIGKILL');
      await once(etcd, 'exit');
    }
  });
});
