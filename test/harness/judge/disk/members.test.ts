/**
 * Recorded runs of one member of etcd 3.6.16 on a busy machine. The volumes: flushes of 12 ms; stalls of 1.2 s every 4 s; no fault, but
 * with etcd at a low CPU priority.
 */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { assessmentDecision, runResult } from '../../../../src/harness/assemble/run.ts';
import { judgeRun } from '../../../../src/harness/judge/run/reasons.ts';
import { pasteText } from '../../../../src/harness/report/settings-text.ts';
import { memberChecks, overloadsSharedDisk } from '../../../../src/harness/judge/run/disks.ts';
import type { Run } from '../../../../src/harness/results/run/index.ts';
import { buildProbe } from '../../../support/run-builder.ts';
import { bucketed, type Changes, cpuSamples, loaded } from '../loaded.ts';

const recorded = (name: string): Run =>
  JSON.parse(gunzipSync(readFileSync(new URL(`runs/${name}.json.gz`, import.meta.url))).toString()) as Run;
const [slow, stalls, busy] = [recorded('slow-syncs'), recorded('stalls'), recorded('busy-cpu')];
const on = (run: Run, target: Partial<Run['target']>): Run =>
  runResult({ ...run, target: { ...run.target, ...target } });
const codes = (run: Run): string[] => runResult(run).findings.map(({ code }) => code);

describe('waiting for a CPU', () => {
  it.each([
    ['wal-fsync', slow],
    ['stall', stalls],
  ])('does not excuse %s', (id, run) => {
    expect(runResult(run).verdict).toBe('fail');
    expect(memberChecks(run)[0]).toMatchObject({ id, verdict: 'fail' });
    expect(runResult(run).cause?.code).toBe('slow-disk');
    expect(codes(run)).toContain('bottleneck-disk');
    expect(codes(run)).not.toContain('busy-machine');
  });

  it('does not excuse a stall with the small waits of a long time', () => {
    const samples = [0, 600].map((t) => ({ t, member: 'member-1', metrics: { cpuPercent: 1, cpuDeniedPercent: 2 } }));
    expect(codes({ ...stalls, samples })).toContain('disk-stalls');
  });

  it('does not excuse a stall with many short waits that add up to its length', () => {
    const samples = cpuSamples('m1', ...Array.from({ length: 60 }, () => [10, 30] as const));
    const server = { walFsyncMs: bucketed({ 1: 10_000, 8192: 1 }) };
    const checks = memberChecks(loaded({ durationS: 60, samples, server }));
    expect(checks.find(({ id }) => id === 'stall')).toMatchObject({ verdict: 'fail' });
  });

  it('excuses slow syncs on a good disk', () => {
    expect(runResult(busy).verdict).toBe('inconclusive');
    expect(codes(busy)).toContain('busy-machine');
  });

  it('does not excuse answers that took longer than the members waited', () => {
    const total = { ...busy.total, responseMs: { ...busy.total.responseMs, p99: 20_000 } };
    expect(runResult({ ...busy, total }).verdict).toBe('fail');
  });
});

describe('elections on a stalling disk', () => {
  const looping = { ...stalls, server: { ...stalls.server, leaderChanges: 6 } };

  it.each([{}, { diskModel: 'mine' }])('call for a better disk, and a longer timeout until then: %j', (target) => {
    const { cause, recommendations } = on(looping, { members: 3, ...target });
    expect(cause).toMatchObject({ cause: 'disk', code: 'slow-disk' });
    expect(pasteText(recommendations, 'flags')).toContain('--election-timeout=3300\n');
  });

  it.each([4_000, 9_000])('leave a timeout of %d ms, which holds', (electionTimeoutMs) => {
    const { findings, recommendations } = on(looping, { settings: { electionTimeoutMs } });
    expect(findings[0]!.text + pasteText(recommendations, 'flags')).not.toContain('election-timeout');
  });
});

