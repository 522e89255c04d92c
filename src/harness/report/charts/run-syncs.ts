/** Plots each member's WAL fsync p99, on the same time axis as the run's other charts. */
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import { formatMs, type Run } from '../../results/run/index.ts';
import { latencyLines, linesLegend, timeX } from './axes.ts';
import { type Chart, SERIES } from './draw.ts';
import { eventMarks, groupSeconds, MAX_POINTS, spanOf, TABLE_ROWS, timeText, withMarks } from './time.ts';

/** Returns undefined if the run has no member metrics. */
export function walFsyncChart(run: Run): Chart | undefined {
  const spanS = spanOf(run.series);
  // A sample's timestamp is the end of the interval that it covers.
  const samples = (run.samples ?? [])
    .flatMap(({ t, spanS: coveredS = 1, member, metrics }) => {
      const ms = metrics['walFsyncP99Ms'];
      return ms === undefined || t - coveredS >= spanS
        ? []
        : { t: Math.max(0, t - coveredS), spanS: coveredS, member, ms };
    })
    .sort((a, b) => a.t - b.t);
  const members = [...new Set(samples.map(({ member }) => member))].sort().slice(0, SERIES.length);
  if (members.length === 0) return undefined;
  const worstIn = (count: number): { t: number; byMember: (number | undefined)[] }[] =>
    groupSeconds(samples, count, (t, _, group) => ({
      t,
      byMember: members.map(
        (name) => Math.max(0, ...group.filter(({ member }) => member === name).map(({ ms }) => ms)) || undefined,
      ),
    }));
  const budgetMs = DEFAULT_THRESHOLDS.walFsyncHealthyP99.value;
  return withMarks(eventMarks(run), spanS, {
    title: 'WAL fsync p99 by member',
    caption:
      'The limit applies to the p99 of the whole run, so individual seconds may exceed it. Values are interpolated from etcd’s histogram buckets.',
    description: `The slowest member had a p99 of ${formatMs(run.server.walFsyncMs.p99 ?? 0)} over the whole run.`,
    legend: linesLegend(members, budgetMs),
    height: 150,
    layers: (width) => {
      const values = worstIn(MAX_POINTS[width]).flatMap(({ t, byMember }) =>
        byMember.flatMap((ms, i) => (ms === undefined ? [] : { t, series: members[i]!, ms })),
      );
      return latencyLines({ labels: members, values, x: timeX(spanS, width), budgetMs, reachesMs: 2 * budgetMs });
    },
    table: {
      columns: ['Time', ...members],
      rows: worstIn(TABLE_ROWS).map(({ t, byMember }) => [
        timeText(t),
        ...byMember.map((ms) => (ms === undefined ? '–' : formatMs(ms))),
      ]),
    },
  });
}
