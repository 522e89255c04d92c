/** Describes several candidates that were gated against one baseline: one column for each, and their trade-offs. */
import { compareWithBaseline } from '../rules/best.ts';
import { isHeadlineMetric, metricOf, type MetricName } from '../rules/metrics.ts';
import { nextSteps } from '../rules/next-step.ts';
import { failedMetrics } from '../rules/ranking.ts';
import type { GateDocument, MetricResult } from '../../../results/gate.ts';
import type { ResultOf } from '../../../results/result.ts';
import { formatSeconds, pluralize } from '../../../base/format/figures.ts';
import type { Verdict } from '../../../results/run/index.ts';
import { median, sum } from '../../../base/stats/index.ts';
import { changeText, nextStepText } from '../rules/decide.messages.ts';
import {
  answer,
  type Blocks,
  type Cell,
  chart,
  collapsed,
  type DataTable,
  type Item,
  section,
  table,
  terminalOnly,
} from '../../../report/blocks.ts';
import { changesChart } from './charts/changes.ts';
import { shownMetric } from './shown-metric.ts';
import type { ReportOptions } from '../../../report/options.ts';
import { acceptSection, profileDiffSection } from './cause.ts';
import { hasValues, metricChangeText, metricMark } from './metric.ts';
import { gateSummary, missingEvidenceTexts, warningText } from './summary.ts';
import { sideText, toChartChange } from './report.ts';
import { reproduceSection } from '../../../report/parts/common.ts';
import { ifKnown, joined } from '../../../report/parts/phrases.ts';
import { listText } from '../../../rules/look-up.messages.ts';
import { candidateLabels, differenceSteps, summaryWithDifferences, differenceNotes } from './differences.ts';

type Gates = ResultOf<'gates'>;

/** The summary adds this many regressions and improvements of each candidate to the headline metrics. */
const MAX_NOTABLE = 2;
const LEGEND =
  'In the table, ✗ is a regression, ? is inconclusive, ! is a warning, and ~ is within the noise or the threshold.';

export function describeGates(gates: Gates, { summary }: ReportOptions = {}): Blocks {
  const { verdict, documents, notMeasured } = gates;
  const { baseline, startedAt, command, environment } = documents[0]!;
  const metrics = [
    ...new Set(documents.flatMap(({ results }) => results.filter(hasValues).map(({ metric }) => metric))),
  ];
  const notable = documents.flatMap(({ results }) =>
    [failedMetrics(results), results.filter(({ improved }) => improved)].flatMap((some) => some.slice(0, MAX_NOTABLE)),
  );
  const chosen = metrics.filter(
    (metric) => isHeadlineMetric(metric) || notable.some((result) => result.metric === metric),
  );
  const shown = chosen.length > 0 ? chosen : metrics;
  const durationS = Math.round(sum(documents, (gate) => gate.durationS));
  const labels = candidateLabels(gates);
  const steps = documents
    .filter(({ isSkipped }) => !isSkipped)
    .flatMap(nextSteps)
    .filter(({ id }) => id !== 'bisect' && id !== 'look');
  const legend = [
    { text: LEGEND },
    {
      text: hasBest(gates, shown)
        ? 'Best names a candidate only if it clearly beats all others.'
        : 'No candidate clearly beats all others in these metrics.',
    },
  ];
  const head = answer({
    subject: 'Gate',
    verdict,
    namesVerdict: true,
    text: headline(gates, labels),
    partial: notMeasured.length > 0 || documents.some(({ partial }) => partial),
    about: `${pluralize(documents.length, 'candidate')} vs. baseline ${sideText(baseline)} in ${formatSeconds(durationS)}`,
    startedAt,
    comparison: shown.length > 0 ? candidateTable(gates, shown) : undefined,
    notes: [
      ...documents.map((gate, i) => candidateNote(gate, labels[i]!, shown)),
      ...notMeasured.map((target): Item => ({ mark: 'inconclusive', text: `Not measured: ${target}` })),
      ...(shown.length > 0 ? legend : []),
      ...[...new Set(documents.flatMap((gate) => gate.notes.filter((_, i) => i !== gate.coverageNoteIndex)))].map(
        (text) => ({ text }),
      ),
    ],
    next: [...new Set(steps.map((step) => nextStepText(step))), ...new Set(documents.flatMap(differenceSteps))],
  });
  if (summary) return head;
  const all = table(candidateTable(gates, metrics));
  return [
    head,
    section(
      'Metrics',
      chart('changes', () => candidatesChart(documents, labels, shown)),
      terminalOnly(all),
      collapsed(`All ${pluralize(metrics.length, 'metric')}`, all),
    ),
    documents.map((gate, i) =>
      collapsed(`Candidate: ${gate.candidate.target}`, [
        table(gateSummary(gate).comparison),
        profileDiffSection(gate, `flame-${i + 1}`),
        acceptSection(gate),
      ]),
    ),
    reproduceSection(command, environment),
  ];
}