describe('an assessment whose probe passed', () => {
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
    ['members that waited for a CPU are in the bucket of the limit', 'inconclusive', borderline, { members: 3 }],
    ['the effect of a neighbour is undecided', 'inconclusive', borderline, { neighbour: 'image-pull' }],
  ])('if %s: %s', (_, verdict, run, target) => {
    expect(assessmentDecision([on({ ...run, disk }, target)]).verdict).toBe(verdict);
  });

  it('repeats only a load of several members', () => {
    expect([3, 1].map((members) => overloadsSharedDisk(on({ ...slow, disk }, { members })))).toEqual([true, false]);
  });

  it.each([
    [64, false],
    [256, true],
  ])('repeats one whose commits of %d ms would fail one member: %s', (ms, isRepeated) => {
    const run = loaded({ disk, target: { members: 3 }, server: { backendCommitMs: bucketed({ [ms]: 100 }) } });
    expect(overloadsSharedDisk(run)).toBe(isRepeated);
  });

  it.each<[string, Changes, object]>([
    ['near the limit', { server: { walFsyncMs: bucketed({ 1: 989, 32: 11 }) } }, { remedy: 'longer-load' }],
    [
      'that for a minute',
      { durationS: 60, server: { walFsyncMs: bucketed({ 1: 989, 32: 11 }) } },
      { hasNoReserve: true },
    ],
    ['in the bucket of the limit', { server: { walFsyncMs: bucketed({ 16: 1000 }) } }, { hasNoReserve: true }],
  ])('asks for more time only if that can decide: a load %s', (_, changes, check) => {
    expect(memberChecks(loaded({ disk, ...changes }))[0]).toMatchObject(check);
  });
});

it('does not blame a disk model for the commits on the disk below it', () => {
  const judged = (run: Run) => run.reasons!.map(({ metric }) => metric);
  expect(judged(on(slow, {}))).toContain('server.backendCommitMs.p99');
  expect(judged(on(slow, { diskModel: 'gp3' }))).not.toContain('server.backendCommitMs.p99');
});

it.each([
  [{}, 'pass'],
  [{ isStrict: true } as const, 'fail'],
])('with the facts %j, commits of 32 to 64 ms are a %s, and a finding says what helps', (facts, verdict) => {
  const run = runResult(loaded({ facts, server: { backendCommitMs: bucketed({ 64: 100 }) } }));
  expect(run.verdict).toBe(verdict);
  expect(codes(run)).toContain('slow-backend-commit');
});

it.each([
  [1, undefined],
  [3, true],
])('with %d stalls of up to 512 ms, warns: %s', (count, isWarning) => {
  const { reasons } = runResult(loaded({ server: { walFsyncMs: bucketed({ 1: 1000, 512: count }) } }));
  expect(reasons!.find(({ metric }) => metric === 'server.walFsyncMs.max')!.isWarning).toBe(isWarning);
});

it.each([
  [[], 'no-fsyncs'],
  [['m1'], 'no-metrics'],
])('without fsyncs, and without metrics from %j, reports %s', (unseenMembers, id) => {
  const times = { walFsyncMs: bucketed({}), backendCommitMs: bucketed({ 4: 100 }) };
  const run = loaded({ server: { ...times, members: [{ name: 'm1', ...times }], unseenMembers } });
  expect(judgeRun(run)[0]).toMatchObject({ id, verdict: 'inconclusive' });
});

describe('a run of over five minutes', () => {
  const commits = { backendCommitMs: bucketed({ 4: 3000 }) };
  const walCheck = (whole: Record<number, number>, worst: Record<number, number>, changes: Changes = {}) => {
    const windows = [{ fromS: 300, toS: 600, walFsyncMs: bucketed(worst), ...commits }];
    const members = [{ name: 'm1', walFsyncMs: bucketed(whole), ...commits, windows }];
    return memberChecks(loaded({ ...changes, server: { members } })).find(({ id }) => id === 'wal-fsync');
  };

  it('fails if only all its syncs together are enough to be sure', () => {
    expect(walCheck({ 1: 11_820, 32: 180 }, { 1: 984, 32: 16 })).toMatchObject({ verdict: 'fail' });
  });

  it.each([
    [0, 'fail'],
    [301, 'inconclusive'],
  ])('is excused only by waits for a CPU in its bad minutes: from %d s on: %s', (fromS, verdict) => {
    const waited = (t: number) => [10, t >= fromS && t < fromS + 298 ? 80 : 0] as const;
    const samples = cpuSamples('m1', ...Array.from({ length: 1800 }, (_, t) => waited(t)));
    expect(walCheck({ 1: 179_000, 32: 1000 }, { 1: 29_000, 32: 1000 }, { samples })?.verdict).toBe(verdict);
  });
});
