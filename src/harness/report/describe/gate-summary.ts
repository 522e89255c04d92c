/** A gate at a glance: the answer, the metrics that are worse or undecided, and the next step. */
import { excessOf } from '../../judge/gate/decide.ts';
import type { MetricResult } from '../../results/gate.ts';
import { metricOf } from '../../judge/gate/metrics.ts';
import { nextSteps } from '../../judge/gate/next-step.ts';
import { countOf, formatMs, formatShare, holdsForText } from '../../results/run/index.ts';
import type { AnswerBlock, CheckRow, Item, Mark } from '../blocks.ts';
import type { ResultOf } from '../result.ts';
import { changeText, nextStepText, shownMetric } from '../wording/gate.ts';
import { ifKnown, joined } from './parts.ts';

/** If fewer metrics are in doubt and none failed, those that came closest to their limit fill the rows. */
const ROWS = { minimum: 3, maximum: 8 };

export const PAIRED =
  'A change is the typical one within a pair. The values are the medians of each side, which can come from different pairs.';

/** The worst first. */
const ORDER: readonly Mark[] = ['fail', 'inconclusive', 'warning', 'pass'];

export function gateSummary(
  gate: ResultOf<'gate'>,
): Required<Pick<AnswerBlock, 'verdict' | 'text' | 'checks' | 'notes' | 'next'>> {
  const deciding = gate.results.filter(({ action, verdict }) => action === 'fail' && verdict === gate.verdict);
  const problem = gate.verdict === 'pass' ? undefined : deciding.find(isProblem);
  const text = problem?.text ?? headline(gate, deciding);
  const measured = worstMetricsFirst(gate.results).filter(hasFigures);
  const open = measured.filter(({ verdict }) => verdict !== 'pass').length;
  const least = gate.verdict === 'fail' ? 0 : ROWS.minimum;
  const shown = measured.slice(0, Math.min(ROWS.maximum, Math.max(least, open)));
  const rest = measured.slice(shown.length);
  const restRows = ORDER.flatMap((mark) => {
    const { length } = rest.filter((one) => markOf(one) === mark);
    return length === 0 ? [] : { mark, name: countOf(length, 'more metric'), value: '', limit: '' };
  });
  const remarks = [
    gate.disk.verdict !== 'pass' && gate.disk.text,
    holdsForText(gate.cluster),
    shown.some(mediansDiffer) && PAIRED,
    // The list of what was covered is long, and stands in the details.
    ...gate.notes.filter((note) => !isCoverage(note)),
  ];
  const problems = gate.results.filter((one) => isProblem(one) && one !== problem);
  const notes: Item[] = [
    ...problems.map((one) => ({ mark: one.verdict, text: one.text })),
    ...remarks.flatMap((remark) => (remark ? { text: remark } : [])),
  ];
  const checks = [...shown.map(rowOf), ...restRows];
  return { verdict: gate.verdict, text, checks, notes, next: nextSteps(gate).map(nextStepText) };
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

function headline({ verdict, results }: ResultOf<'gate'>, deciding: readonly MetricResult[]): string {
  if (verdict === 'pass') {
    const hasWarning = results.some((result) => result.verdict === 'fail');
    return `The candidate is not worse than the baseline${hasWarning ? ', except in what only warns' : ''}.`;
  }
  if (deciding.length === 0) return 'No metric that can fail the gate was measured.';
  return `The candidate ${verdict === 'fail' ? 'is worse' : 'may be worse'} than the baseline.`;
}

/** A metric that only warns decides nothing, whether it is worse or undecided. */
export function markOf({ verdict, action }: MetricResult): Mark {
  return verdict !== 'pass' && action === 'warn' ? 'warning' : verdict;
}

/** By their mark, and then by how much of its limit the change is. */
export function worstMetricsFirst(results: readonly MetricResult[]): MetricResult[] {
  return results.toSorted((a, b) => ORDER.indexOf(markOf(a)) - ORDER.indexOf(markOf(b)) || excessOf(b) - excessOf(a));
}

export function nameOf({ metric, verdict, member }: MetricResult): string {
  return metricOf(metric).name + (member === undefined || verdict === 'pass' ? '' : ` (${member})`);
}

export function figuresOf({ metric, baseline = 0, candidate = 0 }: MetricResult): [string, string] {
  const { format } = shownMetric(metric);
  return [format(baseline), format(candidate)];
}

/** Assumed: a reader who divides the two values notices five percent. */
function mediansDiffer({ baseline = 0, candidate = 0, ratio }: MetricResult): boolean {
  return ratio !== undefined && Math.abs(candidate / baseline / ratio - 1) > 0.05;
}

/** It has the direction, and the reason why a large change can pass. `space` can keep its first words on one line. */
export function limitText({ metric, smallestEffect, acceptedUntil }: MetricResult, space = ' '): string | undefined {
  if (smallestEffect === undefined) return undefined;
  const { better, limitMs } = metricOf(metric);
  const limit =
    better === 'lower' ? ['above', `+${formatShare(smallestEffect)}`] : ['below', changeText(1 / (1 + smallestEffect))];
  const floor = ifKnown(limitMs, (ms) => `and ${formatMs(ms)}`);
  return joined([['worse', ...limit].join(space), floor, acceptedUntil && `(accepted until ${acceptedUntil})`], ' ');
}

/** With too few pairs it is not reliable. */
export function intervalText({ interval, couldHaveSeen }: MetricResult): string | undefined {
  if (couldHaveSeen === undefined || interval === undefined) return undefined;
  const [low, high] = interval.map((ratio) =>
    changeText(Math.abs(ratio - 1) < 0.1 ? ratio : Math.round(100 * ratio) / 100),
  );
  return `${low!.replace('%', '')} to ${high!}`;
}

function rowOf(result: MetricResult): CheckRow {
  return {
    mark: markOf(result),
    name: nameOf(result),
    value: joined([ifKnown(result.ratio, changeText), ifKnown(intervalText(result), (range) => `(${range})`)], ' '),
    limit: joined([figuresOf(result).join('\u00a0→\u00a0'), limitText(result, '\u00a0')], ', '),
  };
}
