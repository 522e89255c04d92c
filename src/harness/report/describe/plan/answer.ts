/** Renders a plan's answer: as the terminal's summary, and as the first screen of its report. */
import type { AnsweredPlan } from '../../../results/plan.ts';
import { currentVolume, plannedSize } from '../../../judge/plan/chosen.ts';
import type { AnswerAction, AnswerRow } from '../../../results/plan-answer.ts';
import { formatBytes } from '../../../format/figures.ts';
import {
  answer,
  type AnswerBlock,
  type Blocks,
  blocksForFormat,
  type CheckRow,
  type DataTable,
  type Fact,
  facts,
  flat,
  htmlOnly,
  list,
  note,
  only,
  paragraph,
  section,
  table,
} from '../../blocks.ts';
import { toText } from '../../formats/text.ts';
import { fractionOf, joined } from '../phrases.ts';
import { extrapolationText } from './caveats.ts';
import { largestFact } from './contents.ts';
import {
  asksWhichDisk,
  type ComparingPlan,
  comparisonTable,
  io2Text,
  namedDiskNotes,
  namedDisksChart,
  namedDisksTable,
  probeFact,
  shownDisks,
  whichDiskHeadline,
} from './disks.ts';
import { clusterLine, databaseText, nameText } from './growth.ts';
import { detailText, headlineText, hostsText, isOrder, orderText } from './headline.ts';
import { hostToOrderFact } from './host.ts';
import { legendText } from './legend.ts';
import { fileFact, isEmergency, stepsNote } from './outlook.ts';
import { nextStep, workloadsFact } from './requirements.ts';
import { actionText, columnTitles, isLatency, rowCells, STATES, hasAction } from './rows.ts';
import { summarySettings } from './settings.ts';

export const SUBJECT = 'Capacity plan';

function headline(plan: AnsweredPlan): AnswerBlock {
  return {
    subject: joined([SUBJECT, nameText(plan)]),
    verdict: plan.verdict,
    badge: STATES[plan.answer.state],
    isEstimate: true,
    text: asksWhichDisk(plan) ? whichDiskHeadline(plan) : headlineText(plan),
  };
}

function rowsTable(plan: AnsweredPlan): DataTable {
  const { has, today, atHorizon } = columnTitles(plan);
  const rows = plan.answer.rows.map((row) => rowCells(plan, row));
  const hasDates = rows.some(({ from }, i) => from !== '' && plan.answer.rows[i]!.day !== plan.horizon.from);
  return {
    columns: ['  Per member', has, today, atHorizon ?? [], hasDates ? 'From' : []].flat(),
    rows: rows.map((cells) => [
      { mark: cells.mark, text: cells.name },
      ...[cells.has, cells.today, atHorizon ? cells.atHorizon : [], hasDates ? cells.from : []].flat(),
    ]),
  };
}

/** A tight quota's need can far exceed it, so it shows why it is not short. */
function stateText(plan: AnsweredPlan, { resource, state }: AnswerRow, from: string): string {
  const { sizing } = plannedSize(plan).order;
  if (resource === 'quotaBytes' && state === 'tight' && hasAction(plan, 'raise-quota'))
    return `or ${formatBytes(sizing.quotaBytes)} once raised`;
  const when = from !== 'now' && state !== 'unknown' && `${from === 'the change' ? 'after' : 'from'} ${from}`;
  return joined([STATES[state].word.toLowerCase(), when], ' ');
}

/** The bar shows the need at the horizon as a share of what a member has. */
function rowWithBar(plan: AnsweredPlan, row: AnswerRow): CheckRow {
  const { mark, name, has, today, atHorizon, from } = rowCells(plan, row);
  if (isLatency(row))
    return { mark, name, value: has, limit: `must be ${today}`, share: fractionOf(row.has, row.today ?? undefined) };
  if (row.resource === 'disk') return { mark, name, value: has, limit: '' };
  const state = row.state !== 'fits' && stateText(plan, row, from);
  return {
    mark,
    name,
    value: today === atHorizon ? today : `${today} → ${atHorizon}`,
    limit: joined([row.has === null ? 'not measured' : `of ${has}`, row.has !== null && state], ', '),
    share: fractionOf(row.atHorizon, row.has ?? undefined),
  };
}

/** Explains an action that is due before the date in its row. */
function earlyText({ answer: { rows, actions } }: AnsweredPlan): string | false {
  const isEarly = ({ resource, day, kind }: AnswerAction): boolean =>
    kind !== 'measurement' &&
    rows.some((row) => row.resource === resource && row.state === 'short' && row.day!.slice(0, 7) > day.slice(0, 7));
  return actions.some(isEarly) && 'A step is due when the margin ends, which is before the shortage begins.';
}

function actionsSection(plan: AnsweredPlan, title: string, hasCommands: boolean, isSummary = false): Blocks {
  const items = plan.answer.actions.map((action) => ({
    text: actionText(plan, action),
    code: hasCommands ? action.command : undefined,
  }));
  return (
    items.length > 0 &&
    section(
      title,
      list(items, 'steps'),
      note(joined([earlyText(plan), hasCommands && stepsNote(plan, isSummary)], ' ')),
    )
  );
}

