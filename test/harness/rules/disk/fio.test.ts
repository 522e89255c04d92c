import { describe, expect, it } from 'vitest';
import { fioResults } from '../../../../src/harness/jobs/disk/rules/fio.result.ts';
import type { FioJob } from '../../../../src/harness/rules/disk/fio.ts';
import { render } from '../../../../src/harness/jobs/reports.ts';
import { probesOf } from '../../../support/reports.ts';

interface Changes {
  readonly samples?: number | undefined;
  readonly p50Ms?: number;
  readonly maxMs?: number;
}

/** The percentiles below the 95th are 2 ms. */
function syncs(p95: number, p99: number, p995: number, changes: Changes = {}): Partial<FioJob> {
  const { samples, p50Ms, maxMs } = { samples: 10_000, p50Ms: 2, maxMs: p995, ...changes };
  const percentiles = [50, 90, 95, 99, 99.5, 99.9].map((level, i) => ({
    level,
    ms: [p50Ms, 2, p95, p99, p995, p995][i]!,
  }));
  return { samples, syncs: { minMs: 0.001, meanMs: 2, maxMs, percentiles } };
}

const job = (changes: Partial<FioJob>): FioJob => ({
  name: 'a',
  version: 'fio-3.33',
  error: 0,
  durationMs: undefined,
  ...changes,
});
const judged = (...jobs: Partial<FioJob>[]) =>
  fioResults(jobs.map(job), 'f', { name: 'etcd', p99Ms: 10, source: 'etcd' });
const good = (changes: Changes = {}): Partial<FioJob> => syncs(3, 4, 5, changes);

it.each<[string, string, string[], Partial<FioJob>]>([
  ['a p99.5 below the fsync limit', 'pass', [], syncs(3, 4, 9.9)],
  ['a p99.5 over the limit, far above the p99', 'inconclusive', ['fio-near-limit'], syncs(3, 4, 10.1)],
  ['a p99 just under the limit', 'inconclusive', ['fio-near-limit'], syncs(3, 9.9, 12)],
  ['a p99 of 6 ms and a p99.5 of 90 ms', 'inconclusive', ['fio-near-limit'], syncs(3, 6, 90)],
  ['a p99 of twice the limit', 'fail', [], syncs(3, 20, 30)],
  ['a high p99 from few fsyncs', 'inconclusive', ['fio-near-limit'], syncs(3, 20, 30, { samples: 400 })],
  ['a p95 just under the limit, and a p99 over it', 'fail', [], syncs(9.9, 11, 30)],
  ['a p99 just over the limit', 'inconclusive', ['fio-near-limit'], syncs(3, 10.1, 30)],
  ['a p95 at the limit', 'fail', [], syncs(10, 20, 30)],
  ['just enough fsyncs to bound the p99', 'pass', [], good({ samples: 368 })],
  ['one fsync too few to bound the p99', 'inconclusive', ['fio-few-samples'], good({ samples: 367 })],
  ['no fsync count', 'inconclusive', ['fio-no-count'], good({ samples: undefined })],
  ['a median of 10 µs', 'pass', [], good({ p50Ms: 0.01 })],
  ['a median of 9 µs', 'inconclusive', ['fio-in-memory'], good({ p50Ms: 0.009 })],
  ['a sync of 899 ms', 'pass', ['fio-stall'], { ...good({ maxMs: 899 }), durationMs: 1_000_000 }],
  ['a sync of 899 ms in a short run', 'inconclusive', ['fio-stall'], good({ maxMs: 899 })],
  ['a sync of 900 ms', 'fail', ['fio-stall'], good({ maxMs: 900 })],
  ['an error', 'inconclusive', ['fio-failed'], { ...good(), error: 28 }],
  ['an error and slow syncs', 'fail', [], { ...syncs(10, 20, 30), error: 28 }],
])('gives a fio job with %s the verdict %s', (_, verdict, codes, one) => {
  const [probe] = judged(one);
  expect([probe!.verdict, probe!.warnings.map(({ code }) => code)]).toEqual([verdict, [...codes, 'from-fio']]);
});

// fio has no percentile among the five slowest of these syncs.
it.each([
  ['one', 0.6, 'pass'],
  ['five', 1.3, 'inconclusive'],
  ['an unknown number of', undefined, 'inconclusive'],
])('infers %s 120 ms fsyncs in 23 s from a standard deviation of %s: %s', (_, stdDevMs, verdict) => {
  const percentiles = [50, 99, 99.99].map((level, i) => ({ level, ms: [0.5, 1, 2][i]! }));
  const [probe] = judged({ samples: 45_000, syncs: { minMs: 0.1, meanMs: 0.5, maxMs: 120, stdDevMs, percentiles } });
  expect([probe!.verdict, probe!.checks.find(({ id }) => id === 'write-wait')!.verdict]).toEqual([verdict, verdict]);
});

