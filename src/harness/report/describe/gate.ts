/** A gate, and the self-test that counts its false alarms. */
import { byBlame, decidingResult, isProblem, shareOfLimit } from '../../judge/gate/ranking.ts';
import { isOfStage, metricOf } from '../../judge/gate/metrics.ts';
import { nextSteps } from '../../judge/gate/next-step.ts';
import { LEAST_ROUNDS } from '../../judge/gate/rounds.ts';
import { floored, limitOf } from '../../judge/gate/worse.ts';
import type { GateDocument, MetricResult, Round } from '../../results/gate.ts';
import { countOf, formatMs, formatNumber, formatSeconds, formatShare, holdsForText } from '../../results/run/index.ts';
import { logRatios, ratioOf } from '../../results/stats/index.ts';
import {
  answer,
  chart,
  detail,
  folded,
  inShort,
  line,
  itemOf,
  list,
  MARKS,
  section,
  table,
  type AnswerBlock,
  type Blocks,
  type Cell,
  type CheckRow,
  type Item,
  type Mark,
} from '../blocks.ts';
import { type Change, changesChart } from '../charts/changes.ts';
import { memoryChart, waitsChart } from '../charts/rounds.ts';
import type { ResultOf } from '../../results/result.ts';
import { changeText, nextStepText } from '../../wording/gate.ts';
import { shownMetric } from '../metric.ts';
import type { ReportOptions } from '../options.ts';
import { acceptSection, whereSection } from './gate-cause.ts';
import { ifKnown, joined, labelsOf, runAgain } from './parts.ts';
import { snapshotTable } from './snapshot.ts';

/** If fewer metrics are in doubt and none failed, those that came closest to their limit fill the rows. */
const ROWS = { minimum: 3, maximum: 8 };

const PAIRED =
  'A change is the typical one within a pair. The values are the medians of each side, which can come from different pairs.';

/** The worst first. */
const ORDER: readonly Mark[] = ['fail', 'inconclusive', 'warning', 'pass', 'info'];

export function describeGate(gate: ResultOf<'gate'>, { summary }: ReportOptions = {}): Blocks {
  const { partial, startedAt, environment } = gate;
  const pairs = 'pairCount' in gate ? gate.pairCount : gate.pairs.length;
  const { rounds = [] } = gate;
  // A line of a history has only the results.
  const roundCount = gate.results.find(({ metric }) => isOfStage(metric))?.pairs ?? 0;
  const measured = joined(
    [roundCount > 0 && countOf(roundCount, 'round'), (pairs > 0 || roundCount === 0) && countOf(pairs, 'pair')],
    ' and ',
  );
  const about = `${sideText(gate.candidate)} against ${sideText(gate.baseline)}: ${measured} in ${formatSeconds(Math.round(gate.durationS))}`;
  const summed = answer({ subject: 'Gate', ...gateSummary(gate), namesVerdict: true, partial, about, startedAt });
  const head = [summed, whereSection(gate), acceptSection(gate)];
  if (summary) return head;
  const results = worstMetricsFirst(gate.results).filter(hasFigures);
  const columns = [
    'Metric',
    'Change',
    '95% interval',
    'Baseline',
    'Candidate',
    'Limit',
    'Ruled out',
    'Smallest detectable change',
  ];
  const rows = results.map(tableRow);
  const data = { columns, rows: rows.map((row) => row.map((cell) => itemOf(cell).text)) };
  const note = `${PAIRED} The smallest detectable change is found in nine of ten gates on this machine.`;
  const all = table({ columns, rows, note });
  const labels = labelsOf(environment).join(', ');
  const disk = pairs > 0 && gate.disk.verdict === 'pass' ? gate.disk.text : '';
  return [
    head,
    section(
      'Both sides over time',
      rounds.length > 0 && [chart('waits', () => waitsChart(rounds)), chart('memory', () => memoryChart(rounds))],
    ),
    section(
      'What was measured',
      inShort(all),
      folded(`All ${countOf(rows.length, 'metric')}`, all),
      chart('changes', () =>
        changesChart(
          results.flatMap((one) => changeOf(one, rounds, one === decidingResult(gate))),
          data,
        ),
      ),
      snapshotTable({ Baseline: gate.baseline.snapshot, Candidate: gate.candidate.snapshot }),
      list(
        [disk, ...gate.notes.filter((_, i) => i === gate.coverageNoteIndex), labels && `Labels: ${labels}`].filter(
          Boolean,
        ),
      ),
    ),
    runAgain(gate.command, environment),
  ];
}

