/** Axes, encodings and layers that several charts use. Domains and ticks are set here, so that both widths of a chart agree. */
import { formatMs } from '../../base/format/figures.ts';
import { largest, smallest } from '../../base/stats/index.ts';
import { COLOR, type LegendEntry, type LineStyle, SERIES, type WidthName } from './draw.ts';

/** The smallest duration on a logarithmic axis. Histograms count whole microseconds. */
export const MIN_AXIS_MS = 0.001;

/** Round bounds (1, 2 or 5 times a power of ten) around positive values. */
export function logDomain(values: readonly number[]): [number, number] {
  const positive = values.filter((value) => value > 0);
  const low = positive.length === 0 ? 1 : Math.max(MIN_AXIS_MS, smallest(positive));
  const high = positive.length === 0 ? 10 : largest(positive, low);
  const from = roundDown(low);
  const to = roundUp(high);
  return [from, from === to ? to * 10 : to];
}

/** Ticks at 1, 2 and 5 times each power of ten, or only at the powers if that gives more than `maxTicks`. */
export function logTicks([low, high]: readonly [number, number], maxTicks = 9): number[] {
  const all: number[] = [];
  for (let exponent = Math.floor(Math.log10(low) + 1e-9); exponent <= Math.log10(high) + 1e-9; exponent++) {
    for (const factor of [1, 2, 5]) all.push(rounded(factor * 10 ** exponent));
  }
  const within = all.filter((tick) => tick >= low * 0.999 && tick <= high * 1.001);
  if (within.length <= maxTicks) return within;
  return within.filter((tick) => Number.isInteger(rounded(Math.log10(tick))));
}

/** A round upper bound for a linear axis that starts at zero. */
export function linearTop(values: readonly number[]): number {
  const top = largest(values, 1);
  const magnitude = 10 ** Math.floor(Math.log10(top));
  const step = [1, 1.5, 2, 3, 4, 5, 6, 8, 10].find((factor) => factor * magnitude >= top * 1.02) ?? 10;
  return rounded(step * magnitude);
}

/** Vega expression that formats a duration in ms. */
const DURATION_LABEL =
  "datum.value < 1 ? format(datum.value * 1000, '~r') + ' µs' : datum.value < 1000 ? format(datum.value, '~r') + ' ms' : format(datum.value / 1000, '~r') + ' s'";

function roundDown(value: number): number {
  const magnitude = 10 ** Math.floor(Math.log10(value));
  const factor = [5, 2, 1].find((candidate) => candidate * magnitude <= value * 1.0001) ?? 1;
  return rounded(factor * magnitude);
}

function roundUp(value: number): number {
  const magnitude = 10 ** Math.floor(Math.log10(value));
  const factor = [1, 2, 5, 10].find((candidate) => candidate * magnitude >= value * 0.9999) ?? 10;
  return rounded(factor * magnitude);
}

/** Removes the rounding error of a power of ten. */
function rounded(value: number): number {
  return Number(value.toPrecision(10));
}

interface Lines {
  readonly labels: readonly string[];
  readonly styles?: readonly LineStyle[];
  /** Data points. Each must also have the field that `x` refers to. */
  readonly values: readonly { readonly series: string; readonly ms: number }[];
  readonly x: object;
  readonly budgetMs?: number | undefined;
  /** Further values that the y axis must include. */
  readonly reachesMs?: readonly number[];
  /** If set, draws a point at each value with this additional encoding. */
  readonly points?: object;
  /** Selects the values that the lines join, by index. */
  readonly isOnLine?: (index: number) => boolean;
}

/** One line for each label, on a logarithmic axis of milliseconds. */
export function latencyLines({
  labels,
  styles = SERIES.slice(0, labels.length),
  values,
  x,
  budgetMs,
  reachesMs = [],
  points,
  isOnLine = () => true,
}: Lines): object[] {
  const data = values.map((value) => ({
    ...value,
    ms: Math.max(MIN_AXIS_MS, value.ms),
    widthPx: styles[labels.indexOf(value.series)]?.widthPx ?? 2,
  }));
  // The limit would be hard to see on the x axis.
  const domain = logDomain([...data.map(({ ms }) => ms), budgetMs ?? 0, 0.9 * (budgetMs ?? 0), ...reachesMs]);
  const y = logY('ms', domain);
  const bySeries = (range: readonly unknown[]): object => byValue('series', labels, range);
  const color = bySeries(styles.map(({ colorName }) => COLOR[colorName]));
  const strokeDash = bySeries(styles.map(({ dash }) => (dash.length === 0 ? [1, 0] : dash)));
  const point = { type: 'point', filled: true, size: 50, opacity: 1 };
  return [
    ...horizontalLine(budgetMs, { color: COLOR.fail }),
    layer(
      data.filter((_, i) => isOnLine(i)),
      { type: 'line', strokeWidth: { expr: 'datum.widthPx' } },
      { x, y, color, strokeDash },
    ),
    ...(points === undefined ? [] : [layer(data, point, { x, y, color: { ...color, condition: MISSED }, ...points })]),
  ];
}

/** A point that did not pass has the color of the limit. */
const MISSED = { test: 'datum.held === false', value: COLOR.fail };

/** The legend of `latencyLines`. */
export function linesLegend(labels: readonly string[], budgetMs?: number, styles = SERIES): LegendEntry[] {
  const lines = labels.map((label, i): LegendEntry => ({ label, mark: 'line', ...styles[i]! }));
  return budgetMs === undefined ? lines : [...lines, limitEntry(`${formatMs(budgetMs)} limit`)];
}

