/** `fleet probe` and `run --hosts` over a real ssh to a real sshd, with the real executable file. */
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { realClock } from '../../../../../src/common/platform/clock.ts';
import { compiledEntry } from '../../../../../src/common/platform/process.ts';
import { startTarget } from '../../../../../src/harness/measure/cluster/index.ts';
import { render } from '../../../../../src/harness/jobs/reports.ts';
import type { Fleet } from '../../../../../src/harness/results/fleet.ts';
import type { Run } from '../../../../../src/harness/results/run/index.ts';
import { parseResult } from '../../../../../src/harness/store/parse-result.ts';
import { mountRefusal, SmallVolume } from '../../../../support/small-volume.ts';
import { hasSshd, startSshHosts, type SshHosts } from '../../../../support/ssh-hosts.ts';
import { planned } from '../../plan/planned.ts';
import { plannedNeeds } from '../../../../../src/harness/store/capacity-inputs.ts';

const MAIN = fileURLToPath(compiledEntry('main.js'));

let hosts: SshHosts;
let data: string;
let programs: string;
let volume: SmallVolume | undefined;

function etcdmark(...args: readonly string[]): ChildProcess {
  return spawn(process.execPath, [MAIN, ...args], { env: { ...process.env, ...hosts.env }, stdio: 'pipe' });
}

function fleet(...args: readonly string[]): ChildProcess {
  return etcdmark('fleet', 'probe', data, '--peer-port', '23800', ...args);
}

async function outputOf(child: ChildProcess): Promise<{ exitCode: number | null; stdout: string; stderr: string }> {
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name]!.setEncoding('utf8').on('data', (text: string) => (output[name] += text));
  }
  const exitCode = await new Promise<number | null>((resolve) => child.once('close', resolve));
  return { exitCode, ...output };
}

const agents = (): string[] =>
  readdirSync('/proc').filter((pid) => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8').startsWith(programs);
    } catch {
      return false;
    }
  });

describe.skipIf(!hasSshd)('running on remote hosts over SSH', () => {
  beforeAll(async () => {
    hosts = await startSshHosts(['node-1', 'node-2', 'node-3'], ['node-4']);
    data = join(hosts.folder, 'data');
    programs = join(hosts.folder, 'tmp');
    // Other tests run an etcd in the temporary folder. On its disk, the hosts would be taken for members of a live cluster.
    if (mountRefusal() === undefined) volume = new SmallVolume(data, 400);
    else mkdirSync(data);
  });

  afterAll(async () => {
    volume?.close();
    await hosts?.stop();
  });

  const nothingIsLeft = async (): Promise<void> => {
    await expect.poll(() => [...agents(), ...readdirSync(programs), ...readdirSync(data)]).toEqual([]);
  };

  it('tests the disk against the burst write rate and volume size planned for --nodes, and forwards --strict-commits', async () => {
    const { stdout, stderr } = await outputOf(
      fleet('--hosts=node-1', '--nodes=40', '--strict-commits', '--duration=1s', '--json'),
    );
    const { burstWritesPerS, minimum } = plannedNeeds(await planned('--nodes=40', '--months=0', '--provider=aws'));
    const { probe } = (JSON.parse(stdout) as Fleet).hosts[0]!;
    expect(probe, stderr).toMatchObject({ isStrict: true, load: { burstWritesPerS } });
    expect(probe!.checks.find(({ id }) => id === 'size')!.needed).toBe(minimum.sizeBytes);
  });

  it('measures every host that it can reach, names the others, and leaves nothing behind', async () => {
    const { exitCode, stdout, stderr } = await outputOf(
      fleet('--hosts', 'node-1,node-4,node-2', '--duration', '3s', '--json'),
    );
    const result = JSON.parse(stdout) as Fleet;
    expect(await render(parseResult(stdout, 'stdout'), 'text')).toContain('node-4');
    expect(result.hosts).toHaveLength(3);
    expect(
      result.hosts
        .slice(0, 2)
        .map(({ host }) => host)
        .sort(),
    ).toEqual(['node-1', 'node-2']);
    for (const { probe } of result.hosts.slice(0, 2)) {
      expect(probe!.walFsyncMs.count).toBeGreaterThan(0);
      expect(probe!.environment!.hostName).not.toBe('');
    }
    expect(result.hosts[2]).toMatchObject({
      host: 'node-4',
      error: expect.stringContaining('Connection refused') as string,
    });
    expect(result.rttMs.map(({ from, to }) => `${from} ${to}`).sort()).toEqual(['node-1 node-2', 'node-2 node-1']);
    expect(stderr).toContain('node-4');
    // What the verdict is depends on the disk of this machine.
    expect(exitCode).toBe(result.verdict === 'fail' ? 99 : 3);
    await nothingIsLeft();
  });

  it.each(['SIGKILL', 'SIGINT'] as const)('leaves nothing on the hosts after a %s', async (signal) => {
    const child = fleet('--hosts', 'node-1,node-2', '--duration', '60s');
    const ended = outputOf(child);
    // The first probe writes its files.
    await expect.poll(() => readdirSync(data).length).toBeGreaterThan(0);
    // A tool that an agent starts looks like a third agent between fork and exec.
    await expect.poll(agents).toHaveLength(2);
    child.kill(signal);
    const { exitCode } = await ended;
    expect(exitCode).toBe(signal === 'SIGINT' ? 130 : null);
    await nothingIsLeft();
  });

  it('generates load from several hosts, and cleans up on them even after SIGKILL', async () => {
    const target = await startTarget({ kind: 'bundled', members: 1 }, { clock: realClock() });
    const output = join(hosts.folder, 'runs');
    const run = (durationS: number): ChildProcess =>
      etcdmark(
        ...['run', 'event-flood', '--endpoints', target.endpoints.join(','), '--hosts', 'node-1,node-2'],
        ...['--duration', `${durationS}s`, '--output', output, '--json'],
      );
    try {
      const { stdout } = await outputOf(run(1));
      const { generator, total, audit } = JSON.parse(stdout) as Run;
      expect(generator.each!.map(({ host }) => host)).toEqual(['node-1', 'node-2']);
      expect(generator.each!.reduce((sum, { completed }) => sum + completed, 0)).toBe(total.completed);
      expect(audit!.violations).toEqual([]);
      await nothingIsLeft();

      const killed = run(60);
      const ended = outputOf(killed);
      // On each host: the agent, the load and a watch.
      await expect.poll(() => agents().length).toBe(6);
      killed.kill('SIGKILL');
      await ended;
      await nothingIsLeft();
    } finally {
      await target.stop();
    }
  });
});
