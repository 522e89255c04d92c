import { formatMs } from '../../../../base/format/figures.ts';
import type { HistoryRow } from '../probe-history.ts';
import { latencyLines, linesLegend, verticalLines, scaled } from '../../../../report/charts/axes.ts';
import type { Chart } from '../../../../report/charts/draw.ts';

/** Charts the p50 and p99 of all probes of one disk, and marks sustained changes in p99. */
export function historyChart(
  rows: readonly HistoryRow[],
  budgetMs: number,
  name: string,
  table: Chart['table'],
): Chart {
  const newest = rows.at(-1)!;
  const values = rows.flatMap(({ p50Ms, p99Ms }, index) => [
    { index: index + 1, series: 'p50', ms: p50Ms },
    { index: index + 1, series: 'p99', ms: p99Ms },
  ]);
  const moves = rows.flatMap(({ moved }, index) => (moved === undefined ? [] : [index + 0.5]));
  return {
    title: `WAL fsync latency over time: ${name}`,
    caption: `One point per probe, oldest first.${moves.length > 0 ? ' A dotted line marks a sustained change in p99.' : ''} Log scale.`,
    legend: linesLegend(['p50', 'p99'], budgetMs),
    description: `${rows.length} probes. The latest p99 is ${formatMs(newest.p99Ms)}.`,
    height: 180,
    spec: (width) => {
      const step = Math.ceil(rows.length / (width === 'wide' ? 20 : 6));
      const ticks = rows.flatMap((_, index) => (index % step === 0 ? index + 1 : []));
      const axis = { values: ticks, labelExpr: "'#' + datum.value" };
      const x = scaled('index', [0.5, rows.length + 0.5], axis, { nice: false });
      const lines = latencyLines({ labels: ['p50', 'p99'], values, x, budgetMs, points: {} });
      return { layer: [verticalLines('index', moves), ...lines] };
    },
    points: () => rows.map((_, index) => ({ x: index + 1 })),
    table,
  };
}
