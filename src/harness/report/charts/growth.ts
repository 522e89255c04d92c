import { DEFAULT_THRESHOLDS } from '../../judge/index.ts';
import { plannedSize } from '../../judge/plan/chosen.ts';
import { alertThresholdBytes } from '../../judge/sizing.ts';
import type { Plan } from '../../results/plan.ts';
import {
  pluralize,
  formatBytes,
  formatCount,
  formatMonth,
  formatPercent,
  type Sizing,
} from '../../results/run/index.ts';
import { layer, limitEntry, linearTop, scaled } from './axes.ts';
import { type Chart, COLOR } from './draw.ts';
import { type TimeMark, withMarks } from './time.ts';

const GIB = 2 ** 30;
/** How many disk limits the chart marks. The disk table lists all disks. */
const MAX_DISKS = 5;

/** Database size by node count, with the quota and the node counts at which disks become too slow. */
export function growthChart(plan: Plan): Chart {
  const { target } = plan;
  const curve = plan.curve.map((point) => ({ ...point, at: point.nodes }));
  const one = plannedSize(plan);
  const { quotaBytes } = one.order.sizing;
  const maxX = curve.at(-1)!.nodes;
  const limits = one.disks
    .map(({ name, growthFactor }) => ({ label: name, t: (growthFactor ?? 0) * one.nodes }))
    .filter(({ t }) => t > 0 && t < maxX)
    .sort((a, b) => b.t - a.t)
    .slice(0, MAX_DISKS)
    .map((limit, i) => ({ ...limit, letter: String.fromCodePoint(65 + i) }));
  const sizes = target === undefined ? [plan] : [plan, target];
  const points = sizes.map(({ nodes, databaseBytes }) => ({ at: nodes, size: databaseBytes.value / GIB }));
  return withMarks(limits, maxX, {
    title: 'Database size by node count',
    caption: `Pods scale in proportion to nodes. The shaded area is the range of the estimate.${limits.length === 0 ? '' : ' Each letter marks the node count at which a disk becomes too slow.'}`,
    legend: [
      { label: 'database size', mark: 'line', colorName: 'accent' },
      { label: target === undefined ? 'this cluster' : 'current and planned size', mark: 'dot', colorName: 'accent' },
      limitEntry(`${formatBytes(quotaBytes)} quota`),
    ],
    description: `${formatBytes(one.databaseBytes.value)} with ${pluralize(one.nodes, 'node')}.`,
    height: 240,
    layers: (width) => {
      const axis = { tickCount: width === 'wide' ? 8 : 4, labelExpr: "format(datum.value, ',')" };
      return layers(curve, { quotaBytes, points, axis });
    },
    table: {
      columns: ['Nodes', 'Pods', 'Database size', 'Low estimate', 'High estimate'],
      rows: curve.map((point) => [formatCount(point.nodes), formatCount(point.pods), ...sizeCells(point)]),
    },
  });
}

const ALERT_DASH = [7, 4];
const CURRENT_DASH = [2, 3];

/** Describes the alert threshold, in the same words for the headline, the text and the chart. */
export function alertText(sizing: Sizing): string {
  const { quotaFullShare, quotaMax } = DEFAULT_THRESHOLDS;
  return alertThresholdBytes(sizing) < quotaFullShare.value * sizing.quotaBytes
    ? `${formatPercent(quotaFullShare.value)} of etcd’s ${formatBytes(quotaMax.value)} recommended maximum`
    : `${formatPercent(quotaFullShare.value)} of the ${formatBytes(sizing.quotaBytes)} quota`;
}

/** The current quota, if the recommended quota is larger. */
function replacedQuotaBytes(plan: Plan): number | undefined {
  const { currentQuotaBytes, quotaBytes } = plannedSize(plan).order.sizing;
  return currentQuotaBytes && currentQuotaBytes < quotaBytes ? currentQuotaBytes : undefined;
}

/** The day on which the current quota must be raised. Undefined if it is sufficient through the horizon. */
export function quotaRaiseDay(plan: Plan): string | undefined {
  const day = plan.isQuotaFull ? plan.horizon.from : plan.presentQuotaLasts?.value;
  return day && day <= plan.horizon.until && replacedQuotaBytes(plan) ? day : undefined;
}

/** The days on which the user must act. If there are none before the horizon, the horizon itself is marked. */
function dateMarks(plan: Plan): TimeMark[] {
  const { beyond, horizon, forecast, enoughUntil, isQuotaFull } = plan;
  const { present, databaseBytes } = plannedSize(plan).order;
  const isVolumeShort = !isQuotaFull && present?.lacks.some(({ isAssumed }) => !isAssumed);
  const events = [
    ['raise the quota', quotaRaiseDay(plan)],
    ['upgrade the volume', isVolumeShort ? enoughUntil : undefined],
    [beyond?.figure === 'databaseBytes' ? 'alert threshold reached' : 'Kubernetes limit reached', beyond?.day],
    ['quota full', forecast?.full.value],
  ] as const;
  const due = events
    .flatMap(([what, day]) =>
      day && day <= horizon.until ? { day, label: `${day === horizon.from ? 'now' : formatMonth(day)}: ${what}` } : [],
    )
    .sort((a, b) => a.day.localeCompare(b.day));
  const end = { day: horizon.until, label: `${formatMonth(horizon.until)}: ${formatBytes(databaseBytes.value)}` };
  const sinceStartMs = (day: string): number => Date.parse(day) - Date.parse(horizon.from);
  return (due.length > 0 ? due : [end]).map(({ day, label }, i) => ({
    t: (horizon.months * sinceStartMs(day)) / sinceStartMs(horizon.until),
    letter: String.fromCodePoint(65 + i),
    label,
  }));
}

