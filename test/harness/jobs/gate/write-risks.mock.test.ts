/** A setting that can stop all writes fails the gate until it is accepted. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { findSmallQuota } from '../../../../src/harness/jobs/gate/rules/write-risks.ts';
import { UsageError } from '../../../../src/common/base/errors.ts';
import { render } from '../../../../src/harness/jobs/reports.ts';
import { parseResult } from '../../../../src/harness/store/parse-result.ts';
import { runCli } from '../../../support/cli.ts';
import { CONFIG_FORMATS, variableName } from '../../../support/config-files.ts';
import { describeWithPeers, findPeer } from '../../../support/peers.ts';

vi.mock('../../../../src/harness/jobs/gate/measure/measure.ts', async (original) => ({
  ...(await original()),
  measureGate: ({ baseline, candidate }) =>
    Promise.reject(new UsageError(`measures [${baseline.flags.join(' ')}] [${candidate.flags.join(' ')}]`)),
}));

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-risks-'));
afterAll(() => rmSync(folder, { recursive: true }));

let files = 0;
function write(content: string | Uint8Array): string {
  const path = join(folder, `file-${++files}`);
  writeFileSync(path, content);
  return path;
}

const run = (baseline: string, candidate: string, ...options: string[]) =>
  runCli(['gate', `--baseline=${baseline}`, `--candidate=${candidate}`, '--live-etcd-at-risk', ...options]);

async function gate(baseline: string, candidate: string, ...options: string[]): Promise<[number, string]> {
  const { exitCode, stdout, stderr } = await run(baseline, candidate, '--profile=gate/one-writer', ...options);
  return [exitCode, (stdout || stderr).replace(/\s+/g, ' ')];
}

type Settings = Record<string, string>;
const GIB = 2 ** 30;
const quota = (bytes: number | string): Settings => ({ 'quota-backend-bytes': String(bytes) });
const keep = (retention: string, mode?: string): Settings => ({
  ...(mode && { 'auto-compaction-mode': mode }),
  'auto-compaction-retention': retention,
});
const typed = (word: (name: string, value: string) => string) => (settings: Settings) =>
  ['bundled', ...Object.entries(settings).map(([name, value]) => word(name, value))].join(' ');
const flags = typed((name, value) => `--${name}=${value}`);
const file = (text: string, program = 'bundled'): string => `${program} config=${write(text)}`;
const fails = (message: RegExp | string) => [99, expect.stringMatching(message)];
const MEASURED = [2, expect.stringContaining('measures')];

const { quotedYaml: _quoted, ...FORMATS } = CONFIG_FORMATS;
const WAYS: [string, (settings: Settings) => string][] = [
  ['flags', flags],
  ['flags with one dash', typed((name, value) => `-${name}=${value}`)],
  ['variables', typed((name, value) => `${variableName(name)}=${value}`)],
  ...Object.entries(FORMATS).map(([name, format]): (typeof WAYS)[number] => [
    name,
    (settings) => file(format({ ...settings, 'max-wals': '7' })),
  ]),
];

describe.each(WAYS)('settings given as %s', (_, side) => {
  it.each([
    [quota(4 * GIB), quota(429496729), /lowered from 4 GiB to 410 MiB/],
    [quota(8 * GIB), {}, /lowered from 8 GiB to 2 GiB/],
    [keep('1h', 'periodic'), keep('1h', 'revision'), /never runs.*billion revisions/],
    [keep('1h', 'periodic'), {}, /turned off/],
  ])('fail from %j to %j', async (before, after, message) => {
    expect(await gate(side(before), side(after))).toEqual(fails(message));
  });

  it('are measured with a larger quota', async () => {
    expect(await gate(side(quota(4 * GIB)), side(quota(8 * GIB)))).toEqual(MEASURED);
  });
});

it.each([
  [{}, quota(GIB), /from 2 GiB to 1 GiB/],
  [quota(8 * GIB), quota(0), /from 8 GiB to 2 GiB/],
  [quota(-1), quota(8 * GIB), /from unlimited to 8 GiB/],
  [quota(8 * GIB), quota(8 * GIB - 1), /from 8589934592 to 8589934591 bytes/],
  [quota(8 * GIB), quota('858_993_459'), /to 819 MiB/],
  [quota(3 * GIB), quota('04000000000'), /to 512 MiB/],
  [keep('1000', 'revision'), keep('1000', 'periodic'), /keeps 1,000 hours/],
  [keep('1000', 'revision'), keep('1000'), /keeps 1,000 hours/],
  [keep('1000', 'revision'), keep('5m', 'revision'), /never runs/],
  [keep('1000', 'revision'), { 'auto-compaction-mode': 'revision' }, /turned off/],
  [keep('1000', 'revision'), keep('0s', 'revision'), /turned off/],
  [keep('1000', 'revision'), keep('1000000000', 'revision'), /more than the quota holds/],
  [keep('1h'), keep('0'), /turned off/],
  [keep('1h'), keep('73h'), /keeps 73 hours/],
  [keep('168h'), keep('0h'), /turned off/],
  [{ ...quota(4 * GIB), ...keep('1h') }, {}, /quota is lowered.*turned off/],
])('fails the change from %j to %j', async (before, after, message) => {
  expect(await gate(flags(before), flags(after))).toEqual(fails(message));
});

it.each([
  [{}, {}],
  [quota(GIB), {}],
  [quota(2 * GIB), quota(0)],
  [quota(8 * GIB), quota(-1)],
  [keep('1h', 'periodic'), keep('10000', 'revision')],
  [keep('1000', 'revision'), keep('1h', 'periodic')],
  [keep('1h', 'periodic'), keep('1')],
  [keep('1h'), keep('72h')],
  [keep('1000'), keep('168')],
  [{}, keep('168h')],
  [keep('1h', 'revision'), {}],
  [{}, { 'auto-compaction-mode': 'revision' }],
])('measures the change from %j to %j', async (before, after) => {
  expect(await gate(flags(before), flags(after))).toEqual(MEASURED);
});

it.each([[[]], [['--rules=upgrade']], [[`--rules=${write('schemaVersion: 1\nmetrics: {}')}`]]])(
  'fails with the rules %j, and is measured with the printed entries',
  async (rules) => {
    const sides = [flags({ ...quota(4 * GIB), ...keep('1h') }), flags({ ...quota(GIB), ...keep('1h', 'revision') })];
    const { exitCode, stdout } = await run(sides[0], sides[1], ...rules);
    const entries = /^( *)schemaVersion[^]*benchmark/m.exec(stdout)!;
    const accepted = `--accepted=${write(entries[0].replaceAll(new RegExp(`^${entries[1]}`, 'gm'), ''))}`;
    expect(exitCode).toBe(99);
    expect(await gate(sides[0], sides[1], ...rules, accepted)).toEqual(MEASURED);
    expect(await gate(sides[0], flags(quota(GIB / 2)), ...rules, accepted)).toEqual(fails(/lowered.*turned off/));
  },
);

it('fails again after the entry has expired', async () => {
  const entry = '{ difference: quota-backend-bytes, reason: Small, until: 2020-01-01 }';
  const accepted = `--accepted=${write(`schemaVersion: 1\naccepted: [${entry}]`)}`;
  expect(await gate('bundled', flags(quota(GIB)), accepted)).toEqual(fails(/lowered.*expired/));
});

it('stores the failure, and reports it in every format', async () => {
  const result = parseResult((await run('bundled', flags(quota(GIB)), '--json')).stdout, 'stdout');
  expect(result).toMatchObject({
    verdict: 'fail',
    results: [{ verdict: 'fail', configuration: 'stops-writes' }],
    differences: [{ name: 'quota-backend-bytes', canStopWrites: true }],
  });
  for (const format of ['text', 'markdown', 'html'] as const)
    expect(await render(result, format)).toMatch(/quota is lowered[^]*To accept the risk/);
});

describe('on Kubernetes', () => {
  const k3s = (interval?: string, ...args: string[]): string =>
    file(
      `cluster-init: true\netcd-arg: [${args.join()}]\n` +
        (interval ? `kube-apiserver-arg: [etcd-compaction-interval=${interval}]` : ''),
    );
  const HOURLY = 'auto-compaction-retention=1h';

  it.each([
    ['equal files without auto-compaction', k3s(), k3s(), 0],
    ["kube-apiserver's compaction turned off", k3s(), k3s('0s'), 99],
    ["kube-apiserver's compaction every 1,000 hours", k3s('5m'), k3s('1000h'), 99],
    ["kube-apiserver's default interval", k3s('1m'), k3s(), 3],
    ['the only compaction removed', k3s('0', HOURLY), k3s('0'), 99],
    ['compaction moved to etcd', k3s(), k3s('0', HOURLY), 2],
    ['compaction left to a stated interval', k3s('5m', HOURLY), k3s('5m'), 2],
  ])('judges %s', async (_, baseline, candidate, exitCode) => {
    expect((await gate(baseline, candidate))[0]).toBe(exitCode);
  });

  it.each([
    'kind: ClusterConfiguration\napiServer: { extraArgs: [{ name: etcd-compaction-interval, value: VALUE }] }',
    'kind: ClusterConfiguration\napiServer: { extraArgs: { etcd_compaction_interval: VALUE } }',
    'apiVersion: v1alpha1\nkind: KubeAPIServerConfig\nextraArgs: { etcd-compaction-interval: VALUE }',
  ])('fails an interval of 0 in %j', async (text) => {
    const [baseline, candidate] = ['5m', '0s'].map((value) => file(text.replace('VALUE', value)));
    expect(await gate(baseline, candidate)).toEqual(fails("kube-apiserver's compaction is turned off"));
  });
});

it('does not take a computed quota for the default', async () => {
  const [baseline, candidate] = ['8589934592', '$(cat /etc/quota)'].map((value) =>
    file(`ETCD_QUOTA_BACKEND_BYTES=${value}`),
  );
  expect(await gate(baseline, candidate)).toEqual(MEASURED);
});

it.each([
  ['a repair', 'quota-backend-bytes: "8589934592"', ''],
  ['a baseline that does not start', 'quota-backend-bytes: 8589934592\nmax-wals: "3"', ' --max-wals=3'],
])('fails a lower quota beside %s', async (_, broken, flag) => {
  expect(await gate(file(broken), file('quota-backend-bytes: 858993459') + flag)).toEqual(fails(/lowered from 8 GiB/));
});

describe('with a backup', () => {
  const bytes = gunzipSync(readFileSync(join(import.meta.dirname, '../../../common/bolt/etcd-3.6.db.gz')));
  const snapshot = `--snapshot=${write(bytes)}`;
  const [small, tight] = [quota(Math.round(bytes.length / 2)), quota(bytes.length + 1)];
  const entry = '{ difference: quota-backend-bytes, reason: Small, until: 2999-01-01 }';

  it.each([
    ['lowered', 'bundled', flags(small), []],
    ['accepted', 'bundled', flags(small), [`--accepted=${write(`schemaVersion: 1\naccepted: [${entry}]`)}`]],
    ['unchanged', file(CONFIG_FORMATS.yaml(small)), file(CONFIG_FORMATS.yaml(small)), []],
  ])('fails a quota below its size that is %s', async (_, baseline, candidate, options) => {
    expect(await gate(baseline, candidate, snapshot, ...options)).toEqual(
      fails(/does not fit the candidate's quota(?!.*To accept)/),
    );
  });

  it('fails a removed quota if the backup is over the default, but not two files without one', () => {
    const [set, unset] = [true, false].map((isQuotaSet) => ({ quotaBytes: (isQuotaSet ? 8 : 2) * GIB, isQuotaSet }));
    expect(findSmallQuota(set, unset, 3 * GIB)).toEqual({ quotaBytes: 2 * GIB, backupBytes: 3 * GIB });
    expect(findSmallQuota(unset, unset, 3 * GIB)).toBeUndefined();
  });

  it.each([
    [small, quota(4 * GIB), /measures \[--quota-backend-bytes=2\d{9}\] .*=4294967296\]/],
    [tight, tight, /measures( \[--quota-backend-bytes=2\d{9}\]){2}/],
  ])('makes room to measure %j against %j', async (before, after, message) => {
    expect(await gate(flags(before), flags(after), snapshot)).toEqual([2, expect.stringMatching(message)]);
  });
});

describeWithPeers(['etcd'], 'a real etcd', () => {
  it('starts with a duration in revision mode, which fails the gate', async () => {
    const [baseline, candidate] = ['periodic', 'revision'].map((mode) =>
      file(CONFIG_FORMATS.environment(keep('1h', mode)), findPeer('etcd')),
    );
    expect(await gate(baseline, candidate, '--rules=upgrade')).toEqual(fails(/never runs.*periodic → revision/));
  });
});
