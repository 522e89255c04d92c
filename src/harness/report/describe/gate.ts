/** A gate, and the self-test that counts its false alarms. */
import type { GateDocument, MetricResult } from '../../results/gate.ts';
import { countOf, formatMs, formatSeconds, formatShare } from '../../results/run/index.ts';
import {
  answer,
  type Blocks,
  type Cell,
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
} from '../blocks.ts';
import { type Change, changesChart } from '../charts/changes.ts';
import type { ReportOptions, ResultOf } from '../result.ts';
import {
  figuresOf,
  gateSummary,
  hasFigures,
  intervalText,
  isCoverage,
  limitText,
  markOf,
  nameOf,
  PAIRED,
  worstMetricsFirst,
} from './gate-summary.ts';
import { changeText } from '../wording/gate.ts';
import { acceptSection, whereSection } from './gate-cause.ts';
import { ifKnown, joined, labelsOf, runAgain } from './parts.ts';
import { snapshotTable } from './snapshot.ts';

export function describeGate(gate: ResultOf<'gate'>, { summary }: ReportOptions = {}): Blocks {
  const { partial, startedAt, environment } = gate;
  const pairs = 'pairCount' in gate ? gate.pairCount : gate.pairs.length;
  const side = ({ target, version, tls, linkRttMs }: GateDocument['baseline']): string => {
    const known = joined(
      [version !== target && version, tls && 'TLS', linkRttMs !== undefined && `links of ${formatMs(linkRttMs)}`],
      ', ',
    );
    return joined([target, known && `(${known})`], ' ');
  };
  const about = `${side(gate.candidate)} against ${side(gate.baseline)}: ${countOf(pairs, 'pair')} in ${formatSeconds(Math.round(gate.durationS))}`;
  const summed = answer({ subject: 'Gate', ...gateSummary(gate), namesVerdict: true, partial, about, startedAt });
  const head = [summed, whereSection(gate), acceptSection(gate)];
  if (summary) return head;
  const results = worstMetricsFirst(gate.results).filter(hasFigures);
  const columns = ['Metric', 'Change', '95% interval', 'Baseline', 'Candidate', 'Limit', 'Smallest detectable change'];
  const rows = results.map(rowOf);
  const data = { columns, rows: rows.map((row) => row.map((cell) => itemOf(cell).text)) };
  const note = `${PAIRED} The smallest detectable change is found in nine of ten gates on this machine.`;
  const all = table({ columns, rows, note });
  const labels = labelsOf(environment).join(', ');
  const disk = pairs > 0 && gate.disk.verdict === 'pass' ? gate.disk.text : '';
  return [
    head,
    section(
      'What was measured',
      inShort(all),
      folded(`All ${countOf(rows.length, 'metric')}`, all),
      chart('changes', () => changesChart(results.flatMap(changeOf), data)),
      snapshotTable({ Baseline: gate.baseline.snapshot, Candidate: gate.candidate.snapshot }),
      list([disk, ...gate.notes.filter(isCoverage), labels && `Labels: ${labels}`].filter(Boolean)),
    ),
    runAgain(gate.command, environment),
  ];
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

function rowOf(result: MetricResult): Cell[] {
  const { ratio, couldHaveSeen } = result;
  const seen = ifKnown(couldHaveSeen, (share) => (share > 1 ? 'over 100%' : formatShare(share))) ?? 'too noisy';
  return [
    { mark: markOf(result), text: nameOf(result) },
    ifKnown(ratio, changeText) ?? '–',
    intervalText(result) ?? '–',
    ...figuresOf(result),
    limitText(result) ?? '–',
    seen,
  ];
}

/** With too few pairs there is no interval to draw. */
function changeOf(result: MetricResult): Change[] {
  const { verdict, ratio, interval, couldHaveSeen } = result;
  if (!ratio || couldHaveSeen === undefined || !interval?.every((bound) => bound > 0 && bound < Infinity)) return [];
  return [{ label: `${MARKS[verdict].sign} ${nameOf(result)}: ${changeText(ratio)}`, verdict, ratio, interval }];
}
