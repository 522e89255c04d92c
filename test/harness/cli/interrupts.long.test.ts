/**
 * Interrupts every long command in each of its steps. The progress log triggers the signal. Where a step has a duration or a timeout,
 * that is an hour, so a command that ignores the signal does not end.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { ARE_PEERS_REQUIRED } from '../../support/peers.ts';
import { realClock } from '../../../src/common/platform/clock.ts';
import { withControl } from '../../../src/harness/measure/cluster/control/index.ts';
import { startTarget, type Target } from '../../../src/harness/measure/cluster/index.ts';
import { runCli, TextStream } from '../../support/cli.ts';
import { COMMANDS } from '../../support/commands.ts';
import { mountRefusal, SmallVolume } from '../../support/small-volume.ts';
import { hasSshd, startSshHosts, type SshHosts } from '../../support/ssh-hosts.ts';

interface Stop {
  /** The step that the command is in. Absent outside the planned steps. */
  readonly step?: number;
  /** The log message that triggers the signal. By default, the first one of the step. */
  readonly at?: RegExp;
  readonly args?: string;
  /** Suspends the running member, so that no call to it returns. */
  readonly freezes?: boolean;
  /** The result that the command must keep. */
  readonly keeps?: object;
  readonly isSkipped?: boolean;
}

const RUN = { kind: 'run', partial: true, isInterrupted: true };
const PROBE = { kind: 'probe', partial: true };
const MEMBER = '--members 1 --output OUTPUT';
const GATE = 'gate --baseline bundled --profile gate/one-writer';
const FLEET = 'fleet probe REMOTE --hosts node-1,node-2 --peer-port 23810';
const hasFio = ARE_PEERS_REQUIRED || spawnSync('fio', ['--version']).status === 0;

