/** Whole commands with configuration files. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { METRIC_NAMES } from '../../../../src/harness/jobs/gate/rules/metrics.ts';
import { runCli } from '../../../support/cli.ts';
import { CONFIG_FORMATS } from '../../../support/config-files.ts';
import { describeWithPeers, findPeer } from '../../../support/peers.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-config-gate-'));
afterAll(() => rmSync(folder, { recursive: true }));

let files = 0;
function write(text: string): string {
  const path = join(folder, `${++files}.yaml`);
  writeFileSync(path, text);
  return path;
}

const { manifest, yaml, k3s } = CONFIG_FORMATS;
const BASE = { name: 'a', 'initial-cluster-token': 's3cret' };
const env = { XDG_CACHE_HOME: folder };
/** A mirror without releases. */
const mirror = createServer((_, response) => response.writeHead(404).end()).listen(0, '127.0.0.1');
await once(mirror, 'listening');
afterAll(() => mirror.close());
/** Only counts decide, so that the verdict does not depend on the host's speed. */
const ignored = METRIC_NAMES.filter((name) => name !== 'commitsPerS' && name !== 'syncsPerWrite');
const RULES = write(`schemaVersion: 1\nmetrics:\n${ignored.map((name) => `  ${name}: { action: off }\n`).join('')}`);

function gate(program: string, [baseline, ...candidates]: string[], ...more: string[]) {
  const sides = candidates.map((text) => `--candidate=${program} --config-file ${write(text)}`);
  const options = [
    '--profile=gate/one-writer',
    `--rules=${RULES}`,
    '--no-explain',
    `--releases=http://127.0.0.1:${mirror.address().port}`,
    ...more,
  ];
  return runCli(['gate', `--baseline=${program} config=${write(baseline!)}`, ...sides, ...options], { env });
}

it.each([
  [manifest({ ...BASE, 'initial-cluster-token': 's3cret2' }), 0, 'Not checked: initial-cluster-token'],
  [`${manifest(BASE)}    resources: { limits: { cpu: 500m } }`, 3, 'resources.limits.cpu unset → 500m'],
])('skips measuring if the configs differ only in untestable settings (%#)', async (candidate, expected, text) => {
  const outputs = ['report', 'markdown', 'junit', 'history'].map((flag) => [
    `--${flag}`,
    join(folder, flag + expected),
  ]);
  const { exitCode, stdout, stderr } = await gate('', [manifest(BASE), candidate], '--details', ...outputs.flat());
  expect([exitCode, stdout]).toEqual([expected, expect.stringContaining(text)]);
  expect(stdout + stderr + outputs.map(([, path]) => readFileSync(path!, 'utf8')).join()).not.toContain('s3cret');
});

it('does not pass without etcd if an edit can keep it from starting', async () => {
  expect(await gate('3.6.15', ['max-wals: 1', 'max-wals: "1"'])).toMatchObject({ exitCode: 1, stdout: '' });
});

it('warns in a run about a file that etcd refuses', async () => {
  const options = ['--members=1', '--duration=1s', `--output=${folder}`, '--json'];
  const { stdout, stderr } = await runCli([
    'run',
    'event-flood',
    '--config-file',
    write('snapshot-count: "777"'),
    ...options,
  ]);
  expect(JSON.parse(stdout).target.settings.snapshotCount).toBe(777);
  expect(stderr).toContain('etcd would not start with this file');
});

it('writes a report for several candidate configs, none of which differs in a testable setting', async () => {
  const report = join(folder, 'several.html');
  const { exitCode } = await gate('bundled', [yaml(BASE), yaml(BASE), yaml({ 'wal-dir': '/mnt' })], '--report', report);
  expect([exitCode, readFileSync(report, 'utf8')]).toEqual([3, expect.stringContaining('wal-dir')]);
});

it('asks for a version if the file has no image tag', async () => {
  expect(await gate('', [yaml(BASE), yaml(BASE)])).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('no image tag'),
  });
});

