/** Helpers shared by time series charts: downsampling and event markers. */
import { spanEndS, type Span } from '../../results/merged-series.ts';
import { formatNumber, type RunEvent } from '../../results/run/index.ts';
import { layer, numeric, verticalLines } from './axes.ts';
import { type Chart, COLOR, type LegendEntry, type WidthName } from './draw.ts';

/** The maximum number of points per line at each width. */
export const MAX_POINTS: Readonly<Record<WidthName, number>> = { wide: 240, narrow: 120 };
export const TABLE_ROWS = 30;

/** The lines of a latency chart over time. */
export const LATENCY_LINES = ['p50', 'p99', 'max'] as const;

export function spanOf(seconds: readonly Span[]): number {
  return spanEndS(seconds.at(-1) ?? { t: 0 });
}

/** Formats elapsed time: `95 s`, `26:03:10 h`. */
export function timeText(t: number): string {
  if (t < 600) return `${formatNumber(t)} s`;
  return `${Math.floor(t / 3_600)}:${new Date(t * 1_000).toISOString().slice(14, 19)} h`;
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
  const groups = new Map<number, Second[]>();
  for (const second of seconds) {
    const start = Math.floor(second.t / spanS) * spanS;
    if (!groups.has(start)) groups.set(start, []);
    groups.get(start)!.push(second);
  }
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
const MIN_LETTER_GAP: Readonly<Record<WidthName, number>> = { wide: 0.016, narrow: 0.045 };
const ROWS = 2;
const EVENT_ROW_HEIGHT = 14;

/** A letter at a point in time. */
export interface TimeMark {
  readonly t: number;
  readonly letter: string;
  readonly label: string;
}

/** Omits slow fsyncs: there can be hundreds, and they have their own chart. */
export function eventMarks({ events = [] }: { readonly events?: readonly RunEvent[] | undefined }): TimeMark[] {
  return events.filter(({ kind }) => kind !== 'slow-fsync').map(({ t, kind }) => ({ t, ...EVENT_MARKS[kind] }));
}

type Layered = Omit<Chart, 'spec'> & { readonly layers: (width: WidthName) => object[] };

/** Adds marks to a chart and its legend. `span` is the length of its x axis. */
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
    spec: (width) => ({ layer: [...layers(width), ...markLayers(marks, span, width)] }),
  };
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
