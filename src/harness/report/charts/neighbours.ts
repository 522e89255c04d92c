import { formatMs, formatPercent } from '../../base/format/figures.ts';
import { isMeasured, type Probe } from '../../results/run/index.ts';
import { LABEL, OVER_LIMIT_COLOR, overLimitLegend, layer, MIN_AXIS_MS, logDomain, logX } from './axes.ts';
import { type Chart, COLOR, type WidthName } from './draw.ts';

type Phase = NonNullable<Probe['phases']>[number];

const ROW_HEIGHT = 40;

/** Draws WAL fsync p99 for each type of competing I/O, with its confidence interval and the limit. */
export function neighbourChart(probe: Probe, table: Chart['table'], budgetMs: number): Chart {
  const phases = (probe.phases ?? []).filter(({ walFsyncMs }) => isMeasured(walFsyncMs));
  const description = phases
    .map(({ name, walFsyncMs, verdict }) => `${name}: p99 ${formatMs(walFsyncMs.p99 ?? 0)}, ${verdict}.`)
    .join(' ');
  return {
    title: 'WAL fsync p99 with competing I/O',
    caption: `Bars show the ${formatPercent(probe.confidence)} confidence interval. A phase fails if its whole interval is above the ${formatMs(budgetMs)} limit (red line). The axis is logarithmic.`,
    legend: overLimitLegend(
      phases.map(({ verdict }) => ({ late: verdict === 'fail' })),
      'area',
      ['within the limit or inconclusive', 'over the limit'],
    ),
    description,
    height: phases.length * ROW_HEIGHT,
    top: 8,
    spec: (width) => spec(phases, budgetMs, width),
    points: () => phases.map((phase) => ({ y: phase.name, cells: table.rows[probe.phases!.indexOf(phase)]! })),
    table,
  };
}

function spec(phases: readonly Phase[], budgetMs: number, width: WidthName): object {
  const rows = phases.map(({ name, walFsyncMs, p99IntervalMs, verdict }) => {
    const p99 = Math.max(MIN_AXIS_MS, walFsyncMs.p99 ?? 0);
    const [low, high] = p99IntervalMs ?? [p99, walFsyncMs.max ?? p99];
    const label = `${name} · ${formatMs(p99)}`;
    return { name, label, p99, low: Math.max(MIN_AXIS_MS, low), high, budgetMs, late: verdict === 'fail' };
  });
  const domain = logDomain([...rows.flatMap(({ low, high, p99 }) => [low, high, p99]), budgetMs]);
  const x = (field: string): object => logX(field, domain, width === 'wide' ? 12 : 5);
  // Names are above their rows, because a narrow screen has no room beside the plot.
  const y = {
    field: 'name',
    type: 'nominal',
    sort: rows.map(({ name }) => name),
    axis: { labels: false, domain: false, ticks: false, grid: false },
    scale: { padding: 0 },
  };
  const color = OVER_LIMIT_COLOR;
  // One piece of the budget line in each row, so that it does not cross the names.
  const budget = { type: 'tick', orient: 'vertical', thickness: 2, size: 20, yOffset: 8, color: COLOR.fail };
  const interval = { type: 'rule', strokeWidth: 6, opacity: 0.35, strokeCap: 'round', yOffset: 8 };
  const point = { type: 'point', filled: true, size: 90, opacity: 1, shape: 'diamond', yOffset: 8 };
  return {
    layer: [
      layer(rows, budget, { x: x('budgetMs'), y }),
      layer(rows, interval, { x: x('low'), x2: { field: 'high' }, y, color }),
      layer(rows, point, { x: x('p99'), y, color }),
      layer(rows, { ...LABEL, align: 'left', dy: -8 }, { x: { value: 2 }, y, text: { field: 'label' } }),
    ],
  };
}
