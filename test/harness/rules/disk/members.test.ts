/**
 * Recorded runs of one member of etcd 3.6.16 on a busy machine. The volumes: flushes of 12 ms; stalls of 1.2 s every 4 s; no fault, but
 * with etcd at a low CPU priority.
 */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { assessmentDecision, runResult } from '../../../../src/harness/rules/run/run.result.ts';
import { judgeRun } from '../../../../src/harness/rules/run/reasons.ts';
import { pasteText } from '../../../../src/harness/report/settings-text.ts';
import { memberChecks, overloadsSharedDisk } from '../../../../src/harness/rules/run/disks.ts';
import type { Run } from '../../../../src/harness/results/run/index.ts';
import { buildProbe } from '../../../support/run-builder.ts';
import { bucketed, type Changes, cpuSamples, loaded } from '../loaded.ts';

const recorded = (name: string): Run =>
  JSON.parse(gunzipSync(readFileSync(new URL(`runs/${name}.json.gz`, import.meta.url))).toString()) as Run;
const [slow, stalls, busy] = [recorded('slow-syncs'), recorded('stalls'), recorded('busy-cpu')];
const on = (run: Run, target: Partial<Run['target']>): Run =>
  runResult({ ...run, target: { ...run.target, ...target } });
const codes = (run: Run): string[] => runResult(run).findings.map(({ code }) => code);

describe('time that etcd members spent waiting for CPU', () => {
  it.each([
    ['wal-fsync', slow],
    ['stall', stalls],
  ])('does not prevent a bad disk from failing the %s check', (id, run) => {
    expect(runResult(run).verdict).toBe('fail');
    expect(memberChecks(run)[0]).toMatchObject({ id, verdict: 'fail' });
    expect(runResult(run).cause?.code).toBe('slow-disk');
    expect(codes(run)).toContain('bottleneck-disk');
    expect(codes(run)).not.toContain('busy-machine');
  });

  it('does not explain a stall if the waits are small and spread over ten minutes', () => {
    const samples = [0, 600].map((t) => ({ t, member: 'member-1', metrics: { cpuPercent: 1, cpuDeniedPercent: 2 } }));
    expect(codes({ ...stalls, samples })).toContain('disk-stalls');
  });

  it('does not excuse a stall with many short waits that add up to its length', () => {
    const samples = cpuSamples('m1', ...Array.from({ length: 60 }, () => [10, 30] as const));
    const server = { walFsyncMs: bucketed({ 1: 10_000, 8192: 1 }) };
    const checks = memberChecks(loaded({ durationS: 60, samples, server }));
    expect(checks.find(({ id }) => id === 'stall')).toMatchObject({ verdict: 'fail' });
  });

  it('makes slow fsyncs on a good disk inconclusive', () => {
    expect(runResult(busy).verdict).toBe('inconclusive');
    expect(codes(busy)).toContain('busy-machine');
  });

  it('does not prevent a failure if the request latency exceeds that time', () => {
    const total = { ...busy.total, responseMs: { ...busy.total.responseMs, p99: 20_000 } };
    expect(runResult({ ...busy, total }).verdict).toBe('fail');
  });
});

describe('elections on a stalling disk', () => {
  const looping = { ...stalls, server: { ...stalls.server, leaderChanges: 6 } };

  it.each([{}, { diskModel: 'mine' }])(
    'are blamed on the disk, and raise the recommended election timeout: %j',
    (target) => {
      const { cause, recommendations } = on(looping, { members: 3, ...target });
      expect(cause).toMatchObject({ cause: 'disk', code: 'slow-disk' });
      expect(pasteText(recommendations, 'flags')).toContain('--election-timeout=3300\n');
    },
  );

  it.each([4_000, 9_000])('leave a sufficient election timeout of %d ms unchanged', (electionTimeoutMs) => {
    const { findings, recommendations } = on(looping, { settings: { electionTimeoutMs } });
    expect(findings[0]!.text + pasteText(recommendations, 'flags')).not.toContain('election-timeout');
  });
});

