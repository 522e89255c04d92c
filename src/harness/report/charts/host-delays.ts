import { formatMs, formatSeconds } from '../../base/format/figures.ts';
import type { Probe } from '../../results/run/index.ts';
import { largest } from '../../base/stats/index.ts';
import { latencyLines, linesLegend, timeX } from './axes.ts';
import type { Chart } from './draw.ts';
import { groupSeconds, intervalValues, MAX_POINTS, midpointS, spanOf, withMarks } from './time.ts';

const LABEL = 'longest delay';

/** Draws the control's longest delay in each second, on the time axis of the fsync latency. */
export function hostDelayChart(probe: Probe, limitMs?: number): Chart | undefined {
  const { series = [], hostDelays } = probe;
  if (hostDelays === undefined || Math.min(series.length, hostDelays.series.length) < 2) return undefined;
  const downsample = (count: number): Record<'t' | 'spanS' | 'ms', number>[] =>
    groupSeconds(hostDelays.series, count, (t, spanS, group) => ({
      t,
      spanS,
      ms: largest(group.map(({ maxMs }) => maxMs)),
    }));
  const spanS = spanOf(series);
  const longestMs = hostDelays.longestPauseMs;
  return withMarks([], spanS, {
    timeline: probe,
    title: limitMs === undefined ? 'Host scheduling delay over time' : 'Host pauses over time',
    caption: `How late a thread without I/O woke up. A peak that appears both here and in the fsync latency comes from the host, unless the disk’s flushes stop the host. The longest pause of the whole probe was ${formatMs(longestMs)}.`,
    legend: linesLegend([LABEL], limitMs),
    height: 140,
    layers: (width) => {
      const values = downsample(MAX_POINTS[width]).map((point) => ({
        t: midpointS(point),
        series: LABEL,
        ms: point.ms,
      }));
      return latencyLines({ labels: [LABEL], values, x: timeX(spanS, width), budgetMs: limitMs });
    },
    ...intervalValues(downsample, ['Longest delay'], ({ ms }) => [formatMs(ms)]),
    description: `Host scheduling delay over ${formatSeconds(spanS)}; longest pause ${formatMs(longestMs)}.`,
  });
}
