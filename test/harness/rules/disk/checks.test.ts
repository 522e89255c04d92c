import { describe, expect, it } from 'vitest';
import { longestMs, slowCount } from '../../../../src/harness/rules/disk/bounds.ts';
import { type DiskLimits, judgeDisk } from '../../../../src/harness/rules/disk/checks.ts';
import type { Doubt } from '../../../../src/harness/rules/disk/types.ts';
import { judgeP99, p99IntervalMs, confidentVerdict } from '../../../../src/harness/rules/disk/percentile.ts';
import { groupIntoWindows } from '../../../../src/harness/rules/disk/windows.ts';
import { latencyFromDurations } from '../../../../src/harness/results/histogram.ts';
import { latencyFromBuckets } from '../../../../src/harness/results/run/buckets.ts';
import { emptyLatency } from '../../../../src/harness/results/run/index.ts';

const times = (slow: number, length: number, slowMs: number, medianMs = 1) =>
  Array.from({ length }, (_, i) => (i < slow ? slowMs : medianMs));
const timed = (...args: Parameters<typeof times>) => latencyFromDurations(times(...args));

/** As etcd counts them: in buckets that double from 1 ms. */
function ofEtcd(...args: Parameters<typeof times>) {
  const all = times(...args);
  const limitsMs = [...Array.from({ length: 14 }, (_, i) => 2 ** i), Infinity];
  const bounds = limitsMs.map((ms) => ({ leS: ms / 1000, count: all.filter((one) => one <= ms).length }));
  return latencyFromBuckets({ bounds, count: all.length, sumS: all.reduce((a, b) => a + b, 0) / 1000 });
}

describe('the verdict on whether a p99 latency is within its limit', () => {
  it.each([
    [10, 1000, 'pass', false],
    [3, 1000, 'pass', true],
    [11, 1000, 'inconclusive', false],
    [17, 1000, 'inconclusive', false],
    [18, 1000, 'fail', true],
    [0, 367, 'pass', false],
    [0, 368, 'pass', true],
    [1, 20, 'inconclusive', false],
  ])('with %d slow samples of %d is %s (confident: %s)', (slow, length, verdict, isSure) => {
    expect(judgeP99(timed(slow, length, 10), 10)).toMatchObject({ verdict, isSure });
  });

  it('is inconclusive without samples', () => {
    expect(judgeP99(emptyLatency(), 10).verdict).toBe('inconclusive');
  });

  it('needs more samples at a higher confidence', () => {
    expect([0.95, 0.999].map((confidence) => confidentVerdict(timed(0, 500, 0), 10, confidence))).toEqual([
      'pass',
      'inconclusive',
    ]);
  });

  it('is confident only if the limit lies outside the confidence interval', () => {
    const latency = latencyFromDurations(Array.from({ length: 2000 }, (_, i) => (i + 1) / 1000));
    const [low, high] = p99IntervalMs(latency, 0.95)!;
    const verdicts = [low, low + 0.0005, high, high + 0.0005].map((ms) => confidentVerdict(latency, ms));
    expect(verdicts).toEqual(['fail', 'inconclusive', 'inconclusive', 'pass']);
    expect(p99IntervalMs(timed(0, 300, 0), 0.95)).toBeNull();
  });

  it.each([
    ['every fsync at 15 ms, as the histogram’s sum shows', ofEtcd(1000, 1000, 15), 'fail'],
    ['every fsync at 9 ms', ofEtcd(1000, 1000, 9), 'inconclusive'],
    ['3% of fsyncs at 15 ms', ofEtcd(30, 1000, 15, 1.5), 'inconclusive'],
    ['3% of fsyncs at 17 ms', ofEtcd(30, 1000, 17), 'fail'],
    ['every fsync at 8 ms', ofEtcd(1000, 1000, 8), 'pass'],
  ])('is derived from an etcd histogram with %s', (_, latency, verdict) => {
    expect(judgeP99(latency, 10).verdict).toBe(verdict);
  });

  it('uses bounds that contain the true number of slow samples', () => {
    for (const [slow, slowMs, medianMs] of [
      [500, 15, 9],
      [100, 16, 9.99],
      [900, 10.1, 8],
      [10, 12, 4],
    ] as const) {
      const [surely, possibly] = slowCount(ofEtcd(slow, 1000, slowMs, medianMs), 10);
      expect([surely <= slow, possibly >= slow]).toEqual([true, true]);
    }
  });
});

