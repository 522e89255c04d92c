/** Members that begin with a backup, have TLS, or have slow links. */
import { createWriteStream, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { AlarmAction, AlarmType } from '../../../../src/common/api/index.ts';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { compiledEntry } from '../../../../src/common/platform/process.ts';
import { withBackup } from '../../../../src/harness/measure/backup/for-workload.ts';
import { withControl } from '../../../../src/harness/measure/cluster/control/index.ts';
import { httpGet, type StartedSpec } from '../../../../src/harness/measure/cluster/index.ts';
import type { GateDocument } from '../../../../src/harness/results/gate.ts';
import { render } from '../../../../src/harness/jobs/reports.ts';
import type { Run } from '../../../../src/harness/results/run/index.ts';
import { startRestored, type MaintenanceTimes } from '../../../../src/harness/measure/runner/index.ts';
import { runCli } from '../../../support/cli.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';
import { startRealEtcd } from '../../../support/real-etcd.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-snapshot-'));
afterAll(() => rmSync(folder, { recursive: true }));
const dataRoot = mkdtempSync(join(folder, 'members-'));
const BACKUP = join(folder, 'backup.db');
const PACKED = `${BACKUP}.gz`;
const SECRET = 'hunter2';
const PODS = 25;
const LEASED = '/registry/masterleases/a';
const { signal } = new AbortController();

const PROFILE = join(folder, 'lists.yaml');
writeFileSync(
  PROFILE,
  `schemaVersion: 1
name: lists
description: lists and writes
phases: [{ name: load, kind: hold, duration: 1s }]
objects: { pod: { resource: pods, count: 5, preload: 5, size: 1KiB } }
sources:
  - { name: lists, model: list, object: pod, page: 10, arrivals: { kind: recorded, offsets: [0ms, 500ms] } }
  - { name: writes, model: update, object: pod, arrivals: { kind: constant, rate: 5/s } }
`,
);

/** With all that could get in the way: authentication, an alarm, a short lease, history, and answers larger than a window. */
async function saveBackup(): Promise<void> {
  const etcd = await startRealEtcd();
  try {
    await withControl({ endpoints: [etcd.endpoint] }, async (control) => {
      const value = Buffer.from(SECRET.repeat(20_000));
      for (let i = 0; i < 2 * PODS; i++) await control.put({ key: `/registry/pods/a/${SECRET}-${i % PODS}`, value });
      await control.put({ key: LEASED, value, lease: (await control.leaseGrant({ ttl: 300 })).id });
      await control.userAdd({ name: 'root', password: SECRET });
      await control.roleAdd({ name: 'root' });
      await control.userGrantRole({ user: 'root', role: 'root' });
      const { header } = await control.status({});
      await control.alarm({ action: AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberId: header!.memberId });
      await control.authEnable({});
    });
    await withControl({ endpoints: [etcd.endpoint], user: { name: 'root', password: SECRET } }, async (control) => {
      const parts = await control.snapshot({});
      await pipeline(async function* () {
        for await (const { blob } of parts) yield blob;
      }, createWriteStream(BACKUP));
    });
  } finally {
    await etcd.stop();
  }
  writeFileSync(PACKED, gzipSync(readFileSync(BACKUP)));
}

