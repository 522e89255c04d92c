/** The program as a process: closed pipes, full disks, a closed terminal and Ctrl-C. */
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { hostTree } from '../../../src/harness/measure/host/tree.ts';
import { runsIn } from '../../../src/harness/store/bundles.ts';
import { loadRun, readResult } from '../../../src/harness/store/read-result.ts';
import { describeWithPeers, peerPath } from '../../support/peers.ts';
import { type RealEtcd, startRealEtcd } from '../../support/real-etcd.ts';

vi.setConfig({ testTimeout: 240_000, hookTimeout: 60_000 });
const PATIENT = { timeout: 200_000, interval: 250 };
const ETCDMARK = `"${process.execPath}" "${join(import.meta.dirname, '../../../dist/main.js')}"`;
const isLinux = process.platform === 'linux';
/** It gives a program a terminal. */
const hasScript = isLinux && existsSync('/usr/bin/script');

let cwd: string;
beforeEach(() => void (cwd = mkdtempSync(join(tmpdir(), 'own-process-'))));
afterEach(() => rmSync(cwd, { recursive: true }));

const shell = (line: string) => execa(peerPath('bash'), ['-c', line], { cwd, reject: false, detached: true });

/** Returns how often the Ctrl-C watchdog and its reader have gone to sleep, or 0 unless both are asleep now. */
function countWatchdogWaits() {
  const tree = hostTree();
  const asleep = tree
    .names('/proc')
    .filter((pid) => tree.text(`/proc/${pid}/cmdline`)?.includes('trap : INT'))
    .filter((pid) => tree.link(`/proc/${pid}/cwd`)?.endsWith(basename(cwd)))
    .flatMap(
      (pid) => /^State:\sS.*^voluntary_ctxt_switches:\s(\d+)/ms.exec(tree.text(`/proc/${pid}/status`))?.[1] ?? [],
    );
  return asleep.length === 2 ? Number(asleep[0]) + Number(asleep[1]) : 0;
}

describeWithPeers(['bash'], 'the etcdmark process', () => {
  it('still exits with 99 on a failed check if its output pipe is closed', async () => {
    const { exitCode } = await shell(
      `set -o pipefail; head -c 10000 /dev/zero >cut.db; ${ETCDMARK} backup check cut.db 2>&1 | true`,
    );
    expect(exitCode).toBe(99);
  });

  it.runIf(isLinux).each(['/dev/full', 'cut-off'])('exits with 1 if writing stdout to %s fails', async (file) => {
    const { exitCode, stderr } = await shell(`ulimit -f 1; ${ETCDMARK} alerts >${file}`);
    expect(stderr).toMatch(/^etcdmark: cannot write to stdout: .*$/);
    expect(exitCode).toBe(1);
  });

  it.each([
    ['probe', 'probe --rate 20 --live-etcd-at-risk'],
    ['run', 'run event-flood --members 1 --rate-scale 0.1'],
  ])('gives a suspended %s no verdict', async (_, words) => {
    const child = shell(`exec ${ETCDMARK} ${words} --duration 20s --verbose --json`);
    let log = '';
    child.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()));
    await vi.waitUntil(() => log.includes('"p99Ms"'), PATIENT);
    child.kill('SIGSTOP');
    await sleep(2_000);
    child.kill('SIGCONT');
    const { exitCode, stdout } = await child;
    const result = JSON.parse(stdout) as { warnings: unknown[] };
    expect(result).toMatchObject({ verdict: 'inconclusive', text: expect.stringContaining('was suspended') });
    expect(result.warnings).toContainEqual(expect.objectContaining({ code: 'suspended' }));
    expect(result).not.toHaveProperty('hostDelays');
    expect(exitCode).toBe(3);
  });

  it.runIf(isLinux)('exits with 130 after an interrupt, even if writing stdout fails', async () => {
    const child = shell(`exec ${ETCDMARK} probe --rate 20 --duration 1h --verbose >/dev/full`);
    let log = '';
    child.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()));
    await vi.waitUntil(() => log.includes('"p99Ms"'), PATIENT).finally(() => child.kill('SIGINT'));
    expect(await child).toMatchObject({ exitCode: 130, stderr: expect.stringContaining('cannot write to stdout') });
  });

  it.runIf(hasScript).each(['', '3<&0 </dev/null >log 2>&1'])(
    'exits on the second Ctrl-C while its main thread is blocked %s',
    async (redirections) => {
      await execa('mkfifo', ['silent'], { cwd });
      const terminal = shell(`script -qec 'exec ${ETCDMARK} probe --from-fio silent ${redirections}' /dev/null`);
      // It opens once the program reads.
      const pipe = await open(join(cwd, 'silent'), 'w');
      // Two signals count as one if the second arrives before the watchdog waits again.
      const waits = await vi.waitUntil(countWatchdogWaits, PATIENT);
      terminal.stdin.write('\x03');
      await vi.waitUntil(() => countWatchdogWaits() > waits, PATIENT);
      terminal.stdin.write('\x03');
      expect((await terminal).exitCode).toBe(137);
      await pipe.close();
    },
  );

  it('stores the finished workloads if an assessment is interrupted between workloads', async () => {
    const loads = '--profile event-flood --profile lease-churn --duration 1s --rate-scale 0.1 --members 1';
    const child = shell(`exec ${ETCDMARK} assess ${loads} --probe-duration 1s --output runs`);
    child.stderr.on('data', (chunk: Buffer) => chunk.includes('lease-churn: starting') && child.kill('SIGHUP'));
    expect((await child).exitCode).toBe(130);
    const [first] = runsIn(await readResult(join(cwd, 'runs')));
    expect(first).toMatchObject({ profile: { name: 'event-flood' }, partial: false });
  });

  it.runIf(hasScript)('stores a probe when the terminal closes, and removes its files', async () => {
    // Like a login shell, this one passes SIGHUP on.
    const session = `trap "kill -HUP \\$!" HUP; ${ETCDMARK} probe --rate 20 --duration 168h --verbose & wait; wait $!; echo $? >code`;
    const terminal = shell(`SHELL=$BASH exec script -qc '${session}' /dev/null`);
    let log = '';
    terminal.stdout.on('data', (chunk: Buffer) => (log += chunk.toString()));
    await vi.waitUntil(() => log.includes('"p99Ms"'), PATIENT).finally(() => terminal.kill('SIGKILL'));
    expect(await vi.waitUntil(async () => (await shell('cat code')).stdout, PATIENT)).toBe('130');
    expect(readdirSync(cwd)).toEqual(['code', 'reports']);
    expect(await readResult(join(cwd, 'reports/probes'))).toMatchObject({ partial: true });
  });
});

