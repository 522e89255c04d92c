import { nonEmptyBuckets, type Histogram, histogramFrom } from '../../results/histogram.ts';
import { formatCount, formatMs, formatPercent } from '../../base/format/figures.ts';
import { isMeasured, type Latency } from '../../results/run/index.ts';
import { TIMING_NAMES } from '../../rules/disk/checks.messages.ts';
import { sum } from '../../base/stats/index.ts';
import {
  LABEL,
  OVER_LIMIT_COLOR,
  overLimitLegend,
  latencyLines,
  layer,
  linesLegend,
  logDomain,
  logX,
  numeric,
  scaled,
} from './axes.ts';
import { type Chart, COLOR, SERIES, type WidthName } from './draw.ts';

const RANGES_PER_DECADE = 10;
/** Height of a row of labels above the plot. */
const LABEL_ROW = 16;

interface HistogramOptions {
  readonly title?: string;
  readonly calls?: string;
  /** All calls during compactions. The weighted latency has only a sample of them, which can lack the slowest. */
  readonly whileCompacting?: Latency | undefined;
}

/** Draws a latency histogram with the limit. Counts are logarithmic so that rare slow operations are visible. */
export function fsyncChart(
  latency: Latency,
  budgetMs: number,
  {
    title = TIMING_NAMES.walFsyncMs.title,
    calls = TIMING_NAMES.walFsyncMs.calls,
    whileCompacting,
  }: HistogramOptions = {},
): Chart | undefined {
  if (!isMeasured(latency) || latency.hdr === null) return undefined;
  const maxMs = Math.max(latency.max, whileCompacting?.max ?? 0);
  const bounds = rangeBounds(logDomain([Math.max(0.01, latency.min), maxMs, budgetMs / 2, budgetMs * 2]), budgetMs);
  const domain: [number, number] = [bounds[0]!, bounds.at(-1)!];
  const compacting = whileCompacting?.hdr ? countPerBin(histogramFrom(whileCompacting), bounds) : undefined;
  const counts = countPerBin(histogramFrom(latency), bounds).map(
    (count, i) => count || Math.sign(compacting?.[i] ?? 0),
  );
  const weighting = compacting ? ' Counts are scaled to one compaction every five minutes.' : '';
  const cells = counts.map((count, i) => ({ low: bounds[i]!, high: bounds[i + 1]!, count, base: 0.5 }));
  const bars = cells.filter(({ count }) => count > 0).map((bar) => ({ ...bar, late: bar.low >= budgetMs * 0.999 }));
  const late = sum(bars, (bar) => (bar.late ? bar.count : 0));
  const decades = Math.ceil(Math.log10(Math.max(10, ...counts)));
  const ticks = Array.from({ length: decades + 1 }, (_, i) => 10 ** i);
  const axis = { values: ticks, labelExpr: "format(datum.value, ',')" };
  const y = scaled('count', [0.5, 10 ** decades], axis, { type: 'log' });
  const dashed = { color: COLOR.text, strokeDash: [5, 4], strokeWidth: 1.5 };
  // A label points away from the nearer edge. It takes the upper row if it would cross the other line.
  const pointsLeft = (ms: number): boolean => ms > Math.sqrt(domain[0] * domain[1]);
  const isP99Above = pointsLeft(latency.p99) === budgetMs < latency.p99;
  const lines = [
    ...labelledLine(
      budgetMs,
      { color: COLOR.fail, strokeWidth: 2 },
      `${formatMs(budgetMs)} limit`,
      isP99Above ? 1 : 2,
      pointsLeft(budgetMs),
    ),
    ...labelledLine(latency.p99, dashed, `p99 ${formatMs(latency.p99)}`, isP99Above ? 2 : 1, pointsLeft(latency.p99)),
  ];
  return {
    title,
    caption: `Number of ${calls} by latency. Up to 1% may exceed the ${formatMs(budgetMs)} limit.${weighting} Both axes are logarithmic.`,
    legend: [
      ...overLimitLegend(bars, 'area', ['within the limit', 'over the limit']),
      { label: 'p99', mark: 'line', colorName: 'text', dash: [5, 4] },
    ],
    description: `${formatCount(latency.count)} ${calls}: median ${formatMs(latency.p50)}, p99 ${formatMs(latency.p99)}, max ${formatMs(maxMs)}. ${formatPercent(late / latency.count)} took ${formatMs(budgetMs)} or longer.`,
    height: 180,
    top: 2 * LABEL_ROW + 6,
    spec: (width) => {
      const x = logX('low', domain, width === 'wide' ? 14 : 6);
      const encoding = { x, x2: { field: 'high' }, y, y2: { field: 'base' }, color: OVER_LIMIT_COLOR };
      return { layer: [layer(bars, { type: 'rect', stroke: COLOR.surface, strokeWidth: 1 }, encoding), ...lines] };
    },
    points: () => bars.map(({ low, high }) => ({ x: [low, high] })),
    table: {
      columns: ['Latency', 'Count', 'Share'],
      rows: bars.map(({ low, high, count }) => [
        `${formatMs(low)} – ${formatMs(high)}`,
        formatCount(count),
        formatPercent(count / latency.count),
      ]),
    },
  };
}