function sideText({ target, version, tls, linkRttMs }: GateDocument['baseline']): string {
  const links = ifKnown(linkRttMs, (ms) => `links of ${formatMs(ms)}`);
  const known = joined([version !== target && version, tls && 'TLS', links], ', ');
  return joined([target, known && `(${known})`], ' ');
}

export function describeSelfTest(test: ResultOf<'gate-self-test'>): Blocks {
  const { verdict, gates, fail, pass, inconclusive, documents } = test;
  const text = `${gates} gates of equal sides: ${fail} false alarms, ${pass} passed, ${inconclusive} inconclusive`;
  return [
    inShort(line(text)),
    detail(answer({ subject: 'Self-test of the gate', verdict, text })),
    documents.map((gate, i) => folded(`Gate ${i + 1}: ${gate.verdict}`, describeGate(gate))),
  ];
}

function tableRow(result: MetricResult): Cell[] {
  const { ratio, couldHaveSeen } = result;
  const seen =
    ifKnown(couldHaveSeen, (share) => (share > 1 ? 'over 100%' : formatShare(share))) ??
    (isOfStage(result.metric) ? '–' : 'too few pairs');
  return [
    { mark: markOf(result), text: nameOf(result) },
    ifKnown(ratio, changeText) ?? '–',
    intervalText(result) ?? '–',
    ...figuresOf(result),
    limitText(result) ?? '–',
    ifKnown(result.ruledOut, (effect) => effectText(result.metric, effect)) ?? '–',
    seen,
  ];
}

/** With too few pairs there is no interval to draw, but the metric that the headline names is always drawn. */
function changeOf(result: MetricResult, rounds: readonly Round[], isDeciding: boolean): Change[] {
  const { metric, verdict, baseline = 0, candidate = 0 } = result;
  if (tooFew(result) === 'pairs' && verdict === 'inconclusive' && !isDeciding) return [];
  const known = metricOf(metric);
  // A line of a history has no rounds, but their medians.
  const measured =
    rounds.length > 0
      ? rounds.map((one) => ({ baseline: one.baseline[metric], candidate: one.candidate[metric] }))
      : [{ baseline, candidate }];
  const figures = measured.map((pair) => floored(pair, known));
  const { ratio, interval } = isOfStage(metric) && logRatios(figures).length > 0 ? ratioOf(figures) : result;
  const base = Math.max(baseline, known.floor ?? 0);
  if (!ratio || !base || !interval?.every((bound) => bound > 0 && bound < Infinity)) return [];
  const worse = limitOf(base, { ...known, smallestEffect: result.smallestEffect ?? known.smallestEffect }) / base;
  const change = known.floor === undefined ? changeText(result.ratio ?? ratio) : figuresOf(result).join(' → ');
  const label = `${MARKS[verdict].sign} ${nameOf(result)}: ${change}`;
  return [{ label, verdict, ratio, interval, limit: known.better === 'lower' ? worse : 1 / worse }];
}

