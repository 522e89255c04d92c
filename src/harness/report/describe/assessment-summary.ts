/** An assessment at a glance: one answer, the checks of the probe, a row for each load, and the settings. */
import { isOfProbe, loadVerdict } from '../../judge/index.ts';
import { assessmentDecision } from '../wording/run/result.ts';
import { countOf, formatMs, type Probe, type Recommendation, type Run, type Verdict } from '../../results/run/index.ts';
import { type AnswerBlock, type CheckRow, flat, type Item, worstMarksFirst } from '../blocks.ts';
import type { ResultOf } from '../result.ts';
import { joined, orDash, shareOf } from './parts.ts';
import { probeNotes, probeRows, probeSentence, testedText } from './probe-summary.ts';
import { conditionsText, loadName, responseLimitMs } from './run-answer.ts';
import { settingsInShort } from './settings.ts';

export function assessmentSummary(
  { verdict, runs, decision = assessmentDecision(runs) }: ResultOf<'assessment'>,
  recommendations: readonly Recommendation[],
): Required<Pick<AnswerBlock, 'verdict' | 'text' | 'checks' | 'settings' | 'notes' | 'next'>> {
  const probe = runs.find((run) => run.disk !== undefined)?.disk;
  // An earlier release stored no decision, and can have decided otherwise.
  const isDecided = decision.verdict === verdict;
  const isByProbe = probe?.verdict === verdict && (isOfProbe(decision) || !isDecided);
  const isSettled = verdict === 'pass' && probe?.verdict === 'inconclusive';
  const undecided = verdict === 'pass' ? runs.filter((run) => loadVerdict(run) !== 'pass') : [];
  const settled = [
    undecided.length > 0 && `This machine could not judge ${countOf(undecided.length, 'load')}, so the probe decides.`,
    isSettled && 'The probe was inconclusive, but the members met every limit.',
  ];
  const notes: Item[] = [
    ...(isByProbe || isSettled || !isDecided ? [] : [{ mark: verdict, text: decision.text }]),
    ...(probe ? probeNotes(probe) : []),
    ...settled.flatMap((text) => (text ? { text } : [])),
  ];
  const next = [
    probe && testedText(probe),
    conditionsText(runs[0]!, isByProbe || isSettled).trim(),
    isDecided && decision.next,
  ];
  const deciding = runs.find(({ profile }) => profile.name === decision.load);
  const rows = (probe ? probeRows(probe) : []).map((row): CheckRow =>
    isSettled && row.mark === 'inconclusive' ? { ...row, mark: 'info' } : row,
  );
  return {
    verdict,
    text:
      isByProbe || isSettled
        ? probeSentence(probe, verdict)
        : loadSentence(verdict, deciding && loadName(deciding), probe),
    checks: worstMarksFirst([...rows, ...runs.map((run) => loadRow(run, verdict))]),
    settings: flat(settingsInShort(recommendations, runs[0]!)),
    notes,
    next: [joined(next, ' ')].filter(Boolean),
  };
}

function loadSentence(verdict: Verdict, load: string | undefined, probe: Probe | undefined): string {
  if (load === undefined) return `Inconclusive: ${probe ? 'not all loads were' : 'the disk was not'} measured`;
  const outcome = { pass: 'meets its limits', fail: 'misses a limit', inconclusive: 'is inconclusive' }[verdict];
  return `etcd${probe === undefined ? '' : ` on ${probe.path}`} ${outcome} under the load of ${load}`;
}

/** What a load misses need not be its response time, so only a pass shows that. */
function loadRow(run: Run, whole: Verdict): CheckRow {
  const verdict = loadVerdict(run);
  const { name } = run.profile;
  if (verdict !== 'pass') {
    return {
      mark: whole === 'pass' ? 'info' : verdict,
      name,
      value: verdict === 'fail' ? 'misses a limit' : verdict,
      limit: '',
    };
  }
  const limitMs = responseLimitMs(run);
  const limit = joined([limitMs !== undefined && `limit ${formatMs(limitMs)}`, '(response p99)'], ' ');
  const { responseMs } = run.total;
  return { mark: verdict, name, value: orDash(responseMs, 'p99'), limit, share: shareOf(responseMs.p99, limitMs) };
}
