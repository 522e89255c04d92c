import { capitalize } from '../../../../base/format/figures.ts';
import { largest } from '../../../../base/stats/index.ts';
import { type GateDocument, SIDES } from '../../../../results/gate.ts';
import { layer, linearY, linesLegend, scaled } from '../../../../report/charts/axes.ts';
import { type Chart, COLOR, SERIES } from '../../../../report/charts/draw.ts';
import { isClusterMetric, metricOf } from '../../rules/metrics.ts';
import { shownMetric } from '../shown-metric.ts';

/** Charts both sides' values of one metric, in the order in which they were measured. */
export function pairsChart({ pairs, rounds = [] }: GateDocument, metric: string): Chart | undefined {
  const { name, unit, format } = shownMetric(metric);
  const [noun, all] = isClusterMetric(metric) ? ['round', rounds] : ['pair', pairs];
  const values = all
    .flatMap(({ baseline: { [metric]: baseline }, candidate: { [metric]: candidate } }) =>
      baseline === undefined || candidate === undefined ? [] : { baseline, candidate },
    )
    .map((pair, i) => ({ ...pair, at: i + 1 }));
  if (values.length === 0) return undefined;
  const rows = values.map((pair) => [`#${pair.at}`, ...SIDES.map((side) => format(pair[side]))]);
  return {
    title: `${name}, by ${noun}`,
    caption: `Each ${noun} measures both sides. A gap that persists is a change, and lines that cross are noise. ${capitalize(metricOf(metric).better)} is better.`,
    legend: linesLegend(SIDES),
    description: `Baseline and candidate: ${rows.map(([, ...sides]) => sides.join(' and ')).join('; ')}.`,
    height: 170,
    isFullWidth: true,
    points: () => values.map(({ at }) => ({ x: at })),
    table: { columns: [capitalize(noun), 'Baseline', 'Candidate'], rows },
    spec: (width) => {
      const step = Math.ceil(values.length / (width === 'wide' ? 20 : 6));
      const axis = {
        values: values.flatMap(({ at }, i) => (i % step === 0 ? at : [])),
        labelExpr: "'#' + datum.value",
      };
      const x = scaled('at', [0.5, values.length + 0.5], axis, { nice: false });
      const y = linearY(
        'value',
        largest(values.flatMap((pair) => SIDES.map((side) => pair[side]))),
        format,
        unit === 'bytes',
      );
      return {
        layer: SIDES.map((side, i) => {
          const color = COLOR[SERIES[i]!.colorName];
          const points = values.map((pair) => ({ at: pair.at, value: pair[side] }));
          return layer(
            points,
            { type: 'line', color, strokeDash: SERIES[i]!.dash, point: { color, size: 50 } },
            { x, y },
          );
        }),
      };
    },
  };
}
