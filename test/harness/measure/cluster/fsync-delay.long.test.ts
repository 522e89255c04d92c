/** A real etcd on a disk model, judged by its own /metrics and by /proc. */
import { chmodSync, copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { findDiskModel, serializeModel } from '../../../../src/common/disk-models/index.ts';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { isUntraceable, whyNoFsyncDelay } from '../../../../src/harness/measure/cluster/fsync-delay.ts';
import { startTarget } from '../../../../src/harness/measure/cluster/index.ts';
import { runCli } from '../../../support/cli.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';

const SOURCE = join(import.meta.dirname, '../../../../src');
/** Published medians are 2.77 to 2.8 ms. */
const GP3_MS = 2.8;
const WAIT = { timeout: 20_000 };
const clock = realClock();
let root: string;

beforeEach(() => {
  // Other tests' writes would change the latency of a real disk.
  root = mkdtempSync('/dev/shm/etcdmark-test-');
  chmodSync(root, 0o777);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(root, { recursive: true, force: true });
});

function status(pid: number | string, field: string): string | undefined {
  try {
    return new RegExp(`^${field}:\\s*(\\S+)`, 'm').exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1];
  } catch {
    return undefined;
  }
}
const hasEnded = (pid: number | string) => (status(pid, 'State') ?? 'Z') === 'Z';

const put = (url: string, timeoutMs = 20_000) =>
  fetch(`${url}/v3/kv/put`, { method: 'POST', body: '{"key":"YQ=="}', signal: AbortSignal.timeout(timeoutMs) }).then(
    (response) => response.text(),
  );

async function walFsyncs(url: string): Promise<number[]> {
  const text = await (await fetch(`${url}/metrics`)).text();
  return ['sum', 'count'].map((part) =>
    Number(new RegExp(`^etcd_disk_wal_fsync_duration_seconds_${part} (.+)`, 'm').exec(text)![1]),
  );
}

/** A busy host only adds to a latency, so the fastest of several batches counts. */
async function meanWalFsyncMs(url: string): Promise<number> {
  const meansMs: number[] = [];
  while (meansMs.length < 10 || (meansMs.length < 300 && Math.min(...meansMs) > 1.25 * GP3_MS)) {
    const before = await walFsyncs(url);
    for (let i = 0; i < 5; i++) await put(url);
    const after = await walFsyncs(url);
    meansMs.push((1000 * (after[0]! - before[0]!)) / (after[1]! - before[1]!));
  }
  return Math.min(...meansMs);
}

