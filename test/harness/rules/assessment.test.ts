import { describe, expect, it } from 'vitest';
import { workloadVerdict } from '../../../src/harness/rules/assessment.ts';
import { commonFindings } from '../../../src/harness/rules/findings.messages.ts';
import { assessmentDecision, runResult } from '../../../src/harness/rules/run/run.result.ts';
import { latencyFromBuckets } from '../../../src/harness/results/run/buckets.ts';
import type { Finding, Probe, Run } from '../../../src/harness/results/run/index.ts';
import { buildProbe, CLEAN_AUDIT } from '../../support/run-builder.ts';
import { judged, observed } from './disk/observations.ts';
import { bucketsOf } from '../jobs/gate/rules/runs.ts';
import { bucketed, type Changes, cpuSamples, crowded, loaded, timed } from './loaded.ts';

const disk = buildProbe({ samples: 100 });
const slowDisk = buildProbe({ samples: 100, medianMs: 60 });
const run = (changes: Changes = {}): Run => runResult(loaded(changes));
const syncsOf = (ms: number): Changes => ({ server: { walFsyncMs: bucketed({ [ms]: 1000 }) } });

describe('a disk assessment (disk probe plus etcd workloads) whose probe passed', () => {
  const slowedByCpu = { server: { walFsyncMs: bucketed({ 1: 980, 32: 20 }) } };
  const short = (changes: Changes): Run => runResult(crowded({ ...slowedByCpu, ...changes }));

  it.each<[string, string, Changes]>([
    ['on the same disk', 'inconclusive', { target: { volume: disk.volume } }],
    ['that failed', 'fail', { total: { errors: 100 } }],
  ])('with a CPU-starved workload %s gets the verdict %s', (_, verdict, changes) => {
    expect(assessmentDecision([short({ disk, ...changes })]).verdict).toBe(verdict);
  });

  it.each<[string, string | undefined, Changes]>([
    ['whose fsync p99 shares a histogram bucket with the limit', 'bucket', syncsOf(16)],
    ['whose fsync p99 is near the limit', 'near-limit', { server: { walFsyncMs: bucketed({ 1: 989, 32: 11 }) } }],
    ['of three members on one disk', 'shared', { ...syncsOf(64), target: { members: 3 } }],
    ['without metrics of a member', undefined, { server: { unseenMembers: ['m2'] } }],
  ])('stays inconclusive with a workload %s', (_, doubt, changes) => {
    const decision = assessmentDecision([run({ disk, ...changes })]);
    expect([decision.verdict, decision.doubt]).toEqual(['inconclusive', doubt]);
  });

  it.each([
    ['on a quiet machine', []],
    ['whose CPU waits are too short to explain that', cpuSamples('m1', [40, 30])],
  ])('fails if every fsync takes 15 ms on members %s', (_, samples) => {
    const server = { walFsyncMs: latencyFromBuckets(bucketsOf(15, 1000)) };
    expect(assessmentDecision([run({ disk }), run({ disk, server, samples })])).toMatchObject({
      verdict: 'fail',
      metric: 'server.walFsyncMs.p99',
      remedy: 'faster-disk',
    });
  });

  it('fails if a workload was stored as failed', () => {
    const stored: Run = { ...run({ disk, ...syncsOf(16) }), verdict: 'fail' };
    expect(assessmentDecision([stored])).toMatchObject({ verdict: 'fail', metric: 'server.walFsyncMs.p99' });
  });

  it('passes if only a later run has the probe, but is inconclusive if an earlier run was CPU-starved', () => {
    expect(assessmentDecision([run(), run({ disk })])).toMatchObject({
      verdict: 'pass',
      metric: 'disk.walFsyncMs.p99',
    });
    expect(assessmentDecision([short({}), run({ disk })]).verdict).toBe('inconclusive');
  });
});

describe('a disk assessment with healthy etcd members', () => {
  const near = { walFsyncMs: timed(1000, 10, 12) };
  const on = (name: string, changes = {}) => ({ observations: observed(name, changes) });

  it.each<[string, string, Probe]>([
    ['near the fsync limit', 'pass', judged(near)],
    ['just over the fsync limit', 'inconclusive', judged({ walFsyncMs: timed(1000, 11, 12) })],
    ['with few samples', 'pass', judged({ walFsyncMs: timed(50, 0, 0) })],
    [
      'on a busy CPU',
      'inconclusive',
      judged({ walFsyncMs: timed(1000, 100, 30) }, on('sata-ssd', { cpuWaitShare: 0.5 })),
    ],
    ['that failed', 'fail', judged({ walFsyncMs: timed(1000, 100, 30) })],
    ['near the limit on a nobarrier mount', 'fail', judged(near, on('nvme-luks-lvm'))],
    ['near the limit on tmpfs', 'inconclusive', judged(near, on('tmpfs'))],
    ['near the limit and interrupted', 'inconclusive', judged({ ...near, partial: true })],
    ['that did not finish', 'inconclusive', judged({}, on('sata-ssd', { unfinishedStep: 'a' }))],
  ])('and a disk probe %s gets the overall verdict %s', (_, verdict, probe) => {
    expect(probe.verdict).not.toBe('pass');
    expect(assessmentDecision([run({ disk: probe }), run({ disk: probe })]).verdict).toBe(verdict);
  });

  it.each<[string, Changes]>([
    ['hardly wrote', { server: { walFsyncMs: bucketed({ 1: 20 }) } }],
    ['were on another disk', { target: { volume: { ...disk.volume, device: 'sdb' } } }],
    ['ran only part of the workload', { partial: true }],
  ])('stays inconclusive after a borderline probe if the members %s', (_, changes) => {
    expect(assessmentDecision([run({ disk: judged(near), ...changes })]).verdict).toBe('inconclusive');
  });
});

