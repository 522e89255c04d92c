/** --snapshot, --tls and --link-rtt-ms, as far as no member starts. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterAll, describe, expect, it } from 'vitest';
import { redactLogLine } from '../../../src/harness/measure/cluster/safe-log.ts';
import { parseSide } from '../../../src/harness/jobs/gate/measure/side.ts';
import { workloadDifferences } from '../../../src/harness/rules/regression/conditions.ts';
import { loadProfile } from '../../../src/harness/measure/runner/index.ts';
import { specForProfile } from '../../../src/harness/jobs/benchmark/workload-target.ts';
import { type LoadArguments } from '../../../src/harness/jobs/benchmark/load-setup.ts';
import type { TaskContext } from '../../../src/harness/measure/setup/context.ts';
import { runCli } from '../../support/cli.ts';
import { buildRun } from '../../support/run-builder.ts';
import { resolveMemberArguments } from '../../../src/harness/measure/setup/targets/started-members.ts';
import { RUN_OPTIONS } from '../../../src/harness/jobs/benchmark/options.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-members-'));
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, bytes: Uint8Array | string): string {
  writeFileSync(join(folder, name), bytes, { mode: 0o755 });
  return join(folder, name);
}

/** Described in test/common/bolt/reader.test.ts. */
const BYTES = gunzipSync(readFileSync(join(import.meta.dirname, '../../common/bolt/etcd-3.6.db.gz')));
const BACKUP = file('whole.db', BYTES);
const DAMAGED = file('damaged.db.gz', gzipSync(Buffer.from(BYTES).fill(0x55, 20_000, 20_010)));
const OLD_ETCD = file('etcd', '#!/bin/sh\necho etcd Version: 3.5.35\n');
file('etcdutl', '#!/bin/sh\nexit 1\n');

const RUN = ['run', 'event-flood', '--data-root', folder, '--output', join(folder, 'runs')];
const GATE = ['gate', '--baseline', 'bundled', '--candidate', 'bundled'];
/** Nothing connects to it. */
const ENDPOINT = '127.0.0.1:1';

describe('validation before members start', () => {
  it.each<[string[], number, RegExp]>([
    [[...RUN, '--snapshot', DAMAGED], 1, /cannot use --snapshot \S*damaged\.db\.gz: the checksum does not match/],
    [['assess', folder, '--snapshot', DAMAGED], 1, /^etcdmark: cannot use --snapshot .* checksum does not match/],
    [[...GATE, '--snapshot', file('copied.db', BYTES.subarray(0, -32))], 1, /no checksum.*etcdctl snapshot save$/m],
    [[...RUN, '--snapshot', join(folder, 'missing.db')], 1, /missing\.db: no such file/],
    [[...RUN, '--snapshot', BACKUP, '--database-size', '1GB'], 2, /the backup sets the database size/],
    [[...RUN, '--snapshot', BACKUP, '--etcd', OLD_ETCD], 2, /the backup is from etcd 3\.6, but .* is 3\.5/],
    [
      [...RUN, '--snapshot', BACKUP, '--etcd-flag=--quota-backend-bytes=70000'],
      2,
      /too close to or over the quota.*a smaller backup/,
    ],
    [[...RUN, '--snapshot', BACKUP, '--etcd-flag=-listen-client-http-urls=x'], 2, /could expose the Secrets/],
    [[...GATE, '--snapshot', BACKUP, '--report', BACKUP, '--force'], 2, /would overwrite the input/],
    [
      ['run', 'event-flood', '--endpoints', ENDPOINT, '--snapshot', BACKUP],
      2,
      /--snapshot applies only to members that etcdmark starts/,
    ],
    [['run', 'event-flood', '--endpoints', ENDPOINT, '--tls'], 2, /--tls applies only to .*use --cacert/],
    [
      ['assess', '--endpoints', ENDPOINT, '--link-rtt-ms', '40'],
      2,
      /--link-rtt-ms applies only to members that etcdmark starts/,
    ],
    [
      ['gate', '--baseline', ENDPOINT, '--candidate', 'bundled', '--snapshot', BACKUP],
      2,
      /members that the gate starts/,
    ],
    [[...RUN, '--link-rtt-ms', '40', '--members', '1'], 2, /needs more than one member: use --members 3/],
    [[...GATE, '--link-rtt-ms', '40'], 2, /use members=3 on both sides/],
    [[...RUN, '--link-rtt-ms', '40', '--peer-rtt-ms', '5'], 2, /differ: remove --peer-rtt-ms/],
    [[...RUN, '--link-rtt-ms', '1200'], 2, /--heartbeat-interval=1200 and --election-timeout=12000/],
  ])('rejects invalid use of --snapshot, --tls or --link-rtt-ms (%#)', async (argv, code, message) => {
    const { exitCode, stderr } = await runCli([...argv, '--quiet']);
    expect(stderr).toMatch(message);
    expect(exitCode).toBe(code);
    expect(readdirSync(folder).filter((name) => name.includes('etcdmark-'))).toEqual([]);
    expect(readFileSync(BACKUP).equals(BYTES)).toBe(true);
  });
});