/** A gate at a glance: the answer, the metrics that are worse or undecided, and the next step. */
function gateSummary(gate: ResultOf<'gate'>): Pick<AnswerBlock, 'verdict' | 'text' | 'checks' | 'notes' | 'next'> {
  const deciding = decidingResult(gate);
  const text = headline(gate, deciding);
  const measured = worstMetricsFirst(gate.results).filter((one) => hasFigures(one) && !isIdle(one));
  // A fail ends the gate, so most other metrics have had no time to be decided.
  const open = measured.filter((one) =>
    gate.verdict === 'fail' ? markOf(one) === 'fail' : one.verdict !== 'pass',
  ).length;
  const least = gate.verdict === 'fail' ? 0 : ROWS.minimum;
  const shown = measured.slice(0, Math.min(ROWS.maximum, Math.max(least, open)));
  const rest = measured.slice(shown.length);
  const restRows = ORDER.flatMap((mark) => {
    const { length } = rest.filter((one) => markOf(one) === mark);
    const value = gate.verdict === 'fail' && mark === 'inconclusive' ? 'not measured to the end' : '';
    return length === 0 ? [] : { mark, name: countOf(length, 'more metric'), value, limit: '' };
  });
  const remarks = [
    gate.verdict === 'pass' && ruledOutText(gate.results),
    gate.verdict === 'inconclusive' && deciding && noiseText(deciding),
    gate.disk.verdict !== 'pass' && gate.disk.text,
    holdsForText(gate.cluster),
    shown.some((one) => !isOfStage(one.metric) && mediansDiffer(one)) && PAIRED,
    // The list of what was covered is long, and stands in the details.
    ...gate.notes.filter((_, i) => i !== gate.coverageNoteIndex),
  ];
  const problems = gate.results.filter((one) => isProblem(one) && one !== deciding);
  const notes: Item[] = [
    ...problems.map((one) => ({ mark: one.verdict, text: one.text })),
    ...remarks.flatMap((remark) => (remark ? { text: remark } : [])),
  ];
  const checks = [...shown.map(checkRow), ...restRows];
  const next = nextSteps(gate).map((step) => nextStepText(step, gate.changes));
  return { verdict: gate.verdict, text, checks, notes, next };
}

function hasFigures({ baseline, candidate }: MetricResult): boolean {
  return baseline !== undefined && candidate !== undefined;
}

function headline({ verdict, results }: ResultOf<'gate'>, deciding: MetricResult | undefined): string {
  if (verdict === 'pass') {
    const hasWarning = results.some((result) => result.verdict === 'fail');
    return `The candidate is not worse than the baseline${hasWarning ? ', except in what only warns' : ''}.`;
  }
  if (deciding === undefined) return 'No metric that can fail the gate was measured.';
  if (isProblem(deciding)) return deciding.text;
  const name = `“${nameOf(deciding)}”`;
  if (verdict === 'fail') return `The candidate is worse than the baseline in ${name}.`;
  const lacking = tooFew(deciding);
  if (lacking !== undefined) return `Too few ${lacking} to tell whether the candidate is worse in ${name}.`;
  // Some pairs or rounds can be far over the limit while the typical one is within it.
  return shareOfLimit(deciding) > 1 || deciding.worseIn
    ? `The candidate may be worse than the baseline in ${name}.`
    : `${name} varies too much to tell whether the candidate is worse.`;
}

/** Names the metric whose margin is furthest from its limit, because a pass says least about that one. */
function ruledOutText(results: readonly MetricResult[]): string | undefined {
  const passed = results.filter(({ action, ruledOut }) => action === 'fail' && ruledOut !== undefined);
  if (passed.length === 0) return undefined;
  const width = ({ ruledOut, smallestEffect }: MetricResult): number => ruledOut! / smallestEffect!;
  const [widest, ...others] = passed.filter((one) => width(one) > 1).sort((a, b) => width(b) - width(a));
  if (widest === undefined) return 'Ruled out: a change over the limit of any metric.';
  const withinLimit = passed.length - others.length - 1;
  const parts = [
    `${effectText(widest.metric, widest.ruledOut!)} in “${nameOf(widest)}”`,
    others.length > 0 && `the margin of ${countOf(others.length, 'more metric')}`,
    withinLimit > 0 && `the limit of ${countOf(withinLimit, 'other')}`,
  ];
  return `Ruled out: ${joined(parts, ', ')}.`;
}

function noiseText(result: MetricResult): string | undefined {
  const { metric, noise, margin, pairs } = result;
  if (noise === undefined || margin === undefined) return undefined;
  const measured = countOf(pairs, isOfStage(metric) ? 'round' : 'pair');
  return `“${nameOf(result)}” varied by ${formatShare(noise)} over ${measured}. A pass must rule out ${effectText(metric, margin)}.`;
}

