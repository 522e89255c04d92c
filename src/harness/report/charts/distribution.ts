import { filledBuckets, type Histogram, histogramFrom } from '../../results/histogram.ts';
import { formatCount, formatMs, formatShare, isMeasured, type Latency } from '../../results/run/index.ts';
import { LATE_COLOUR, latencyLines, linesLegend, logDomain, logX, scaled } from './axes.ts';
import { type Chart, COLOUR, SERIES, type WidthName } from './draw.ts';

const RANGES_PER_DECADE = 10;
/** Height of a row of labels above the plot. */
const LABEL_ROW = 16;

const WAL = { title: 'Synced writes to the WAL', calls: 'fdatasync calls' } as const;

/** Histogram of the synced writes with the budget. Counts are logarithmic, so that rare slow writes are visible. */
export function fsyncChart(
  latency: Latency,
  budgetMs: number,
  { title, calls }: { readonly title: string; readonly calls: string } = WAL,
): Chart | undefined {
  if (!isMeasured(latency) || latency.hdr === null) return undefined;
  const bounds = rangeBounds(logDomain([Math.max(0.01, latency.min), latency.max, budgetMs / 2, budgetMs * 2]));
  const domain: [number, number] = [bounds[0]!, bounds.at(-1)!];
  const counts = countsIn(histogramFrom(latency), bounds);
  const cells = counts.map((count, i) => ({ low: bounds[i]!, high: bounds[i + 1]!, count }));
  const bars = cells.filter(({ count }) => count > 0);
  const late = cells.filter(({ low }) => low >= budgetMs * 0.999).reduce((sum, { count }) => sum + count, 0);
  const top = 10 ** Math.ceil(Math.log10(Math.max(10, ...counts)));
  return {
    title,
    caption: `Number of ${calls} by duration. The p99 must be below the limit of ${formatMs(budgetMs)}. Both axes are logarithmic.`,
    legend: [
      { label: 'within the limit', mark: 'area', colour: 'accent' },
      { label: `over the limit`, mark: 'area', colour: 'fail' },
      { label: 'p99', mark: 'line', colour: 'text', dash: [5, 4] },
    ],
    description: `${formatCount(latency.count)} ${calls}: median ${formatMs(latency.p50)}, p99 ${formatMs(latency.p99)}, max ${formatMs(latency.max)}. ${formatShare(late / latency.count)} took ${formatMs(budgetMs)} or longer.`,
    height: 200,
    top: 2 * LABEL_ROW + 6,
    spec: (width) => fsyncSpec(bars, domain, budgetMs, latency.p99, top, width),
    table: {
      columns: ['Duration', 'Count', 'Share'],
      rows: bars.map(({ low, high, count }) => [
        `${formatMs(low)} – ${formatMs(high)}`,
        formatCount(count),
        formatShare(count / latency.count),
      ]),
    },
  };
}

interface Bar {
  readonly low: number;
  readonly high: number;
  readonly count: number;
}

function fsyncSpec(
  bars: readonly Bar[],
  domain: readonly [number, number],
  budgetMs: number,
  p99Ms: number,
  top: number,
  width: WidthName,
): object {
  const x = logX('low', domain, width === 'wide' ? 14 : 6);
  const counts: number[] = [];
  for (let tick = 1; tick <= top; tick *= 10) counts.push(tick);
  const y = scaled('count', [0.5, top], { values: counts, labelExpr: "format(datum.value, ',')" }, { type: 'log' });
  // Each label has its own row above the plot and is aligned so that it stays inside.
  const line = (at: number, mark: object, label: string, row: number): object[] => {
    const align = Math.log(at / domain[0]) > Math.log(domain[1] / domain[0]) / 2 ? 'right' : 'left';
    const text = { type: 'text', fontSize: 12, fontWeight: 'bold', color: COLOUR.text, align };
    const top = -LABEL_ROW * row;
    return [
      {
        data: { values: [{ at }] },
        mark: { type: 'rule', ...mark },
        encoding: { x: { field: 'at', type: 'quantitative' }, y: { value: top - 4 }, y2: { value: 'height' } },
      },
      {
        data: { values: [{ at, label }] },
        mark: { ...text, dx: align === 'left' ? 5 : -5, dy: top + 2 },
        encoding: { x: { field: 'at', type: 'quantitative' }, y: { value: 0 }, text: { field: 'label' } },
      },
    ];
  };
  return {
    layer: [
      {
        data: { values: bars.map((bar) => ({ ...bar, base: 0.5, late: bar.low >= budgetMs * 0.999 })) },
        mark: { type: 'rect', stroke: COLOUR.surface, strokeWidth: 1 },
        encoding: {
          x,
          x2: { field: 'high' },
          y,
          y2: { field: 'base' },
          color: LATE_COLOUR,
        },
      },
      ...line(budgetMs, { color: COLOUR.fail, strokeWidth: 2 }, `${formatMs(budgetMs)} limit`, 2),
      ...line(p99Ms, { color: COLOUR.text, strokeDash: [5, 4], strokeWidth: 1.5 }, `p99 ${formatMs(p99Ms)}`, 1),
    ],
  };
}

/** Ten ranges for each power of ten, so that 10 ms is a bound. */
function rangeBounds([low, high]: readonly [number, number]): number[] {
  const first = Math.floor(Math.log10(low) * RANGES_PER_DECADE + 1e-9);
  const last = Math.ceil(Math.log10(high) * RANGES_PER_DECADE - 1e-9);
  return Array.from({ length: last - first + 1 }, (_, i) =>
    Number((10 ** ((first + i) / RANGES_PER_DECADE)).toPrecision(6)),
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
export function percentileChart(title: string, caption: string, given: readonly LabelledLatency[]): Chart | undefined {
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
  return {
    title,
    caption,
    legend: linesLegend(labels),
    description,
    height: { wide: 260, narrow: 220 },
    spec: (width) => percentileSpec(points, labels, width),
    table: percentileTable(measured),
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

function percentileSpec(points: readonly Point[], labels: readonly string[], width: WidthName): object {
  const nines = Math.max(...points.map((point) => point.oneIn));
  const ticks = [...(width === 'wide' ? [1] : []), 2, 10, 100, 1e3, 1e4, 1e5, 1e6, 1e7];
  const labelExpr = "format(100 * (1 - 1 / datum.value), '.8~f') + '%'";
  const axis = { values: ticks.filter((tick) => tick <= nines * 1.001), labelExpr, labelFlush: true };
  const x = scaled('oneIn', [1, nines], axis, { type: 'log' });
  return { layer: latencyLines({ labels, values: points, x }) };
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
export function countsIn(histogram: Histogram, boundsMs: readonly number[]): number[] {
  const counts = boundsMs.slice(1).map(() => 0);
  for (const { highestUs, count } of filledBuckets(histogram)) {
    const range = counts.findIndex((_, i) => i === counts.length - 1 || highestUs <= boundsMs[i + 1]! * 1000);
    counts[range]! += count;
  }
  return counts;
}
