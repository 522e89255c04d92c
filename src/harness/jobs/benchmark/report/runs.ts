/** Compares several runs, and includes the full report of each. */
import { UsageError } from '../../../../common/base/errors.ts';
import { buildHistory, describeHistory } from '../../gate/index.ts';
import { sweepsToShow } from './sweeps.ts';
import { nameByDifferences, runConditions } from '../../../results/run/conditions.ts';
import { formatNumber, formatQuantity } from '../../../base/format/figures.ts';
import { metricAt, formatInstant, type Run, targetText, worstVerdict } from '../../../results/run/index.ts';
import {
  answer,
  type Blocks,
  headlineText,
  reportOnly,
  collapsed,
  terminalOnly,
  list,
  note,
  htmlOnly,
  section,
  table,
} from '../../../report/blocks.ts';
import { SERIES } from '../../../report/charts/draw.ts';
import type { ResultOf } from '../../../results/result.ts';
import type { ReportOptions } from '../../../report/options.ts';
import { byPercentile, formatLabels } from '../../../report/parts/common.ts';
import { joined } from '../../../report/parts/phrases.ts';
import { runHeadline } from './answer.ts';
import { describeRun } from './report.ts';
import { describeSweeps } from './sweep.ts';

export function describeRuns(result: ResultOf<'runs'>, options: ReportOptions = {}): Blocks {
  const { runs } = result;
  const [first] = runs;
  if (first === undefined) throw new UsageError('a report needs at least one run');
  const differences = nameByDifferences(runs.map((run) => ({ ...runConditions(run), profile: undefined })));
  const names = runs.map(({ profile }, i) => joined([`${i + 1}. ${profile.name}`, differences[i]]));
  const individualRuns = (): Blocks => {
    const each = runs.map((run, i) => collapsed(names[i]!, describeRun(run, {}, names[i]), `r${i + 1}-top`));
    return htmlOnly(section('Individual runs', each));
  };
  const sweeps = sweepsToShow(runs);
  // Each point of --sweep has its own page.
  if (sweeps) return [describeSweeps(sweeps, result), !first.sweep && runs.length <= SERIES.length && individualRuns()];
  if (runs.length === 1) return describeRun(first, options);
  const history = buildHistory(runs);
  const hasRepeats = history.series.length < runs.length;
  // Too many runs for a comparison are shown as a history.
  if (hasRepeats && runs.length > SERIES.length) return describeHistory(history);
  const verdict = worstVerdict(runs.map((run) => run.verdict));
  const count = runs.filter((run) => run.verdict === verdict).length;
  const outcome = verdict === 'fail' ? 'failed' : `${count === 1 ? 'is' : 'are'} inconclusive`;
  const text = verdict === 'pass' ? `All ${count} runs passed.` : `${count} of ${runs.length} runs ${outcome}.`;
  const answers = runs.map((run, i) => ({
    mark: run.verdict,
    title: `${names[i]}:`,
    text: headlineText(runHeadline(run)),
    aside: joined(
      [
        targetText(run),
        run.startedAt !== runs.at(i - 1)!.startedAt && formatInstant(run.startedAt),
        ...formatLabels(run.environment),
        run.partial && 'stopped early',
      ],
      ', ',
    ),
    href: `#r${i + 1}-top`,
  }));
  const responses = runs.map((run, i) => ({ label: names[i]!, latency: run.total.responseMs }));
  // Runs of one assessment share their disk probe.
  const syncs = runs.flatMap((run, i) => {
    const isFirst = runs.findIndex(({ disk }) => disk?.startedAt === run.disk?.startedAt) === i;
    return run.disk && isFirst ? [{ label: names[i]!, latency: run.disk.walFsyncMs }] : [];
  });
  return [
    answer({ subject: `${runs.length} runs compared`, verdict, text, partial: runs.some((run) => run.partial) }),
    section('Comparison', list(answers), sideBySide(runs, names, differences)),
    section(
      'Latency distribution',
      byPercentile('compare-response', 'Request latency by percentile', '', responses),
      byPercentile('compare-fsync', 'WAL fsync latency by percentile', 'Measured by each run’s disk probe.', syncs),
    ),
    individualRuns(),
  ];
}

const ROWS = [
  { label: 'WAL fsync p99 (probe)', path: 'disk.walFsyncMs.p99', unit: 'ms' },
  { label: 'Throughput', path: 'total.ratePerS', unit: '/s' },
  { label: 'Latency p50', path: 'total.responseMs.p50', unit: 'ms' },
  { label: 'Latency p99', path: 'total.responseMs.p99', unit: 'ms' },
  { label: 'Latency p99.9', path: 'total.responseMs.p999', unit: 'ms' },
  { label: 'Errors', path: 'total.errors', unit: '' },
  { label: 'WAL fsync p99 (members)', path: 'server.walFsyncMs.p99', unit: 'ms' },
  { label: 'Leader changes', path: 'server.leaderChanges', unit: '' },
  { label: 'Database size', path: 'server.dbSizeBytes', unit: 'bytes' },
];

const RATIO_NOTE = 'Ratios are relative to the first run. Differences between single runs may be noise.';
const PROFILE_NOTE = 'Ratios are omitted because the runs used different profiles.';

/** A terminal has room only for short headings, and the list above the table explains their numbers. */
const MAX_HEADING_COLUMNS = 50;

function sideBySide(runs: readonly Run[], names: readonly string[], differences: readonly string[]): Blocks {
  const isSameProfile = runs.every((run) => run.profile.name === runs[0]?.profile.name);
  const rows = ROWS.flatMap(({ label, path, unit }) => {
    const values = runs.map((run) => metricAt(run, path));
    const [base] = values;
    const cells = values.map((value, i) => {
      if (value === undefined) return '–';
      return formatQuantity(value, unit) + (isSameProfile && i > 0 && base ? ` (× ${formatNumber(value / base)})` : '');
    });
    return values.some((value) => value !== undefined) ? [[label, ...cells]] : [];
  });
  const isShort = differences.join('').length <= MAX_HEADING_COLUMNS;
  const headings = differences.map((text, i) => joined([`${i + 1}`, isShort && text], '. '));
  return [
    terminalOnly(table({ columns: ['Metric', ...headings], rows })),
    reportOnly(table({ columns: ['Metric', ...names], rows })),
    note(isSameProfile ? RATIO_NOTE : PROFILE_NOTE),
  ];
}
