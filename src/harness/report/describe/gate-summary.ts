/** A gate at a glance: the answer, the metrics that are worse or undecided, and the next step. */
import type { MetricResult } from '../../judge/gate/document.ts';
import { metricOf } from '../../judge/gate/metrics.ts';
import { nextSteps } from '../../judge/gate/next-step.ts';
import { countOf, formatNumber, formatShare, holdsForText } from '../../results/run/index.ts';
import type { AnswerBlock, CheckRow, Item, Mark } from '../blocks.ts';
import type { ResultOf } from '../result.ts';
import { ifKnown, joined } from './parts.ts';

/** If fewer metrics are in doubt, those that came closest to their limit fill the rows. */
const ROWS = { minimum: 3, maximum: 8 };

export function gateSummary(
  gate: ResultOf<'gate'>,
): Required<Pick<AnswerBlock, 'verdict' | 'text' | 'checks' | 'notes' | 'next'>> {
  const text = headline(gate);
  const measured = worstMetricsFirst(gate.results).filter(hasFigures);
  const open = measured.filter(({ verdict }) => verdict !== 'pass').length;
  const shown = measured.slice(0, Math.min(ROWS.maximum, Math.max(ROWS.minimum, open)));
  const rest = measured.slice(shown.length);
  const restRows = (['fail', 'inconclusive', 'warning', 'pass'] as const).flatMap((mark) => {
    const { length } = rest.filter((one) => markOf(one) === mark);
    return length === 0 ? [] : { mark, name: countOf(length, 'more metric'), value: '', limit: '' };
  });
  const notes: Item[] = [
    ...gate.results
      .filter((one) => isProblem(one) && one.text !== text)
      .map((one) => ({ mark: one.verdict, text: one.text })),
    ...joined([gate.disk.verdict !== 'pass' && gate.disk.text, holdsForText(gate.cluster)], '\n')
      .split('\n')
      .filter(Boolean)
      .map((note) => ({ text: note })),
    // The list of what was covered is long, and stands in the details.
    ...gate.notes.filter((note) => !isCoverage(note)).map((note) => ({ text: note })),
  ];
  return { verdict: gate.verdict, text, checks: [...shown.map(rowOf), ...restRows], notes, next: nextSteps(gate) };
}

export function isCoverage(note: string): boolean {
  return note.startsWith('Covered: ');
}

/** Its figures do not show what is wrong. */
function isProblem({ metric, obstacle }: MetricResult): boolean {
  return metric === 'candidate' || obstacle !== undefined;
}

export function hasFigures({ baseline, candidate }: MetricResult): boolean {
  return baseline !== undefined && candidate !== undefined;
}

function headline({ verdict, results }: ResultOf<'gate'>): string {
  if (verdict === 'pass') {
    const hasWarning = results.some((result) => result.verdict === 'fail');
    return `The candidate is not worse than the baseline${hasWarning ? ', except in what only warns' : ''}.`;
  }
  const deciding = results.filter((result) => result.action === 'fail' && result.verdict === verdict);
  if (deciding.length === 0) return 'No metric that can fail the gate was measured.';
  const outcome = verdict === 'fail' ? 'is worse' : 'may be worse';
  return deciding.find(isProblem)?.text ?? `The candidate ${outcome} than the baseline.`;
}

/** A metric that only warns decides nothing, whether it is worse or undecided. */
export function markOf({ verdict, action }: MetricResult): Mark {
  return verdict !== 'pass' && action === 'warn' ? 'warning' : verdict;
}

/** By their mark, and then by how much of its limit the change is. */
export function worstMetricsFirst(results: readonly MetricResult[]): MetricResult[] {
  const marks: readonly Mark[] = ['fail', 'inconclusive', 'warning', 'pass'];
  const excess = ({ metric, ratio = 1, smallestEffect = 1 }: MetricResult): number =>
    (Math.log(ratio) * (metricOf(metric).better === 'lower' ? 1 : -1)) / Math.log1p(smallestEffect);
  return results.toSorted((a, b) => marks.indexOf(markOf(a)) - marks.indexOf(markOf(b)) || excess(b) - excess(a));
}

export function nameOf({ metric, verdict, member }: MetricResult): string {
  return metricOf(metric).name + (member === undefined || verdict === 'pass' ? '' : ` (${member})`);
}

/**
 * The change is the typical one within a pair. The two medians come from different pairs, and on a noisy machine even differ in the
 * other direction, so the candidate is shown as the baseline with that change.
 */
export function figuresOf({
  metric,
  baseline = 0,
  candidate = 0,
  ratio,
}: MetricResult): [baseline: string, candidate: string] {
  const { format } = metricOf(metric);
  return [format(baseline), format(ratio === undefined || baseline === 0 ? candidate : baseline * ratio)];
}

function rowOf(result: MetricResult): CheckRow {
  const { metric, ratio, smallestEffect } = result;
  const sign = metricOf(metric).better === 'lower' ? '+' : '-';
  const limit = ifKnown(smallestEffect, (share) => `limit ${sign}${formatShare(share)}`);
  return {
    mark: markOf(result),
    name: nameOf(result),
    value: ifKnown(ratio, changeText) ?? '',
    limit: joined([limit, figuresOf(result).join('\u00a0→\u00a0')], ', '),
  };
}

export function changeText(ratio: number): string {
  const percent = formatNumber(Math.round(Math.abs(ratio - 1) * 1000) / 10);
  return `${percent === '0' ? '' : ratio < 1 ? '-' : '+'}${percent}%`;
}