function headline({ documents, notMeasured }: Gates, all: readonly string[]): string {
  const verdicts = [...documents.map(({ verdict }) => verdict), ...notMeasured.map(() => 'not-measured')];
  const sentence = (verdict: Verdict | 'not-measured', singular: string, plural = singular): string | false => {
    const labels = all.filter((_, i) => verdicts[i] === verdict);
    if (labels.length === 0) return false;
    return labels.length === 1 ? `Candidate ${labels[0]} ${singular}.` : `Candidates ${listText(labels)} ${plural}.`;
  };
  return joined(
    [
      sentence('fail', 'failed'),
      sentence('inconclusive', 'is inconclusive', 'are inconclusive'),
      sentence('not-measured', 'was not measured', 'were not measured'),
      sentence('pass', 'passed'),
    ],
    ' ',
  );
}

function findResult({ results }: GateDocument, metric: MetricName): MetricResult | undefined {
  return results.find((result) => result.metric === metric && hasValues(result));
}

function hasBest({ best }: Gates, metrics: readonly MetricName[]): boolean {
  return metrics.some((metric) => metric in best);
}

/** Each gate measures the baseline anew, so a candidate's column shows its change and not a value. */
function candidateTable(gates: Gates, metrics: readonly MetricName[]): DataTable {
  const { documents, best } = gates;
  const labels = candidateLabels(gates).slice(0, documents.length);
  // If all candidates vary the same setting, only the first column names it.
  const setting = /^[^\s=]+=/.exec(labels[0]!)?.[0];
  const isSweep = setting !== undefined && labels.every((text) => text.startsWith(setting) && !text.includes(' '));
  const label = (index: number): string => labels[index]?.slice(isSweep ? setting.length : 0) ?? '–';
  const corner = isSweep ? `Metric by ${setting.slice(0, -1)}` : 'Metric';
  const bestColumn = (cell: string): string[] => (hasBest(gates, metrics) ? [cell] : []);
  const rows = metrics.map((metric): Cell[] => {
    const { name, format } = shownMetric(metric);
    const results = documents.map((gate) => findResult(gate, metric));
    const baseline = median(results.flatMap((result) => result?.baseline ?? []));
    return [name, format(baseline), ...results.map(changeCell), ...bestColumn(ifKnown(best[metric], label) ?? '–')];
  });
  return { columns: [corner, 'Baseline', ...documents.map((_, i) => label(i)), ...bestColumn('Best')], rows };
}

function changeCell(result: MetricResult | undefined): Cell {
  if (result === undefined) return '–';
  const mark = metricMark(result);
  const text = metricChangeText(result);
  if (mark !== 'pass' && mark !== 'info') return { mark, text };
  return compareWithBaseline(result) ? text : `~ ${text}`;
}

function candidateNote(gate: GateDocument, label: string, metrics: readonly MetricName[]): Item {
  const [better, worse] = (['better', 'worse'] as const).map((direction) =>
    gate.results
      .filter((result) => metrics.includes(result.metric) && compareWithBaseline(result) === direction)
      .map(({ metric }) => `“${metricOf(metric).name}”`),
  );
  const warnings = gate.results.filter((result) => gate.verdict === 'pass' && metricMark(result) === 'warning');
  const differences = differenceNotes(gate);
  const tradeOff =
    better!.length > 0 &&
    worse!.length > 0 &&
    `Trade-off: better in ${listText(better!)}, but worse in ${listText(worse!)}.`;
  return {
    mark: gate.verdict,
    title: `${label}:`,
    text: joined(
      [
        summaryWithDifferences(gate).text,
        ...warnings.map(warningText),
        ...missingEvidenceTexts(
          gate.results.filter(({ metric }) => gate.verdict === 'inconclusive' && metrics.includes(metric)),
        ),
        tradeOff,
        ...differences.map(({ text }) => text),
      ],
      ' ',
    ),
  };
}

function candidatesChart(
  documents: readonly GateDocument[],
  labels: readonly string[],
  metrics: readonly MetricName[],
): ReturnType<typeof changesChart> {
  const changes = metrics.flatMap((metric) =>
    documents.flatMap((gate, i) => {
      const result = findResult(gate, metric);
      return (result ? toChartChange(result, gate.rounds ?? [], false) : []).map((change) => ({
        ...change,
        label: `${labels[i]} ${change.label}`,
      }));
    }),
  );
  const rows = changes.map(({ label: name, interval }) => [name, interval.map(changeText).join(' to ')]);
  return changesChart(changes, { columns: ['Candidate and change', '95% CI'], rows });
}
