/** Renders a plan's answer as the terminal's summary, and the parts that its report shares. */
import type { AnsweredPlan } from '../../../results/plan.ts';
import { currentVolume } from '../../../judge/plan/chosen.ts';
import { listText } from '../../../wording/wording.ts';
import {
  answer,
  type AnswerBlock,
  type Blocks,
  blocksForFormat,
  type DataTable,
  type Fact,
  facts,
  line,
  list,
  note,
  paragraph,
  section,
  table,
} from '../../blocks.ts';
import { toText } from '../../formats/text.ts';
import { joined, midSentence } from '../phrases.ts';
import { phraseFor } from './conditions.ts';
import { largestFact } from './contents.ts';
import {
  asksWhichDisk,
  type ComparingPlan,
  comparisonTable,
  namedDisksChart,
  io2Text,
  namedDiskNotes,
  namedDisksTable,
  probeFact,
  shownDisks,
} from './disks.ts';
import { clusterLine, nameText } from './growth.ts';
import { coversDisk, isOrder } from './coverage.ts';
import { planHeadline } from './headline.ts';
import { briefLeadText, leadText, orderDetailsText } from './lead.ts';
import { worstState } from '../../../judge/plan/answer.ts';
import { notCheckedFact } from './host.ts';
import { dueDay } from './needs.ts';
import { isOrderInHeadline } from './order.ts';
import { fileFact, isEmergency, stepsNote } from './outlook.ts';
import { firstCheckText } from './quota-notes.ts';
import { nextStep, workloadsFact } from './requirements.ts';
import { actionText, columnTitles, rowCells, STATES } from './rows.ts';
import { summarySettings } from './settings.ts';

export const SUBJECT = 'Capacity plan';

export function headline(plan: AnsweredPlan): AnswerBlock {
  return {
    subject: joined([SUBJECT, nameText(plan)]),
    verdict: plan.verdict,
    badge: STATES[worstState(plan.answer.rows.map(({ state }) => state))],
    isEstimate: true,
    ...planHeadline(plan),
  };
}

export function rowsTable(plan: AnsweredPlan): DataTable {
  const { has, today, atHorizon } = columnTitles(plan);
  const rows = plan.answer.rows.map((row) => rowCells(plan, row));
  const hasDates = rows.some(({ from }, i) => from !== '' && plan.answer.rows[i]!.day !== plan.horizon.from);
  return {
    columns: ['  Per member', has, today, atHorizon ?? [], hasDates ? 'From' : []].flat(),
    rows: rows.map((cells) => [
      { mark: cells.mark, text: cells.name },
      ...[
        cells.has,
        cells.today,
        atHorizon ? cells.atHorizon : [],
        hasDates ? (cells.tightFrom ?? cells.from) : [],
      ].flat(),
    ]),
  };
}

/** The table dates a row like its step, so a later shortage is named below. The page's table has both dates. */
function laterShortageText(plan: AnsweredPlan): string | false {
  const later = plan.answer.rows.map((row) => rowCells(plan, row)).filter(({ tightFrom }) => tightFrom);
  const shortages = later.map(({ name, from }) => `${midSentence(name)} from ${from}`);
  return later.length > 0 && `Tight at first, and then short: ${listText(shortages)}.`;
}

/** A row that is lacking even with the lower snapshot count shows the need with that setting. A summary says so if their dates differ. */
function tunedText({ answer: { rows, actions } }: AnsweredPlan, isSummary: boolean): string | false {
  const step = actions.find(({ id, resource }) => id === 'snapshot-count' && resource !== 'quotaBytes');
  const row = rows.find(({ resource }) => resource === step?.resource);
  if (row === undefined || row.state === 'fits' || row.todayAfterSteps) return false;
  if (row.needsOnlySetting)
    return !isSummary && 'The needs in the table are those before the lower snapshot count, which is enough.';
  const isStepEarlier = step!.day.slice(0, 7) < dueDay(row).slice(0, 7);
  return (!isSummary || isStepEarlier) && 'The needs in the table assume the lower snapshot count.';
}

function unfreedText({ outlook, answer }: AnsweredPlan, isSummary: boolean): string | false {
  if (answer.rows.some(({ todayAfterSteps }) => todayAfterSteps !== undefined))
    return 'The quota’s row and today’s memory show the need without the steps, and the rest assumes them.';
  const frees = outlook.steps.some(({ savesBytes }) => savesBytes > 0) && answer.rows[0]!.atHorizon !== null;
  return frees && !isSummary && 'The quota’s row shows the need without the steps, and the other rows assume them.';
}

export function toDoTitle(plan: AnsweredPlan): string {
  return firstCheckText(plan) ? 'To do, after a check of the cluster’s own data' : 'To do';
}

export function actionsSection(plan: AnsweredPlan, title: string, hasCommands: boolean, isSummary = false): Blocks {
  const items = plan.answer.actions.map((action) => ({
    text: actionText(plan, action),
    code: hasCommands ? action.command : undefined,
  }));
  return (
    items.length > 0 &&
    section(
      title,
      list(items, 'steps'),
      note(
        joined(
          [
            hasCommands && laterShortageText(plan),
            tunedText(plan, isSummary),
            unfreedText(plan, isSummary),
            hasCommands && stepsNote(plan, isSummary),
          ],
          ' ',
        ),
      ),
    )
  );
}

