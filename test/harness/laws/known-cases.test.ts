/**
 * Cases on which the commands once disagreed. The runs in cases/ are recordings of etcd 3.6.16, and each has its command. Two builds of it
 * had a planted fault: a pause of 400 ms every 10 s before it applies, and 2 ms more for each message to a peer.
 */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { renderText } from '../../../src/harness/jobs/reports.ts';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import type { MeasuredRun } from '../../../src/harness/results/run/index.ts';
import { runCli } from '../../support/cli.ts';
import { judged, observed } from '../rules/disk/observations.ts';
import { timed } from '../rules/loaded.ts';

const at = (name: string): string => join(import.meta.dirname, 'cases', name);
const recorded = (name: string) =>
  JSON.parse(gunzipSync(readFileSync(at(`${name}.json.gz`))).toString()) as MeasuredRun;

it.each([
  ['links-170ms', 'fail', 'added-links'],
  ['pauses', 'fail', 'inside-etcd'],
  ['pauses-beside-other-work', 'fail', 'inside-etcd'],
  ['slow-peer-messages', 'fail', 'inside-etcd'],
  ['cold-database', 'fail', 'cold-database'],
  ['cgroup-on-2-cpus', 'inconclusive', 'cpu-limit'],
  ['cgroup-on-64-cpus', 'inconclusive', 'cpu-limit'],
  ['busy-machine', 'inconclusive', 'other-programs'],
])('gives the recorded run %s the verdict %s and the cause %s, with any CPU count', (name, verdict, code) => {
  const run = recorded(name);
  for (const cpuCount of [1, 2, 64]) {
    const machine = { environment: { ...run.environment, cpuCount }, target: { ...run.target, cpuCount } };
    const result = runResult({ ...run, ...machine });
    expect(result).toMatchObject({ verdict, cause: { code } });
    expect(result.reasons.filter((one) => one.verdict === 'fail' && one.metric.startsWith('server.'))).toEqual([]);
  }
});

it('blames general CPU contention, not other processes, if those used no CPU', () => {
  const run = recorded('busy-machine');
  const samples = run.samples!.map((one) => ({ ...one, metrics: { ...one.metrics, otherProgramsCpus: 0 } }));
  expect(runResult({ ...run, samples }).cause?.code).toBe('crowded');
});

it('does not blame etcd for latency if CPU wait time is unknown', () => {
  const run = recorded('pauses');
  const samples = run.samples!.map(({ metrics: { cpuDeniedPercent: _denied, ...metrics }, ...one }) => ({
    ...one,
    metrics,
  }));
  expect(runResult({ ...run, samples })).toMatchObject({ verdict: 'fail', cause: { cause: 'unknown' } });
});

it('lists the causes ruled out before blaming etcd, and suggests profiling', () => {
  const text = renderText(runResult(recorded('pauses'))).replace(/\s+/g, ' ');
  for (const part of ['WAL fsyncs (', 'CPU contention (', '/debug/pprof/profile']) expect(text).toContain(part);
});

it.each([
  [0, 'fail'],
  [0.03, 'fail'],
  [0.06, 'inconclusive'],
])(
  'if 20 of 600 backend commits take 250 ms and the CPU wait share is %d, gives the verdict %s',
  (cpuWaitShare, verdict) => {
    const observations = observed('sata-ssd', { cpuWaitShare });
    expect(judged({ backendCommitMs: timed(600, 20, 250) }, { observations })).toMatchObject({
      verdict,
      decidedBy: 'backend-commit',
    });
  },
);

const diagnosed = async (file: string) => (await runCli(['diagnose', '--offline', '--metrics', file])).exitCode;

it.each(['90-long-syncs.txt', 'slow-commits.txt'])('the saved metrics %s are inconclusive', async (name) => {
  expect(await diagnosed(at(name))).toBe(3);
});

it.each([
  ['90 in ten minutes', 90, 10_000, 600, 99],
  ['two in a month', 2, 20_000_000, 30 * 86_400, 0],
  ['two in a month, with no uptime in the metrics', 2, 20_000_000, undefined, 0],
])('fails 400 ms fsyncs only if they are frequent: %s', async (_, slow, quick, upS, exitCode) => {
  const counts = { 0.001: 0, 0.002: quick, 0.256: quick, 0.512: quick + slow, '+Inf': quick + slow };
  const lines = [
    ...Object.entries(counts).map(([le, count]) => `bucket{le="${le}"} ${count}`),
    `sum ${0.0015 * quick + 0.4 * slow}`,
    `count ${quick + slow}`,
  ].map((line) => `etcd_disk_wal_fsync_duration_seconds_${line}`);
  const times = upS
    ? ['process_start_time_seconds 1700000000', `go_memstats_last_gc_time_seconds ${1_700_000_000 + upS}`]
    : [];
  const file = join(mkdtempSync(join(tmpdir(), 'etcdmark-test-metrics-')), 'metrics.txt');
  writeFileSync(file, `${[...lines, ...times].join('\n')}\n`);
  expect(await diagnosed(file)).toBe(exitCode);
});

it.each([at('fio-hard-disk.txt'), join(import.meta.dirname, '../../golden/fio/fio-real-healthy.txt')])(
  'says that a pass from fio output covers only the fio test, and suggests a full probe (%#)',
  async (file) => {
    const { exitCode, stdout } = await runCli(['probe', '--from-fio', file]);
    expect(exitCode).toBe(0);
    expect(stdout.replace(/\s+/g, ' ')).toMatch(/passes the fio test.*Backend commits.*etcdmark probe /);
  },
);
