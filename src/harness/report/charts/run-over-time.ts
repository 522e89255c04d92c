import { combineLatencies, histogramFrom } from '../../results/histogram.ts';
import { spanEndS, MAX_SERIES_POINTS } from '../../results/merged-series.ts';
import { formatCount, formatMs, formatNumber, formatSeconds } from '../../base/format/figures.ts';
import {
  firstResponseLimit,
  isMeasured,
  parsePercentile,
  type Run,
  type SeriesPoint,
} from '../../results/run/index.ts';
import {
  latencyLines,
  layer,
  MIN_AXIS_MS,
  limitEntry,
  linesLegend,
  logDomain,
  logY,
  numeric,
  rateArea,
  timeX,
} from './axes.ts';
import { countPerBin } from './distribution.ts';
import { type Chart, COLOR, type WidthName } from './draw.ts';
import {
  groupSeconds,
  groupBySpan,
  intervalText,
  intervalValues,
  LATENCY_LINES,
  LATENCY_STYLES,
  MAX_POINTS,
  midpointS,
  partialMarks,
  partialSuffix,
  rateCurve,
  runMarks,
  spanOf,
  withMarks,
} from './time.ts';
import { largest, sum, sumIfKnown } from '../../base/stats/index.ts';

/** One or more seconds of a run. */
export interface Slice extends SeriesPoint {
  readonly spanS: number;
  readonly completedPerS: number;
  readonly errorsPerS: number;
  readonly skippedPerS: number;
  /** The planned rate. Undefined if the workload has no schedule. */
  readonly plannedPerS: number | undefined;
}

/** Divides a run into at most `maxValue` slices of equal length. */
export type Slices = (maxValue: number) => readonly Slice[];

/** Each slice combines the whole histograms of its seconds. */
export function createSlicer(run: Run): Slices {
  const known = new Map<number, readonly Slice[]>();
  let series: readonly SeriesPoint[] | undefined;
  return (maxValue) =>
    known.getOrInsertComputed(maxValue, () => groupSeconds((series ??= downsampleSeries(run.series)), maxValue, slice));
}

/** Merges a long series once, to avoid decoding its histograms for each chart. */
function downsampleSeries(series: readonly SeriesPoint[]): readonly SeriesPoint[] {
  if (series.length <= 2 * MAX_SERIES_POINTS) return series;
  const stepS = 2 ** Math.ceil(Math.log2(spanOf(series) / MAX_SERIES_POINTS));
  return groupBySpan(series, stepS, slice);
}

function slice(t: number, spanS: number, points: readonly SeriesPoint[]): Slice {
  const completed = sum(points, (point) => sum(Object.values(point.completed)));
  const errors = sum(points, (point) => point.errors);
  const skipped = sum(points, (point) => point.skipped ?? 0);
  const planned = sumIfKnown(points.map((point) => point.planned));
  return {
    t,
    spanS,
    planned,
    plannedPerS: planned && planned / spanS,
    completed: { all: completed },
    errors,
    skipped,
    completedPerS: completed / spanS,
    errorsPerS: errors / spanS,
    skippedPerS: skipped / spanS,
    responseMs: combineLatencies(points.map((point) => point.responseMs)),
  };
}

const RESOLUTION_NOTE = 'run.json has a higher resolution.';

/** Completed requests and errors per second, with the planned rate and the events of the run. */
export function throughputChart(run: Run, slices: Slices): Chart | undefined {
  if (run.series.length === 0 || run.total.scheduled === 0) return undefined;
  const hasPlan = (run.series[0]!.planned ?? run.profile.ratePerS) !== undefined;
  const anyErrors = run.total.errors > 0;
  const plannedRate = ({ plannedPerS = run.profile.ratePerS ?? 0 }: Slice): number => plannedPerS;
  return withMarks([...runMarks(run), ...partialMarks(slices(MAX_POINTS.wide), run.durationS)], spanOf(run.series), {
    timeline: run,
    title: 'Throughput over time',
    caption: 'Requests completed per second.',
    description: `${formatNumber(run.total.ratePerS)} requests completed per second on average over ${formatSeconds(run.durationS)}.`,
    legend: [
      { label: 'completed', mark: 'area', colorName: 'accent' },
      ...(hasPlan ? [{ label: 'planned', mark: 'line', colorName: 'text', dash: [5, 4] } as const] : []),
      ...(anyErrors ? [{ label: 'errors', mark: 'dot', colorName: 'fail' } as const] : []),
    ],
    height: { wide: 120, half: 180, narrow: 150 },
    layers: (width) => {
      const all = slices(MAX_POINTS[width]);
      const x = timeX(spanOf(run.series), width);
      const completed = rateCurve(all, run.durationS, (slice) => slice.completedPerS);
      const failed = all.flatMap((slice) =>
        slice.errors > 0 ? { t: midpointS(slice), errorsPerS: slice.errorsPerS } : [],
      );
      const mark = { type: 'point', color: COLOR.fail, filled: true, size: 30, shape: 'triangle-up' };
      const errors = anyErrors ? [layer(failed, mark, { x, y: numeric('errorsPerS') })] : [];
      const planned = hasPlan ? rateCurve(all, run.durationS, plannedRate) : [];
      return [...rateArea(completed, x, planned, largest(failed.map(({ errorsPerS }) => errorsPerS))), ...errors];
    },
    ...intervalValues(
      slices,
      ['Completed/s', ...(hasPlan ? ['Planned/s'] : []), 'Errors/s', 'Skipped/s'],
      (slice) => [
        formatNumber(slice.completedPerS) + partialSuffix(slice, run.durationS),
        ...[...(hasPlan ? [plannedRate(slice)] : []), slice.errorsPerS, slice.skippedPerS].map(formatNumber),
      ],
      RESOLUTION_NOTE,
    ),
  });
}

