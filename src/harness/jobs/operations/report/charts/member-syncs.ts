import type { Diagnosis } from '../../../../results/diagnosis/schema.ts';
import { clockText } from '../../../../rules/diagnosis/phrases.messages.ts';
import { formatMs } from '../../../../base/format/figures.ts';
import { latencyLines, linesLegend } from '../../../../report/charts/axes.ts';
import { type Chart, SERIES } from '../../../../report/charts/draw.ts';
import { clockX } from './incident.ts';
import { EVENT_MARKS, groupBySpan, MAX_POINTS, TABLE_ROWS, withMarks } from '../../../../report/charts/time.ts';

/** Plots each member's slowest fsync per sample. Uses points, because a line would hide the gap during a stall. */
export function syncChart({ members, series, startedAt, durationS }: Diagnosis): Chart | undefined {
  if (series === undefined) return undefined;
  const shown = members.slice(0, SERIES.length);
  const values = series.longestSyncs
    .filter(({ member }) => shown.some(({ name }) => name === member))
    .map(({ t, member, ms }) => ({ t, series: member, ms }));
  if (values.length < 2) return undefined;
  const domain = [values[0]!.t - 1, Math.max(values.at(-1)!.t, Math.min(durationS, values.at(-1)!.t + 60))] as const;
  const marks = series.leaderChanges
    .filter(({ t }) => t >= domain[0] && t <= domain[1])
    .map(({ t }) => ({ t, ...EVENT_MARKS['leader-change'] }));
  const labels = shown.map(({ name }) => name);
  const slowest = values.toSorted((a, b) => b.ms - a.ms).slice(0, TABLE_ROWS);
  return withMarks(marks, domain[1] - domain[0], {
    title: 'Max WAL fsync latency over time',
    caption: 'A leader sends no heartbeats while it waits for its disk. Log scale; times are in UTC.',
    description: `The slowest fsync took over ${formatMs(slowest[0]!.ms)}.`,
    legend: linesLegend(labels).map(({ label, colorName }) => ({ label, colorName, mark: 'dot' })),
    height: 210,
    timeline: members,
    points: (width) =>
      groupBySpan(values, Math.ceil((domain[1] - domain[0]) / MAX_POINTS[width]), (_t, _spanS, group) => {
        const { t, series: member, ms } = group.reduce((a, b) => (b.ms > a.ms ? b : a));
        // A sample's timestamp is the end of the interval that it covers.
        return { x: [group[0]!.t - 1, group.at(-1)!.t], cells: [clockText(startedAt, t), member, formatMs(ms)] };
      }),
    layers: (width) => {
      const slotS = (domain[1] - domain[0]) / MAX_POINTS[width];
      const ascending = values.toSorted((a, b) => a.ms - b.ms);
      const longest = new Map(ascending.map((value) => [`${value.series} ${Math.floor(value.t / slotS)}`, value]));
      const x = clockX(startedAt, domain, width);
      const points = { shape: { value: 'triangle-up' } };
      return latencyLines({ labels, values: [...longest.values()], x, points }).slice(-1);
    },
    table: {
      columns: ['Time', 'Member', 'Max WAL fsync'],
      rows: slowest.map(({ t, series: member, ms }) => [clockText(startedAt, t), member, formatMs(ms)]),
      note: 'Showing the slowest samples.',
    },
  });
}
