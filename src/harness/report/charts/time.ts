/** Helpers shared by time series charts: downsampling, tables, and marks for events and phases. */
import { spanEndS, type Span } from '../../results/merged-series.ts';
import { formatMs, formatNumber } from '../../base/format/figures.ts';
import type { Run, RunEvent } from '../../results/run/index.ts';
import { layer, numeric, verticalLines } from './axes.ts';
import { type Chart, COLOR, type ColorName, type LegendEntry, type LineStyle, type WidthName } from './draw.ts';
import type { Point } from './points.ts';

/** The maximum number of points per line at each width. */
export const MAX_POINTS: Readonly<Record<WidthName, number>> = { wide: 240, half: 240, narrow: 120 };
export const TABLE_ROWS = 30;

/** The columns of a latency chart's table. */
export const LATENCY_LINES = ['p50', 'p99', 'max'] as const;

/** Limits apply to the p99, so it stands out. The lines are drawn in this order. */
export const LATENCY_STYLES = {
  labels: ['max', 'p50', 'p99'] as const,
  styles: [
    { colorName: 'axis', dash: [], widthPx: 1 },
    { colorName: 'third', dash: [5, 4], widthPx: 1.5 },
    { colorName: 'accent', dash: [], widthPx: 2.5 },
  ] satisfies LineStyle[],
};

export function spanOf(seconds: readonly Span[]): number {
  return spanEndS(seconds.at(-1) ?? { t: 0 });
}

/** Formats elapsed time: `95 s`, `26:03:10 h`. */
export function timeText(t: number): string {
  if (t < 600) return `${formatNumber(t)} s`;
  return `${Math.floor(t / 3_600)}:${new Date(t * 1_000).toISOString().slice(14, 19)} h`;
}

/** An interval's value is drawn at its midpoint. */
export function midpointS({ t, spanS = 1 }: Span): number {
  return t + spanS / 2;
}

/** Assumed: a rate that is up to 5% too low does not stand out from the usual variation. */
const MIN_COVERED_SHARE = 0.95;

/** Whether the measurement ended during the interval. Its rate would then look like an outage. */
function isPartial({ t, spanS = 1 }: Span, endS = Infinity): boolean {
  return t > 0 && endS - t < MIN_COVERED_SHARE * spanS;
}

export function partialSuffix(interval: Span, endS: number | undefined): string {
  return isPartial(interval, endS) ? ' (partial)' : '';
}

/** Marks the last interval if a rate chart omits it. */
export function partialMarks(intervals: readonly Span[], endS: number | undefined): TimeMark[] {
  const last = intervals.at(-1);
  return last && isPartial(last, endS)
    ? [{ t: last.t, endT: spanEndS(last), shade: 'text', letter: 'E', label: 'end (partial interval)' }]
    : [];
}

/** The curve of a rate, from the start of the first interval to the end of the last whole one. Nothing completed in a gap between intervals. */
export function rateCurve<Interval extends Span>(
  intervals: readonly Interval[],
  endS: number | undefined,
  rate: (interval: Interval) => number,
): { t: number; perS: number }[] {
  return intervals.flatMap((interval, i) => {
    const before = intervals[i - 1];
    const after = intervals[i + 1];
    const gap =
      before && spanEndS(before) < interval.t ? [spanEndS(before), interval.t].map((t) => ({ t, perS: 0 })) : [];
    if (before && !after && isPartial(interval, endS))
      return gap.length > 0 ? gap : { t: interval.t, perS: rate(before) };
    const times = [before ? [] : interval.t, midpointS(interval), after ? [] : spanEndS(interval)].flat();
    return [...gap, ...times.map((t) => ({ t, perS: rate(interval) }))];
  });
}

/** Builds a time chart's points at the resolution of its drawing, and its table at a lower one. */
export function intervalValues<Interval extends Span>(
  divide: (maxIntervals: number) => readonly Interval[],
  columns: readonly string[],
  cells: (interval: Interval) => string[],
  note?: string,
): Pick<Chart, 'table' | 'points'> {
  const row = (interval: Interval): string[] => [intervalText(interval), ...cells(interval)];
  const shown = divide(TABLE_ROWS);
  const isMerged = shown.some(({ spanS = 1 }) => spanS > 1);
  return {
    table: { columns: ['Time', ...columns], rows: shown.map(row), note: isMerged ? note : undefined },
    points: (width) =>
      divide(MAX_POINTS[width]).map((interval) => ({ x: [interval.t, spanEndS(interval)], cells: row(interval) })),
  };
}

