/** Compares the latency histograms in etcd's metrics. Only their bucket bounds are exact, so the chart has a point at each bound. */
import { formatMs, formatPercent } from '../../../../base/format/figures.ts';
import type { Latency } from '../../../../results/run/index.ts';
import { layer, linesLegend, logX, scaled, verticalLines } from '../../../../report/charts/axes.ts';
import { type Chart, COLOR, SERIES } from '../../../../report/charts/draw.ts';

export function slowSharesChart(
  title: string,
  given: readonly { readonly label: string; readonly latency: Latency }[],
  limitMs: number,
): Chart | undefined {
  const lines = given.filter(({ latency }) => latency.count > 0 && latency.buckets?.length).slice(0, SERIES.length);
  if (lines.length === 0) return undefined;
  const topMs = 2 * Math.max(limitMs, ...lines.map(({ latency }) => latency.p99 ?? 0));
  const boundsMs = lines[0]!.latency.buckets!.flatMap(({ leMs }) => leMs ?? []).filter((ms) => ms <= topMs);
  const shareOver = ({ buckets, count }: Latency, ms: number): number =>
    1 - (buckets!.findLast(({ leMs }) => (leMs ?? Infinity) <= ms)?.count ?? 0) / count;
  const labels = lines.map(({ label }) => label);
  return {
    title,
    caption: 'The share of fsyncs that took longer than each time. A disk passes if under 1% reach the limit.',
    legend: linesLegend(labels, limitMs),
    description: lines.map(({ label, latency }) => `${label}: p99 ${formatMs(latency.p99 ?? 0)}.`).join(' '),
    height: 160,
    points: () => boundsMs.map((x) => ({ x })),
    spec: (width) => {
      const x = logX('ms', [boundsMs[0]!, topMs], width === 'wide' ? 9 : 5);
      const y = scaled('share', [0, 1], { values: [0, 0.01, 0.1, 0.5, 1], format: '.0%' }, { type: 'sqrt' });
      const curves = lines.map(({ latency }, i) => {
        const style = { type: 'line', color: COLOR[SERIES[i]!.colorName], strokeDash: SERIES[i]!.dash };
        return layer(
          boundsMs.map((ms) => ({ ms, share: shareOver(latency, ms) })),
          style,
          { x, y },
        );
      });
      return {
        layer: [...curves, verticalLines('ms', [limitMs], { color: COLOR.fail, strokeDash: [], strokeWidth: 1.5 })],
      };
    },
    table: {
      columns: ['Slower than', ...labels],
      rows: boundsMs.map((ms) => [formatMs(ms), ...lines.map(({ latency }) => formatPercent(shareOver(latency, ms)))]),
    },
  };
}