type Assumptions = AnsweredPlan['answer']['assumptions'];

export function assumptionsTable(assumptions: Assumptions): Blocks {
  const rows = assumptions.map(({ text, flags }) => [text, flags]);
  return table({ columns: ['Assumes', 'If not'], rows, words: true });
}

/** The disks come directly under the headline, and the rows after them. */
export function whichDiskAnswer(plan: ComparingPlan<AnsweredPlan>, head: AnswerBlock, lead = leadText(plan)): Blocks {
  return [
    answer({ ...head, comparison: namedDisksTable(plan) }),
    namedDisksChart(plan),
    section('Notes', list(namedDiskNotes(plan))),
    section('Resources', lead !== '' && paragraph(lead), table(rowsTable(plan))),
  ];
}

/** The details of an order, or else what was not checked. */
export function hostFact(plan: AnsweredPlan): Fact {
  if (isEmergency(plan) && isOrder(plan)) return ['Order', undefined];
  if (!isOrder(plan)) return notCheckedFact(plan);
  return ['Order', orderDetailsText(plan, isOrderInHeadline(plan)) || undefined];
}

/** One screen of a terminal, and room for a table of disks. */
const MAX_SUMMARY_LINES = { plain: 30, withDisks: 40 };

/**
 * The versions of a summary, longest first. The least important advice is dropped first, and the evidence for the answer is kept.
 * Those in one group differ only in minor advice.
 */
function listSummaries(plan: AnsweredPlan, head: AnswerBlock, warnings: Blocks): Blocks[][] {
  const hasChoice = offersChoice(plan);
  const essentials = (lead: string, about = clusterLine(plan)): Blocks => [
    asksWhichDisk(plan)
      ? whichDiskAnswer(plan, { ...head, about }, lead)
      : answer({ ...head, about, ...(lead !== '' && { second: { text: lead } }), comparison: rowsTable(plan) }),
    actionsSection(plan, toDoTitle(plan), true, true),
    hasChoice && !asksWhichDisk(plan) && table(comparisonTable(plan, shownDisks(plan), true)),
  ];
  const io2: Fact = ['Disk type', hasChoice ? io2Text(plan) : undefined];
  const caveats = [probeFact(plan)];
  const main = [io2, workloadsFact(plan), hostFact(plan), probeFact(plan), largestFact(plan)];
  // The headline has the same needs, without their flags.
  const briefMain = main.filter(([name]) => name !== 'Not checked');
  const settings = plan.managed ? [] : summarySettings(plan);
  const whole = essentials(leadText(plan));
  const { assumptions } = plan.answer;
  const first = (count: number): Assumptions =>
    assumptions.filter(({ isDeciding }, i) => isDeciding === true || i < count);
  const build = (rows: readonly Fact[], listed: Assumptions, last: Blocks, top = whole): Blocks => [
    top,
    facts(rows),
    assumptionsTable(listed),
    section('Warnings', warnings),
    last,
  ];
  const more = line('Add --details for all settings and assumptions.');
  const timeouts = settings.filter(([name]) => name === 'Timeouts');
  const brief = essentials(briefLeadText(plan));
  const notInHeadline = first(0).filter((assumption) => phraseFor(plan, assumption) === undefined);
  return [
    [
      build([...main, fileFact(plan), ...settings], assumptions, nextStep(plan)),
      build([...main, ...settings], assumptions, nextStep(plan)),
      build([...main, ...settings], assumptions, undefined),
      build([...briefMain, ...settings], first(3), more),
      build([...briefMain, ...settings], first(0), more),
      build([...briefMain, ...timeouts], first(3), more),
      build([...briefMain, ...timeouts], first(0), more),
    ],
    [build(briefMain, first(3), more), build(briefMain, first(0), more)],
    [build(caveats, first(2), more), build(caveats, first(0), more)],
    [build(caveats, first(0), more, brief)],
    [build(caveats, notInHeadline, more, brief)],
    [build(caveats, notInHeadline, more, essentials(briefLeadText(plan), nameText(plan)))],
  ];
}

function offersChoice(plan: AnsweredPlan): boolean {
  return coversDisk(plan) && !isEmergency(plan) && currentVolume(plan) === undefined && shownDisks(plan).length > 1;
}

/** The longest summary that fits a screen. The headline's conditions become one paragraph before more than minor advice is dropped. */
export function summaryAnswer(plan: AnsweredPlan, warnings: Blocks): Blocks {
  const maxLines = MAX_SUMMARY_LINES[offersChoice(plan) ? 'withDisks' : 'plain'];
  const fits = (blocks: Blocks): boolean =>
    toText(blocksForFormat('text', blocks), { summary: true }).trimEnd().split('\n').length <= maxLines;
  const head = headline(plan);
  const listed = listSummaries(plan, head, warnings);
  const longest = listed[0]!.find(fits);
  if (longest) return longest;
  const unlisted = listSummaries(plan, { ...head, conditions: [head.conditions!.join(' ')] }, warnings);
  const others = unlisted.flatMap((group, i) => [...group, ...(listed[i + 1] ?? [])]);
  return others.find(fits) ?? others.at(-1);
}