export function intervalText({ t, spanS = 1 }: Span): string {
  return spanS > 1 ? `${timeText(t)} – ${timeText(t + spanS)}` : timeText(t);
}

/** Divides the seconds into at most `maxGroups` groups of equal length, and combines each. */
export function groupSeconds<Second extends Span, Group>(
  seconds: readonly Second[],
  maxGroups: number,
  combine: (t: number, spanS: number, group: readonly Second[]) => Group,
): Group[] {
  const longestS = seconds.reduce((longest, { spanS = 1 }) => Math.max(longest, spanS), 1);
  // Merged seconds cannot be split between two groups.
  const stepS = 2 ** Math.ceil(Math.log2(longestS));
  return groupBySpan(seconds, Math.ceil(spanOf(seconds) / maxGroups / stepS) * stepS, combine);
}

/** Divides the seconds into groups of `spanS`, and combines each. */
export function groupBySpan<Second extends Span, Group>(
  seconds: readonly Second[],
  spanS: number,
  combine: (t: number, spanS: number, group: readonly Second[]) => Group,
): Group[] {
  const groups = Map.groupBy(seconds, ({ t }) => Math.floor(t / spanS) * spanS);
  return [...groups].map(([t, group]) => combine(t, Math.min(spanS, spanOf(seconds) - t), group));
}

/** Letters identify event types without relying on color. */
export const EVENT_MARKS: Readonly<Record<RunEvent['kind'], { readonly letter: string; readonly label: string }>> = {
  'leader-change': { letter: 'L', label: 'leader change' },
  compaction: { letter: 'C', label: 'compaction' },
  defrag: { letter: 'D', label: 'defragmentation' },
  'slow-fsync': { letter: 'S', label: 'slow fsync' },
  alarm: { letter: 'A', label: 'alarm' },
  'member-down': { letter: '−', label: 'member unresponsive' },
  'member-up': { letter: '+', label: 'member recovered' },
  fault: { letter: 'F', label: 'injected fault' },
  note: { letter: 'N', label: 'note' },
};

/** Letters that are closer than this share of the width go to different rows. */
const MIN_LETTER_GAP: Readonly<Record<WidthName, number>> = { wide: 0.016, half: 0.028, narrow: 0.045 };
const ROWS = 2;
const EVENT_ROW_HEIGHT = 14;

/** A letter at a point in time, or at the start of a period. */
export interface TimeMark {
  readonly t: number;
  readonly endT?: number;
  /** The color of the period's background. */
  readonly shade?: ColorName;
  readonly letter: string;
  readonly label: string;
  /** Replaces the label in tooltips. */
  readonly detail?: string;
}

/** In a run without an election, the members that reported a leader change had only lost contact with the leader. */
export function eventMark(kind: RunEvent['kind'], server: Run['server']): (typeof EVENT_MARKS)[typeof kind] {
  const mark = EVENT_MARKS[kind];
  return kind === 'leader-change' && server.leaderChanges === 0 ? { ...mark, label: 'leader unreachable' } : mark;
}

/** More phases than these share one legend entry. */
const MAX_NUMBERED_PHASES = 6;

/** Marks the warm-up, the phases and the events. Omits slow fsyncs: there can be hundreds, and they have their own chart. */
export function runMarks({ series, warmup, server, phases = [], events = [] }: Run): TimeMark[] {
  const phaseMarks = phases.map(({ name, startS, durationS }, i) => ({
    t: startS,
    endT: startS + durationS,
    detail: `phase: ${name}`,
    ...(phases.length > MAX_NUMBERED_PHASES ? { letter: 'P', label: 'phase' } : { letter: String(i + 1), label: name }),
  }));
  const eventMarks = events
    .filter(({ kind }) => kind !== 'slow-fsync')
    .map(({ t, kind, member, durationMs }) => ({
      t,
      ...eventMark(kind, server),
      detail: [eventMark(kind, server).label, member, durationMs && formatMs(durationMs)].filter(Boolean).join(' · '),
    }));
  return [
    ...(warmup ? [{ t: 0, endT: warmup.durationS, shade: 'text', letter: 'W', label: 'warm-up' } as const] : []),
    ...(phases.length > 1 ? phaseMarks.filter(({ t }) => t < spanOf(series)) : []),
    ...eventMarks,
  ];
}