/** The highest `step` of a command line must be the number of steps that it announces. */
const STOPS: Record<string, readonly Stop[]> = {
  'probe DATA OUTPUT': [
    { at: /waiting for its turn/, args: '--turn 100' },
    { step: 1, args: '--duration 1h' },
    { step: 2, args: '--duration 1s', keeps: {} },
  ],
  'probe DATA --recipe fio-2300 --with-fio --duration 1s --live-etcd-at-risk': [
    { step: 1, isSkipped: !hasFio },
    { step: 2, keeps: PROBE, isSkipped: !hasFio },
  ],
  [`assess DATA --profile event-flood ${MEMBER}`]: [
    { step: 1, args: '--probe-duration 1h' },
    { step: 2, args: '--probe-duration 1s', keeps: PROBE },
    { step: 3, at: /event-flood: warm/, args: '--probe-duration 1s', keeps: { runs: [RUN] } },
  ],
  [`run event-flood --database-size 4MiB ${MEMBER}`]: [
    { step: 1 },
    { step: 1, at: /warming up the members/ },
    { step: 2 },
    { step: 3 },
    { step: 3, at: /event-flood: warm/, keeps: RUN },
  ],
  'run PROFILE --endpoints ENDPOINT --output OUTPUT --duration 1h': [
    { step: 1, freezes: true },
    { step: 2, at: /: hold/, keeps: RUN },
  ],
  'run PROFILE --endpoints ENDPOINT --output OUTPUT --duration 1s --find-knee --slo p99<1us': [
    { step: 1 },
    { step: 2, at: /^trial 1:/, keeps: { ...RUN, knee: { isUnfinished: true, points: [{ held: false }] } } },
    { step: 3, keeps: { ...RUN, knee: { maxRatePerS: null } } },
  ],
  'run mixed-read-write --set keys=10 --sweep clients=1,2 --endpoints ENDPOINT --output OUTPUT --duration 1s': [
    { step: 1, freezes: true },
    { step: 2 },
    { step: 3, keeps: { points: [{ isComplete: true }] } },
    { step: 4, at: /clients=2: warm/, keeps: { points: [{ isComplete: true }, { isComplete: false }] } },
  ],
  [`run PROFILE --disk-model gp3,io2 --duration 1s ${MEMBER}`]: [
    { step: 1 },
    { step: 2 },
    { step: 3, keeps: { notMeasured: ['io2'] } },
    { step: 4, at: /io2: hold/, keeps: { disks: [{}, { run: RUN }] } },
  ],
  [`assess --profile PROFILE --disk-model gp3,io2 --duration 1s ${MEMBER}`]: [
    { step: 1 },
    { step: 2 },
    { step: 3, keeps: { disks: [{ model: 'gp3' }], notMeasured: ['io2'] } },
    { step: 4, at: /io2: hold/, keeps: { disks: [{}, { run: RUN }], recommended: [] } },
  ],
  [`run PROFILE --snapshot BACKUP ${MEMBER}`]: [{ at: /checking the backup/ }],
  [`${GATE} --candidate bundled --time-budget 1h`]: [{ step: 1 }, { step: 1, at: /pair 2/, keeps: { partial: true } }],
  'gate --baseline bundled --candidate bundled --profile gate/cluster': [{ step: 1, at: /round 1/ }],
  [`${GATE} --self-test 2 --time-budget 1s`]: [{ step: 1 }, { step: 2, keeps: { gates: 1 } }],
  'plan --endpoints ENDPOINT': [{ at: /counting objects/ }, { at: /counting objects/, freezes: true }],
  'plan --snapshot BACKUP': [{ at: /reading the backup/ }],
  'plan --nodes 100': [{ at: /command started/ }],
  'learn --endpoints ENDPOINT --for 1h --output OUTPUT/learned.yaml': [{ step: 1, freezes: true }, { step: 2 }],
  'diagnose --endpoints ENDPOINT --log LOG --for 1h': [
    { step: 1, keeps: { partial: true } },
    { step: 2, freezes: true, keeps: { partial: true } },
  ],
  'diagnose --endpoints ENDPOINT --watch': [{ at: /command started/, freezes: true }],
  'backup check BACKUP': [{ step: 1 }, { step: 2 }, { step: 3 }],
  'advise PLAN --verify': [{ step: 1 }],
  'runbook recover-space --endpoints ENDPOINT --run': [{ at: /command started/, freezes: true }],
  [`${FLEET} --duration 1s`]: [1, 2, 3].map((step) => ({ step, keeps: { kind: 'fleet' }, isSkipped: !hasSshd })),
  [`${FLEET} --duration 1h --all-at-once`]: [1, 2, 3].map((step) => ({
    step,
    keeps: { kind: 'fleet' },
    isSkipped: !hasSshd,
  })),
};

const SHORT_COMMANDS = ['alerts', 'compare', 'completion', 'disks', 'profiles', 'report'];
const RUN_UNTIL_STOPPED = ['cluster', 'serve'];

/**
 * The number of places that begin a step, which reveals a new step behind a new flag. The gate's profiler and StorageClass probes are
 * interrupted in their own tests, which simulate a regression and kubectl.
 */
const STEP_SITES = 21;

const ROOT = join(import.meta.dirname, '../../..');

let directory: string;
let target: Target;
let hosts: SshHosts | undefined;
let volume: SmallVolume | undefined;
let words: Record<'DATA' | 'OUTPUT' | 'REMOTE' | 'PROFILE' | 'PLAN' | 'BACKUP' | 'LOG' | 'ENDPOINT', string>;

