import { formatMs, formatSeconds } from '../../base/format/figures.ts';
import type { Probe } from '../../results/run/index.ts';
import { largest } from '../../base/stats/index.ts';
import { latencyLines, linesLegend, timeX } from './axes.ts';
import type { Chart } from './draw.ts';
import { groupSeconds, intervalValues, MAX_POINTS, midpointS, spanOf, withMarks } from './time.ts';

const LABEL = 'longest delay';

/** The control's longest delay in each of at most `count` intervals. */
export function longestDelays({ hostDelays }: Probe, count: number): Record<'t' | 'spanS' | 'ms', number>[] {
  return groupSeconds(hostDelays?.series ?? [], count, (t, spanS, group) => ({
    t,
    spanS,
    ms: largest(group.map(({ maxMs }) => maxMs)),
  }));
}

/** Draws the host's pauses against their limit, on the time axis of the fsync latency. */
export function hostPauseChart(probe: Probe, limitMs: number): Chart | undefined {
  const { series = [], hostDelays } = probe;
  if (hostDelays === undefined || Math.min(series.length, hostDelays.series.length) < 2) return undefined;
  const spanS = spanOf(series);
  const longestMs = hostDelays.longestPauseMs;
  return withMarks([], spanS, {
    timeline: probe,
    title: 'Host pauses over time',
    caption: `How late a thread without I/O woke up. The longest pause of the whole probe was ${formatMs(longestMs)}.`,
    legend: linesLegend([LABEL], limitMs),
    height: 140,
    layers: (width) => {
      const values = longestDelays(probe, MAX_POINTS[width]).map((point) => ({
        t: midpointS(point),
        series: LABEL,
        ms: point.ms,
      }));
      return latencyLines({ labels: [LABEL], values, x: timeX(spanS, width), budgetMs: limitMs });
    },
    ...intervalValues(
      (count) => longestDelays(probe, count),
      ['Longest delay'],
      ({ ms }) => [formatMs(ms)],
    ),
    description: `Host scheduling delay over ${formatSeconds(spanS)}; longest pause ${formatMs(longestMs)}.`,
  });
}