describeWithPeers(['etcd', 'etcdctl'], 'using a backup as the initial database (--snapshot)', () => {
  beforeAll(saveBackup);

  it.each(['etcd', 'bundled'] as const)('protects restored data with mTLS and file modes: %s', async (kind) => {
    const spec: StartedSpec = { kind, binary: peerPath('etcd'), members: 2, linkRttMs: 1, dataRoot };
    await withBackup(PACKED, { signal, dataRoot }, async (backup) => {
      const target = await startRestored(spec, backup, {
        maintenanceTimes: {} as MaintenanceTimes,
        profiles: [],
        clock: realClock(),
        signal,
      });
      onTestFinished(() => target.stop());
      const { pid, clientUrl } = target.members[0]!;
      const urls = new Set(readFileSync(`/proc/${pid}/cmdline`, 'utf8').match(/https?:\/\/[\d.:]+/g));
      // For clients, for peers, and the links of both members.
      expect(urls.size).toBe(4);
      for (const url of urls) {
        await expect(httpGet(`${url}/version`, 20_000, { tls: { insecureSkipVerify: true } })).rejects.toThrow();
        const plain = await httpGet(`${url.replace('https', 'http')}/version`, 20_000, {}).catch(() => undefined);
        expect(plain?.status).not.toBe(200);
      }
      // Without an exception for the alarm.
      await expect
        .poll(async () => (await httpGet(`${clientUrl}/health`, 20_000, { tls: target.connection.tls })).status)
        .toBe(200);
      const { kvs } = await withControl(target.connection, (control) => control.range({ key: LEASED }));
      expect([kvs[0]?.lease, kvs[0]?.value.length]).toEqual([0n, 20_000 * SECRET.length]);
      const copies = readdirSync(dataRoot, { recursive: true, encoding: 'utf8' }).filter((path) =>
        /^[^/]+(\/[^/]+)?$/.test(path),
      );
      expect(copies.filter((path) => (statSync(join(dataRoot, path)).mode & 0o077) !== 0)).toEqual([]);
      await target.stop();
    });
    expect(readdirSync(dataRoot)).toEqual([]);
  });

  it('runs a workload that lists the restored objects, with a simulated peer RTT', async () => {
    const before = readFileSync(BACKUP);
    const output = join(folder, 'runs');
    const target = ['--etcd', peerPath('etcd'), '--snapshot', BACKUP, '--link-rtt-ms', '40', '--peer-rtt-ms', '40'];
    const { stdout, stderr } = await runCli([
      'run',
      PROFILE,
      ...target,
      '--data-root',
      dataRoot,
      '--output',
      output,
      '--json',
      '--verbose',
    ]);
    expect(stdout, stderr).not.toBe('');
    const run = JSON.parse(stdout) as Run;
    const { snapshot, links, tls } = run.target;
    expect(snapshot).toMatchObject({ sizeBytes: before.length - 32, listedObjects: PODS, hasNoSpaceAlarm: true });
    expect(snapshot!.defragmentedBytes).toBeLessThan(0.7 * snapshot!.sizeBytes);
    expect(Math.min(snapshot!.startS, snapshot!.compactS, snapshot!.defragmentS)).toBeGreaterThan(0);
    // Two lists of three pages. The profile's own pods would fit on one.
    expect(run.operations).toMatchObject({
      'list pods': { completed: 2 },
      'list-page pods': { completed: 6, errors: 0 },
    });
    expect([tls, run.audit?.violations, run.facts?.peerRtt?.meanMs]).toEqual([true, [], 40]);
    expect(links!.leaderWriteMs).toBeGreaterThan(40);
    expect(run.operations['update pods']!.responseMs.p50).toBeGreaterThan(40);
    const text = (await render(run, 'markdown')).replace(/\s+/g, ' ');
    for (const words of ['with TLS', 'Database: restored from a', 'Simulated peer RTT: 40 ms', 'Defragmentation'])
      expect(text).toContain(words);
    expect(text).not.toContain('peer RTT was not simulated');
    const stored = readdirSync(output, { recursive: true, encoding: 'utf8' }).filter((name) =>
      /\.(json|html)$/.test(name),
    );
    expect([stderr, ...stored.map((name) => readFileSync(join(output, name), 'utf8'))].join()).not.toContain(SECRET);
    expect([readdirSync(dataRoot), readFileSync(BACKUP).equals(before)]).toEqual([[], true]);
  });

  it('restores both the baseline and the candidate of a gate from --snapshot', async () => {
    const side = `${peerPath('etcd')} data-root=${dataRoot}`;
    const options = ['--snapshot', PACKED, '--profile', 'gate/reads', '--time-budget', '1s', '--json'];
    const { stdout, stderr } = await runCli(['gate', '--baseline', side, '--candidate', side, ...options]);
    expect(stdout, stderr).not.toBe('');
    const { baseline, candidate, pairs } = JSON.parse(stdout) as GateDocument;
    for (const one of [baseline, candidate])
      expect(one).toMatchObject({ tls: true, snapshot: { listedObjects: PODS } });
    expect(pairs[0]!.candidate['listP50Ms']).toBeGreaterThan(0);
    expect(readdirSync(dataRoot)).toEqual([]);
  });

  it('leaves no copy of the backup after SIGKILL', async () => {
    const args = ['assess', dataRoot, '--snapshot', PACKED, '--output', join(folder, 'runs')];
    const child = execa(process.execPath, [fileURLToPath(compiledEntry('main.js')), ...args], { reject: false });
    const copies = (): string[] => readdirSync(dataRoot).filter((name) => name.startsWith('etcdmark-'));
    await expect.poll(() => copies().some((name) => readdirSync(join(dataRoot, name)).includes('db'))).toBe(true);
    child.kill('SIGKILL');
    await child;
    await expect.poll(copies).toEqual([]);
  });
});