export function limitEntry(label: string): LegendEntry {
  return { label, mark: 'line', colorName: 'fail' };
}

/** A logarithmic x axis, by default of milliseconds. */
export function logX(field: string, domain: readonly [number, number], ticks: number, label = DURATION_LABEL): object {
  const axis = { values: logTicks(domain, ticks), labelExpr: label, labelFlush: true };
  return scaled(field, domain, axis, { type: 'log', nice: false });
}

/** A logarithmic y axis of milliseconds. */
export function logY(field: string, domain: readonly [number, number], axis: object = {}): object {
  return scaled(
    field,
    domain,
    { values: logTicks(domain), labelExpr: DURATION_LABEL, ...axis },
    { type: 'log', nice: false },
  );
}

/** A y axis from 0 to above `maxValue`, with round ticks. From 1 KiB up, byte values use powers of two. */
export function linearY(field: string, maxValue: number, format: (value: number) => string, isBytes = false): object {
  const rough = (maxValue > 0 ? maxValue : 1) / 4;
  const base = isBytes && maxValue >= 1023.5 ? 2 : 10;
  const magnitude = base ** Math.floor(Math.log(rough) / Math.log(base));
  const step = magnitude * ([1, 2, 5].find((factor) => factor * magnitude >= rough) ?? 10);
  const values = Array.from({ length: Math.floor((4 * rough) / step) + 2 }, (_, i) => i * step);
  const labelExpr = `${JSON.stringify(values.map((value) => format(value)))}[round(datum.value / ${step})]`;
  return scaled(field, [0, values.at(-1)!], { values, labelFontSize: 11, labelPadding: 4, labelExpr }, { nice: false });
}

/** An x axis of seconds. */
export function timeX(spanS: number, width: WidthName, field = 't'): object {
  const [unitS, unit] = spanS > 3 * 3_600 ? [3_600, 'h'] : spanS > 180 ? [60, 'min'] : [1, 's'];
  const step = unitS * roundUp(Math.max(1, spanS / { wide: 10, half: 8, narrow: 4 }[width] / unitS));
  const values: number[] = [];
  for (let t = 0; t <= spanS * 1.0001; t += step) values.push(t);
  const labelExpr = `format(datum.value / ${unitS}, '~r') + ' ${unit}'`;
  return scaled(field, [0, spanS], { values, labelFlush: true, labelExpr }, { nice: false });
}

/** Gives each value of a field its own color, dash or shape. */
export function byValue(field: string, domain: readonly unknown[], range: readonly unknown[]): object {
  return { field, type: 'nominal', legend: null, scale: { domain, range } };
}

/** One color for values within the limit, another for values over it. */
export const OVER_LIMIT_COLOR = byValue('late', [false, true], [COLOR.accent, COLOR.fail]);

/** The legend of `OVER_LIMIT_COLOR`, with only the colors that `values` have. */
export function overLimitLegend(
  values: readonly { readonly late: boolean }[],
  mark: LegendEntry['mark'],
  [within, over]: readonly [string, string],
): LegendEntry[] {
  return [false, true]
    .filter((late) => values.some((value) => value.late === late))
    .map((late) => ({ label: late ? over : within, mark, colorName: late ? 'fail' : 'accent' }));
}

export const COLOR_FROM_DATA = { field: 'colorName', type: 'nominal', scale: null };

export const DOTTED = { type: 'rule', color: COLOR.text, strokeDash: [2, 3] };
export const LABEL = { type: 'text', color: COLOR.text, fontSize: 12 };

type Rates = readonly { t: number; perS: number }[];

/** Draws a rate as an area, and the planned rate as a dashed line. The y axis includes `reachesPerS`. */
export function rateArea(values: Rates, x: object, planned: Rates = [], reachesPerS = 0): object[] {
  const domain = [0, linearTop([reachesPerS, ...[...values, ...planned].map(({ perS }) => perS)])];
  const axis = { tickCount: 4, labelExpr: "format(datum.value, ',')" };
  const color = COLOR.accent;
  const mark = { type: 'area', color, fillOpacity: 0.18, line: { color, strokeWidth: 2 } };
  const dashed = { type: 'line', color: COLOR.text, strokeWidth: 1.5, strokeDash: [5, 4] };
  return [
    layer(values, mark, { x, y: scaled('perS', domain, axis) }),
    ...(planned.length === 0 ? [] : [layer(planned, dashed, { x, y: numeric('perS') })]),
  ];
}

export function horizontalLine(at: number | undefined, style: object): object[] {
  return at === undefined ? [] : [layer([{ at }], { type: 'rule', strokeWidth: 1.5, ...style }, { y: numeric('at') })];
}

/** Dotted vertical lines at values of the x axis. */
export function verticalLines(field: string, at: readonly number[], style: object = {}): object {
  const values = at.map((value) => ({ [field]: value }));
  return layer(values, { ...DOTTED, ...style }, { x: numeric(field) });
}

export function layer(values: readonly object[], mark: object, encoding: object): object {
  return { data: { values }, mark, encoding };
}

/** Encodes a field on a scale that another layer defines. */
export function numeric(field: string): object {
  return { field, type: 'quantitative' };
}

/** The encoding of a numeric field. */
export function scaled(field: string, domain: readonly number[], axis: object | null, scale: object = {}): object {
  return { ...numeric(field), scale: { ...scale, domain }, axis };
}