describe('a disk assessment (disk probe plus etcd workloads) whose probe passed', () => {
  const disk = buildProbe({});
  const buckets = [
    { leMs: 8, count: 950 },
    { leMs: 16, count: 1_000 },
  ];
  const walFsyncMs = { ...busy.server.walFsyncMs, count: 1_000, p99: 14.4, max: 16, buckets };
  const borderline = { ...busy, server: { ...busy.server, walFsyncMs } };

  it.each([
    ['three members overload the disk', 'inconclusive', slow, { members: 3 }],
    ['one member overloads the disk', 'fail', slow, {}],
    ['the disk stalls under three members', 'fail', stalls, { members: 3 }],
    ['CPU-starved members have a borderline fsync p99', 'inconclusive', borderline, { members: 3 }],
    ['the fsync p99 is borderline under competing I/O', 'inconclusive', borderline, { neighbour: 'image-pull' }],
  ])('if %s, gets the verdict %s', (_, verdict, run, target) => {
    expect(assessmentDecision([on({ ...run, disk }, target)]).verdict).toBe(verdict);
  });

  it('considers the shared disk overloaded only if the workload had several members', () => {
    expect([3, 1].map((members) => overloadsSharedDisk(on({ ...slow, disk }, { members })))).toEqual([true, false]);
  });

  it.each([
    [64, false],
    [256, true],
  ])('considers a shared disk with commits of %d ms overloaded: %s', (ms, isRepeated) => {
    const run = loaded({ disk, target: { members: 3 }, server: { backendCommitMs: bucketed({ [ms]: 100 }) } });
    expect(overloadsSharedDisk(run)).toBe(isRepeated);
  });

  it.each<[string, Changes, object]>([
    ['near the limit', { server: { walFsyncMs: bucketed({ 1: 989, 32: 11 }) } }, { remedy: 'longer-load' }],
    [
      'near the limit for a minute',
      { durationS: 60, server: { walFsyncMs: bucketed({ 1: 989, 32: 11 }) } },
      { hasNoReserve: true },
    ],
    ['in the limit’s histogram bucket', { server: { walFsyncMs: bucketed({ 16: 1000 }) } }, { hasNoReserve: true }],
  ])('suggests a longer run only if it could settle the verdict: fsyncs %s', (_, changes, check) => {
    expect(memberChecks(loaded({ disk, ...changes }))[0]).toMatchObject(check);
  });
});

it('does not judge backend commits on a simulated disk', () => {
  const judged = (run: Run) => run.reasons.map(({ metric }) => metric);
  expect(judged(on(slow, {}))).toContain('server.backendCommitMs.p99');
  expect(judged(on(slow, { diskModel: 'gp3' }))).not.toContain('server.backendCommitMs.p99');
});

it.each([
  [{}, 'pass'],
  [{ isStrict: true } as const, 'fail'],
])('with %j, judges commits of 32 to 64 ms as a %s and reports them as slow', (facts, verdict) => {
  const run = runResult(loaded({ facts, server: { backendCommitMs: bucketed({ 64: 100 }) } }));
  expect(run.verdict).toBe(verdict);
  expect(codes(run)).toContain('slow-backend-commit');
});

it.each([
  [1, undefined],
  [3, true],
])('warns about short stalls only if they recur: %d of up to 512 ms, warning: %s', (count, isWarning) => {
  const { reasons } = runResult(loaded({ server: { walFsyncMs: bucketed({ 1: 1000, 512: count }) } }));
  expect(reasons.find(({ metric }) => metric === 'server.walFsyncMs.max')!.isWarning).toBe(isWarning);
});

it.each([
  [[], 'no-fsyncs'],
  [['m1'], 'no-metrics'],
])('is inconclusive without fsyncs: members without metrics %j, reason %s', (unseenMembers, id) => {
  const times = { walFsyncMs: bucketed({}), backendCommitMs: bucketed({ 4: 100 }) };
  const run = loaded({ server: { ...times, members: [{ name: 'm1', ...times }], unseenMembers } });
  expect(judgeRun(run)[0]).toMatchObject({ id, verdict: 'inconclusive' });
});

it.each([
  [['range'], false],
  [['get pods', 'serializable list-keys pods', 'revision pods', 'count pods', 'watch pods', 'status', 'health'], false],
  [['range', 'put'], true],
])('needs fsyncs only if the workload writes: %j', (classes, needsFsyncs) => {
  const times = { walFsyncMs: bucketed({}), backendCommitMs: bucketed({}) };
  const run = loaded({ server: { ...times, members: [{ name: 'm1', ...times }], unseenMembers: [] } });
  const operations = Object.fromEntries(classes.map((name) => [name, run.total]));
  expect(judgeRun({ ...run, operations }).some(({ id }) => id === 'no-fsyncs')).toBe(needsFsyncs);
});

describe('a run of over five minutes', () => {
  const commits = { backendCommitMs: bucketed({ 4: 3000 }) };
  const walCheck = (whole: Record<number, number>, worst: Record<number, number>, changes: Changes = {}) => {
    const windows = [{ fromS: 300, toS: 600, walFsyncMs: bucketed(worst), ...commits }];
    const members = [{ name: 'm1', walFsyncMs: bucketed(whole), ...commits, windows }];
    return memberChecks(loaded({ ...changes, server: { members } })).find(({ id }) => id === 'wal-fsync');
  };

  it('fails on the whole run’s fsyncs even if no single window is conclusive', () => {
    expect(walCheck({ 1: 11_820, 32: 180 }, { 1: 984, 32: 16 })).toMatchObject({ verdict: 'fail' });
  });

  it.each([
    [0, 'fail'],
    [301, 'inconclusive'],
  ])('considers only CPU waits during the slow window: waits from %d s give %s', (fromS, verdict) => {
    const waited = (t: number) => [10, t >= fromS && t < fromS + 298 ? 80 : 0] as const;
    const samples = cpuSamples('m1', ...Array.from({ length: 1800 }, (_, t) => waited(t)));
    expect(walCheck({ 1: 179_000, 32: 1000 }, { 1: 29_000, 32: 1000 }, { samples })?.verdict).toBe(verdict);
  });
});
