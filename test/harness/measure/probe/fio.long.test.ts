import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { fioResults } from '../../../../src/harness/jobs/disk/rules/fio.result.ts';
import { fioText } from '../../../../src/harness/report/parts/probe-recipes.ts';
import { serializeProbe } from '../../../../src/harness/results/run/index.ts';
import { compareWithFio, parseFioOutput, WAL_BUDGETS } from '../../../../src/harness/measure/probe/index.ts';
import { findRecipe } from '../../../../src/harness/measure/probe/recipes/index.ts';
import { summarizePairs, parseFio, runFio } from '../../../../src/harness/measure/probe/fio.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { latencyFromDurations } from '../../../../src/harness/results/histogram.ts';
import { buildProbe } from '../../../support/run-builder.ts';
import { describeWithPeers } from '../../../support/peers.ts';

/** fio's document with `n` syncs and percentiles in µs. */
function fio(n: number, percentilesUs: Record<string, number>): string {
  const percentile = Object.fromEntries(Object.entries(percentilesUs).map(([level, us]) => [level, us * 1000]));
  const sync = { total_ios: 0, lat_ns: { min: 50_000, max: 30e6, mean: 200_000, stddev: 1, N: n, percentile } };
  return `fio: a warning\n${JSON.stringify({ 'fio version': 'fio-3.33', jobs: [{ jobname: 'wal', sync }] })}`;
}

const judged = (text: string) => fioResults(parseFioOutput(text, 'f'), 'f', WAL_BUDGETS.etcd)[0]!;

const FAST = {
  '50.000000': 150,
  '90.000000': 200,
  '95.000000': 240,
  '99.000000': 400,
  '99.500000': 900,
  '99.900000': 2000,
};
const NEAR = { ...FAST, '99.000000': 9500, '99.500000': 12_000, '99.900000': 20_000 };
const SLOW = { ...FAST, '95.000000': 15_000, '99.000000': 30_000, '99.500000': 31_000, '99.900000': 32_000 };

describe('results of fio', () => {
  it('are read from its JSON, also after warnings', () => {
    expect(parseFio(fio(10_029, FAST), 'f')).toEqual({
      version: 'fio-3.33',
      samples: 10_029,
      p50Ms: 0.15,
      p99Ms: 0.4,
      p999Ms: 2,
    });
  });

  it.each([
    [FAST, 'pass'],
    [NEAR, 'inconclusive'],
    [SLOW, 'fail'],
  ] as const)('get a verdict and a confidence interval that contains the p99 (case %#)', (percentiles, verdict) => {
    const probe = judged(fio(10_029, percentiles));
    expect(probe.verdict).toBe(verdict);
    expect(probe.p99IntervalMs![0]).toBeLessThanOrEqual(probe.walFsyncMs.p99!);
    expect(probe.p99IntervalMs![1]).toBeGreaterThanOrEqual(probe.walFsyncMs.p99!);
    expect(() => serializeProbe(probe)).not.toThrow();
  });

  it('with a hundred samples are inconclusive', () => {
    const probe = judged(fio(100, FAST));
    expect(probe).toMatchObject({ verdict: 'inconclusive', p99IntervalMs: null });
  });

  it.each([
    ['no json at all', /is not fio output/],
    ['{"a": 1}', /neither 'fio version'/],
    [fio(0, FAST), /has no fsync latencies.* fio --name=\S+ --rw=write --ioengine=sync --fdatasync=1 --bs=2300/],
    [fio(10, { '50.000000': 1 }), /has no fsync p99:/],
  ])('that are invalid are refused', (text, message) => {
    expect(() => parseFio(text, 'x.json')).toThrow(message);
  });
});

describe('comparing a probe with fio', () => {
  const ofFio = (ms: number) => ({ version: 'fio-3.33', samples: 1000, p50Ms: ms, p99Ms: ms, p999Ms: ms });
  /** One pair for each latency of fio, with etcdmark's `factor` times as high. */
  const compared = (fioMs: readonly number[], factor: (i: number) => number) =>
    summarizePairs(fioMs.map((ms, i) => ({ fio: ofFio(ms), own: latencyFromDurations([ms * factor(i)]) })));
  const busyDisk = [1, 9, 2, 20, 4, 3];

  it('reports no significant difference if neither is consistently slower', () => {
    const fio = compared(busyDisk, (i) => (i % 2 === 0 ? 0.5 : 1.9));
    expect(fioText(buildProbe({ changes: { recipe: 'fio-2300', fio } }))).toContain(
      'The difference is not statistically significant.',
    );
  });

  it('reports a significant difference if one is always slower, however much the disk varies', () => {
    const fio = compared(busyDisk, (i) => 1.5 + i / 100);
    expect(fio.p99Ratio!.ratio).toBeCloseTo(1.5, 1);
    expect(fioText(buildProbe({ changes: { recipe: 'fio-2300', fio } }))).toContain(
      'The difference is statistically significant.',
    );
  });
});

describeWithPeers(['fio'], 'the real fio binary', () => {
  it('runs alternately with a probe for a paired comparison, and leaves no files', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'etcdmark-test-fio-'));
    try {
      const options = { path: directory, recipe: 'fio-2300', liveEtcdAtRisk: true };
      const environment = { clock: realClock(), random: seededRandom(1) };
      const fio = await compareWithFio(options, environment, () => {}, { count: 2, sliceS: 1 });
      expect(fio).toMatchObject({ pairs: 2, version: expect.stringContaining('fio') as string });
      expect(() => serializeProbe(buildProbe({ changes: { fio } }))).not.toThrow();
      expect(readdirSync(directory)).toEqual([]);
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  });

  it('runs a built-in fio job and leaves no files', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'etcdmark-test-fio-'));
    try {
      const figures = await runFio(directory, findRecipe('fio-2300')!.fioFlags!);
      // 22 MiB in blocks of 2,300 bytes.
      expect(figures.samples).toBe(10_029);
      expect(figures.p99Ms).toBeGreaterThanOrEqual(figures.p50Ms);
      expect(readdirSync(directory)).toEqual([]);
      await expect(runFio(directory, ['--size=wrong'])).rejects.toThrow(/fio failed in/);
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
  });
});
