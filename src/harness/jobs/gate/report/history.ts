/** Describes a history of runs or gates. */
import type { History, HistoryEntry, Series } from '../../../results/gate.ts';
import { MIN_RESULTS_FOR_CHANGE } from '../rules/prediction-interval.ts';
import { pluralize } from '../../../base/format/figures.ts';
import { median } from '../../../base/stats/index.ts';
import {
  answer,
  type Blocks,
  chart,
  type DataTable,
  reportOnly,
  terminalOnly,
  list,
  section,
  table,
} from '../../../report/blocks.ts';
import { dateText, trendChart } from './charts/trend.ts';
import { changeText } from '../rules/decide.messages.ts';
import { shownMetric } from './shown-metric.ts';
import { formatLabels } from '../../../report/parts/common.ts';
import { ifKnown, joined } from '../../../report/parts/phrases.ts';

const ROWS_ON_TERMINAL = 10;

export function describeHistory({ series, warnings }: History): Blocks {
  const dates = series.flatMap(({ entries }) => entries.map(({ startedAt }) => dateText(startedAt))).sort();
  const [largest, ...others] = series
    .flatMap((one) => describeChanges(one).map((change) => ({ ...change, name: one.name })))
    .sort((a, b) => b.size - a.size);
  const isShort = series.every(({ entries }) => entries.length < MIN_RESULTS_FOR_CHANGE);
  const nothing = isShort
    ? `Too few results to detect changes: at least ${MIN_RESULTS_FOR_CHANGE} are needed.`
    : 'No sustained changes found.';
  const more = others.length === 0 ? '' : ` (${pluralize(others.length, 'more change')} below)`;
  // Failed requests, stalls and elections do not show up in any trend.
  const failed = series.filter(({ entries }) => entries.at(-1)!.verdict === 'fail').map(({ name }) => name);
  const trend =
    largest === undefined ? nothing : joined([series.length > 1 && largest.name, `${largest.short}${more}.`], ': ');
  return [
    answer({
      subject: 'History',
      ...(failed.length === 0
        ? { text: trend }
        : { text: `The latest result failed (${failed.join(', ')}).`, detail: trend }),
      about: `${pluralize(dates.length, 'result')} from ${dates[0]} to ${dates.at(-1)} UTC. A change is reported once it has persisted for three to five results.`,
    }),
    list(warnings.map((text) => ({ mark: 'warning', text }))),
    series.map(describeSeries),
  ];
}

function describeSeries(series: Series, number: number): Blocks {
  const { entries, trends } = series;
  const rows = trends.map(({ metric, values, limit }) => {
    const { name, format } = shownMetric(metric);
    const known = values.filter((value) => value !== null);
    const figures = [Math.min(...known), median(known), Math.max(...known), values.at(-1), limit];
    return [name, ...figures.map((value) => ifKnown(value, format) ?? '–')];
  });
  const charts = trends.map((trend, i) => chart(`trend-${number}-${i}`, () => trendChart(entries, trend)));
  return section(
    series.name,
    list(describeChanges(series).map(({ text }) => text)),
    table({ columns: ['Metric', 'Min', 'Median', 'Max', 'Latest', 'Limit'], rows }),
    charts,
    terminalOnly(table(entryTable(entries.slice(-ROWS_ON_TERMINAL)))),
    reportOnly(table(entryTable(entries))),
  );
}

function describeChanges({ entries, trends }: Series): { size: number; short: string; text: string }[] {
  return trends.flatMap(({ metric, changes }) =>
    changes.map(({ index, before, after }) => {
      const { name, format } = shownMetric(metric);
      const entry = entries[index]!;
      const old = listEnvironmentFacts(entries[index - 1]!);
      const changedFacts = listEnvironmentFacts(entry)
        .filter((fact) => !old.includes(fact))
        .join('; ');
      const short = `${name} changed by ${changeText(after / before)} on ${dateText(entry.startedAt)}`;
      const text = joined(
        [
          `${short}, from ${format(before)} to ${format(after)}.`,
          changedFacts && `Changed at the same time: ${changedFacts}.`,
        ],
        ' ',
      );
      return { size: Math.abs(Math.log(after / before)), short, text };
    }),
  );
}

function listEnvironmentFacts(entry: HistoryEntry): string[] {
  const { version, environment } = entry;
  const system = [describeHost(entry), environment.kernel, `Node.js ${environment.node}`];
  return [`version ${version}`, ...system, ...formatLabels(environment)];
}

function describeHost({ environment: { instanceType, cpu, cpuCount } }: HistoryEntry): string {
  return joined([instanceType ?? cpu, ifKnown(cpuCount, (count) => pluralize(count, 'CPU'))], ', ');
}

function entryTable(entries: readonly HistoryEntry[]): DataTable {
  const rows = entries
    .toReversed()
    .map((entry) => [
      dateText(entry.startedAt),
      entry.partial ? 'interrupted' : { verdict: entry.verdict },
      entry.version,
      describeHost(entry),
      formatLabels(entry.environment).join(', '),
    ]);
  return {
    title: 'Results, latest first',
    columns: ['Date', 'Verdict', 'Version', 'Host', 'Labels'],
    rows,
    words: true,
  };
}
