/** Renders a plan's answer as the terminal's summary, and the parts that its report shares. */
import type { AnsweredPlan } from '../../../results/plan.ts';
import { currentVolume } from '../../../judge/plan/chosen.ts';
import type { AnswerAction } from '../../../results/plan-answer.ts';
import { formatBytes } from '../../../format/figures.ts';
import {
  answer,
  type AnswerBlock,
  type Blocks,
  blocksForFormat,
  type DataTable,
  type Fact,
  facts,
  list,
  note,
  section,
  table,
} from '../../blocks.ts';
import { toText } from '../../formats/text.ts';
import { joined } from '../phrases.ts';
import { largestFact } from './contents.ts';
import {
  asksWhichDisk,
  comparisonTable,
  io2Text,
  namedDiskNotes,
  namedDisksTable,
  probeFact,
  shownDisks,
  whichDiskHeadline,
} from './disks.ts';
import { clusterLine, nameText } from './growth.ts';
import { detailText, headlineText, hostsText, isOrder, orderText } from './headline.ts';
import { hostToOrderFact } from './host.ts';
import { fileFact, isEmergency, stepsNote } from './outlook.ts';
import { nextStep, workloadsFact } from './requirements.ts';
import { actionText, columnTitles, rowCells, STATES } from './rows.ts';
import { summarySettings } from './settings.ts';

export const SUBJECT = 'Capacity plan';

export function headline(plan: AnsweredPlan): AnswerBlock {
  return {
    subject: joined([SUBJECT, nameText(plan)]),
    verdict: plan.verdict,
    badge: STATES[plan.answer.state],
    isEstimate: true,
    text: asksWhichDisk(plan) ? whichDiskHeadline(plan) : headlineText(plan),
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
      ...[cells.has, cells.today, atHorizon ? cells.atHorizon : [], hasDates ? cells.from : []].flat(),
    ]),
  };
}

/** Explains an action that is due before the date in its row. */
function earlyText({ answer: { rows, actions } }: AnsweredPlan): string | false {
  const isEarly = ({ resource, day, kind }: AnswerAction): boolean =>
    kind !== 'measurement' &&
    rows.some((row) => row.resource === resource && row.state === 'short' && row.day!.slice(0, 7) > day.slice(0, 7));
  return actions.some(isEarly) && 'A step is due when the margin ends, which is before the shortage begins.';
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
      note(joined([earlyText(plan), hasCommands && stepsNote(plan, isSummary)], ' ')),
    )
  );
}

export function assumptionsTable({ answer: { assumptions } }: AnsweredPlan, max = Infinity): Blocks {
  const rows = assumptions.slice(0, max).map(({ text, flags }) => [text, flags]);
  return table({ columns: ['Assumes', 'If not'], rows, words: true });
}

/** What to order if the headline does not say so. */
export function hostFact(plan: AnsweredPlan): Fact {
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
