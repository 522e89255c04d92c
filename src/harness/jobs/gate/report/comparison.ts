/** Describes a comparison of stored baseline and candidate runs. */
import { SIDES, type Reason } from '../../../results/gate.ts';
import type { Verdict } from '../../../results/run/index.ts';
import {
  answer,
  type Blocks,
  type Cell,
  collapsed,
  list,
  section,
  table,
  terminalOnly,
} from '../../../report/blocks.ts';
import type { ResultOf } from '../../../results/result.ts';
import { NOT_COUNTED } from '../rules/compare.messages.ts';
import type { ReportOptions } from '../../../report/options.ts';
import { changeText } from '../rules/decide.messages.ts';
import { shownMetric } from './shown-metric.ts';
import { byPercentile } from '../../../report/parts/common.ts';
import { ifKnown, reasonList } from '../../../report/parts/phrases.ts';

const HEADLINE: Readonly<Record<Verdict, string>> = {
  pass: 'No regressions beyond the thresholds.',
  fail: 'The candidate is worse than the baseline.',
  inconclusive: 'These runs cannot confirm or rule out a regression.',
};

/** About a screen. Two unrelated profiles differ in hundreds of values. */
const MAX_SETTING_ROWS = 20;

export function describeComparison(comparison: ResultOf<'comparison'>, { details }: ReportOptions): Blocks {
  const { verdict, figures, reasons, responseMs, notes = [], warnings = [], settings = [], runCounts } = comparison;
  const deciding = reasons.filter((reason) => reason.verdict === verdict && verdict !== 'pass');
  const size = ({ change }: Reason): number => Math.abs(Math.log(change?.ratio ?? 1));
  // A fault, such as a failed consistency check, is listed first and takes precedence over the largest regression.
  const [cause] = verdict === 'fail' && deciding[0]?.change ? deciding.toSorted((a, b) => size(b) - size(a)) : deciding;
  const rows = figures.map(({ path, baseline, candidate, ratio, limit }) => {
    const { name, format } = shownMetric(path);
    const cell = (value: number): Cell =>
      value > (limit ?? Infinity) ? { mark: 'warning', text: format(value) } : format(value);
    return [name, cell(baseline), cell(candidate), ifKnown(ratio, changeText) ?? '', ifKnown(limit, format) ?? ''];
  });
  // The last reason states the tests' error rates, and is not a check.
  const rates = comparison.errorRates && reasons.at(-1);
  const hidden = details ? [] : reasons.filter(({ text }) => text.startsWith(NOT_COUNTED));
  const others = reasons
    .filter((reason) => reason !== cause && !hidden.includes(reason))
    .map((reason) => (reason === rates ? { ...reason, verdict: 'info' as const } : reason));
  const hasMedians = SIDES.some((side) => (runCounts?.[side] ?? 1) > 1);
  return [
    answer({
      subject: 'Comparison',
      verdict,
      text: HEADLINE[verdict],
      namesVerdict: true,
      detail: cause?.text,
      notes: warnings.map((text) => ({ mark: 'warning', text })),
    }),
    list([
      `Baseline: ${comparison.baseline}`,
      `Candidate: ${comparison.candidate}`,
      ...notes.filter((note) => !warnings.includes(note)),
    ]),
    table({
      columns: ['Changed setting', 'Baseline', 'Candidate'],
      rows: settings
        .slice(0, MAX_SETTING_ROWS)
        .map((setting) => [
          setting.name,
          ...SIDES.map((side) => setting[side].map((value) => value ?? 'not specified').join(', ')),
        ]),
      words: true,
    }),
    settings.length > MAX_SETTING_ROWS &&
      list([`The table shows ${MAX_SETTING_ROWS} of ${settings.length} changed settings. Use --json to see them all.`]),
    table({
      columns: [hasMedians ? 'Metric (median of runs)' : 'Metric', 'Baseline', 'Candidate', 'Change', 'Limit'],
      rows,
    }),
    responseMs &&
      byPercentile(
        'compare-response',
        'Latency by percentile',
        '',
        SIDES.map((side) => ({ label: side, latency: responseMs[side] })),
      ),
    section(cause ? 'Other checks' : 'Checks', reasonList(others)),
    hidden.length > 0 &&
      terminalOnly(list(['Both sides missed some checks, which is not a regression. The --report file lists them.'])),
    collapsed('Checks that both sides missed', reasonList(hidden)),
  ];
}
