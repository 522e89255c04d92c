/** Which part of a probe decides, and what follows from its verdict. */
import { describe, expect, it } from 'vitest';
import { diskCause } from '../../../../src/harness/rules/disk/cause.ts';
import { isRateSustained, judgedPhase, judgedRung } from '../../../../src/harness/rules/disk/steps.ts';
import { findBlockingCheck } from '../../../../src/harness/rules/disk/stored.ts';
import { liveVerdict } from '../../../../src/harness/rules/disk/probe.ts';
import type { Probe, Verdict } from '../../../../src/harness/results/run/index.ts';
import { renderText } from '../../../../src/harness/jobs/reports.ts';
import { bucketed, exactly, timed } from '../loaded.ts';
import { judged, observed, traitsOf } from './observations.ts';

const probe = judged();
const stalled = { longestSync: { durationMs: 900, step: 'a' } };
const busy = { observations: observed('sata-ssd', { cpuWaitShare: 0.5 }) };
const suspended = { observations: observed('sata-ssd', { suspendedMs: 2_000 }) };
const live = (verdict: Verdict): Partial<Probe> => ({ liveEtcd: { evidence: 'an etcd runs here', verdict } });
/** So many of 1,000 syncs take 30 ms. */
const slow = (count: number): Partial<Probe> => ({ walFsyncMs: timed(1000, count, 30) });

describe('a disk probe', () => {
  it.each<[string, Verdict, string | undefined, Parameters<typeof judged>]>([
    ['with fast syncs on a busy CPU', 'pass', undefined, [{}, busy]],
    ['with slow syncs on a busy CPU', 'inconclusive', 'cpu-wait', [slow(100), busy]],
    ['with a stall on a busy CPU', 'fail', undefined, [stalled, busy]],
    ['with a stall and a suspension', 'inconclusive', 'suspended', [stalled, suspended]],
    ['with fast syncs and a suspension', 'inconclusive', 'suspended', [{}, suspended]],
    ['that imitates fio and has a stall', 'pass', undefined, [stalled, { isLikeFio: true }]],
    ['just below the fsync limit on a busy CPU', 'inconclusive', 'near-limit', [slow(9), busy]],
    ['just over the fsync limit on a busy CPU', 'inconclusive', 'cpu-wait', [slow(11), busy]],
    ['just below the limit, next to a healthy live etcd,', 'pass', undefined, [{ ...slow(9), ...live('pass') }]],
    ['over the limit, next to a healthy etcd,', 'inconclusive', 'near-limit', [{ ...slow(11), ...live('pass') }]],
  ])('%s gets the verdict %s (reason for doubt: %s)', (_, verdict, doubt, measured) => {
    const result = judged(...measured);
    expect([result.verdict, result.checks[0]!.doubt]).toEqual([verdict, doubt]);
    // A longer probe does not remove a doubt about the machine.
    expect(result.secondsToDecide).toBe(doubt === 'near-limit' ? 300 : undefined);
  });

  it.each<[string, Partial<Probe>, Partial<Probe>]>([
    ['stall', { backendCommitMs: timed(600, 1, 890) }, { backendCommitMs: timed(600, 1, 910) }],
    ['stall', { longestSync: { durationMs: 899, step: 'a' } }, stalled],
    [
      'backend-commit',
      { budgetMs: 20, backendCommitMs: timed(600, 60, 199) },
      { budgetMs: 20, backendCommitMs: timed(600, 60, 201) },
    ],
    ['write-wait', { writeWaitMs: timed(6000, 600, 149) }, { writeWaitMs: timed(6000, 600, 151) }],
    ['write-wait', { writeWaitMs: timed(30_000, 300, 400) }, { writeWaitMs: timed(30_000, 450, 400) }],
  ])('goes from pass to fail at the limit of %s (%#)', (id, ...sides) => {
    const outcomes = sides.map((changes) => judged(changes)).map(({ verdict, decidedBy }) => [verdict, decidedBy]);
    expect(outcomes).toEqual([
      ['pass', undefined],
      ['fail', id],
    ]);
  });

  it('omits decidedBy if the fsync p99 decides the verdict', () => {
    expect(judged(slow(100))).not.toHaveProperty('decidedBy');
  });

  it('warns about a stall when it imitates fio, but not when the stall fails the probe', () => {
    const like = { isLikeFio: true };
    const all = [judged(stalled, like), judged(slow(100), like), judged(stalled)];
    expect(all.map(({ warnings }) => warnings.some(({ code }) => code === 'stall'))).toEqual([true, false, false]);
  });
});

