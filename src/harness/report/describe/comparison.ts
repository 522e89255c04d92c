/** Stored runs of a baseline and a candidate. */
import { FIGURES } from '../../judge/gate/run-figures.ts';
import { formatNumber, type Verdict } from '../../results/run/index.ts';
import { answer, type Blocks, list, section, table } from '../blocks.ts';
import type { ResultOf } from '../result.ts';
import { changeText } from './gate-summary.ts';
import { ifKnown, reasonList } from './parts.ts';

const HEADLINE: Readonly<Record<Verdict, string>> = {
  pass: 'The candidate is not worse than the baseline',
  fail: 'The candidate is worse than the baseline',
  inconclusive: 'The candidate may be worse than the baseline',
};

export function describeComparison(comparison: ResultOf<'comparison'>): Blocks {
  const { verdict, figures, reasons, notes = [] } = comparison;
  const [largest] = reasons
    .flatMap((reason) => (reason.verdict === 'fail' ? (reason.change ?? []) : []))
    .sort((a, b) => Math.abs(Math.log(b.ratio)) - Math.abs(Math.log(a.ratio)));
  // A fault, such as a wrong answer, comes before any figure.
  const first = reasons.find((reason) => reason.verdict === 'fail');
  const cause = first?.change && largest ? `${largest.name} ${changeText(largest.ratio)}.` : first?.text;
  const text = cause === undefined ? `${HEADLINE[verdict]}.` : `${HEADLINE[verdict]}: ${cause}`;
  const rows = figures.map(({ name, path, baseline, candidate, ratio }) => {
    const format = FIGURES.find((figure) => figure.path === path)?.format ?? formatNumber;
    return [name, format(baseline), format(candidate), ifKnown(ratio, changeText) ?? ''];
  });
  return [
    answer({ subject: 'Comparison', verdict, text, namesVerdict: true }),
    list([`Baseline: ${comparison.baseline}`, `Candidate: ${comparison.candidate}`, ...notes]),
    table({ columns: ['Figure', 'Baseline', 'Candidate', 'Change'], rows }),
    section('Why', reasonList(reasons)),
  ];
}