it.each([
  [timed(3, 200, 60), 'few-samples'],
  [timed(11, 1000, 60), 'near-limit'],
  [ofEtcd(11, 1000, 12), 'near-limit'],
  [ofEtcd(30, 1000, 12), 'bucket'],
  [emptyLatency(), 'not-measured'],
])('says why a p99 is inconclusive: %#', (walFsyncMs, doubt) => {
  expect(judgeDisk([{ walFsyncMs }])[0]).toMatchObject({ verdict: 'inconclusive', doubt });
});

describe('backend commits', () => {
  const judged = (backendCommitMs = emptyLatency(), limits: DiskLimits = {}, doubts: Doubt[] = []) => {
    const [{ verdict, isWarning, needed, remedy } = {}] = judgeDisk([{ backendCommitMs, doubts }], limits);
    return [isWarning ? 'warning' : verdict, needed, remedy !== undefined];
  };

  it.each([
    [timed(60, 600, 24), ['pass', 25, false]],
    [timed(60, 600, 25), ['warning', 25, true]],
    [timed(60, 600, 99), ['warning', 25, true]],
    [timed(11, 600, 40), ['pass', 25, false]],
    [timed(12, 600, 40), ['warning', 25, true]],
    [ofEtcd(1, 91, 40), ['pass', 25, false]],
    [ofEtcd(60, 600, 17), ['pass', 25, false]],
    [timed(6, 600, 500), ['pass', 25, false]],
    [timed(7, 600, 500), ['inconclusive', 100, true]],
    [timed(60, 600, 100), ['fail', 100, true]],
    [ofEtcd(60, 600, 60), ['warning', 25, true]],
    [ofEtcd(60, 600, 90), ['inconclusive', 100, true]],
    [ofEtcd(60, 600, 130), ['fail', 100, true]],
    [undefined, ['warning', 25, false]],
  ])(
    'warn at a p99 of 25 ms, are inconclusive if it may reach 100 ms, and fail if it certainly does (%#)',
    (latency, expected) => {
      expect(judged(latency)).toEqual(expected);
    },
  );

  it.each([
    [5, 0, undefined],
    [5, 5, true],
    [20, 0, true],
  ])(
    'of a run and its probe are judged together: %d of 100 and %d of 600 slow, warning: %s',
    (own, probed, isWarning) => {
      const window = { backendCommitMs: ofEtcd(own, 100, 40), otherCommitsMs: [timed(probed, 600, 40)] };
      expect(judgeDisk([window])[0]!.isWarning).toBe(isWarning);
    },
  );

  it('trigger a warning for a consistently slow member, not for one with a single outlier', () => {
    const windows = [timed(1, 50, 90), timed(60, 600, 30)].map((backendCommitMs, i) => ({
      member: `m${i}`,
      backendCommitMs,
    }));
    expect(judgeDisk(windows)).toMatchObject([{ member: 'm1', isWarning: true }]);
  });

  // 54 commits would have to save 10 ms each.
  it.each([
    [550, 'pass'],
    [530, 'warning'],
  ])('of 35 ms, with %d ms of total CPU wait, result in a %s', (totalMs, outcome) => {
    const cpu: Doubt = { code: 'cpu', checks: ['backend-commit'], rulesOut: ['fail'], explainedTime: { totalMs } };
    expect(judged(timed(60, 600, 35), {}, [cpu])[0]).toBe(outcome);
  });

  it('fail from 25 ms in strict mode', () => {
    const verdicts = [timed(60, 600, 24), timed(8, 600, 25), timed(60, 600, 25)].map(
      (one) => judged(one, { isStrict: true })[0],
    );
    expect(verdicts).toEqual(['pass', 'inconclusive', 'fail']);
  });

  // 54 commits would have to save 100 ms each.
  it.each([
    [5500, 'inconclusive'],
    [5300, 'fail'],
  ])('of 200 ms, with %d ms of total CPU wait, get the verdict %s', (totalMs, verdict) => {
    const cpu: Doubt = { code: 'cpu', checks: ['backend-commit'], rulesOut: ['fail'], explainedTime: { totalMs } };
    expect(judged(timed(60, 600, 200), {}, [cpu])).toEqual([verdict, 100, true]);
  });
});

