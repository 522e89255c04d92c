/** Every command against a real etcd in the shape of every distribution. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { Tree } from '../../../../src/harness/measure/host/tree.ts';
import { parseRun, type Run } from '../../../../src/harness/results/run/index.ts';
import { runCli, type CliOutcome } from '../../../support/cli.ts';
import { describeWithNewEtcd, peerPath } from '../../../support/peers.ts';
import { SHAPES, standIn, type StandIn } from './stand-ins.ts';

/** The member on whose machine a command runs. It sees no other process, and no installation of the real machine. */
const machine = new AsyncLocalStorage<StandIn>();

vi.mock('../../../../src/harness/measure/host/tree.ts', async (original) => {
  const real = await original<{ hostTree: () => Tree }>();
  const hostTree = (): Tree => {
    const [tree, member] = [real.hostTree(), machine.getStore()];
    const names = (path: string): readonly string[] => {
      if (path === '/proc') return member === undefined ? [] : [String(member.pid())];
      return /^\/(etc|var\/lib|system)\//.test(path) ? [] : tree.names(path);
    };
    return { ...tree, names };
  };
  return { ...real, hostTree };
});

const PATIENT = { env: { ETCDCTL_DIAL_TIMEOUT: '60s', ETCDCTL_COMMAND_TIMEOUT: '60s' } };
const LOAD = ['run', 'event-flood', '--duration', '1s', '--rate-scale', '0.05'];

