/** The tables of gates, comparisons and histories. Where each row is another metric, a column has its unit. */
import { metricOf, type Unit } from '../rules/metrics.ts';
import { isFaultOrIncomparable } from '../rules/ranking.ts';
import type { ResultOf } from '../../../results/result.ts';
import { summaryWithDifferences } from './differences.ts';
import { absoluteThreshold, shownInterval, showsDifference } from './metric.ts';
import { formatLabels } from '../../../report/parts/common.ts';
import { shownMetric } from './shown-metric.ts';
import { metricColumnName } from './csv-metric-names.ts';
import { type CsvTable, tabulate, toPercent } from '../../../report/csv/table.ts';

const UNIT_NAMES: Readonly<Record<Unit, string>> = {
  ms: 'ms',
  us: 'us',
  bytes: 'bytes',
  perS: '1/s',
  share: 'fraction',
  count: 'count',
};

const unitName = (metric: string): string => UNIT_NAMES[shownMetric(metric).unit];
const changePercent = (ratio: number | undefined): number | undefined =>
  toPercent(ratio === undefined ? undefined : ratio - 1);

export function gatesTable(gates: readonly ResultOf<'gate'>[]): CsvTable {
  const rows = gates.flatMap((gate, i) =>
    // A ratio to the noise floor is not the change between the two values.
    gate.results.map((result) => ({
      ...result,
      gate,
      gateNumber: i + 1,
      relative: showsDifference(result) ? undefined : result,
    })),
  );
  const headlines = new Map(gates.map((gate) => [gate, summaryWithDifferences(gate).text]));
  return tabulate(rows, {
    Metric: ({ metric }) => shownMetric(metric).name,
    Key: ({ metric }) => metric,
    Verdict: ({ verdict }) => verdict,
    Unit: ({ metric, baseline, candidate }) => ((baseline ?? candidate) === undefined ? undefined : unitName(metric)),
    Baseline: ({ baseline }) => baseline,
    Candidate: ({ candidate }) => candidate,
    'Change (%)': ({ relative }) => changePercent(relative?.ratio),
    '95% CI low (%)': (result) => changePercent(shownInterval(result)?.[0]),
    '95% CI high (%)': (result) => changePercent(shownInterval(result)?.[1]),
    'Threshold (%)': ({ metric, smallestEffect }) =>
      smallestEffect && changePercent((1 + smallestEffect) ** (metricOf(metric).better === 'lower' ? 1 : -1)),
    'Absolute threshold': (result) => absoluteThreshold(result) || undefined,
    'Warn-only': ({ action }) => action === 'warn',
    Pairs: ({ pairs }) => pairs,
    Gate: ({ gateNumber }) => gateNumber,
    'Baseline target': ({ gate }) => gate.baseline.target,
    'Candidate target': ({ gate }) => gate.candidate.target,
    'Gate verdict': ({ gate }) => gate.verdict,
    'Gate reason': ({ gate }) => headlines.get(gate),
    Reason: (result) => (isFaultOrIncomparable(result) ? result.text : undefined),
  });
}

export function comparisonTable({ figures, verdict, reasons }: ResultOf<'comparison'>): CsvTable {
  const blocking = reasons.filter((reason) => reason.verdict === verdict && verdict !== 'pass');
  return tabulate(figures, {
    Metric: ({ path }) => shownMetric(path).name,
    Unit: ({ path }) => unitName(path),
    Baseline: ({ baseline }) => baseline,
    Candidate: ({ candidate }) => candidate,
    'Change (%)': ({ ratio }) => changePercent(ratio),
    Limit: ({ limit }) => limit,
    'Overall verdict': () => verdict,
    'Overall reason': () => blocking.map(({ text }) => text).join(' '),
  });
}

export function historyTable({ series }: ResultOf<'history'>): CsvTable {
  const rows = series.flatMap(({ name, entries, trends }) =>
    entries.map((entry, index) => ({ name, entry, trends, index })),
  );
  const metrics = new Set(series.flatMap(({ trends }) => trends.map(({ metric }) => metric)));
  const metricColumns = [...metrics].map((key) => {
    const read = ({ trends, index }: (typeof rows)[number]): number | null | undefined =>
      trends.find(({ metric }) => metric === key)?.values[index];
    return [`${metricColumnName(key)} (${unitName(key)})`, read] as const;
  });
  return tabulate(rows, {
    Series: ({ name }) => name,
    'Started (UTC)': ({ entry }) => entry.startedAt,
    Verdict: ({ entry }) => entry.verdict,
    Version: ({ entry }) => entry.version,
    Labels: ({ entry }) => formatLabels(entry.environment).join(', '),
    ...Object.fromEntries(metricColumns),
  });
}