function assumptionsTable({ answer: { assumptions } }: AnsweredPlan, max = Infinity): Blocks {
  const rows = assumptions.slice(0, max).map(({ text, flags }) => [text, flags]);
  return table({ columns: ['Assumes', 'If not'], rows, words: true });
}

/** The disks come directly under the headline, and the rows after them. */
function whichDiskAnswer(plan: ComparingPlan<AnsweredPlan>, about: string): Blocks {
  return [
    answer({ ...headline(plan), about, comparison: namedDisksTable(plan) }),
    namedDisksChart(plan),
    section('Notes', list(namedDiskNotes(plan))),
    section('Resources', paragraph(joined([databaseText(plan), extrapolationText(plan)], ' ')), table(rowsTable(plan))),
  ];
}

/** The top of the report. The page's first screen has no flags, so its commands follow below. */
export function reportAnswer(plan: AnsweredPlan): Blocks {
  const head = { ...headline(plan), second: { text: detailText(plan) } };
  const about = joined([clusterLine(plan), plan.source, `planned on ${plan.horizon.from}`]);
  if (asksWhichDisk(plan))
    return [
      whichDiskAnswer(plan, about),
      actionsSection(plan, 'To do', true),
      facts([hostFact(plan)]),
      section('Change an assumption', assumptionsTable(plan)),
    ];
  const { today, atHorizon } = columnTitles(plan);
  const label = `${today} per member${atHorizon ? ` → ${atHorizon.replace('By', 'by')}` : ''}, with margins`;
  const assumed = plan.answer.assumptions.map(({ text }) => text);
  const aside = flat([actionsSection(plan, 'To do', false), facts([hostFact(plan)])]);
  const settings = flat([note(legendText(plan)), assumed.length > 0 && section('Assumes', list(assumed))]);
  return [
    only(
      ['text', 'markdown'],
      [answer({ ...head, about, comparison: rowsTable(plan) }), actionsSection(plan, 'To do', true)],
    ),
    htmlOnly(
      answer({
        ...head,
        about,
        groups: [{ label, rows: plan.answer.rows.map((row) => rowWithBar(plan, row)) }],
        aside,
        settings,
      }),
      plan.answer.actions.some(({ command }) => command) && actionsSection(plan, 'Commands', true),
    ),
    section('Change an assumption', assumptionsTable(plan)),
  ];
}

/** What to order if the headline does not say so. */
function hostFact(plan: AnsweredPlan): Fact {
  if (isEmergency(plan)) return ['Hosts', undefined];
  if (!isOrder(plan)) return hostToOrderFact(plan);
  return [
    'Order',
    plan.answer.state === 'fits' && !asksWhichDisk(plan)
      ? undefined
      : joined([`${hostsText(plan)}.`, orderText(plan)], ' '),
  ];
}

function memoryFact({ host, answer: { memoryLimitDatabaseBytes: limitBytes } }: AnsweredPlan): Fact {
  const limit = limitBytes !== undefined && `Today, the host has room for a database of ${formatBytes(limitBytes)}.`;
  return [
    'Memory',
    host && joined([`Reserve ${formatBytes(host.reserveBytes)} for etcd, with no container limit.`, limit], ' '),
  ];
}

/** One screen of a terminal. A comparison of disks may take half as much again. */
const MAX_SUMMARY_LINES = 30;

/** A summary that is too long gives up what --details also has, from the least important on. */
export function summaryAnswer(plan: AnsweredPlan, warnings: Blocks): Blocks {
  const disks = shownDisks(plan);
  const hasChoice = !isEmergency(plan) && currentVolume(plan) === undefined && disks.length > 1;
  const essentials = [
    asksWhichDisk(plan)
      ? whichDiskAnswer(plan, clusterLine(plan))
      : answer({
          ...headline(plan),
          second: { text: detailText(plan) },
          about: clusterLine(plan),
          comparison: rowsTable(plan),
        }),
    actionsSection(plan, 'To do', true, true),
    hasChoice && !asksWhichDisk(plan) && table(comparisonTable(plan, disks, true)),
  ];
  const io2: Fact = ['Disk type', hasChoice ? io2Text(plan) : undefined];
  const main = [io2, workloadsFact(plan), hostFact(plan), probeFact(plan), largestFact(plan)];
  const settings = plan.managed ? [] : [...summarySettings(plan), memoryFact(plan)];
  const next = nextStep(plan);
  const build = (rows: readonly Fact[], maxAssumptions: number, last?: Blocks): Blocks => [
    essentials,
    facts(rows),
    assumptionsTable(plan, maxAssumptions),
    section('Warnings', warnings),
    last,
  ];
  const complete = build([...main, fileFact(plan), ...settings], Infinity, next);
  const shorter = [
    build([...main, ...settings], Infinity, next),
    build([...main, ...settings], Infinity),
    build([...main, ...settings], 3),
    build(main, 3),
    build([], 2),
  ];
  const height = (blocks: Blocks): number =>
    toText(blocksForFormat('text', blocks), { summary: true }).trimEnd().split('\n').length;
  return (
    [complete, ...shorter].find((blocks) => height(blocks) <= (hasChoice ? 1.5 : 1) * MAX_SUMMARY_LINES) ?? build([], 0)
  );
}