describeWithPeers(['etcd'], 'a real etcd', () => {
  const etcd = findPeer('etcd')!;

  it.each(['manifest', 'yaml'] as const)('fails the gate for backend-batch-limit=5 in a %s config', async (name) => {
    const texts = [BASE, { ...BASE, 'backend-batch-limit': '5' }].map(CONFIG_FORMATS[name]);
    const { exitCode, stdout } = await gate(etcd, texts, '--time-budget=100s');
    expect([exitCode, stdout]).toEqual([99, expect.stringContaining('backend-batch-limit unset → 5')]);
  });

  it('passes a config change without a regression, taking the etcd versions from the image tags', async () => {
    for (const version of ['3.6.16', '3.6.17']) {
      mkdirSync(join(folder, 'etcdmark/etcd', version), { recursive: true });
      symlinkSync(resolve(etcd), join(folder, 'etcdmark/etcd', version, 'etcd'));
    }
    const texts = [manifest(BASE), manifest({ ...BASE, 'max-wals': '6' }).replace('3.6.16', '3.6.17')];
    const { stdout } = await gate('', texts, '--time-budget=100s', '--json');
    expect(JSON.parse(stdout)).toMatchObject({
      verdict: 'pass',
      differences: [
        { name: 'etcd', baseline: '3.6.16', candidate: '3.6.17' },
        { name: 'max-wals', candidate: '6', isTested: true },
      ],
    });
  });

  it('is inconclusive in every output if a measured candidate has a flag that was ignored', async () => {
    const outputs = ['report', 'markdown', 'junit', 'history'].map((flag) => [
      `--${flag}`,
      join(folder, `ignored-${flag}`),
    ]);
    const sides = [`--baseline=${etcd}`, `--candidate=${etcd} --listen-client-http-urls=http://127.0.0.1:2479`];
    const options = [
      '--profile=gate/one-writer',
      `--rules=${RULES}`,
      '--database-size=0',
      '--time-budget=100s',
      '--quiet',
    ];
    const { exitCode, stdout } = await runCli(['gate', ...sides, ...options, ...outputs.flat()]);
    expect([exitCode, stdout]).toEqual([3, expect.stringContaining('No regression was measured')]);
    for (const [, path] of outputs)
      expect(readFileSync(path, 'utf8')).toMatch(/Not tested: (<.*?>)?listen-client-http-urls/);
  });

  it('passes an untested difference that is accepted, and still lists it', async () => {
    const accepted = write(
      'schemaVersion: 1\naccepted: [{ difference: wal-dir, until: 2999-01-01, reason: New disk }]',
    );
    const { exitCode, stdout } = await gate(
      etcd,
      [BASE, { ...BASE, 'wal-dir': '/mnt' }].map(yaml),
      `--accepted=${accepted}`,
    );
    expect([exitCode, stdout]).toEqual([0, expect.stringContaining('wal-dir is not tested')]);
  });

  it.each([
    [{ 'quota-backend-bytes': '8Gi' }, 'invalid value "8Gi"'],
    [{ 'experimental-max-wals': '1' }, 'not defined: -experimental-max-wals'],
    [{ 'heartbeat-interval': '900' }, 'should be at least as 5 times'],
    [{ 'client-cert-auth': 'maybe' }, 'invalid boolean value'],
  ])("fails the candidate settings %j with etcd's message", async (settings, message) => {
    const { stdout } = await gate(etcd, [BASE, settings].map(manifest), '--json');
    expect(JSON.parse(stdout)).toMatchObject({
      verdict: 'fail',
      pairs: [],
      results: [{ text: expect.stringContaining(message) }],
    });
  });

  it('reopens a run whose quota was disabled', async () => {
    const options = [`--etcd=${etcd}`, '--members=1', '--duration=1s', `--output=${folder}`, '--json'];
    const { stdout } = await runCli([
      'run',
      'event-flood',
      '--config-file',
      write('quota-backend-bytes: -1'),
      ...options,
    ]);
    writeFileSync(join(folder, 'no-quota.json'), stdout);
    expect(await runCli(['report', join(folder, 'no-quota.json'), '--format=text'])).toMatchObject({
      exitCode: 0,
      stderr: '',
    });
  });

  it('runs a workload with the settings of --config-file', async () => {
    const file = write(k3s({ ...BASE, 'snapshot-count': '777' }));
    const options = [`--etcd=${etcd}`, '--members=1', '--duration=1s', `--output=${folder}`, '--json'];
    const { stdout } = await runCli(['run', 'event-flood', '--config-file', file, ...options]);
    expect(JSON.parse(stdout).target.settings).toMatchObject({ snapshotCount: 777, electionTimeoutMs: 5000 });
    expect(stdout).not.toContain('s3cret');
  });
});
