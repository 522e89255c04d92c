import type { Place } from '../../judge/diagnosis/case.ts';
import { isMiss, timeSpent } from '../../judge/index.ts';
import { formatMs, type Reason, type Run } from '../../results/run/index.ts';
import { type Blocks, chart, table } from '../blocks.ts';
import { LABEL, OWN_COLOUR } from './axes.ts';
import { COLOUR } from './draw.ts';

const PLACES: Readonly<Record<Place, string>> = {
  generator: 'Waiting in the load generator',
  network: 'Network between the members',
  wal: 'WAL syncs',
  apply: 'Applying and committing',
  read: 'Reading',
  cpu: 'Waiting for a CPU',
};

const ROW_HEIGHT = 36;

/** One bar for each place, side by side: they were not measured on the same request. */
export function timeSpentChart(run: Run, reasons: readonly Reason[]): Blocks {
  const { slowMs, isSlow, ms } = timeSpent(
    run,
    reasons.filter(isMiss).map(({ metric }) => metric),
  );
  if (!isSlow) return undefined;
  const places = Object.entries(PLACES).map(([place, name]) => ({ name, ms: ms[place as keyof typeof ms] }));
  const longestMs = Math.max(...places.map((one) => one.ms ?? 0));
  const bars = [
    { name: 'A slow request', ms: slowMs, colour: COLOUR.fail },
    ...places.map((one) => ({ ...one, colour: COLOUR.accent })),
    { name: 'Unexplained, at most', ms: Math.max(0, slowMs - longestMs), colour: COLOUR.axis },
  ].map((bar) => ({ ...bar, time: bar.ms === undefined ? 'not measured' : formatMs(Math.min(bar.ms, slowMs)) }));
  const title = 'Where the time went';
  const data = { columns: [title, 'Time'], rows: bars.map(({ name, time }) => [name, time]) };
  const values = bars.map((bar) => ({ ...bar, ms: Math.min(bar.ms ?? 0, slowMs), label: `${bar.name} · ${bar.time}` }));
  // Names are above their bars, because a narrow screen has no room beside the plot.
  const y = { field: 'name', type: 'nominal', sort: null, axis: null };
  const x = { field: 'ms', type: 'quantitative', axis: null, scale: { domain: [0, slowMs] } };
  const layer = [
    { mark: { type: 'bar', size: 10, yOffset: 9 }, encoding: { x, y, color: OWN_COLOUR } },
    { mark: { ...LABEL, align: 'left', dy: -6 }, encoding: { x: { value: 0 }, y, text: { field: 'label' } } },
  ];
  const drawn = {
    title,
    caption:
      'How long a request can have waited at each place, in the seconds with slow requests. Do not add the bars: a member that waits for a CPU also syncs late, and one request can wait in several places.',
    description: values.map(({ label }) => `${label}.`).join(' '),
    legend: [],
    height: bars.length * ROW_HEIGHT,
    top: 4,
    spec: () => ({ data: { values }, layer }),
    table: data,
  };
  return chart('time-spent', () => drawn, table(data));
}