describe('the remedy and the cause that a disk probe reports', () => {
  const commits = { backendCommitMs: timed(600, 100, 40) };
  const fewIops = { ...commits, ...traitsOf(1, 1, 1e8, 3000) };

  it.each<[string, string | undefined, string | undefined, Parameters<typeof judged>]>([
    ['a passing verdict', undefined, undefined, [traitsOf(6)]],
    ['slow syncs', 'faster-syncs', 'slow-sync', [{ ...slow(100), ...traitsOf(6) }]],
    ['slow syncs on a busy CPU', 'cpu-wait', 'host-quota', [{ ...slow(100), ...fewIops }, busy]],
    ['a borderline p99 after one minute', 'probe-longer', undefined, [slow(11)]],
    ['a borderline p99 after five minutes', 'faster-disk', undefined, [{ ...slow(11), durationS: 300 }]],
    ['too few fsyncs in 5 min', 'higher-rate', undefined, [{ walFsyncMs: timed(300, 0, 0), durationS: 300 }]],
    ['a stall on a disk with slowish syncs', 'find-stalls', 'stalls', [{ ...stalled, ...traitsOf(6) }]],
    ['a stall on a disk with few IOPS', 'find-stalls', 'stalls', [{ ...stalled, ...fewIops }]],
    ['a stall on a busy CPU', 'find-stalls', 'stalls', [stalled, busy]],
    ['slow commits', 'more-iops', 'low-iops', [fewIops]],
  ])('are named correctly for a probe with %s', (_, remedy, cause, measured) => {
    const { checks, causeCode } = judged(...measured);
    expect([checks.find((check) => check.remedy)?.remedy, causeCode]).toEqual([remedy, cause]);
  });

  const stalling = {
    durationS: 60,
    walFsyncMs: timed(6000, 600, 32),
    writeWaitMs: timed(6000, 600, 1400),
    longestSync: { durationMs: 1500, step: 'a' },
    stalls: { count: 4, totalMs: 6000, everyS: 15, longest: [] },
  };
  const causesOf = ({ checks }: Probe) =>
    Object.fromEntries(checks.filter(({ verdict }) => verdict === 'fail').map(({ id, causeCode }) => [id, causeCode]));

  it('are given for each failed check of a volume with few IOPS and stalls', () => {
    const result = judged({ ...stalling, backendCommitMs: timed(600, 100, 300), ...traitsOf(5, 5, 1e8, 400) });
    expect(causesOf(result)).toEqual({
      stall: 'stalls',
      'wal-fsync': 'low-iops',
      'backend-commit': 'low-iops',
      'write-wait': 'stalls',
    });
    expect(result.causeCode).toBe('stalls');
    const summary = renderText(result, { summary: true }).replace(/\s+/g, ' ');
    for (const { cause } of result.checks) expect(summary).toContain(cause);
    for (const { next } of result.checks) expect(result.next).toContain(next);
  });

  it.each([
    [2, false],
    [3, true],
  ])('state the interval between stalls only from three stalls on: %i, %s', (count, hasPeriod) => {
    const { cause } = judged({ ...stalling, stalls: { ...stalling.stalls, count, everyS: 17 }, ...traitsOf(1) });
    expect(cause!.includes('17 s')).toBe(hasPeriod);
  });

  it('do not blame four stalls for 600 slow fsyncs', () => {
    const result = judged({ ...stalling, ...traitsOf(1) });
    expect(causesOf(result)).toStrictEqual({ stall: 'stalls', 'wal-fsync': undefined, 'write-wait': 'stalls' });
  });

  it('point to steal time, not slow commits, if it makes the fsync check inconclusive', () => {
    const observations = observed('sata-ssd', { stolenShare: 0.5 });
    const { verdict, causeCode } = judged({ ...slow(100), ...fewIops }, { observations });
    expect([verdict, causeCode]).toEqual(['inconclusive', 'host-steal']);
  });
});

it.each<[string, string | undefined, Parameters<typeof judged>]>([
  ['passed', undefined, []],
  ['stalled', 'fail', [stalled]],
  ['stalled and did not finish', 'fail', [stalled, { observations: observed('sata-ssd', { unfinishedStep: 'a' }) }]],
  ['stalled while imitating fio', 'fail', [stalled, { isLikeFio: true }]],
  ['ran on tmpfs', 'inconclusive', [{}, { observations: observed('tmpfs') }]],
  ['was inconclusive at the 10 ms limit', 'inconclusive', [slow(11)]],
  ['was inconclusive at a stricter limit', undefined, [{ walFsyncMs: timed(1000, 11, 6), budgetMs: 5 }]],
  ['passed only a looser limit', 'fail', [{ ...slow(100), budgetMs: 50 }]],
  [
    'passed a looser limit with five slow minutes',
    'fail',
    [{ budgetMs: 50, slowestPeriod: { fromS: 0, toS: 300, latencyMs: timed(1000, 100, 30) } }],
  ],
])(
  'a disk model saved from a probe that %s records any fail or inconclusive verdict under etcd’s default limits (recorded: %s)',
  (_, verdict, measured) => {
    expect(findBlockingCheck(judged(...measured))?.verdict).toBe(verdict);
  },
);