it.each([
  ['wal-fsync', syncs(10, 20, 30, { maxMs: 5000 })],
  ['stall', good({ maxMs: 20_000 })],
])('reports %s as the deciding check when several checks fail', (decidedBy, one) => {
  expect(judged(one)).toMatchObject([{ verdict: 'fail', decidedBy }]);
});

describe('a fio result with several jobs', () => {
  it('skips a job without fsyncs; if that job had an error, the other jobs are inconclusive', () => {
    expect(judged({}, good())).toMatchObject([{ path: 'f, job 2 (a)', verdict: 'pass' }]);
    const [probe] = judged({ error: 28 }, good());
    expect(probe!.verdict).toBe('inconclusive');
    expect(probe!.checks[0]!.doubt).toBe('fio-failed');
  });

  it('applies the error of a job with fsyncs only to that job', () => {
    const probes = judged({ ...good(), error: 5 }, good());
    expect(probes.map(({ verdict }) => verdict)).toEqual(['inconclusive', 'pass']);
  });
});

it('bounds the p99 by fio’s adjacent percentiles, and gives no interval for few samples', () => {
  const [many] = judged({ ...good(), durationMs: 2000 });
  expect(many).toMatchObject({ path: 'f', durationS: 2, p99IntervalMs: [3, 5] });
  expect(many!.walFsyncMs.buckets).toContainEqual({ leMs: 4, count: 9900 });
  const [few] = judged(good({ samples: 100 }));
  expect(few!.p99IntervalMs).toBeNull();
  expect(few).not.toHaveProperty('durationS');
});

it.each([
  [4, 5, 100],
  [5, 5, 20],
])('infers from a p99 of %i ms and a p99.5 of %i ms that fio made at least %i fsyncs', (p99, p995, samples) => {
  const [probe] = judged(syncs(3, p99, p995, { samples: undefined }));
  expect(probe!.fio?.samples).toBe(samples);
});

it.each([
  ['fast', good()],
  ['slow', syncs(10, 20, 30)],
])('neither passes nor fails a %s job that does not resemble the WAL', (_, figures) => {
  const [probe] = judged({ ...figures, workload: { writers: 8 } });
  expect(probe!.checks).toMatchObject([{ verdict: 'inconclusive', doubt: 'fio-unlike-wal' }]);
});

describe('a job whose writes wait for the disk', () => {
  const times = (minMs, p50Ms, p99Ms, maxMs = 1.1 * p99Ms) => ({
    minMs,
    meanMs: p50Ms,
    maxMs,
    percentiles: [50, 99, 99.9].map((level, i) => ({ level, ms: [p50Ms, p99Ms, p99Ms][i] })),
  });

  it.each([
    ['slower writes', times(0.5, 0.6, 0.98), times(0.2, 0.3, 0.4), 1.38, 'pass'],
    ['slower fsyncs', times(0.25, 0.3, 0.4), times(0.5, 0.6, 0.98), 1.38, 'pass'],
    ['minimums that add up to more than the limit', times(6.2, 6.6, 7.1), times(4.1, 4.3, 4.6), 11.7, 'fail'],
    ['tails that may not coincide', times(1, 2, 7), times(1, 2, 6), 13, 'inconclusive'],
    ['cached writes', times(0.002, 0.01, 0.05), times(0.5, 0.6, 0.98), 0.98, 'pass'],
  ])('with %s has the sum as its p99', (_, writes, syncs, p99Ms, verdict) => {
    const [probe] = judged({ samples: 10_000, writes, syncs });
    expect(probe.verdict).toBe(verdict);
    expect(probe.walFsyncMs.p99).toBeCloseTo(p99Ms);
    expect(probe.checks.find(({ id }) => id === 'wal-fsync').measured).toBeCloseTo(p99Ms);
  });
});

it('names the stall of one of several jobs in the summary, also if another check decides', async () => {
  const probes = judged(good(), { ...syncs(10, 20, 30, { maxMs: 2400 }), name: 'b' });
  expect(await render(probesOf(probes), 'text', { summary: true, width: 200 })).toContain(
    'f, job 2 (b): The longest fsync took 2.4 s',
  );
});
