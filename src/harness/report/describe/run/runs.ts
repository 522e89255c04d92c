/** Compares several runs, and includes the full report of each. */
import { UsageError } from '../../../../common/base/errors.ts';
import { buildHistory } from '../../history.ts';
import {
  metricAt,
  formatInstant,
  formatNumber,
  formatQuantity,
  type Run,
  targetText,
  worstVerdict,
} from '../../../results/run/index.ts';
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
} from '../../blocks.ts';
import { SERIES } from '../../charts/draw.ts';
import type { ResultOf } from '../../../results/result.ts';
import type { ReportOptions } from '../../options.ts';
import { describeHistory } from '../gate/history.ts';
import { byPercentile, joined, formatLabels } from '../parts.ts';
import { runHeadline } from './answer.ts';
import { describeRun } from './run.ts';

export function describeRuns({ runs }: ResultOf<'runs'>, options: ReportOptions = {}): Blocks {
  const [first] = runs;
  if (first === undefined) throw new UsageError('a report needs at least one run');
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
    title: `${runName(run, i)}:`,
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
  const responses = runs.map((run, i) => ({ label: runName(run, i), latency: run.total.responseMs }));
  // Runs of one assessment share their disk probe.
  const syncs = runs.flatMap((run, i) => {
    const isFirst = runs.findIndex(({ disk }) => disk?.startedAt === run.disk?.startedAt) === i;
    return run.disk && isFirst ? [{ label: runName(run, i), latency: run.disk.walFsyncMs }] : [];
  });
  const each = runs.map((run, i) => collapsed(runName(run, i), describeRun(run, {}, runName(run, i)), `r${i + 1}-top`));
  return [
    answer({ subject: `${runs.length} runs compared`, verdict, text, partial: runs.some((run) => run.partial) }),
    section('Comparison', list(answers), sideBySide(runs)),
    section(
      'Latency distribution',
      byPercentile('compare-response', 'Request latency by percentile', '', responses),
      byPercentile('compare-fsync', 'WAL fsync latency by percentile', 'Measured by each run’s disk probe.', syncs),
    ),
    htmlOnly(section('Individual runs', each)),
  ];
}

function runName({ profile, target: { kind, diskModel } }: Run, index: number): string {
  return joined([`${index + 1}. ${profile.name}`, kind, diskModel && `${diskModel} model`]);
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

function sideBySide(runs: readonly Run[]): Blocks {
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
  return [
    terminalOnly(table({ columns: ['Metric', ...runs.map((_, i) => `${i + 1}`)], rows })),
    reportOnly(table({ columns: ['Metric', ...runs.map(runName)], rows })),
    note(isSameProfile ? RATIO_NOTE : PROFILE_NOTE),
  ];
}