it.each([
  [{ 1: 40_000 }, { 1: 100 }, false, 'pass'],
  [{ 1: 40_000 }, { 64: 40_000 }, false, 'pass'],
  [{ 1: 40_000 }, { 64: 40_000 }, true, 'fail'],
  [{ 1: 40_000 }, { 256: 40_000 }, false, 'fail'],
  [{ 1: 100 }, { 1: 40_000 }, false, 'inconclusive'],
  [{ 1: 994_000, 16: 5000, 32: 1000 }, { 1: 100 }, false, 'pass'],
  [{ 1: 979_000, 16: 20_000, 32: 1000 }, { 1: 100 }, false, 'inconclusive'],
  [{ 1: 980_000, 32: 20_000 }, { 1: 100 }, false, 'fail'],
])(
  'judges a running etcd with fsyncs of %j and commits of %j (strict: %s) as %s',
  (wal, commits, isStrict, verdict) => {
    const limits = { budgetMs: 10, confidence: 0.95, ...(isStrict && { isStrict }) };
    expect(liveVerdict({ walFsyncMs: bucketed(wal), backendCommitMs: bucketed(commits) }, limits)).toBe(verdict);
  },
);

it.each([
  [1, 5.9, 1e9, undefined],
  [5.1, 5.1, 30e6, { id: 'slow-sync', measured: 5.1 }],
  [4, 9, 30e6, { id: 'wakes-up', measured: 5 }],
  [4, 4, 29e6, { id: 'low-throughput', measured: 29e6 }],
])(
  'diagnoses fsyncs of %d ms when busy and %d ms when idle, at a throughput of %d bytes/s, as %j',
  (busyMs, idleMs, bytesPerS, cause) => {
    const measured = { ...probe, ...traitsOf(busyMs, idleMs, bytesPerS), budgetMs: 10 };
    const found = diskCause(measured, { id: 'wal-fsync', measured: 30, needed: 10 });
    expect(found && { id: found.id, measured: found.measured }).toEqual(cause);
  },
);

describe('a disk probe at increasing fsync rates', () => {
  const rung = (ratePerS: number, verdict: Verdict, withinBudget = true) =>
    ({ ratePerS, verdict, withinBudget }) as NonNullable<Probe['ladder']>[number];

  it('is judged by the highest rate that was sustained and passed, or else by the lowest', () => {
    const missed = [rung(300, 'inconclusive'), rung(400, 'pass', false)];
    expect(judgedRung([rung(100, 'pass'), rung(200, 'pass'), ...missed])?.ratePerS).toBe(200);
    expect(judgedRung(missed)?.ratePerS).toBe(300);
  });

  it.each([
    [98, 9.9, true],
    [97, 9.9, false],
    [100, 10, false],
  ])('considers %d of 100 fsyncs/s at %d ms sustained: %s', (achievedPerS, ms, isHeld) => {
    expect(isRateSustained({ ratePerS: 100, achievedPerS, p99Ms: ms }, 10)).toBe(isHeld);
  });
});

describe('a disk probe with several load phases', () => {
  const phase = (others: number, ms: number, verdict: Verdict = 'pass') => {
    const beside: readonly string[] = ['commits', 'neighbour'].slice(0, others);
    const timings = { walFsyncMs: exactly(ms), backendCommitMs: exactly(10 * ms) };
    return { beside, verdict, ...timings } as NonNullable<Probe['phases']>[number];
  };

  it.each([
    ['the worst phase', [phase(0, 20, 'fail'), phase(1, 2)], false, 20, 200],
    ['the phase with more background work', [phase(0, 3), phase(1, 2)], false, 2, 30],
    ['the slowest phase', [phase(1, 2), phase(1, 3), phase(1, 1)], false, 3, 30],
    ['the phase without competing I/O', [phase(1, 2), phase(2, 20, 'fail')], false, 2, 20],
    ['the phase with competing I/O if requested', [phase(1, 2), phase(2, 20, 'fail')], true, 20, 200],
  ])(
    'takes its fsync latency from %s, and its commit latency from the judged phase with the slowest commits',
    (_, phases, withNeighbours, walMs, commitMs) => {
      const judged = judgedPhase(phases, withNeighbours);
      expect([judged.phase.walFsyncMs.p99, judged.backendCommitMs.p99]).toEqual([walMs, commitMs]);
    },
  );
});

it('does not blame power saving if the disk is also too slow while it is busy', () => {
  // The fsync latencies are those of an unthrottled Ceph volume.
  const { traits, ...rest } = traitsOf(3.1, 5.5, 100e6);
  const measured = { ...probe, ...rest, traits: { ...traits, iops: 900, iopsSpread: 0.09 }, budgetMs: 2 };
  expect(diskCause(measured, { id: 'wal-fsync', measured: 17.7, needed: 2 })?.id).toBe('slow-sync');
});
