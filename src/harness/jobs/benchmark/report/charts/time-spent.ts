import type { Place } from '../../../../rules/diagnosis/context.ts';
import { isMiss } from '../../../../rules/run/reasons.ts';
import { splitLatency, estimateWaits } from '../../../../rules/run/time-spent.ts';
import { formatMs } from '../../../../base/format/figures.ts';
import type { Reason, Run } from '../../../../results/run/index.ts';
import { sum } from '../../../../base/stats/index.ts';
import { type Blocks, chart, table } from '../../../../report/blocks.ts';
import { LABEL, COLOR_FROM_DATA } from '../../../../report/charts/axes.ts';
import { COLOR } from '../../../../report/charts/draw.ts';

const COMPONENT_NAMES: Readonly<Record<Place, string>> = {
  generator: 'Load generator lag',
  network: 'Peer network',
  wal: 'WAL fsync',
  apply: 'Apply and backend commit',
  read: 'Range reads',
  cpu: 'Waiting for CPU',
};

const COMPONENT_BY_CAUSE: Readonly<Record<string, Place>> = {
  generator: 'generator',
  network: 'network',
  cpu: 'cpu',
  clients: 'read',
};

const ROW_HEIGHT = 36;

type Bar = Readonly<{ name: string; ms?: number; measuredMs?: number; colorName: string }>;

/** The part of a component's time that is attributed to other components. */
function overlapMs({ ms = 0, measuredMs = 0 }: Bar): number {
  return Math.max(0, measuredMs - ms);
}

function timeText(bar: Bar): string {
  if (bar.ms === undefined) return 'not measured';
  return bar.ms === 0 && overlapMs(bar) > 0 ? 'in other rows' : formatMs(bar.ms);
}

function barText(bar: Bar): string {
  if (overlapMs(bar) === 0) return timeText(bar);
  const overlap = `${formatMs(overlapMs(bar))} in other rows`;
  return bar.ms === 0 ? overlap : `${timeText(bar)} + ${overlap}`;
}

/** Draws one bar for a slow request's latency, and one for each of its components. */
export function latencyBreakdownChart(run: Run, reasons: readonly Reason[]): Blocks {
  const spent = estimateWaits(
    run,
    reasons.filter(isMiss).map(({ metric }) => metric),
  );
  const { slowMs, isSlow } = spent;
  if (!isSlow) return undefined;
  const cause = run.cause?.cause ?? '';
  const shares = splitLatency(spent, cause.startsWith('disk') ? 'wal' : COMPONENT_BY_CAUSE[cause]);
  const places = Object.entries(COMPONENT_NAMES)
    .filter(([place]) => place !== 'network' || run.target.members !== 1)
    .map(([place, name]) => ({ name, ...shares.find((share) => share.place === place) }));
  const bars: Bar[] = [
    { name: 'Total', ms: slowMs, colorName: COLOR.fail },
    ...places.map((place) => ({ ...place, colorName: COLOR.accent })),
    { name: 'Unexplained', ms: Math.max(0, slowMs - sum(shares, ({ ms }) => ms)), colorName: COLOR.axis },
  ];
  const title = 'Latency breakdown of a slow request';
  const data = {
    columns: ['Latency component', 'Time', 'Overlap with other rows'],
    rows: bars.map((bar) => [bar.name, timeText(bar), overlapMs(bar) > 0 ? formatMs(overlapMs(bar)) : '']),
  };
  const values = bars.map((bar) => ({
    name: bar.name,
    colorName: bar.colorName,
    ms: bar.ms ?? 0,
    label: `${bar.name} · ${barText(bar)}`,
  }));
  // Names are above their bars, because a narrow screen has no room beside the plot.
  const y = { field: 'name', type: 'nominal', sort: null, axis: null };
  const x = { field: 'ms', type: 'quantitative', axis: null, scale: { domain: [0, slowMs] } };
  const layer = [
    { mark: { type: 'bar', size: 10, yOffset: 9 }, encoding: { x, y, color: COLOR_FROM_DATA } },
    { mark: { ...LABEL, align: 'left', dy: -6 }, encoding: { x: { value: 0 }, y, text: { field: 'label' } } },
  ];
  const drawn = {
    title,
    caption:
      'Estimated from the seconds with slow requests. The components add up to the total. Overlapping time is attributed to the identified cause, or otherwise to the longest wait.',
    description: values.map(({ label }) => `${label}.`).join(' '),
    legend: [],
    height: bars.length * ROW_HEIGHT,
    top: 4,
    spec: () => ({ data: { values }, layer }),
    points: () => bars.map(({ name }) => ({ y: name })),
    table: data,
  };
  return chart('time-spent', () => drawn, table(data));
}
