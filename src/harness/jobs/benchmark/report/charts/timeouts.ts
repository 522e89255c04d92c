import type { TriedTimeouts } from '../../../../results/documents.ts';
import { formatMs, pluralize } from '../../../../base/format/figures.ts';
import { LABEL, layer, linearTop, OVER_LIMIT_COLOR, overLimitLegend, scaled } from '../../../../report/charts/axes.ts';
import { type Chart, COLOR } from '../../../../report/charts/draw.ts';

/** The failover time of each election timeout, and whether it prevented the elections. `trials` are in order of their timeout. */
export function timeoutsChart(trials: readonly TriedTimeouts[], shortestHeldMs: number | undefined): Chart {
  const values = trials.map(({ electionMs, failoverMs, falseElections }) => ({
    timeoutS: electionMs / 1_000,
    failoverS: failoverMs / 1_000,
    late: falseElections > 0,
    label: electionMs === shortestHeldMs ? 'shortest that held' : pluralize(falseElections, 'election'),
  }));
  const seconds = (field: 'timeoutS' | 'failoverS'): object =>
    scaled(field, [0, linearTop(values.map((value) => 1.2 * value[field]))], {
      tickCount: 5,
      labelExpr: "datum.value + ' s'",
    });
  const position = { x: seconds('timeoutS'), y: seconds('failoverS') };
  return {
    title: 'Failover time by election timeout',
    caption:
      'A longer election timeout (horizontal) prevents unnecessary elections, but raises the median failover time (vertical).',
    legend: overLimitLegend(values, 'dot', ['no unnecessary elections', 'unnecessary elections']),
    description: values.map(({ timeoutS, label }) => `${timeoutS} s: ${label}.`).join(' '),
    height: 220,
    spec: () => ({
      layer: [
        layer(values, { type: 'line', color: COLOR.axis }, position),
        layer(
          values,
          { type: 'point', shape: 'triangle-up', filled: true, size: 90, opacity: 1 },
          { ...position, color: OVER_LIMIT_COLOR },
        ),
        layer(values, { ...LABEL, baseline: 'bottom', dy: -9 }, { ...position, text: { field: 'label' } }),
      ],
    }),
    points: () => values.map(({ timeoutS }) => ({ x: timeoutS })),
    table: {
      columns: ['Election timeout', 'Median failover time', 'Unnecessary elections'],
      rows: trials.map((trial) => [
        formatMs(trial.electionMs),
        formatMs(trial.failoverMs),
        String(trial.falseElections),
      ]),
    },
  };
}