function tooFew({ metric, pairs, couldHaveSeen }: MetricResult): 'pairs' | 'rounds' | undefined {
  if (isOfStage(metric)) return pairs < LEAST_ROUNDS ? 'rounds' : undefined;
  return couldHaveSeen === undefined ? 'pairs' : undefined;
}

/** It only warns, is undecided, and was within its limit or hardly measured: there is nothing to warn of. */
function isIdle(result: MetricResult): boolean {
  return (
    result.action === 'warn' &&
    result.verdict === 'inconclusive' &&
    (shareOfLimit(result) <= 1 || tooFew(result) !== undefined)
  );
}

/** A metric that only warns decides nothing. */
function markOf(result: MetricResult): Mark {
  if (result.verdict === 'pass' || result.action === 'fail') return result.verdict;
  return isIdle(result) ? 'info' : 'warning';
}

/** By their mark, and then by how much of its limit the change is. */
function worstMetricsFirst(results: readonly MetricResult[]): MetricResult[] {
  return results.toSorted((a, b) => ORDER.indexOf(markOf(a)) - ORDER.indexOf(markOf(b)) || byBlame(a, b));
}

function nameOf({ metric, verdict, member }: MetricResult): string {
  return metricOf(metric).name + (member === undefined || verdict === 'pass' ? '' : ` (${member})`);
}

function figuresOf({ metric, baseline = 0, candidate = 0 }: MetricResult): [string, string] {
  const { format } = shownMetric(metric);
  return [format(baseline), format(candidate)];
}

/** Assumed: a reader who divides the two values notices five percent. */
function mediansDiffer({ baseline = 0, candidate = 0, ratio }: MetricResult): boolean {
  return ratio !== undefined && Math.abs(candidate / baseline / ratio - 1) > 0.05;
}

function effectText(metric: string, effect: number): string {
  return metricOf(metric).better === 'lower' ? `+${formatShare(effect)}` : changeText(1 / (1 + effect));
}

/** It has the direction, and the reason why a large change can pass. `space` can keep its first words on one line. */
export function limitText({ metric, smallestEffect, acceptedUntil }: MetricResult, space = ' '): string | undefined {
  if (smallestEffect === undefined) return undefined;
  const known = metricOf(metric);
  const limit = [known.better === 'lower' ? 'above' : 'below', effectText(metric, smallestEffect)];
  const floor = ifKnown(
    limitOf(0, { ...known, smallestEffect }) || undefined,
    (least) => `and ${shownMetric(metric).format(least)}`,
  );
  return joined([['worse', ...limit].join(space), floor, acceptedUntil && `(accepted until ${acceptedUntil})`], ' ');
}

/** With too few pairs it is not reliable. For rounds, and for a regression that comes and goes, a count stands in its place. */
function intervalText({
  metric,
  pairs,
  interval,
  couldHaveSeen,
  worseIn,
  worstRatio,
}: MetricResult): string | undefined {
  if (worseIn && isOfStage(metric)) return `worse in ${worseIn} of ${countOf(pairs, 'round')}`;
  if (worseIn) return `up to ${formatNumber(worstRatio ?? NaN)} × worse in ${worseIn} of ${countOf(pairs, 'pair')}`;
  if (couldHaveSeen === undefined || interval === undefined) return undefined;
  const [low, high] = interval.map((ratio) =>
    changeText(Math.abs(ratio - 1) < 0.1 ? ratio : Math.round(100 * ratio) / 100),
  );
  return `${low!.replace('%', '')} to ${high!}`;
}

function checkRow(result: MetricResult): CheckRow {
  const [change, range] = [ifKnown(result.ratio, changeText), intervalText(result)];
  return {
    mark: markOf(result),
    name: nameOf(result),
    value: change && range ? `${change} (${range})` : (change ?? range ?? ''),
    limit: joined([figuresOf(result).join('\u00a0→\u00a0'), limitText(result, '\u00a0')], ', '),
    // Where a count is shown, the change is not what is limited.
    share: change && result.smallestEffect && !result.worseIn ? Math.max(0, shareOfLimit(result)) : undefined,
  };
}