function profileText(preload: number): string {
  return JSON.stringify({
    schemaVersion: 1,
    name: 'small',
    description: 'One writer',
    phases: [{ name: 'hold', kind: 'hold', duration: '1s' }],
    objects: { manifest: { resource: 'deployments', count: preload, preload, size: '512B' } },
    sources: [{ name: 'apply', model: 'apply', object: 'manifest', arrivals: { kind: 'closed', clients: 1 } }],
  });
}

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'interrupts-'));
  target = await startTarget({ kind: 'bundled', members: 1 }, { clock: realClock() });
  await withControl(target.connection, (control) => control.put({ key: '/app/settings/a', value: Buffer.from('1') }));
  words = {
    DATA: join(directory, 'data'),
    OUTPUT: join(directory, 'output'),
    REMOTE: join(directory, 'remote'),
    PROFILE: join(directory, 'small.yaml'),
    PLAN: join(directory, 'plan.json'),
    BACKUP: join(ROOT, 'test/common/bolt/etcd-3.6.db.gz'),
    LOG: join(ROOT, 'test/golden/released/25d3ced/inputs/etcd.log'),
    ENDPOINT: target.endpoints[0]!,
  };
  writeFileSync(words.PROFILE, profileText(10));
  writeFileSync(words.PLAN, (await runCli(['plan', '--nodes=10', '--json'])).stdout);
  if (hasSshd) hosts = await startSshHosts(['node-1', 'node-2']);
  // On the disk of another test's etcd, the hosts would be taken for members of a live cluster.
  if (hasSshd && mountRefusal() === undefined) volume = new SmallVolume(words.REMOTE, 800);
  else mkdirSync(words.REMOTE);
});

beforeEach(() => {
  for (const path of [words.DATA, words.OUTPUT]) mkdirSync(path);
  for (const [name, value] of Object.entries({ ...hosts?.env, TMPDIR: directory })) vi.stubEnv(name, value);
});

afterEach(() => {
  vi.unstubAllEnvs();
  for (const path of [words.DATA, words.OUTPUT]) rmSync(path, { recursive: true });
});

afterAll(async () => {
  await target.stop();
  await hosts?.stop();
  volume?.close();
  rmSync(directory, { recursive: true });
});

interface LogLine {
  readonly msg: string;
  readonly step?: number;
  readonly stepCount?: number;
}

function run(line: string, signal?: AbortSignal, onLog: (line: LogLine) => void = () => {}) {
  const argv = line
    .trim()
    .split(/ +/)
    .map((word) => word.replace(/^[A-Z]+/, (name) => words[name as 'DATA']));
  const stderr = new (class extends TextStream {
    override _write(chunk: Buffer, encoding: string, done: () => void): void {
      if (chunk.toString().startsWith('{')) onLog(JSON.parse(chunk.toString()));
      super._write(chunk, encoding, done);
    }
  })();
  const env = { ...hosts?.env, ETCDCTL_COMMAND_TIMEOUT: '1h', ETCDCTL_DIAL_TIMEOUT: '1h' };
  return runCli([...argv, '--verbose', '--json'], { signal, stderr, env });
}

const countKeys = () =>
  withControl(target.connection, (control) =>
    control.range({ key: '/etcdmark/', rangeEnd: '/etcdmark0', countOnly: true }, { timeoutMs: 200_000 }),
  );

/** Members and load generators that this process has started. */
function children(program = /\bserve\b|load-process/): number[] {
  const pids = readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8').split(' ').filter(Boolean);
  return pids.filter((pid) => program.test(readFileSync(`/proc/${pid}/cmdline`, 'utf8'))).map(Number);
}

async function expectNothingLeft(): Promise<void> {
  expect(readdirSync(words.DATA)).toEqual([]);
  expect(readdirSync(directory).filter((name) => name.includes('etcdmark'))).toEqual([]);
  expect(children()).toEqual([target.members[0]!.pid]);
  expect((await countKeys()).count).toBe(0);
}