describe('member settings in etcdmark.yaml', () => {
  const used = (args: Partial<LoadArguments>, ...presetFlags: string[]): LoadArguments =>
    resolveMemberArguments(RUN_OPTIONS, args as LoadArguments, { presetFlags } as unknown as TaskContext);

  it('are dropped if they conflict with a command-line flag', () => {
    const both = { snapshot: 'a.db', databaseBytes: 1e9 };
    expect(used(both, '--snapshot')).toMatchObject({ snapshot: undefined, databaseBytes: 1e9 });
    expect(used(both, '--database-size')).toMatchObject({ snapshot: 'a.db', databaseBytes: undefined });
    expect(used({ linkRttMs: 40, peerRttMs: 2 }, '--peer-rtt-ms').peerRttMs).toBeUndefined();
    expect(used({ endpoints: ENDPOINT, tls: true, snapshot: 'a.db' }, '--tls', '--snapshot')).toMatchObject({
      tls: false,
      snapshot: undefined,
    });
  });
});

it('raises the quota of the members it starts only if the workload preloads a large database', () => {
  const flagsFor = (nodes: number): readonly string[] | undefined =>
    specForProfile(
      loadProfile('steady-state', { nodes, pods: 30 * nodes }),
      { kind: 'bundled', members: 1 },
      {} as LoadArguments,
    ).flags;
  expect(flagsFor(100)).toEqual([]);
  expect(Number(flagsFor(5_000)?.[0]?.replace('--quota-backend-bytes=', ''))).toBeGreaterThan(2 ** 32);
});

it('parses the tls setting in the --candidate value of a gate', () => {
  expect(parseSide('etcd tls --snapshot-count=9', '--candidate', {})).toMatchObject({
    tls: true,
    flags: ['--snapshot-count=9'],
  });
});

it('treats runs that differ in TLS, peer RTT or backup as not comparable', () => {
  const run = buildRun();
  const times = { restoreS: 1, startS: 1, compactS: 1, defragmentS: 1, defragmentedBytes: 1, listedObjects: 1 };
  const snapshot = { sizeBytes: 1024, revision: 7, hash: 'ab', ...times };
  const other = { ...run, target: { ...run.target, tls: true, links: { rttMs: 40 }, snapshot } };
  expect(workloadDifferences(run, other)).toMatchObject([
    { condition: 'TLS', values: [false, true] },
    { condition: 'peer RTT', values: [null, 40] },
    { condition: 'backup', values: [null, { sizeBytes: 1024, revision: 7, hash: 'ab' }] },
  ]);
  const again = { ...other, target: { ...other.target, snapshot: { ...snapshot, startS: 2 } } };
  expect(workloadDifferences(other, again)).toEqual([]);
});

it.each([
  [
    '{"msg":"apply request took too long","request":"key:\\"/registry/secrets/a/b\\"","error":"x"}',
    'apply request took too long',
  ],
  [
    '{"msg":"Putting key \\"token\\" failed","error":"write db: no space left on device"}',
    'Putting key: no space left on device',
  ],
  ['W | etcdserver: read-only range request "key:\\"/registry/secrets/a/b\\"" with result "error:canceled"', ''],
  ['panic: key /registry/secrets/a/b is out of order', 'panic'],
  ['flag provided but not defined: -no-such-flag', 'flag provided but not defined: -no-such-flag'],
])('redacts any etcd keys from the log line %s', (line, quoted) => {
  expect(redactLogLine(line)).toBe(quoted);
});