/** Database size through the horizon, with the alert threshold and the quota. */
export function monthsChart(plan: Plan): Chart {
  const { byMonth, horizon } = plan;
  const { sizing } = plannedSize(plan).order;
  const { quotaBytes } = sizing;
  const currentBytes = replacedQuotaBytes(plan);
  const curve = byMonth.map((point, at) => ({ ...point, at }));
  const axisWith = (ticks: number): object => ({
    values: [...byMonth.keys()].filter((at) => at % Math.ceil(horizon.months / ticks) === 0),
    labelExpr: `${JSON.stringify(byMonth.map(({ month }) => formatMonth(month)))}[datum.value]`,
  });
  return withMarks(dateMarks(plan), horizon.months, {
    title: 'Database size by month',
    caption: 'The shaded area is the range of the estimate. etcd rejects writes once the quota is full.',
    legend: [
      { label: 'database size', mark: 'line', colorName: 'accent' },
      { label: `alert at ${alertText(sizing)}`, mark: 'line', colorName: 'second', dash: ALERT_DASH },
      limitEntry(`${formatBytes(quotaBytes)} quota`),
      ...(currentBytes
        ? [
            {
              label: `current ${formatBytes(currentBytes)} quota`,
              mark: 'line',
              colorName: 'fail',
              dash: CURRENT_DASH,
            } as const,
          ]
        : []),
    ],
    description: `From ${formatBytes(byMonth[0]!.bytes)} to ${formatBytes(byMonth.at(-1)!.bytes)} in ${pluralize(horizon.months, 'month')}.`,
    height: 170,
    layers: (width) =>
      layers(curve, {
        quotaBytes,
        currentBytes,
        alerts: [alertThresholdBytes(sizing)],
        axis: axisWith(width === 'wide' ? 8 : 3),
      }),
    table: {
      columns: ['Month', 'Database size', 'Low estimate', 'High estimate'],
      rows: curve.map((point) => [formatMonth(point.month), ...sizeCells(point)]),
    },
  });
}

type Point = Readonly<Record<'at' | 'lowBytes' | 'bytes' | 'highBytes', number>>;

function sizeCells({ bytes, lowBytes, highBytes }: Point): string[] {
  return [bytes, lowBytes, highBytes].map(formatBytes);
}

interface LayerOptions {
  readonly quotaBytes: number;
  readonly currentBytes?: number | undefined;
  readonly alerts?: readonly number[];
  readonly points?: readonly { readonly at: number; readonly size: number }[];
  readonly axis: object;
}

function layers(
  curve: readonly Point[],
  { quotaBytes, currentBytes, alerts = [], points = [], axis }: LayerOptions,
): object[] {
  const maxX = curve.at(-1)!.at;
  const top = linearTop([quotaBytes, ...curve.map(({ bytes }) => bytes)].map((bytes) => bytes / GIB));
  const values = curve.map(({ at, lowBytes, bytes, highBytes }) => ({
    at,
    low: Math.min(top, lowBytes / GIB),
    size: bytes / GIB,
    high: Math.min(top, highBytes / GIB),
  }));
  const x = scaled('at', [0, maxX], { ...axis, labelFlush: true }, { nice: false });
  const y = (field: string): object => scaled(field, [0, top], { tickCount: 5, labelExpr: "datum.value + ' GiB'" });
  const rules = (sizes: readonly number[], style: object): object => {
    const lines = sizes.map((bytes) => ({ size: bytes / GIB }));
    return layer(lines, { type: 'rule', strokeWidth: 1.5, ...style }, { y: y('size') });
  };
  const [color, at] = [COLOR.accent, { x, y: y('size') }];
  return [
    layer(values, { type: 'area', color, fillOpacity: 0.18 }, { x, y: y('low'), y2: { field: 'high' } }),
    rules([quotaBytes], { color: COLOR.fail }),
    rules(currentBytes ? [currentBytes] : [], { color: COLOR.fail, strokeDash: CURRENT_DASH }),
    rules(alerts, { color: COLOR.second, strokeDash: ALERT_DASH }),
    layer(values, { type: 'line', color, strokeWidth: 2 }, at),
    layer(points, { type: 'point', shape: 'triangle-up', filled: true, size: 110, opacity: 1, color }, at),
  ];
}
