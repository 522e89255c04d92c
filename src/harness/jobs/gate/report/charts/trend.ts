import type { HistoryEntry, Trend } from '../../../../results/gate.ts';
import { largest } from '../../../../base/stats/index.ts';
import { MARKS } from '../../../../report/blocks.ts';
import { shownMetric } from '../shown-metric.ts';
import {
  horizontalLine,
  layer,
  limitEntry,
  linearY,
  linesLegend,
  verticalLines,
  scaled,
} from '../../../../report/charts/axes.ts';
import { type Chart, COLOR, SERIES, type WidthName } from '../../../../report/charts/draw.ts';

const DAY_MS = 86_400_000;

const MARKED = [
  { verdict: 'fail', label: 'failed', colorName: 'fail' },
  { verdict: 'inconclusive', label: 'inconclusive', colorName: 'text' },
] as const;

/** Formats a timestamp as `2026-03-14 09:26`, in UTC. */
export function dateText(iso: string): string {
  return iso.slice(0, 16).replace('T', ' ');
}

/** Charts one metric over time, and marks sustained changes and version changes. */
export function trendChart(entries: readonly HistoryEntry[], trend: Trend): Chart | undefined {
  const { name, format } = shownMetric(trend.metric);
  if (entries.length < 2) return undefined;
  const lines = [trend.values, ...(trend.baselines ? [trend.baselines] : [])];
  const labels = lines.length === 1 ? [name] : ['Candidate', 'Baseline'];
  const cell = (value: number | null = null): string => (value === null ? '–' : format(value));
  return {
    title: `${name} over time`,
    caption: `Dates are in UTC.${trend.changes.length > 0 ? ' A dotted line marks a sustained change.' : ''}`,
    legend: [
      ...(lines.length === 1 ? [] : linesLegend(labels)),
      ...(trend.limit === undefined ? [] : [limitEntry(`limit: ${cell(trend.limit)}`)]),
      ...MARKED.filter(({ verdict }) => entries.some((entry) => entry.verdict === verdict)).map(
        ({ verdict, ...entry }) => ({ ...entry, mark: 'letter', letter: MARKS[verdict].sign }) as const,
      ),
    ],
    description: `${entries.length} results. The latest value is ${cell(trend.values.at(-1))}.`,
    height: 130,
    top: 24,
    spec: (width) => spec(entries, trend, width),
    timeline: entries,
    points: () => entries.map(({ startedAt }) => Date.parse(startedAt)).map((t) => ({ x: [t, t] })),
    table: {
      columns: ['Date', 'Version', ...labels],
      rows: entries.map((entry, i) => [
        dateText(entry.startedAt),
        entry.version,
        ...lines.map((line) => cell(line[i])),
      ]),
    },
  };
}

function spec(entries: readonly HistoryEntry[], trend: Trend, width: WidthName): object {
  const { changes, limit, values, baselines } = trend;
  const { format, unit } = shownMetric(trend.metric);
  const lines = baselines ? [values, baselines] : [values];
  const times = entries.map(({ startedAt }) => Date.parse(startedAt));
  const spanMs = Math.max(1, times.at(-1)! - times[0]!);
  const gapMs = spanMs / (width === 'wide' ? 6 : 2);
  const domain = [times[0]!, times[0]! + spanMs];
  const labelExpr = `utcFormat(datum.value, '${spanMs < 6 * DAY_MS ? '%-d %b %H:%M' : '%-d %b %Y'}')`;
  const timeAxis = { values: dropOverlapping(times, gapMs), labelExpr, labelFlush: true };
  const x = scaled('t', domain, timeAxis, { nice: false, zero: false });
  const y = linearY('value', largest([...lines.flat(), limit].map((value) => value ?? 0)), format, unit === 'bytes');
  const drawn = lines.map((line, i) => {
    const color = COLOR[SERIES[i]!.colorName];
    const points = times.map((t, at) => ({ t, value: line[at] }));
    return layer(points, { type: 'line', color, strokeDash: SERIES[i]!.dash, point: { color } }, { x, y });
  });
  const upgrades = times.filter((_, i) => entries[i]!.version !== entries[i - 1]?.version);
  const versions = dropOverlapping(upgrades, gapMs).map((t) => {
    const mark = { type: 'text', y: -12, color: COLOR.text, align: times.at(-1)! - t < gapMs / 2 ? 'right' : 'left' };
    return layer([{ t, version: entries[times.indexOf(t)]!.version }], mark, { x, text: { field: 'version' } });
  });
  const moves = changes.map(({ index }) => (times[index - 1]! + times[index]!) / 2);
  const signs = MARKED.map(({ verdict, colorName }) => {
    const points = times.map((t, at) => ({ t, value: entries[at]!.verdict === verdict ? values[at] : null }));
    const mark = { type: 'text', text: MARKS[verdict].sign, dy: -11, fontWeight: 'bold', color: COLOR[colorName] };
    return layer(points, mark, { x, y });
  });
  const limits = horizontalLine(limit, { color: COLOR.fail });
  return { layer: [...limits, ...drawn, ...signs, ...versions, verticalLines('t', moves)] };
}

/** Drops the times whose labels would overlap. */
function dropOverlapping(times: readonly number[], gapMs: number): number[] {
  const kept: number[] = [];
  for (const t of times) if (t - (kept.at(-1) ?? -Infinity) >= gapMs) kept.push(t);
  return kept;
}
