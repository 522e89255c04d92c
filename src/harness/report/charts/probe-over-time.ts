import { judgedLatency } from '../../judge/disk/stored.ts';
import { mergeFsyncStats } from '../../results/merged-series.ts';
import { checksOf, formatCount, formatMs, formatRate, formatSeconds, type Probe } from '../../results/run/index.ts';
import { largest } from '../../results/stats/index.ts';
import { latencyLines, linesLegend, rateArea, timeX } from './axes.ts';
import type { Chart } from './draw.ts';
import {
  groupSeconds,
  LATENCY_LINES,
  MAX_POINTS,
  spanOf,
  TABLE_ROWS,
  type TimeMark,
  withMarks,
  timeText,
} from './time.ts';

type Second = NonNullable<Probe['series']>[number];

/** Several seconds of a probe, merged into one point. */
type TimeBucket = Second & { readonly spanS: number; readonly countPerS: number };

export function downsampleSeconds(seconds: readonly Second[], maxPoints: number): TimeBucket[] {
  return groupSeconds(seconds, maxPoints, (t, spanS, group) => {
    const syncs = mergeFsyncStats(group);
    return { ...syncs, t, spanS, countPerS: syncs.count / spanS };
  });
}

/** Draws per-second latency with the limit, WAL segment switches and sustained changes. */
export function probeLatencyChart(probe: Probe, budgetMs: number): Chart | undefined {
  const seconds = probe.series ?? [];
  if (seconds.length < 2) return undefined;
  const spanS = spanOf(seconds);
  const isCrossed = seconds.some(({ max }) => max >= budgetMs);
  const isPassed = checksOf(probe).some(({ id, verdict }) => id === 'wal-fsync' && verdict === 'pass');
  const allowed =
    isCrossed && isPassed
      ? ` Individual seconds may exceed it, because it applies to the overall p99 (${formatMs(judgedLatency(probe).p99!)}).`
      : '';
  return withMarks(listTimeMarks(probe), spanS, {
    title: `${probe.recipe === 'backend' ? 'Backend commit' : probe.ladder ? 'Write' : 'WAL fsync'} latency over time`,
    caption: `The red line is the ${formatMs(budgetMs)} limit.${allowed} The latency axis is logarithmic.`,
    legend: linesLegend(LATENCY_LINES, budgetMs),
    height: 210,
    layers: (width) => {
      const stretches = downsampleSeconds(seconds, MAX_POINTS[width]);
      const values = stretches.flatMap((one) => LATENCY_LINES.map((series) => ({ t: one.t, series, ms: one[series] })));
      return latencyLines({ labels: LATENCY_LINES, values, x: timeX(spanS, width), budgetMs });
    },
    table: timeBucketTable(seconds, ['Samples', 'p50', 'p99', 'Max', 'Segment switches'], (one) => [
      formatCount(one.count),
      ...LATENCY_LINES.map((line) => formatMs(one[line])),
      one.switches === undefined ? '–' : formatCount(one.switches),
    ]),
    description: `Latency over ${formatSeconds(spanS)} against a limit of ${formatMs(budgetMs)}; max ${formatMs(largest(seconds.map(({ max }) => max)))}.`,
  });
}

/** Draws the fsync rate of a sustained probe, with the baseline rate after burst credits ran out. */
export function probeRateChart(probe: Probe): Chart | undefined {
  const seconds = probe.series ?? [];
  const { sustained } = probe;
  if (sustained === undefined || seconds.length < 2) return undefined;
  const spanS = spanOf(seconds);
  const marks = listTimeMarks(probe).filter(({ letter }) => letter !== SEGMENT.letter);
  const baseline = sustained.burst?.baselineRatePerS;
  const left =
    baseline === undefined
      ? ''
      : ` The dashed line is the baseline rate without burst credits (${formatRate(baseline)}).`;
  return withMarks(marks, spanS, {
    title: 'WAL fsync rate over time',
    caption: `Completed fsyncs per second.${left}`,
    legend: [{ label: 'fsyncs/s', mark: 'area', colorName: 'accent' }],
    height: 150,
    layers: (width) => {
      const values = downsampleSeconds(seconds, MAX_POINTS[width]).map(({ t, countPerS }) => ({ t, perS: countPerS }));
      return rateArea(
        values,
        timeX(spanS, width),
        baseline === undefined ? [] : [0, spanS].map((t) => ({ t, perS: baseline })),
      );
    },
    table: timeBucketTable(seconds, ['fsyncs/s'], ({ countPerS }) => [formatCount(countPerS)]),
    description: `WAL fsyncs per second over ${formatSeconds(spanS)}.${left}`,
  });
}

const SEGMENT = { letter: 'W', label: 'WAL segment switch' };
const LEVEL = { letter: 'M', label: 'sustained change' };
const BURST = { letter: 'B', label: 'burst credits ran out' };

/** More marks than these would hide the curve. The table has all segment switches. */
const MAX_SWITCH_MARKS = 12;

function listTimeMarks({ series = [], sustained }: Probe): TimeMark[] {
  const burstAtS = sustained?.burst?.endedAtS;
  const moves = (sustained?.changes ?? []).filter(({ atS }) => atS !== burstAtS);
  const switches = series.filter((second) => second.switches !== undefined);
  return [
    ...(switches.length > MAX_SWITCH_MARKS ? [] : switches.map(({ t }) => ({ t: t + 0.5, ...SEGMENT }))),
    ...moves.map(({ atS }) => ({ t: atS, ...LEVEL })),
    ...(burstAtS === undefined ? [] : [{ t: burstAtS, ...BURST }]),
  ];
}

function timeBucketTable(
  seconds: readonly Second[],
  columns: string[],
  row: (one: TimeBucket) => string[],
): Chart['table'] {
  const rows = downsampleSeconds(seconds, TABLE_ROWS);
  const span = rows[0]?.spanS ?? 1;
  const note = `Each row covers ${formatSeconds(span)} and shows the p99 of its worst second. The JSON result has a higher resolution.`;
  return {
    columns: ['Time', ...columns],
    rows: rows.map((one) => [timeText(one.t), ...row(one)]),
    ...(span > 1 && { note }),
  };
}
