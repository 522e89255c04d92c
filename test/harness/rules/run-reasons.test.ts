import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { latencyFromBuckets } from '../../../src/harness/results/run/buckets.ts';
import { judgeRun } from '../../../src/harness/rules/run/reasons.ts';
import { latencyFromDurations } from '../../../src/harness/results/histogram.ts';
import { VOLUME_FULL, type Latency, type Run } from '../../../src/harness/results/run/index.ts';
import { buildProbe, buildRun, CLEAN_AUDIT, emptyOperationStats } from '../../support/run-builder.ts';
import { waitingSamples } from './advised.ts';

const judge = (one: Run) => judgeRun(one)[0];
const run = buildRun({ durationS: 3 });
const slowDisk = buildProbe({ medianMs: 30, samples: 200 });
const saturated = { ...run.generator, saturated: true };
const threshold = (value: number) => ({
  ...run.profile,
  thresholds: [{ metric: 'total.responseMs.p99', comparison: '<', value } as const],
});
const { disk: _disk, ...withoutDisk } = run;
/** A server's histogram: cumulative counts by upper bound in ms. */
const fromBuckets = (counts: readonly (readonly [leMs: number, count: number])[]): Latency =>
  latencyFromBuckets({
    bounds: counts.map(([leMs, count]) => ({ leS: leMs / 1_000, count })),
    sumS: 0,
    count: counts.at(-1)![1],
  });
const idle: Run = { ...withoutDisk, total: emptyOperationStats(), operations: {} };

