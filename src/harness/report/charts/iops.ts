import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import type { Plan } from '../../results/plan.ts';
import { formatCount, formatMs } from '../../format/figures.ts';
import { DOTTED, horizontalLine, latencyLines, layer, limitEntry, linesLegend, logX } from './axes.ts';
import { type Chart, COLOR } from './draw.ts';

const { walFsyncHealthyP99, slowApply } = DEFAULT_THRESHOLDS;
const LABELS = ['WAL fsync p99 (burst)', 'Max commit (compaction)'] as const;
const COMMIT_DASH = [7, 4];

/** Modeled etcd latency by volume IOPS. `marks` labels selected IOPS values. */
export function iopsChart(
  points: NonNullable<Plan['order']['byIops']>,
  marks: readonly { readonly name: string; readonly iops: number }[],
): Chart {
  const values = points.flatMap(({ iops, burstSyncMs, compactionCommitMs }) =>
    [burstSyncMs, compactionCommitMs].map((ms, i) => ({ iops, series: LABELS[i]!, ms })),
  );
  const budgetMs = walFsyncHealthyP99.value;
  const commitMs = slowApply.value;
  return {
    title: 'WAL fsync and backend commit latency by IOPS',
    caption:
      'Modeled latency by provisioned IOPS. The commit limit applies to the p99 over five minutes, so a few slower commits are acceptable.',
    legend: [
      ...linesLegend(LABELS),
      limitEntry(`WAL fsync limit (${formatMs(budgetMs)})`),
      { ...limitEntry(`commit limit (${formatMs(commitMs)})`), dash: COMMIT_DASH },
    ],
    description: `Marked: ${marks.map(({ name, iops }) => `${name} at ${formatCount(iops)} IOPS`).join(', ')}.`,
    height: 220,
    top: 18,
    spec: (width) => {
      const domain = [points[0]!.iops, points.at(-1)!.iops] as const;
      const x = logX('iops', domain, width === 'wide' ? 9 : 4, "format(datum.value, ',')");
      const text = { type: 'text', color: COLOR.text, fontWeight: 'bold', baseline: 'bottom', dy: -3 };
      return {
        layer: [
          ...horizontalLine(commitMs, { color: COLOR.fail, strokeDash: COMMIT_DASH }),
          ...latencyLines({ labels: LABELS, values, x, budgetMs, reachesMs: commitMs }),
          layer(marks, DOTTED, { x }),
          layer(marks, text, { x, y: { value: 0 }, text: { field: 'name' } }),
        ],
      };
    },
    points: () => points.map(({ iops }) => ({ x: iops })),
    table: {
      columns: ['IOPS', ...LABELS],
      rows: points.map((point) => [
        formatCount(point.iops),
        formatMs(point.burstSyncMs),
        formatMs(point.compactionCommitMs),
      ]),
    },
  };
}