/** Each label has its own row above the plot. */
function labelledLine(at: number, style: object, label: string, row: number, pointsLeft: boolean): object[] {
  const side = pointsLeft ? { align: 'right', dx: -5 } : { align: 'left', dx: 5 };
  const x = numeric('at');
  const top = -LABEL_ROW * row;
  const text = { ...LABEL, fontWeight: 'bold', ...side, dy: top + 2 };
  return [
    layer([{ at }], { type: 'rule', ...style }, { x, y: { value: top - 4 }, y2: { value: 'height' } }),
    layer([{ at, label }], text, { x, y: { value: 0 }, text: { field: 'label' } }),
  ];
}

/** Returns ten bins per decade, with a boundary at the limit. */
function rangeBounds([low, high]: readonly [number, number], limitMs: number): number[] {
  const first = Math.floor(Math.log10(low / limitMs) * RANGES_PER_DECADE + 1e-9);
  const last = Math.ceil(Math.log10(high / limitMs) * RANGES_PER_DECADE - 1e-9);
  return Array.from({ length: last - first + 1 }, (_, i) =>
    Number((limitMs * 10 ** ((first + i) / RANGES_PER_DECADE)).toPrecision(6)),
  );
}

export interface LabelledLatency {
  readonly label: string;
  readonly latency: Latency;
}

interface Point {
  readonly series: string;
  /** 1 / (1 − percentile): 10 for 90%, 100 for 99%. */
  readonly oneIn: number;
  readonly ms: number;
}

const TABLE_PERCENTILES = [50, 75, 90, 95, 99, 99.9, 99.99, 99.999];

/**
 * Latency by percentile. 90%, 99% and 99.9% are equally far apart. The curve ends where too few samples are left. Undefined
 * if nothing was measured.
 */
export function percentileChart(
  title: string,
  caption: string,
  given: readonly LabelledLatency[],
  limitMs?: number,
): Chart | undefined {
  const measured = given.filter(({ latency }) => isMeasured(latency) && latency.hdr !== null).slice(0, SERIES.length);
  if (measured.length === 0) return undefined;
  const points = measured.flatMap(({ label, latency }) => curve(label, latency));
  const labels = measured.map(({ label }) => label);
  const description = measured
    .map(
      ({ label, latency }) =>
        `${label}: median ${formatMs(latency.p50 ?? 0)}, p99 ${formatMs(latency.p99 ?? 0)}, max ${formatMs(latency.max ?? 0)}.`,
    )
    .join(' ');
  const table = percentileTable(measured);
  const maxOneIn = Math.max(...points.map(({ oneIn }) => oneIn));
  const rowsAt = [...TABLE_PERCENTILES.map((percentile) => 100 / (100 - percentile)), maxOneIn];
  return {
    title,
    caption,
    legend: linesLegend(labels, limitMs),
    description,
    height: 200,
    spec: (width) => ({
      layer: latencyLines({ labels, values: points, x: percentileX(maxOneIn, width), budgetMs: limitMs }),
    }),
    points: () => rowsAt.map((x, i) => ({ x, cells: table.rows[i]! })).filter(({ x }) => x <= maxOneIn),
    table,
  };
}

function curve(series: string, latency: Latency): Point[] {
  const histogram = histogramFrom(latency);
  const last = Math.log10(Math.max(10, histogram.totalCount));
  const steps: number[] = [];
  for (let nines = 0; nines < last; nines += 0.05) steps.push(nines);
  return [...steps, last].map((nines) => {
    const us = histogram.getValueAtPercentile(100 * (1 - 10 ** -nines));
    return { series, oneIn: 10 ** nines, ms: Math.min(us / 1000, latency.max ?? Infinity) };
  });
}

function percentileX(maxOneIn: number, width: WidthName): object {
  // The labels of a long tail are too wide to show them all.
  const tail =
    maxOneIn >= { wide: Infinity, half: 1e6, narrow: 1e5 }[width]
      ? [100, 1e4, 1e7]
      : [10, 100, 1e3, 1e4, 1e5, 1e6, 1e7];
  const ticks = [...(width === 'wide' ? [1] : []), 2, ...tail];
  const labelExpr = "format(100 * (1 - 1 / datum.value), '.8~f') + '%'";
  const axis = { values: ticks.filter((tick) => tick <= maxOneIn * 1.001), labelExpr, labelFlush: true };
  return scaled('oneIn', [1, maxOneIn], axis, { type: 'log' });
}

function percentileTable(measured: readonly LabelledLatency[]): Chart['table'] {
  const histograms = measured.map(({ latency }) => histogramFrom(latency));
  const rows = TABLE_PERCENTILES.map((percentile) => [
    `${percentile}%`,
    ...histograms.map((histogram) =>
      // A percentile needs at least one sample above it.
      histogram.totalCount * (1 - percentile / 100) >= 1
        ? formatMs(Math.min(histogram.getValueAtPercentile(percentile), histogram.maxValue) / 1000)
        : 'too few samples',
    ),
  ]);
  rows.push(['Max', ...measured.map(({ latency }) => formatMs(latency.max ?? 0))]);
  return { columns: ['Percentile', ...measured.map(({ label }) => label)], rows };
}

/**
 * Number of values in each range between two neighbouring `boundsMs`. The first range includes all values below it, the last
 * all values above it.
 */
export function countPerBin(histogram: Histogram, boundsMs: readonly number[]): number[] {
  const counts = boundsMs.slice(1).map(() => 0);
  for (const { highestUs, count } of nonEmptyBuckets(histogram)) {
    const range = counts.findIndex((_, i) => i === counts.length - 1 || highestUs <= boundsMs[i + 1]! * 1000);
    counts[range]! += count;
  }
  return counts;
}
