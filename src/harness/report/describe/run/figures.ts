/** What a run measured: throughput, latency, errors, watch latency and the duration of its actions. */
import { ACTION_LABELS, actionDurations } from '../../../results/run/actions.ts';
import {
  formatCount,
  formatMs,
  formatPercent,
  formatRate,
  isMeasured,
  type Knee,
  metricAt,
  pluralize,
  RESPONSE_METRIC,
  type Run,
} from '../../../results/run/index.ts';
import type { Figure } from '../../blocks.ts';
import { ifKnown, joined } from '../parts.ts';
import { budgetOf } from '../disk/probe-answer.ts';

export const PERCENTILES = ['p50', 'p95', 'p99', 'max'];

/** The metrics whose values the figures show. */
export const FIGURE_METRICS = [
  'total.ratePerS',
  'total.errors',
  'total.errorShare',
  ...PERCENTILES.map((name) => RESPONSE_METRIC + name),
];

export function runFigures(run: Run): Figure[] {
  const {
    total,
    watch: { deliveryMs },
    knee,
    disk,
  } = run;
  const figures: (Figure | false | undefined)[] = [
    ...(total.scheduled > 0 ? requestFigures(run) : []),
    isMeasured(deliveryMs) && {
      label: 'Watch latency p50',
      value: formatMs(deliveryMs.p50),
      note: `p99 ${formatMs(deliveryMs.p99)}, max ${formatMs(deliveryMs.max)}`,
    },
    ...actionDurations(run).map(({ action, count, longestMs }) => ({
      label: ACTION_LABELS[action],
      value: formatMs(longestMs),
      note: count > 1 ? `longest of ${count}` : '',
    })),
    knee && kneeFigure(knee),
    disk &&
      isMeasured(disk.walFsyncMs) && {
        label: 'Probe fsync p99',
        value: formatMs(disk.walFsyncMs.p99),
        note: `limit ${formatMs(budgetOf(disk))}`,
        verdict: disk.verdict,
      },
  ];
  return figures.filter((figure) => typeof figure === 'object');
}

function requestFigures(run: Run): Figure[] {
  const { scheduled, errors, skipped, ratePerS } = run.total;
  const [p50, p95, p99, max] = latencyCells(run);
  const plannedPerS = run.schedule?.plannedPerS ?? run.profile.ratePerS;
  const errorShare = errors > 0 && formatMetric(run, 'total.errorShare', formatPercent);
  return [
    {
      label: 'Throughput',
      value: formatRate(ratePerS),
      note: ifKnown(plannedPerS, (perS) => `${formatRate(perS)} planned`) ?? '',
    },
    { label: 'Latency p50', value: p50!, note: `p95 ${p95}, p99 ${p99}, max ${max}` },
    {
      label: 'Errors',
      value: formatCount(errors),
      note: joined(
        [errorShare, `of ${pluralize(scheduled, 'request')}`, skipped > 0 && `(${formatCount(skipped)} not sent)`],
        ' ',
      ),
    },
  ];
}

/** The p50, p95, p99 and maximum of all requests. */
export function latencyCells(run: Run): string[] {
  return PERCENTILES.map((name) => formatMetric(run, RESPONSE_METRIC + name, formatMs));
}

/** A value that was checked keeps the digits of its check, which has more of them near the limit. */
function formatMetric(run: Run, path: string, format: (value: number) => string): string {
  const checked = run.reasons?.find(({ metric }) => metric === path)?.row?.value;
  return ifKnown(metricAt(run, path), (value) => checked ?? format(value)) ?? '–';
}

/** Shows the highest rate that met the SLO, and the lowest that did not. */
function kneeFigure({ slo, maxRatePerS, intervalPerS, headroom }: Knee): Figure {
  const value = maxRatePerS === null ? 'not found' : formatRate(maxRatePerS);
  const beyond =
    intervalPerS === null || headroom?.isLowerBound ? '' : `; ${formatRate(intervalPerS[1])} does not pass`;
  return {
    label: 'Max throughput',
    value: maxRatePerS !== null && headroom?.isLowerBound ? `≥ ${value}` : value,
    note: `${maxRatePerS === null ? `SLO: ${slo}` : `meets ${slo}`}${beyond}`,
  };
}