function writeScript(name: string, body: string): string {
  writeFileSync(join(root, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  return join(root, name);
}

describeWithPeers(['etcd', 'strace'], 'a real etcd on a disk model', () => {
  const start = (more = {}) =>
    startTarget(
      { kind: 'etcd', binary: peerPath('etcd'), members: 1, diskModel: 'gp3', dataRoot: root, ...more },
      { clock },
    );

  it('has the model’s mean WAL fsync without root, and leaves no process when etcdmark is killed', async () => {
    const binary = join(root, 'etcd');
    copyFileSync(peerPath('etcd'), binary);
    const spec = { kind: 'etcd', binary, members: 1, diskModel: 'gp3', dataRoot: root };
    const script = `
      import { startTarget } from '${SOURCE}/harness/measure/cluster/index.ts';
      import { realClock } from '${SOURCE}/common/platform/clock.ts';
      if (process.getuid() === 0) process.setuid('nobody');
      const { members: [{ pid, clientUrl }] } = await startTarget(${JSON.stringify(spec)}, { clock: realClock() });
      process.send({ pid, clientUrl });`;
    const child = execa(process.execPath, ['--input-type=module', '-e', script], { ipc: true, cwd: root });
    onTestFinished(() => void child.kill('SIGKILL'));
    const { pid, clientUrl } = await Promise.race([child.getOneMessage(), child]);
    expect(status(pid, 'Uid')).not.toBe('0');
    expect(Math.abs((await meanWalFsyncMs(clientUrl)) / GP3_MS - 1)).toBeLessThanOrEqual(0.25);
    const tracer = status(pid, 'TracerPid')!;
    expect(status(tracer, 'Name')).toBe('strace');
    child.kill('SIGKILL');
    await expect.poll(() => [pid, tracer].map(hasEnded), WAIT).toEqual([true, true]);
  });

  it('keeps its process ID, signals and exit code, and its delay after a restart', async () => {
    await using target = await start();
    const [member] = target.members;
    const { name, clientUrl } = member!;
    const faults = target.faults!;
    expect([status(member!.pid!, 'Name'), status(member!.pid!, 'PPid')]).toEqual(['etcd', String(process.pid)]);
    faults.pause(name);
    await expect.poll(() => put(clientUrl, 500).catch(() => 'no answer'), WAIT).toBe('no answer');
    faults.resume(name);
    expect(await put(clientUrl)).toContain('revision');

    const tracers = [status(member!.pid!, 'TracerPid')!];
    await faults.restart(name);
    expect(await meanWalFsyncMs(clientUrl)).toBeGreaterThan(0.75 * GP3_MS);
    tracers.push(status(member!.pid!, 'TracerPid')!);
    process.kill(member!.pid!, 'SIGKILL');
    await expect.poll(() => target.failure(), WAIT).toContain('etcd) exited unexpectedly: signal SIGKILL');
    await expect.poll(() => tracers.map(hasEnded), WAIT).toEqual([true, true]);
    await expect(start({ flags: ['--no-such-flag=1'] })).rejects.toThrow(/exit code 2.*no-such-flag/);
  });

  it('is refused if a wrapper starts it out of the tracer’s reach', async () => {
    // As with docker run, etcd is the child of another process.
    const request = join(root, 'request');
    await execa`mkfifo ${request}`;
    const daemon = execa('sh', ['-c', 'exec "$0" $(cat "$1")', peerPath('etcd'), request], { reject: false });
    onTestFinished(() => void daemon.kill('SIGKILL'));
    const binary = writeScript('wrapper', `[ "$1" = --version ] && exit\necho "$@" > ${request}\nexec sleep 600`);
    const latency = { kind: 'lognormal', medianUs: 500_000, sigma: 0, outliers: { share: 0, fromMs: 1, toMs: 2 } };
    const diskModel = join(root, 'slow.json');
    writeFileSync(diskModel, serializeModel({ ...findDiskModel('gp3'), latency }));
    const error = await start({ binary, diskModel }).catch((thrown) => thrown);
    expect(error.message).toContain('did not delay the fsyncs of member-1');
    expect(await isUntraceable({ kind: 'etcd', binary, members: 1 }, error)).toBe(true);
  });

  it('is refused where tracing is not permitted', async () => {
    // A process can have only one tracer.
    const script = `console.log(await (await import('${SOURCE}/harness/measure/cluster/fsync-delay.ts')).whyNoFsyncDelay())`;
    const { stdout } = await execa`strace -f --seccomp-bpf -e trace=fsync -o /dev/null
      ${process.execPath} --input-type=module -e ${script}`;
    expect(stdout).toMatch(/^strace cannot trace processes here \(.+\): allow ptrace/);
  });

  it('is refused without a recent strace, and the gate does not blame the candidate', async () => {
    const etcd = peerPath('etcd');
    vi.stubEnv('ETCD', etcd);
    vi.stubEnv('PATH', root);
    await expect(start()).rejects.toThrow(/gp3 for a real etcd, because strace is not installed/);
    const side = `${etcd} data-root=${root}`;
    const gate = await runCli(['gate', '--baseline', side, '--candidate', `${side} disk-model=gp3`]);
    expect(gate).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('strace is not installed') });
    writeScript('strace', `echo "strace: invalid option -- '-'" >&2; exit 1`);
    expect(await whyNoFsyncDelay()).toContain('too old');
  });

  it('runs without a delay on a disk that is slower than the model, and says so', async () => {
    const latency = { kind: 'lognormal', medianUs: 0.001, sigma: 0, outliers: { share: 0, fromMs: 1, toMs: 2 } };
    const model = join(root, 'fast.json');
    writeFileSync(model, serializeModel({ ...findDiskModel('gp3'), name: 'fast', latency }));
    const output = mkdtempSync(join(tmpdir(), 'etcdmark-test-'));
    onTestFinished(() => rmSync(output, { recursive: true }));
    const options = ['--members=1', '--duration=1s', '--generators=1', '--data-root', root, '--output', output];
    const { stdout } = await runCli([
      'run',
      'gate/one-writer',
      '--etcd',
      peerPath('etcd'),
      '--disk-model',
      model,
      ...options,
    ]);
    expect(stdout.replaceAll(/\s+/g, ' ')).toContain('too slow to simulate fast, so etcd ran without a delay');
  });
});