type Layered = Omit<Chart, 'spec'> & { readonly layers: (width: WidthName) => object[] };

/** Adds marks to a chart, its legend and its points. `span` is the length of its x axis. */
export function withMarks(marks: readonly TimeMark[], span: number, { layers, ...chart }: Layered): Chart {
  const labels = new Map(marks.map(({ letter, label }) => [letter, label]));
  const legend = [...labels].map(([letter, label]): LegendEntry => ({
    label,
    letter,
    mark: 'letter',
    colorName: 'text',
  }));
  return {
    ...chart,
    legend: [...chart.legend, ...legend],
    ...(marks.length > 0 && { top: ROWS * EVENT_ROW_HEIGHT + 4 }),
    spec: (width) => ({ layer: [...shadeLayers(marks, span), ...layers(width), ...markLayers(marks, span, width)] }),
    points: (width) => chart.points(width).map((point) => ({ ...point, notes: notesAt(point, marks) })),
  };
}

const MAX_NOTES = 5;

function notesAt({ x }: Point, marks: readonly TimeMark[]): string[] {
  if (typeof x !== 'object') return [];
  const within = marks.filter(({ t, endT = t }) => t < x[1] && (t >= x[0] || endT > x[0]));
  const notes = [...new Set(within.map(({ label, detail = label }) => detail))];
  return notes.length > MAX_NOTES ? [...notes.slice(0, MAX_NOTES), `${notes.length - MAX_NOTES} more`] : notes;
}

function shadeLayers(marks: readonly TimeMark[], spanS: number): object[] {
  return [...new Set(marks.flatMap(({ shade }) => shade ?? []))].map((shade) => {
    const periods = marks
      .filter((mark) => mark.shade === shade)
      .map(({ t, endT = t }) => ({ t, endT: Math.min(endT, spanS) }));
    return layer(
      periods,
      { type: 'rect', color: COLOR[shade], opacity: 0.12 },
      { x: numeric('t'), x2: { field: 'endT' } },
    );
  });
}

/** Draws each mark as a vertical line, with its letter if there is room. */
function markLayers(marks: readonly TimeMark[], spanS: number, width: WidthName): object[] {
  const events = [...marks].sort((a, b) => a.t - b.t);
  if (events.length === 0) return [];
  // Draw at most one line per pixel, so that a thousand events do not create a thousand shapes.
  const pixels = events.map(({ t }) => Math.round((800 * t) / spanS));
  const times = events.filter((_, i) => pixels[i] !== pixels[i - 1]).map(({ t }) => t);
  const mark = { type: 'text', color: COLOR.text, fontSize: 11, fontWeight: 'bold', baseline: 'bottom' };
  const encoding = { x: numeric('t'), y: { value: 0 }, text: { field: 'letter' } };
  const rows = letters(events, MIN_LETTER_GAP[width] * spanS);
  return [
    verticalLines('t', times, { strokeWidth: 1 }),
    ...rows.map((values, row) => layer(values, { ...mark, dy: -3 - row * EVENT_ROW_HEIGHT }, encoding)),
  ];
}

/** Distributes the letters over the rows. A letter without room is left out; the table has all events. */
function letters(marks: readonly TimeMark[], nearS: number): TimeMark[][] {
  const rows: TimeMark[][] = Array.from({ length: ROWS }, () => []);
  for (const mark of marks) {
    const near = rows.map((row) => row.findLast(({ t }) => mark.t - t < nearS));
    const isRepeated = near.some((last) => last?.letter === mark.letter);
    if (!isRepeated) rows[near.indexOf(undefined)]?.push(mark);
  }
  return rows.filter((row) => row.length > 0);
}
