/** Charts the baseline and the candidate during the cluster stage. The rounds are laid end to end on one time axis. */
import { MIB } from '../../../../../common/base/byte-units.ts';
import { SIDES, type Round, type Side } from '../../../../results/gate.ts';
import type { Span } from '../../../../results/merged-series.ts';
import { formatBytes, formatMs } from '../../../../base/format/figures.ts';
import { largest, sum } from '../../../../base/stats/index.ts';
import { byValue, latencyLines, layer, linearTop, linesLegend, scaled, timeX } from '../../../../report/charts/axes.ts';
import { type Chart, COLOR, SERIES } from '../../../../report/charts/draw.ts';
import {
  groupSeconds,
  intervalValues,
  MAX_POINTS,
  midpointS,
  withMarks,
  type TimeMark,
} from '../../../../report/charts/time.ts';

type Figure = 'longestMs' | 'rssBytes';

export function maxLatencyChart(rounds: readonly Round[]): Chart | undefined {
  const spanS = roundStartS(rounds, rounds.length);
  if (spanS < 2) return undefined;
  const expiries = rounds.flatMap(({ series }, i) =>
    series.baseline.expiries.map((t) => ({ t: roundStartS(rounds, i) + t, letter: 'E', label: 'lease expiry' })),
  );
  const longest = (side: Side): string => formatMs(maxPerInterval(rounds, 'longestMs', side, 1)[0]?.value ?? 0);
  return withMarks([...roundMarks(rounds), ...(spanS <= MAX_POINTS.wide ? expiries : [])], spanS, {
    timeline: rounds,
    title: 'Max request latency over time',
    caption:
      'A spike on only one side points to that etcd. A spike on both sides is probably caused by the host. Log scale.',
    description: `Max latency was ${longest('baseline')} for the baseline and ${longest('candidate')} for the candidate.`,
    legend: linesLegend(SIDES),
    height: 170,
    layers: (width) => {
      const values = SIDES.flatMap((series) =>
        maxPerInterval(rounds, 'longestMs', series, MAX_POINTS[width]).map(({ value: ms, ...span }) => ({
          t: midpointS(span),
          series,
          ms,
        })),
      );
      return latencyLines({ labels: SIDES, values, x: timeX(spanS, width) });
    },
    ...bothSides(rounds, 'longestMs', formatMs),
  });
}

export function memoryChart(rounds: readonly Round[]): Chart | undefined {
  const spanS = roundStartS(rounds, rounds.length);
  const [baseline, candidate] = SIDES.map((side) => maxPerInterval(rounds, 'rssBytes', side, 1)[0]?.value);
  if (baseline === undefined || candidate === undefined) return undefined;
  const y = scaled('mib', [0, linearTop([baseline / MIB, candidate / MIB])], { tickCount: 4 });
  const styles = SERIES.slice(0, SIDES.length);
  const bySide = (range: readonly unknown[]): object => byValue('side', SIDES, range);
  const color = bySide(styles.map(({ colorName }) => COLOR[colorName]));
  const strokeDash = bySide(styles.map(({ dash }) => (dash.length === 0 ? [1, 0] : dash)));
  return withMarks(roundMarks(rounds), spanS, {
    timeline: rounds,
    title: 'Resident memory over time (MiB)',
    caption:
      'RSS of the largest member, including uncollected garbage. The verdict uses the heap retained after garbage collection.',
    description: `Peak memory was ${formatBytes(baseline)} for the baseline and ${formatBytes(candidate)} for the candidate.`,
    legend: linesLegend(SIDES),
    height: 170,
    layers: (width) => {
      const values = SIDES.flatMap((side) =>
        maxPerInterval(rounds, 'rssBytes', side, MAX_POINTS[width]).map(({ value, ...span }) => ({
          t: midpointS(span),
          side,
          mib: value / MIB,
        })),
      );
      return [layer(values, { type: 'line' }, { x: timeX(spanS, width), y, color, strokeDash })];
    },
    ...bothSides(rounds, 'rssBytes', formatBytes),
  });
}

function roundStartS(rounds: readonly Round[], index: number): number {
  return sum(rounds.slice(0, index), ({ series }) => series.baseline.longestMs.length);
}

function roundMarks(rounds: readonly Round[]): TimeMark[] {
  return rounds
    .slice(1)
    .map((_, i) => ({ t: roundStartS(rounds, i + 1), letter: 'R', label: 'restart for the next round' }));
}

/** Splits the time into at most `maxPoints` intervals, and returns the maximum of each. */
function maxPerInterval(
  rounds: readonly Round[],
  figure: Figure,
  side: Side,
  maxPoints: number,
): { t: number; spanS: number; value: number }[] {
  const seconds = rounds.flatMap(({ series }) => series[side][figure]).map((value, t) => ({ t, value }));
  const intervals = groupSeconds(seconds, maxPoints, (t, spanS, group) => ({
    t,
    spanS,
    value: largest(group.flatMap(({ value }) => value ?? [])),
  }));
  return intervals.filter(({ value }) => value > 0);
}

function bothSides(
  rounds: readonly Round[],
  figure: Figure,
  format: (value: number) => string,
): Pick<Chart, 'table' | 'points'> {
  const divide = (count: number): (Span & { values: (number | undefined)[] })[] => {
    const sides = SIDES.map((side) => maxPerInterval(rounds, figure, side, count));
    const spans = [...new Map(sides.flat().map(({ t, spanS }) => [t, spanS]))].sort(([a], [b]) => a - b);
    return spans.map(([t, spanS]) => ({
      t,
      spanS,
      values: sides.map((side) => side.find((interval) => interval.t === t)?.value),
    }));
  };
  return intervalValues(
    divide,
    ['Baseline', 'Candidate'],
    ({ values }) => values.map((value) => (value === undefined ? '–' : format(value))),
    'Each row shows the maximum in its interval.',
  );
}
