/** Plots each resource's use as a share of its limit, month by month. */
import type { Limit } from '../../results/plan-limits.ts';
import type { Plan } from '../../results/plan.ts';
import { formatCount, formatMonth } from '../../results/run/index.ts';
import { RESOURCE_NAMES } from '../../wording/plan-limits.ts';
import { horizontalLine, layer, limitEntry, linesLegend, scaled } from './axes.ts';
import { type Chart, COLOR, SERIES } from './draw.ts';
import { withMarks } from './time.ts';

const TOP_SHARE = 1.1;

export function monthAfter({ horizon }: Plan, months: number): string {
  const from = new Date(horizon.from);
  return formatMonth(new Date(Date.UTC(from.getUTCFullYear(), from.getUTCMonth() + months)).toISOString().slice(0, 10));
}

export function shareText(share: number | undefined): string {
  return share === undefined ? '–' : `${formatCount(Math.max(1, Math.round(100 * share)))}%`;
}

/** Returns undefined without growth. */
export function limitsChart(plan: Plan, limits: readonly Limit[]): Chart | undefined {
  const longest = Math.max(...limits.map(({ shareByMonth }) => shareByMonth.length - 1));
  if (longest < 1) return undefined;
  const span = Math.max(longest, plan.horizon.months);
  const months = Array.from({ length: span + 1 }, (_, month) => monthAfter(plan, month));
  const drawn = limits.filter(({ shareByMonth }) => shareByMonth.length > 0);
  const labels = drawn.map(({ resource }) => RESOURCE_NAMES[resource]);
  return withMarks([{ t: plan.horizon.months, letter: 'A', label: 'end of the plan' }], span, {
    title: 'Use as a share of each limit',
    caption: 'A dot marks the month in which a resource is over its limit.',
    legend: [...linesLegend(labels), limitEntry('limit')],
    description: drawn
      .map(({ shareByMonth }, i) => `${labels[i]} is at ${shareText(shareByMonth[0])} today.`)
      .join(' '),
    height: 200,
    points: () => months.map((_, x) => ({ x })),
    layers: (width) => {
      const values = [...months.keys()].filter((at) => at % Math.ceil(span / (width === 'wide' ? 5 : 2)) === 0);
      const labelExpr = `${JSON.stringify(months)}[datum.value]`;
      const x = scaled('month', [0, span], { values, labelExpr, labelFlush: true }, { nice: false });
      const y = scaled('share', [0, TOP_SHARE], { values: [0, 0.25, 0.5, 0.75, 1], format: '.0%' }, { nice: false });
      const lines = drawn.flatMap(({ shareByMonth }, i) => {
        const points = shareByMonth.map((share, month) => ({ month, share: Math.min(TOP_SHARE, share) }));
        const color = COLOR[SERIES[i]!.colorName];
        const over = points.filter(({ share }) => share > 1);
        return [
          layer(points, { type: 'line', color, strokeWidth: 2, strokeDash: SERIES[i]!.dash }, { x, y }),
          layer(over, { type: 'point', color, filled: true, size: 70, opacity: 1 }, { x, y }),
        ];
      });
      return [...horizontalLine(1, { color: COLOR.fail }), ...lines];
    },
    table: {
      columns: ['Month', ...labels],
      rows: months.map((month, i) => [month, ...drawn.map(({ shareByMonth }) => shareText(shareByMonth[i]))]),
    },
  });
}