it('has an interrupt test for every phase of every long-running command', () => {
  const interrupted = Object.keys(STOPS).map((line) => line.split(' ')[0]);
  const listed = [...interrupted, ...SHORT_COMMANDS, ...RUN_UNTIL_STOPPED];
  expect(COMMANDS.filter(({ name }) => !listed.includes(name))).toEqual([]);
  for (const [line, stops] of Object.entries(STOPS)) {
    const steps = [...new Set(stops.flatMap(({ step }) => step ?? []))];
    expect(steps, line).toEqual(steps.map((_, i) => i + 1));
  }
  const sources = join(ROOT, 'src/harness');
  const sites = readdirSync(sources, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts'))
    .flatMap((path) => readFileSync(join(sources, path), 'utf8').match(/progress\.begin\(/g) ?? []);
  expect(sites.length, 'add the new step to STOPS').toBe(STEP_SITES);
});

describe.each(Object.entries(STOPS))('interrupting %s', (line, stops) => {
  for (const { step, at = /./, args = '', freezes, keeps, isSkipped } of stops) {
    it.skipIf(isSkipped)(
      `stops if interrupted in phase ${step ?? 0} at the log message ${at.source}${freezes ? ', with a member paused' : ''}`,
      async () => {
        const interrupt = new AbortController();
        const { name } = target.members[0]!;
        const junit = keeps ? '--junit OUTPUT/junit.xml' : '';
        let position: LogLine | undefined;
        const { exitCode, stdout, stderr } = await run(`${line} ${args} ${junit}`, interrupt.signal, (logged) => {
          if (logged.step !== undefined) position = logged;
          if (interrupt.signal.aborted || position?.step !== step || !at.test(logged.msg)) return;
          if (freezes) target.faults!.pause(name);
          // Let the step start its first wait.
          setImmediate(() => interrupt.abort('SIGINT'));
        });
        target.faults!.resume(name);
        expect(exitCode, stderr).toBe(130);
        if (step !== undefined) expect(position?.stepCount).toBe(stops.at(-1)!.step);
        const result = stdout === '' ? undefined : JSON.parse(stdout);
        expect(result?.verdict).not.toBe('pass');
        if (keeps) {
          expect(result, stderr).toMatchObject(keeps);
          expect(existsSync(join(words.OUTPUT, 'junit.xml'))).toBe(true);
        }
        await expectNothingLeft();
      },
    );
  }
});

it('stops preloading the database when interrupted, and deletes the keys written so far', async () => {
  const keys = 500_000;
  writeFileSync(join(words.OUTPUT, 'small.yaml'), profileText(keys));
  const interrupt = new AbortController();
  const before = (await countKeys()).header!.revision;
  const outcome = run('run OUTPUT/small.yaml --endpoints ENDPOINT --output OUTPUT/runs', interrupt.signal);
  await expect.poll(async () => (await countKeys()).count).toBeGreaterThan(0);
  interrupt.abort('SIGINT');
  expect(await outcome).toMatchObject({ exitCode: 130, stdout: '' });
  // Most revisions of the preload have 16 keys.
  expect((await countKeys()).header!.revision - before).toBeLessThan(keys / 16);
  await expectNothingLeft();
});

it.each([1, 2])('stores an inconclusive run after losing one of %i load generators', async (count) => {
  const profile = {
    ...JSON.parse(profileText(10)),
    thresholds: [{ metric: 'total.ratePerS', comparison: '>', value: 1e8 }],
  };
  writeFileSync(join(words.OUTPUT, 'small.yaml'), JSON.stringify(profile));
  // Other tests can slow this disk, which would rightly fail the run.
  const line = `run OUTPUT/small.yaml --endpoints ENDPOINT --output OUTPUT/runs --duration 1h --generators ${count} --only-thresholds`;
  const revision = async () => (await countKeys()).header!.revision;
  const before = await revision();
  const outcome = run(line);
  await expect.poll(revision).toBeGreaterThan(before + 100);
  process.kill(children(/load-process/)[count - 1]!, 'SIGKILL');
  const { exitCode, stdout, stderr } = await outcome;
  expect(exitCode, stderr + stdout).toBe(3);
  const { partial, audit, warnings } = JSON.parse(stdout);
  expect([partial, audit]).toEqual([true, undefined]);
  expect(warnings).toContainEqual(expect.objectContaining({ code: 'generator-lost' }));
  expect(readdirSync(join(words.OUTPUT, 'runs'))).toHaveLength(1);
  await expectNothingLeft();
});

it.each([
  ['--endpoints ENDPOINT --profile leader-loss', 2],
  ['--members 1 --etcd-flag=--no-such-flag', 1],
])('assess rejects %s before it probes', async (args, expected) => {
  const steps: number[] = [];
  const { exitCode, stderr } = await run(
    `assess DATA --output OUTPUT --probe-duration 1s ${args}`,
    undefined,
    ({ step }) => step && steps.push(step),
  );
  expect([exitCode, steps], stderr).toEqual([expected, []]);
});