describe('a disk assessment from etcd workloads alone, without a disk probe', () => {
  it.each([
    [1, 8],
    [8, 1],
  ])('is decided by the slower of two workloads with fsyncs of %i and %i ms', (...all) => {
    expect(assessmentDecision(all.map((ms) => run(syncsOf(ms))))).toMatchObject({
      verdict: 'pass',
      metric: 'server.walFsyncMs.p99',
      measured: bucketed({ 8: 1000 }).p99,
    });
  });

  it.each([
    ['only reads after its preload', 'get pods', {}, 'pass'],
    ['writes without an fsync', 'update pods', {}, 'inconclusive'],
    ['reads from a member without metrics', 'list pods', { unseenMembers: ['m2'] }, 'inconclusive'],
  ])('is inconclusive without fsyncs, for a workload that %s', (_, name, unseen, verdict) => {
    const idle = { walFsyncMs: bucketed({}), backendCommitMs: bucketed({}) };
    const server = { ...idle, members: [{ name: 'm1', ...idle }], ...unseen };
    const audit = { ...CLEAN_AUDIT, acknowledgedWrites: 500 };
    const load = run({ server, audit, operations: { [name]: run({}).total } });
    expect([load.verdict, assessmentDecision([load]).verdict]).toEqual([verdict, 'inconclusive']);
  });

  it('is inconclusive about the disk if the workload wrote nothing', () => {
    const reads = run({ server: { walFsyncMs: bucketed({}) }, audit: { ...CLEAN_AUDIT, acknowledgedWrites: 0 } });
    expect([reads.verdict, assessmentDecision([reads]).verdict]).toEqual(['pass', 'inconclusive']);
  });
});

it.each<[string, string, Changes, Partial<Run>]>([
  ['on a disk that failed its probe', 'pass', { disk: slowDisk }, {}],
  ['that was stored as failed', 'fail', {}, { verdict: 'fail' }],
  ['that was stored as failed, although its disk probe passed,', 'fail', { disk }, { verdict: 'fail' }],
  ['that was stored as passed, but lost a write', 'fail', {}, { audit: { ...CLEAN_AUDIT, lostWrites: 1 } }],
  ['that passed the consistency check', 'pass', { audit: CLEAN_AUDIT }, {}],
])('gives a workload %s the verdict %s, disregarding the probe', (_, verdict, measured, stored) => {
  expect(workloadVerdict({ ...run(measured), ...stored })).toBe(verdict);
});

describe('merging the findings of several runs', () => {
  const finding = (code: string, severity: Finding['severity'] = 'warning'): Finding => ({
    ...run().findings[0]!,
    code,
    title: code,
    severity,
  });
  const merged = (first: Finding[], second: Finding[], changes: Changes = {}): string[] =>
    commonFindings([
      { ...run({ profile: { name: 'one' }, ...changes }), findings: first },
      { ...run({ profile: { name: 'two' } }), findings: second },
    ]).map(({ severity, title }) => `${severity} ${title}`);

  it('keeps the most severe per code, sorts by severity, and names the affected runs unless all are affected', () => {
    expect(merged([finding('a'), finding('b', 'info')], [finding('b', 'critical')], { disk })).toEqual([
      'critical b',
      'warning a (one)',
    ]);
  });

  it('does not attribute a disk finding to one run if all runs share the probed disk', () => {
    expect(merged([finding('disk-a')], [], { disk })).toEqual(['warning disk-a']);
    expect(merged([finding('disk-a')], [])).toEqual(['warning disk-a (one)']);
  });
});

it('keeps a workload without requests inconclusive even if the probe passed', () => {
  const { total } = loaded();
  const reasons = [{ metric: 'disk.walFsyncMs.p99', verdict: 'pass' }];
  const idle = { ...run({ disk }), total: { ...total, scheduled: 0 }, reasons, verdict: 'pass' };
  expect(workloadVerdict(idle)).toBe('inconclusive');
});
