/** Stored runs of a baseline and a candidate. */
import { SIDES } from '../../results/gate.ts';
import type { Verdict } from '../../results/run/index.ts';
import { answer, type Blocks, type Cell, list, section, table } from '../blocks.ts';
import type { ResultOf } from '../../results/result.ts';
import { changeText } from '../../wording/gate.ts';
import { shownMetric } from '../metric.ts';
import { byPercentile, ifKnown, reasonList } from './parts.ts';

const HEADLINE: Readonly<Record<Verdict, string>> = {
  pass: 'The candidate is not worse than the baseline',
  fail: 'The candidate is worse than the baseline',
  inconclusive: 'These runs do not show whether the candidate is better or worse',
};

export function describeComparison(comparison: ResultOf<'comparison'>): Blocks {
  const { verdict, figures, reasons, responseMs, notes = [] } = comparison;
  const [largest] = reasons
    .flatMap((reason) => (reason.verdict === 'fail' ? (reason.change ?? []) : []))
    .sort((a, b) => Math.abs(Math.log(b.ratio)) - Math.abs(Math.log(a.ratio)));
  // A fault, such as a wrong answer, comes before any figure.
  const first = reasons.find((reason) => reason.verdict === verdict && verdict !== 'pass');
  const cause = first?.change && largest ? `${largest.name} ${changeText(largest.ratio)}.` : first?.text;
  const text = `${HEADLINE[verdict]}${first?.change ? ':' : '.'} ${cause ?? ''}`.trim();
  const rows = figures.map(({ name, path, baseline, candidate, ratio, limit }) => {
    const { format } = shownMetric(path);
    const cell = (value: number): Cell =>
      value > (limit ?? Infinity) ? { mark: 'warning', text: format(value) } : format(value);
    return [name, cell(baseline), cell(candidate), ifKnown(ratio, changeText) ?? '', ifKnown(limit, format) ?? ''];
  });
  return [
    answer({ subject: 'Comparison', verdict, text, namesVerdict: true }),
    responseMs &&
      byPercentile(
        'compare-response',
        'Response time by percentile',
        '',
        SIDES.map((side) => ({ label: side, latency: responseMs[side] })),
      ),
    list([`Baseline: ${comparison.baseline}`, `Candidate: ${comparison.candidate}`, ...notes]),
    table({ columns: ['Figure', 'Baseline', 'Candidate', 'Change', 'Limit'], rows }),
    section('Why', reasonList(reasons)),
  ];
}
