import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { latencyFromDurations, histogramFrom } from '../../../src/harness/results/histogram.ts';
import { countPerBin, fsyncChart, percentileChart } from '../../../src/harness/report/charts/distribution.ts';
import { draw } from '../../../src/harness/report/charts/draw.ts';
import { kneeChart } from '../../../src/harness/report/charts/latency-by-rate.ts';
import { linearTop, logDomain, logTicks } from '../../../src/harness/report/charts/axes.ts';
import { createSlicer } from '../../../src/harness/report/charts/run-over-time.ts';
import { emptyLatency } from '../../../src/harness/results/run/index.ts';
import { buildRun } from '../../support/run-builder.ts';

const positive = fc.double({ min: 0.001, max: 3_600_000, noNaN: true });

describe('chart axis scales', () => {
  it('have round bounds that include every value', async () => {
    await fc.assert(
      fc.property(fc.array(positive, { minLength: 1, maxLength: 20 }), (values) => {
        const [low, high] = logDomain(values);
        expect(low).toBeLessThanOrEqual(Math.min(...values) * 1.0002);
        expect(high).toBeGreaterThanOrEqual(Math.max(...values) * 0.9998);
        expect(low).toBeLessThan(high);
        expect(linearTop(values)).toBeGreaterThanOrEqual(Math.max(...values));
      }),
    );
  });

  it('have few ticks, in order and within the domain', async () => {
    await fc.assert(
      fc.property(positive, positive, (a, b) => {
        const domain = logDomain([a, b]);
        const ticks = logTicks(domain);
        expect(ticks.length).toBeGreaterThan(0);
        expect(ticks.length).toBeLessThanOrEqual(11);
        expect(ticks).toEqual([...ticks].sort((x, y) => x - y));
        expect(ticks[0]).toBeGreaterThanOrEqual(domain[0] * 0.99);
        expect(ticks.at(-1)).toBeLessThanOrEqual(domain[1] * 1.01);
      }),
    );
  });

  it('fall back to a default domain if there are no positive values', () => {
    expect(logDomain([])).toEqual([1, 10]);
    expect(logDomain([0])).toEqual([1, 10]);
  });
});

describe('countPerBin', () => {
  it('counts every sample once', async () => {
    const whole = fc.array(fc.integer({ min: 1, max: 1000 }), { maxLength: 300 });
    await fc.assert(
      fc.property(whole, (ms) => {
        const bounds = [0.5, 5.5, 50.5, 200.5, 400.5];
        const expected = [0, 0, 0, 0];
        for (const value of ms) {
          const range = bounds.slice(1, -1).findIndex((bound) => value <= bound);
          expected[range === -1 ? 3 : range]!++;
        }
        expect(countPerBin(histogramFrom(latencyFromDurations(ms)), bounds)).toEqual(expected);
      }),
    );
  });
});

describe('splitting a run into time slices (createSlicer)', () => {
  it('includes all requests for any number of slices', () => {
    const run = buildRun({ durationS: 61, ratePerS: 20 });
    for (const most of [1, 7, 30, 61, 500]) {
      const all = createSlicer(run)(most);
      expect(all.length).toBeLessThanOrEqual(most);
      expect(all.reduce((sum, one) => sum + one.responseMs.count, 0)).toBe(run.total.completed);
      expect(Math.max(...all.map((one) => one.responseMs.max ?? 0))).toBe(run.total.responseMs.max);
    }
  });

  it('returns no slices for a run without a time series', () => {
    expect(createSlicer({ ...buildRun({ durationS: 1 }), series: [] })(10)).toEqual([]);
  });
});

describe('charts', () => {
  it('are undefined without data', () => {
    expect(fsyncChart(emptyLatency(), 10)).toBeUndefined();
    expect(percentileChart('t', 'c', [{ label: 'l', latency: emptyLatency() }])).toBeUndefined();
    expect(kneeChart(buildRun({ durationS: 1 }))).toBeUndefined();
  });

  it('show no percentile with too few samples', () => {
    const samples = Array.from({ length: 500 }, (_, i) => i + 1);
    const chart = percentileChart('t', 'c', [{ label: 'l', latency: latencyFromDurations(samples) }]);
    const rows = Object.fromEntries(chart!.table.rows.map(([name, value]) => [String(name), String(value)]));
    expect(rows['99%']).toMatch(/^49\d ms$/);
    expect(rows['99.9%']).toBe('too few samples');
    expect(rows['Max']).toBe('500 ms');
  });

  it('count every fsync in the data table, both within and over the latency limit', () => {
    const chart = fsyncChart(latencyFromDurations([1, 2, 9, 11, 30]), 10);
    const rows = chart!.table.rows.map(([range, count]) => [String(range), Number(count)] as const);
    expect(rows.reduce((sum, [, count]) => sum + count, 0)).toBe(5);
    expect(rows.filter(([range]) => range.startsWith('10 ms')).map(([, count]) => count)).toEqual([1]);
  });

  it('show the request rates that did not meet the SLO', async () => {
    const point = { achievedPerS: 900, p50Ms: 2, p99Ms: 9 };
    const knee = {
      slo: 'p99 < 50 ms',
      maxRatePerS: 1000,
      intervalPerS: null,
      points: [
        { ...point, ratePerS: 1000, held: true },
        { ...point, ratePerS: 2000, p99Ms: 900, held: false, miss: 'p99 must be below 50 ms' },
      ],
      usl: { lambda: 1, sigma: 0.02, kappa: 0.00001, sigmaInterval: [0.01, 0.03] as [number, number] },
    };
    const chart = kneeChart(buildRun({ durationS: 1, changes: { knee } }));
    expect(chart!.table.rows.map((row) => row.at(-1))).toEqual(['yes', 'no: p99 must be below 50 ms']);
    expect(await draw(chart!, 'wide', 'x')).toContain('The SLO (p99 &lt; 50 ms) is met up to 1,000/s');
    expect(chart!.table.note).toContain('σ 0.02 (0.01 to 0.03)');
  });

  it('have no script, no style attribute and no external reference', async () => {
    const chart = fsyncChart(latencyFromDurations([1, 2, 9, 11, 30]), 10);
    for (const svg of [await draw(chart!, 'wide', 'x'), await draw(chart!, 'narrow', 'x')]) {
      expect(svg).not.toMatch(/<script|style=|xlink|url\(|<image|font-family|#0f00/);
      expect(svg).toMatch(/var\(--series-1\)/);
    }
  });
});
