/** Why a cluster is slow: the cause, what to do, the evidence and the checks. */
import { isWatched } from '../../judge/diagnosis/case.ts';
import type { Check, Diagnosis } from '../../judge/diagnosis/schema.ts';
import { OBJECTS } from '../../judge/diagnosis/checks/database.ts';
import { countOf, formatBytes, formatMs, formatSeconds, formatShare } from '../../results/run/index.ts';
import {
  answer,
  type Blocks,
  chart,
  type DataTable,
  detail,
  folded,
  inShort,
  type Item,
  line,
  list,
  MARKS,
  section,
  table,
} from '../blocks.ts';
import { incidentChart } from '../charts/incident.ts';
import { syncChart } from '../charts/member-syncs.ts';
import type { ResultOf } from '../result.ts';
import { runAgain, whatToDo } from './parts.ts';

export function describeDiagnosis(diagnosis: ResultOf<'diagnosis'>): Blocks {
  const { verdict, text, steps, evidence } = diagnosis;
  const head = { subject: 'Diagnosis', verdict, text };
  const toDo = whatToDo(steps);
  // A watch without end prints one of these whenever the cause changes.
  if ('at' in diagnosis) {
    return [
      inShort(line(`${diagnosis.at.slice(11, 19)} ${MARKS[verdict].sign} ${text}`)),
      detail(answer({ ...head, startedAt: diagnosis.at }), toDo, section('Why', list(evidence))),
    ];
  }
  const { checks, members, partial, startedAt, durationS, sources = [], memberFigures = [] } = diagnosis;
  const live = members.filter(isWatched).length;
  const watched = live === 0 ? [] : [`${countOf(live, 'member')}, watched for ${formatSeconds(Math.round(durationS))}`];
  // People want to see how many objects there are, and not only that they were counted.
  const passed = checks.filter(
    (check) => check.verdict === 'pass' && check.name !== OBJECTS && check.isLimited !== true,
  );
  return [
    answer({ ...head, partial, about: [...watched, ...sources].join('; '), startedAt }),
    toDo,
    section(
      'Why',
      chart('incident', () => incidentChart(diagnosis)),
      list(evidence),
      chart('syncs', () => syncChart(diagnosis)),
      memberFigures.some(({ role, syncs }) => role !== 'unknown' || syncs !== undefined) &&
        table(memberTable(diagnosis)),
    ),
    section(
      'Checks',
      list(checks.filter((check) => !passed.includes(check)).map(checkItem)),
      passed.length > 0 &&
        inShort(list([{ mark: 'pass', text: `Fine: ${passed.map(({ name }) => name).join(', ')}` }])),
      folded(`${countOf(passed.length, 'check')} passed`, list(passed.map(checkItem))),
    ),
    runAgain(diagnosis.command, diagnosis.environment),
  ];
}

function checkItem({ name, verdict, text, source }: Check): Item {
  return { mark: verdict, title: `${name}:`, text, aside: `Source: ${source}` };
}

function memberTable({ memberFigures = [] }: Diagnosis): DataTable {
  const cell = (value: number | undefined, format: (value: number) => string): string =>
    value === undefined ? '–' : format(value);
  const under = (ms: number): string => `under ${formatMs(ms)}`;
  const rows = memberFigures.map((member) => [
    member.name,
    member.role,
    member.version ?? '–',
    cell(member.slowestAnswerMs, formatMs),
    member.syncs === 0 ? 'no writes' : cell(member.syncP99UnderMs, under),
    cell(member.longestSyncOverMs, (ms) => (ms === 0 ? under(member.syncP99UnderMs ?? 1) : `over ${formatMs(ms)}`)),
    cell(member.databaseBytes, formatBytes),
    cell(member.quotaShare, formatShare),
  ]);
  return {
    columns: ['Member', 'Role', 'etcd', 'Slowest answer', 'WAL sync p99', 'Longest', 'Database', 'Of quota'],
    rows,
  };
}
