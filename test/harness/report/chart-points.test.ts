/** The values, phases and events that charts show under the cursor. */
import { describe, expect, it } from 'vitest';
import { percentileChart } from '../../../src/harness/report/charts/distribution.ts';
import { type Chart, draw } from '../../../src/harness/report/charts/draw.ts';
import { probeLatencyChart } from '../../../src/harness/report/charts/probe-over-time.ts';
import { createSlicer, latencyChart, throughputChart } from '../../../src/harness/report/charts/run-over-time.ts';
import { walFsyncChart } from '../../../src/harness/report/charts/run-syncs.ts';
import { rateCurve } from '../../../src/harness/report/charts/time.ts';
import { emptyLatency, type Run } from '../../../src/harness/results/run/index.ts';
import { buildProbe, buildRun } from '../../support/run-builder.ts';

const run = buildRun({ durationS: 6, ratePerS: 100, events: [] });

/** The seconds whose tooltip has the note. */
const secondsWith = (chart: Chart | undefined, note: string) =>
  chart!.points('wide').flatMap(({ x, notes }) => (notes!.some((one) => one.includes(note)) ? x[0] : []));

describe('the throughput chart', () => {
  const last = { t: 6, completed: { get: 2 }, errors: 0, responseMs: emptyLatency() };
  const chartOf = (durationS: number) => {
    const longer: Run = { ...run, durationS, series: [...run.series, last] };
    return throughputChart(longer, createSlicer(longer))!;
  };
  const lowestRate = (chart: Chart) => {
    const area = chart.spec('wide').layer.find(({ mark }) => mark.type === 'area');
    return Math.min(...area.data.values.map(({ perS }) => perS));
  };

  it.each([6, 6.02, 6.5])(
    'does not drop in the partial last second of a %d s run, but lists its requests',
    (durationS) => {
      expect(lowestRate(chartOf(durationS))).toBeGreaterThan(50);
      expect(chartOf(durationS).table.rows.at(-1)![1]).toMatch(/^2 /);
    },
  );

  it('shows a throughput drop in the last second of a run if that second is complete', () => {
    expect(lowestRate(chartOf(7))).toBe(2);
  });
});

it('plots a rate of zero during a disk stall, for which the probe has no per-second data', () => {
  const curve = rateCurve([{ t: 0 }, { t: 3 }], 4, () => 9);
  expect(curve.map(({ t, perS }) => `${t}:${perS}`).join(' ')).toBe('0:9 0.5:9 1:0 3:0 3.5:9 4:9');
});

it('shows each phase and event in the tooltips of the seconds that it covers', () => {
  const marked: Run = {
    ...run,
    phases: [
      { name: 'ramp', startS: 0, durationS: 2 },
      { name: 'storm', startS: 2, durationS: 4 },
    ],
    events: [{ t: 3.9, kind: 'defrag', member: 'm2', text: '' }],
  };
  const chart = latencyChart(marked, createSlicer(marked));
  expect(['ramp', 'storm', 'm2'].map((note) => secondsWith(chart, note))).toEqual([[0, 1], [2, 3, 4, 5], [3]]);
});

it('plots a member’s metrics sample at the second that overlaps most with its scrape interval', () => {
  const samples = [2.01, 3.99].map((t) => ({ t, member: 'm1', metrics: { walFsyncP99Ms: 5 } }));
  const points = walFsyncChart({ ...run, samples })!.points('wide');
  expect(points.map(({ x }) => x[0])).toEqual([1, 3]);
});

it('marks the bursts and compactions of a probe only if it stored their times', () => {
  const series = Array.from({ length: 24 }, (_, t) => ({ t, count: 9, p50: 1, p99: 2, max: 3 }));
  const marksOf = (load: object, compaction: object) => {
    const chart = probeLatencyChart(buildProbe({ changes: { series, load, compaction } }), 10);
    return ['burst', 'compaction'].map((note) => secondsWith(chart, note));
  };
  expect(marksOf({ burstWritesPerS: 500, cycleS: 12 }, { periods: [{ fromS: 6.2, toS: 8.1 }] })).toEqual([
    [2, 3, 14, 15],
    [6, 7, 8],
  ]);
  expect(marksOf({ burstWritesPerS: 500 }, {})).toEqual([[], []]);
});

it('rounds the coordinates of a drawing, but not the numbers in its labels', async () => {
  const chart = percentileChart('t', 'c', [{ label: 'l', latency: run.total.responseMs }])!;
  const spec = () => ({ data: { values: [{}] }, mark: { type: 'text', text: '192.168.0.1', x: 1 / 3 } });
  expect(await draw({ ...chart, spec }, 'wide', 'x')).toMatch(/translate\(0\.33,[^>]*>192\.168\.0\.1</);
});

it('gives a chart that was drawn before its own id, title and data', async () => {
  const chartOf = (own) => throughputChart(own, createSlicer(own));
  const first = await draw({ ...chartOf(run), title: 'first' }, 'wide', 'first');
  expect(await draw({ ...chartOf(run), title: 'again' }, 'wide', 'again')).toBe(first.replaceAll('first', 'again'));
  const { spec } = chartOf(buildRun({ durationS: 6, ratePerS: 300, events: [] }));
  expect(await draw({ ...chartOf(run), title: 'first', spec }, 'wide', 'first')).not.toBe(first);
});