describe('a disk stall', () => {
  it.each([
    [timed(1, 1000, 899), 'pass'],
    [timed(1, 1000, 900), 'fail'],
    [ofEtcd(1, 1000, 500), 'pass'],
    [ofEtcd(1, 1000, 600), 'inconclusive'],
    [ofEtcd(1, 1000, 1100), 'fail'],
  ])(
    'fails once it certainly reaches the election timeout minus one heartbeat interval (%#)',
    (walFsyncMs, verdict) => {
      expect(judgeDisk([{ longestMs: longestMs(walFsyncMs) }])).toMatchObject([{ id: 'stall', verdict }]);
    },
  );

  it.each([
    [599, 2, undefined],
    [600, 1, true],
    [100, 3, true],
    [328, undefined, true],
  ])(
    'triggers a warning only if it is long or may recur (%d ms, count %s, warning: %s)',
    (ms, stallCount, isWarning) => {
      expect(judgeDisk([{ longestMs: [ms, ms], stallCount }])).toMatchObject([
        { verdict: 'pass', measured: ms, isWarning },
      ]);
    },
  );

  it.each([
    [[256, 512], { verdict: 'pass', measured: 512, bound: 'up to' }],
    [[1024, 2048], { verdict: 'fail', measured: 1024, bound: 'over' }],
  ])('in the range %j ms is reported by its upper bound on a pass and its lower bound on a fail', (bounds, check) => {
    expect(judgeDisk([{ longestMs: bounds }])).toMatchObject([check]);
  });

  it('of 2 s passes if the configured election timeout is 2.5 s', () => {
    const timeouts = { heartbeatIntervalMs: 250, electionTimeoutMs: 2500 };
    expect(judgeDisk([{ longestMs: [2000, 2000] }], { timeouts })).toMatchObject([{ verdict: 'pass', needed: 2250 }]);
  });
});

it('takes the verdict from the worst time window of the worst member, and names both', () => {
  const windows = [
    { member: 'a', walFsyncMs: timed(0, 9000, 0) },
    { member: 'b', fromS: 300, toS: 600, walFsyncMs: timed(90, 3000, 12) },
    { member: 'b', fromS: 0, toS: 300, walFsyncMs: timed(2, 100, 80) },
  ];
  expect(judgeDisk(windows)[0]).toMatchObject({
    verdict: 'fail',
    member: 'b',
    fromS: 300,
    toS: 600,
    measured: 12,
    needed: 10,
  });
});

it('turns a failed check into inconclusive only if CPU contention affects that check', () => {
  const doubts: Doubt[] = [{ code: 'cpu', checks: ['wal-fsync'], rulesOut: ['fail'] }];
  const verdicts = (slowMs: number) =>
    Object.fromEntries(
      judgeDisk([{ walFsyncMs: timed(100, 1000, slowMs), longestMs: [slowMs, slowMs], doubts }]).map(
        ({ id, verdict }) => [id, verdict],
      ),
    );
  expect(verdicts(5)).toEqual({ 'wal-fsync': 'pass', stall: 'pass' });
  expect(verdicts(950)).toEqual({ 'wal-fsync': 'inconclusive', stall: 'fail' });
});

it('builds overlapping five-minute windows up to the end, and none for five minutes or less', () => {
  const periods = (seconds: number) =>
    groupIntoWindows(Array.from({ length: seconds }, (_, i) => ({ fromS: i, toS: i + 1 }))).map(({ fromS, toS }) => [
      fromS,
      toS,
    ]);
  expect(periods(300)).toEqual([]);
  expect(periods(315)).toEqual([
    [0, 300],
    [10, 310],
    [15, 315],
  ]);
});
