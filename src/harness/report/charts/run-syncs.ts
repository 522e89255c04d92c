/** Plots each member's WAL fsync p99, on the same time axis as the run's other charts. */
import { DEFAULT_THRESHOLDS } from '../../rules/thresholds.ts';
import { formatMs } from '../../base/format/figures.ts';
import type { Run } from '../../results/run/index.ts';
import { latencyLines, linesLegend, timeX } from './axes.ts';
import { type Chart, SERIES } from './draw.ts';
import { groupSeconds, intervalValues, MAX_POINTS, midpointS, runMarks, spanOf, withMarks } from './time.ts';

/** Returns undefined if the run has no member metrics. */
export function walFsyncChart(run: Run): Chart | undefined {
  const spanS = spanOf(run.series);
  // A sample's timestamp is the end of the interval that it covers.
  const samples = (run.samples ?? [])
    .flatMap(({ t, spanS: coveredS = 1, member, metrics }) => {
      const ms = metrics['walFsyncP99Ms'];
      const fromS = Math.max(0, Math.round(t - coveredS));
      return ms === undefined || fromS >= spanS
        ? []
        : { t: fromS, spanS: Math.min(coveredS, spanS - fromS), member, ms };
    })
    .sort((a, b) => a.t - b.t);
  const members = [...new Set(samples.map(({ member }) => member))].sort().slice(0, SERIES.length);
  if (members.length === 0) return undefined;
  const worstIn = (count: number): { t: number; spanS: number; byMember: (number | undefined)[] }[] =>
    groupSeconds(samples, count, (t, groupS, group) => ({
      t,
      spanS: groupS,
      byMember: members.map(
        (name) => Math.max(0, ...group.filter(({ member }) => member === name).map(({ ms }) => ms)) || undefined,
      ),
    }));
  const budgetMs = DEFAULT_THRESHOLDS.walFsyncHealthyP99.value;
  return withMarks(runMarks(run), spanS, {
    timeline: run,
    title: 'WAL fsync p99 by member',
    caption:
      'The limit applies to the p99 of the whole run, so individual seconds may exceed it. Values are interpolated from etcd’s histogram buckets.',
    description: `The slowest member had a p99 of ${formatMs(run.server.walFsyncMs.p99 ?? 0)} over the whole run.`,
    legend: linesLegend(members, budgetMs),
    height: 180,
    layers: (width) => {
      const values = worstIn(MAX_POINTS[width]).flatMap(({ byMember, ...span }) =>
        byMember.flatMap((ms, i) => (ms === undefined ? [] : { t: midpointS(span), series: members[i]!, ms })),
      );
      return latencyLines({ labels: members, values, x: timeX(spanS, width), budgetMs, reachesMs: [2 * budgetMs] });
    },
    ...intervalValues(
      worstIn,
      members,
      ({ byMember }) => byMember.map((ms) => (ms === undefined ? '–' : formatMs(ms))),
      'Each row shows the p99 of its worst second.',
    ),
  });
}