describeWithPeers(['bash', 'etcd', 'etcdctl'], 'a run on a running etcd', () => {
  let etcd: RealEtcd;
  beforeAll(async () => void (etcd = await startRealEtcd()));
  afterAll(() => etcd.stop());
  const etcdctl = async (line: string): Promise<string> =>
    (await execa(peerPath('etcdctl'), ['--endpoints', etcd.endpoint, ...line.split(' ')])).stdout;
  const keys = (): Promise<string> => etcdctl('get /etcdmark --prefix --keys-only');
  const run = (duration: string): string =>
    `${ETCDMARK} run event-flood --endpoints ${etcd.endpoint} --rate-scale 0.1 --duration ${duration} --output runs`;

  it('stores a partial result and deletes its keys and leases when the terminal closes', async () => {
    const child = shell(`exec ${run('168h')}`);
    await vi.waitUntil(keys, PATIENT);
    child.stdout.destroy();
    child.stderr.destroy();
    // From the shell, and from the kernel.
    for (let i = 0; i < 2; i++) await sleep(20).then(() => child.kill('SIGHUP'));
    expect((await child).exitCode).toBe(130);
    expect(await loadRun(join(cwd, 'runs'))).toMatchObject({ partial: true, audit: { lostWrites: 0 } });
    expect([await keys(), await etcdctl('lease list')]).toEqual(['', 'found 0 leases']);
  });

  it.runIf(isLinux).each(['setsid', 'nohup'])('survives SIGHUP under %s', async (detach) => {
    const child = shell(`${detach} ${run('3s')} >log 2>&1 </dev/null & wait`);
    await vi.waitUntil(keys, PATIENT);
    process.kill(-child.pid!, 'SIGHUP');
    await vi.waitUntil(async () => (await shell('grep Report: log')).exitCode === 0, PATIENT);
    expect((await loadRun(join(cwd, 'runs'))).partial).toBe(false);
  });

  it('prints a command that deletes the keys and leases left by a killed run', async () => {
    const child = shell(`exec ${run('1h')}`);
    await vi.waitUntil(keys, PATIENT).finally(() => child.kill('SIGKILL'));
    await child;
    await etcdctl('put /etcdmark/registry/00000000/own value');
    await shell(run('1s'));
    const found = (await loadRun(join(cwd, 'runs'))).warnings!.filter(({ code }) => code === 'keys-of-other-run');
    for (const { text } of found) {
      expect(text).toContain(' --endpoints=http://127.0.0.1:');
      await shell(`PATH=${dirname(peerPath('etcdctl'))}:$PATH; ${text.split(' with: ')[1]}`);
    }
    expect((await keys()).trim()).toBe('/etcdmark/registry/00000000/own');
    expect(await etcdctl('lease list')).toBe('found 0 leases');
  });
});