/** Plots the p50, p99 and max latency per second, with the run's events. */
export function latencyChart(run: Run, slices: Slices, title = 'Request latency over time'): Chart | undefined {
  if (!run.series.some((point) => isMeasured(point.responseMs))) return undefined;
  const limit = firstResponseLimit(run.profile.thresholds);
  const { labels, styles } = LATENCY_STYLES;
  const limitLabel = limit && `${formatMs(limit.limitMs)} limit (p${parsePercentile(limit.quantile)})`;
  return withMarks(runMarks(run), spanOf(run.series), {
    timeline: run,
    title,
    caption: 'Latency is measured from the scheduled send time. Log scale.',
    description: `${run.profile.name}: p99 ${formatMs(run.total.responseMs.p99 ?? 0)} over the whole run, max ${formatMs(run.total.responseMs.max ?? 0)}.`,
    legend: [...linesLegend(labels, undefined, styles), ...(limitLabel ? [limitEntry(limitLabel)] : [])],
    height: 180,
    layers: (width) => {
      const all = slices(MAX_POINTS[width]);
      const values = all.flatMap(({ responseMs, ...span }) =>
        isMeasured(responseMs) ? labels.map((series) => ({ t: midpointS(span), series, ms: responseMs[series] })) : [],
      );
      const x = timeX(spanOf(run.series), width);
      return latencyLines({ labels, styles, values, x, budgetMs: limit?.limitMs });
    },
    ...intervalValues(
      slices,
      ['p50', 'p99', 'Max'],
      ({ responseMs }) => LATENCY_LINES.map((key) => (isMeasured(responseMs) ? formatMs(responseMs[key]) : '–')),
      RESOLUTION_NOTE,
    ),
  });
}

const COLUMNS: Readonly<Record<WidthName, number>> = { wide: 60, half: 60, narrow: 30 };
const ROWS = 16;
/** Discrete opacities that keep adjacent cells distinguishable. The lowest is still visible. */
const SHADES = [0.14, 0.28, 0.45, 0.65, 0.85, 1];

/** Plots all requests by scheduled time and latency, which reveals modes and stalls that percentiles hide. */
export function heatMapChart(run: Run, slices: Slices): Chart | undefined {
  if (run.series.filter((point) => point.responseMs.hdr !== null).length < 5) return undefined;
  const domain = logDomain(run.series.flatMap((point) => [point.responseMs.min ?? 0, point.responseMs.max ?? 0]));
  const bounds = logBounds(domain, 8);
  const row = (slice: Slice): string[] => [
    intervalText(slice),
    ...countPerBin(histogramFrom(slice.responseMs), bounds).map(formatCount),
  ];
  return {
    timeline: run,
    title: 'Request latency heatmap',
    caption: 'A stronger color means a larger share of the requests. Log scale.',
    legend: [],
    description: `Heatmap of ${formatCount(run.total.completed)} requests with latencies between ${formatMs(domain[0])} and ${formatMs(domain[1])}.`,
    height: 200,
    spec: (width) => heatMapSpec(run, slices, domain, width),
    points: (width) => slices(COLUMNS[width]).map((slice) => ({ x: [slice.t, spanEndS(slice)], cells: row(slice) })),
    table: {
      columns: ['Time', ...bounds.slice(0, -1).map((low, i) => `${formatMs(low)} – ${formatMs(bounds[i + 1]!)}`)],
      rows: slices(20).map(row),
      note: 'Number of requests in each latency range.',
    },
  };
}

function heatMapSpec(run: Run, slices: Slices, domain: readonly [number, number], width: WidthName): object {
  const bounds = logBounds(domain, ROWS);
  const cells = slices(COLUMNS[width])
    .filter((slice) => isMeasured(slice.responseMs))
    .flatMap(({ t, spanS, responseMs }) =>
      countPerBin(histogramFrom(responseMs), bounds).map((count, i) => ({
        from: t,
        to: t + spanS,
        low: bounds[i]!,
        high: bounds[i + 1]!,
        share: count / Math.max(1, responseMs.count),
      })),
    )
    .filter((cell) => cell.share > 0);
  const maxValue = Math.max(...cells.map((cell) => cell.share));
  const shadeOf = (share: number): number =>
    SHADES[Math.min(SHADES.length - 1, Math.floor(Math.sqrt(share / maxValue) * SHADES.length))]!;
  const values = cells.map((cell) => ({ ...cell, shade: shadeOf(cell.share) }));
  const x = timeX(spanOf(run.series), width, 'from');
  const y = logY('low', domain, { grid: false });
  const fillOpacity = { ...numeric('shade'), scale: null, legend: null };
  const encoding = { x, x2: { field: 'to' }, y, y2: { field: 'high' }, fillOpacity };
  return layer(values, { type: 'rect', color: COLOR.accent }, encoding);
}

function logBounds([low, high]: readonly [number, number], rows: number): number[] {
  const from = Math.log10(Math.max(MIN_AXIS_MS, low));
  const to = Math.log10(high);
  return Array.from({ length: rows + 1 }, (_, i) => 10 ** (from + ((to - from) * i) / rows));
}