describeWithNewEtcd('a real etcd configured like each distribution', () => {
  let folder: string;
  const members = new Map<string, StandIn>();
  const of = (name: string): StandIn => members.get(name)!;
  const onNode = (name: string, ...args: string[]): Promise<CliOutcome> =>
    machine.run(of(name), () => runCli(args, PATIENT));
  const fromAfar = (name: string, ...args: string[]): Promise<CliOutcome> =>
    runCli([...args, ...of(name).access], PATIENT);
  const etcdctl = async (name: string, ...args: string[]): Promise<string> =>
    (await execa(peerPath('etcdctl'), [...of(name).access, '--dial-timeout=90s', '--command-timeout=90s', ...args]))
      .stdout;
  const output = ({ stdout, stderr }: CliOutcome): string => stdout + stderr;
  const measure = async (from: typeof onNode, name: string, ...args: string[]): Promise<Run> => {
    const { stdout, stderr } = await from(
      name,
      ...LOAD,
      '--allow-kubernetes',
      '--json',
      '--output',
      `${of(name).root}/runs`,
      ...args,
    );
    return parseRun(stdout, stderr);
  };

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'etcdmark-shapes-'));
    const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -keyout key -out cert';
    await execa(
      peerPath('openssl'),
      [...request.split(' '), '-subj', '/CN=one', '-addext', 'subjectAltName=IP:127.0.0.1'],
      { cwd: folder },
    );
    const pem = { cert: readFileSync(join(folder, 'cert')), key: readFileSync(join(folder, 'key')) };
    await Promise.all(
      SHAPES.map(async (shape, i) => {
        const { name, prefix } = shape;
        members.set(name, await standIn(shape, join(folder, String(i)), pem));
        for (const key of ['minions/one', 'pods/default/web', 'secrets/default/token'])
          await etcdctl(name, 'put', prefix + key, 'k8s');
        await etcdctl(name, 'snapshot', 'save', `${of(name).root}/backup.db`);
      }),
    );
    // Loading the modules of a command blocks this process, which must not happen while another waits for an answer.
    for (const command of ['plan', 'learn']) await runCli([command, '--help']);
  });
  afterAll(async () => {
    await Promise.all([...members.values()].map(({ stop }) => stop()));
    rmSync(folder, { recursive: true, force: true });
  });

  // These commands mostly wait.
  it.concurrent.for(SHAPES)('the plan and learn commands find the pods on $name', async ({ name }, { expect }) => {
    const { root, access } = of(name);
    // A plan computes in this process, which would keep `learn` from reading the metrics in time.
    const learned = await onNode(name, 'learn', '--for', '1s', '--json', '--output', `${root}/learned.yaml`);
    const plan = await onNode(name, 'plan', '--json', '--disk=gp3', ...access);
    expect(output(plan)).toContain('"pods"');
    expect(output(learned)).toContain('"pods"');
    expect(learned.stderr).not.toContain('--metrics-endpoints');
  });

  describe.each(SHAPES)('$name', ({ name, prefix, data, wal, restore, grow }) => {
    it('requires --allow-kubernetes to run a workload, and discovers metrics and settings', async () => {
      const { stderr, exitCode } = await fromAfar(name, ...LOAD);
      expect(stderr).toContain(`holds 3 Kubernetes keys under ${prefix}`);
      expect(exitCode).toBe(2);
      const run = await measure(onNode, name, ...of(name).access);
      expect(run.server.dbSizeBytes).toBeGreaterThan(0);
      expect(run.target.settings).toMatchObject({ heartbeatIntervalMs: 250, electionTimeoutMs: 2500 });
    });

    it('diagnose reports the election timeout, Secret encryption and certificate expiry', async () => {
      const text = output(await onNode(name, 'diagnose', '--for', '2s', '--json'));
      expect(text).not.toMatch(/lost quorum|--metrics-endpoints/);
      expect(text).toMatch(/"electionMs": ?2500/);
      expect(text).toMatch(/Secrets.*encrypt/);
      expect(text).toMatch(/36[45] days/);
      expect(text).toContain('All members require a client certificate');
    });

    it('refuses a heavy probe on the disk of the running member', async () => {
      const { stderr, exitCode } = await onNode(
        name,
        'probe',
        dirname(of(name).root + (wal ?? data)),
        '--recipe',
        'backend',
      );
      expect(stderr).toContain(`process ${of(name).pid()} has`);
      expect(exitCode).not.toBe(0);
    });

    it('finds the Kubernetes objects in a backup', async () => {
      const backup = `${of(name).root}/backup.db`;
      expect(output(await onNode(name, 'plan', '--snapshot', backup, '--json'))).toContain('"pods"');
      expect(output(await onNode(name, 'backup', 'check', backup, '--etcd', peerPath('etcd'), '--json'))).toContain(
        '"pods"',
      );
    });

    it('prints distribution-specific runbooks', async () => {
      const text = output(await onNode(name, 'runbook', 'restore', '--snapshot', `${of(name).root}/backup.db`));
      expect(text).toContain(restore);
      expect(text).toContain(`These steps are for ${name}.`);
      expect(text).not.toContain('assumed');
      expect(output(await onNode(name, 'runbook', 'grow', '1-to-2', '--add', 'two=https://127.0.0.2:2380'))).toContain(
        grow,
      );
      expect(output(await onNode(name, 'runbook', 'recover-space', '--run'))).toContain('✓ Check that writes succeed');
    });
  });

  it('does not report a remote k3s as down when its metrics are unreachable', async () => {
    const [without, named] = await Promise.all([
      fromAfar('k3s', 'diagnose', '--for', '4s'),
      fromAfar(
        'k3s',
        'diagnose',
        '--for',
        '4s',
        '--metrics-endpoints',
        `${of('RKE2').metricsUrl},${of('k3s').metricsUrl}/metrics`,
      ),
    ]);
    expect(without.stdout).not.toMatch(/lost quorum|No problems found/);
    expect(without.stdout).toContain('--metrics-endpoints');
    // A suggested command repeats the flag with its URLs.
    expect(output(named)).not.toMatch(/lost quorum|--metrics-endpoints(?! http:\/\/127)/);
    // The metrics of another member do not count.
    const run = await measure(fromAfar, 'k3s', '--metrics-endpoints', of('RKE2').metricsUrl);
    expect(run.server.dbSizeBytes).toBeNull();
    expect(JSON.stringify(run)).toContain('--metrics-endpoints');
    expect(JSON.stringify(run)).not.toContain('member-down');
  });

  it('prints runbooks that work as pasted on plain etcd with TLS and --wal-dir', async () => {
    const name = 'plain etcd';
    const env = { PATH: `${dirname(peerPath('etcdctl'))}:${process.env['PATH']}` };
    const paste = (text: string): Promise<unknown> => execa('bash', ['--norc', '-ec', text], { env, extendEnv: false });
    await paste((await onNode(name, 'runbook', 'renew-certificates')).stdout);
    await etcdctl(name, 'put', 'later', 'lost');
    const { stdout } = await onNode(name, 'runbook', 'restore', '--snapshot', `${of(name).root}/backup.db`);
    const [stopped, started] = stdout.split(/^.*On every host: start.*$/m);
    await of(name).stop();
    await paste(stopped!);
    of(name).start();
    await paste(started!);
    expect(await etcdctl(name, 'get', '--prefix', '', '--print-value-only')).toBe('k8s\nk8s\nk8s');
  });

  it('requires --allow-kubernetes on Talos if the etcd user is not allowed to check for Kubernetes data', async () => {
    const commands = [
      'user add root:r',
      'user grant-role root root',
      'user add load:secret',
      'role add load',
      'role grant-permission load --prefix readwrite /etcdmark/',
      'user grant-role load load',
      'auth enable',
    ];
    for (const command of commands) await etcdctl('Talos', ...command.split(' '));
    const { stderr, exitCode } = await fromAfar('Talos', ...LOAD, '--user', 'load:secret');
    expect(stderr).toMatch(/cannot tell whether this cluster holds Kubernetes data.*--allow-kubernetes/);
    expect(exitCode).toBe(2);
    expect((await measure(fromAfar, 'Talos', '--user', 'load:secret')).target.kind).toBe('endpoints');
  });
});