describe('judgeRun', () => {
  it.each<[string, Run, string, object]>([
    ['a healthy run', run, 'pass', { id: 'probe' }],
    ['a workload without a disk probe', withoutDisk, 'pass', { id: 'limit' }],
    ['a disk probe without a workload', { ...idle, disk: run.disk }, 'pass', { id: 'probe' }],
    ['a run that measured nothing', idle, 'inconclusive', { id: 'nothing-measured' }],
    ['a slow disk', { ...run, disk: slowDisk }, 'fail', { id: 'probe', metric: 'disk.walFsyncMs.p99' }],
    [
      'an inconclusive disk probe',
      { ...run, disk: { ...run.disk!, verdict: 'inconclusive' } },
      'inconclusive',
      { id: 'probe' },
    ],
    [
      'a lost write',
      { ...run, audit: { ...CLEAN_AUDIT, lostWrites: 1, violations: ['key k lost'] } },
      'fail',
      { id: 'audit' },
    ],
    ['a duplicated write', { ...run, audit: { ...CLEAN_AUDIT, doubledWrites: 2 } }, 'fail', { id: 'audit' }],
    ['a passed consistency check', { ...run, audit: CLEAN_AUDIT }, 'pass', {}],
    ['a threshold that is met', { ...run, profile: threshold(10_000) }, 'pass', {}],
    [
      'a threshold that is missed',
      { ...run, profile: threshold(0.001) },
      'fail',
      { metric: 'total.responseMs.p99', needed: 0.001 },
    ],
    [
      'too many errors',
      { ...run, total: { ...run.total, errors: run.total.scheduled } },
      'fail',
      { metric: 'total.errorShare', measured: 1 },
    ],
    [
      'too few completed requests',
      { ...run, total: { ...run.total, completed: 1 } },
      'fail',
      { metric: 'total.completedShare' },
    ],
    ['a run that was cut short', { ...run, partial: true }, 'inconclusive', { id: 'cut-short' }],
    ['thresholds met despite a saturated load generator', { ...run, generator: saturated }, 'pass', {}],
    [
      'slow member fsyncs',
      {
        ...withoutDisk,
        server: {
          ...run.server,
          walFsyncMs: fromBuckets([
            [16, 100],
            [32, 10_000],
          ]),
        },
      },
      'fail',
      { check: { id: 'wal-fsync', needed: 10, remedy: 'faster-disk' } },
    ],
    [
      'a member fsync p99 below the limit, but in the same histogram bucket',
      {
        ...run,
        server: {
          ...run.server,
          walFsyncMs: fromBuckets([
            [8, 9_890],
            [16, 10_000],
          ]),
        },
      },
      'inconclusive',
      { check: { slowShare: 0.011, bound: 'up to' } },
    ],
    [
      'a member fsync histogram that is too coarse to decide',
      {
        ...withoutDisk,
        server: {
          ...run.server,
          walFsyncMs: fromBuckets([
            [8, 9_000],
            [16, 9_990],
            [32, 10_000],
          ]),
        },
      },
      'inconclusive',
      { check: { id: 'wal-fsync', doubt: 'bucket' } },
    ],
    [
      'slow fsyncs of members that waited for CPU',
      {
        ...run,
        samples: waitingSamples(40, 60),
        server: {
          ...run.server,
          walFsyncMs: fromBuckets([
            [16, 10],
            [32, 1_000],
          ]),
        },
      },
      'inconclusive',
      { doubt: 'cpu', check: { outside: { shortage: { id: 'crowded', member: 'm1' } } } },
    ],
    [
      'slow backend commits',
      {
        ...withoutDisk,
        server: {
          ...run.server,
          backendCommitMs: fromBuckets([
            [128, 100],
            [256, 10_000],
          ]),
        },
      },
      'fail',
      { check: { id: 'backend-commit', needed: 100, remedy: 'faster-commits' } },
    ],
  ])('gives the verdict and the deciding reason for %s', (_name, given, verdict, ruling) => {
    expect(judge(given)).toMatchObject({ verdict, ...ruling });
  });

  it('is inconclusive if the volume filled up, unless a write was lost', () => {
    const total = { ...run.total, errors: run.total.scheduled };
    const warnings = [{ code: VOLUME_FULL, text: 'the volume ran full (1 MiB free in /data)' }];
    const full = { ...run, total, partial: true, profile: threshold(0.001), warnings };
    expect(judge(full)).toMatchObject({
      verdict: 'inconclusive',
      id: 'volume-full',
    });
    expect(judge({ ...full, warnings: [] }).verdict).toBe('fail');
    // No volume excuses wrong answers.
    expect(judge({ ...full, audit: { ...CLEAN_AUDIT, lostWrites: 1 } }).verdict).toBe('fail');
  });

  it('never changes a pass because of the load generator', async () => {
    const passed = { ...run, profile: threshold(10_000) };
    expect(judge(passed).verdict).toBe('pass');
    await fc.assert(
      fc.property(fc.boolean(), fc.double({ min: 0, max: 1e6, noNaN: true }), (isSaturated, lateMs) => {
        const generator = {
          ...run.generator,
          saturated: isSaturated,
          eventLoopDelayP99Ms: lateMs,
          scheduleLagMs: latencyFromDurations([lateMs]),
        };
        return judge({ ...passed, generator }).verdict === 'pass';
      }),
    );
  });

  it('is inconclusive about a missed response time only if the load generator was late enough to cause it', () => {
    const p99 = run.total.responseMs.p99!;
    const late = (lateMs: number): Run => ({
      ...run,
      profile: threshold(p99 - 1),
      generator: { ...run.generator, eventLoopDelayP99Ms: 0, scheduleLagMs: latencyFromDurations([lateMs]) },
    });
    expect(judge(late(0.5)).verdict).toBe('fail');
    expect(judge(late(2))).toMatchObject({
      verdict: 'inconclusive',
      confounder: { id: 'late-generator', measured: expect.closeTo(2) as number },
    });
  });

  it('is inconclusive about a missed limit if other programs kept the processors busy', () => {
    const metrics = { cpuPercent: 5, cpuDeniedPercent: 20, idleCpus: 0, otherProgramsCpus: 1.9 };
    const busy: Run = {
      ...withoutDisk,
      profile: threshold(run.total.responseMs.p99! - 3),
      samples: [1, 2, 3].map((t) => ({ t, member: 'm1', metrics })),
    };
    expect(judge(busy)).toMatchObject({ verdict: 'inconclusive', confounder: { shortage: { id: 'other-programs' } } });
    expect(judge({ ...busy, samples: [] }).verdict).toBe('fail');
    expect(judge({ ...busy, events: [{ t: 1, kind: 'fault', text: 'paused' }] }).verdict).toBe('fail');
  });

  it('is inconclusive about a missed rate if the load generator was at its limit', () => {
    const limit = { metric: 'total.ratePerS', comparison: '>', value: 1e6 } as const;
    const missed = { ...run, profile: { ...run.profile, thresholds: [limit] } };
    expect(judge(missed).verdict).toBe('fail');
    expect(judge({ ...missed, generator: saturated })).toMatchObject({
      verdict: 'inconclusive',
      confounder: { id: 'generator-at-limit' },
    });
  });

  it('fails a run with request errors, however busy the load generator was', () => {
    const limit = { metric: 'total.errors', comparison: '=', value: 0 } as const;
    const total = { ...run.total, errors: 1 };
    const profile = { ...run.profile, thresholds: [limit] };
    expect(judge({ ...run, total, profile, generator: saturated }).verdict).toBe('fail');
  });

  it('fails a slow disk or a lost write even if the generator was saturated or the run was cut short', () => {
    expect(judge({ ...run, generator: saturated, partial: true, disk: slowDisk }).verdict).toBe('fail');
    expect(judge({ ...run, generator: saturated, audit: { ...CLEAN_AUDIT, lostWrites: 1 } }).verdict).toBe('fail');
  });

  it('is inconclusive about a threshold on a metric that was not measured', () => {
    const profile = {
      ...run.profile,
      thresholds: [{ metric: 'knee.maxRatePerS', comparison: '>', value: 1 } as const],
    };
    expect(judge({ ...run, profile })).toMatchObject({ verdict: 'inconclusive', measured: undefined });
  });

  it('lets a profile’s error rate threshold override the built-in one', () => {
    const errors = { ...run.total, errors: run.total.scheduled };
    const lenient = { metric: 'total.errorShare', comparison: '<=', value: 1 } as const;
    expect(judge({ ...run, total: errors, profile: { ...run.profile, thresholds: [lenient] } }).verdict).toBe('pass');
  });
});
