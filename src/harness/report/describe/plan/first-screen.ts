/** Renders a plan's answer as the first screen of its report. */
import type { AnsweredPlan } from '../../../results/plan.ts';
import { plannedSize } from '../../../judge/plan/chosen.ts';
import type { AnswerResource, AnswerRow } from '../../../results/plan-answer.ts';
import type { State } from '../../../results/plan-terms.ts';
import { formatBytes } from '../../../format/figures.ts';
import {
  answer,
  type Blocks,
  facts,
  flat,
  htmlOnly,
  type Item,
  type NeedRow,
  type NeedsTable,
  note,
  only,
} from '../../blocks.ts';
import { fractionOf, joined, midSentence } from '../phrases.ts';
import { actionsSection, headline, hostFact, rowsTable, toDoTitle, whichDiskAnswer } from './answer.ts';
import { hasAction } from './coverage.ts';
import { asksWhichDisk } from './disks.ts';
import { clusterLine } from './growth.ts';
import { leadText } from './lead.ts';
import { columnTitles, isLatency, rowCells, shownWorstCase, STATES } from './rows.ts';
import { answerSettingsPanel } from './settings.ts';

const LEGEND = 'Needs include safety margins. A bar shows the need, and its tick what a member has.';

/** The resources whose minimum can be far below their need. */
const RESOURCES_WITH_MINIMUM: readonly AnswerResource[] = ['sizeBytes', 'iops', 'mibPerS', 'memoryBytes', 'cpus'];

/** Says why a row is not short, although its need may far exceed what a member has. */
function stateReason(plan: AnsweredPlan, { resource, state }: AnswerRow): string | undefined {
  if (state === 'unknown') return 'needs a measurement';
  if (state !== 'tight') return undefined;
  if (resource === 'quotaBytes' && hasAction(plan, 'raise-quota'))
    return `${formatBytes(plannedSize(plan).order.sizing.quotaBytes)} once raised`;
  return RESOURCES_WITH_MINIMUM.includes(resource) ? 'meets only the minimum' : undefined;
}

function stateText(state: State, from: string): string {
  const { word } = STATES[state];
  if (state === 'fits' || state === 'unknown') return word;
  if (from === 'now') return `${word} now`;
  return from === 'the change' ? `${word} after the change` : `${word} from ${from}`;
}

function withAside(text: string, aside: string | undefined): Item {
  return aside === undefined ? { text } : { text, aside };
}

/** Each cell has one amount. A worst case is not a need, so it is small print below the last one. */
function needRow(plan: AnsweredPlan, row: AnswerRow): NeedRow {
  const expected = { ...row, worstCase: undefined };
  const { mark, name, has, today, atHorizon, from, tightFrom } = rowCells(plan, expected);
  const worst = rowCells(plan, { ...expected, ...shownWorstCase(row) }).atHorizon;
  const lastNeed = withAside(atHorizon, worst === atHorizon ? undefined : `worst case ${worst}`);
  const hasGrowth = columnTitles(plan).atHorizon !== undefined;
  return {
    mark,
    name,
    amounts: [{ text: has }, ...(hasGrowth ? [{ text: today }] : []), lastNeed],
    share: isLatency(row)
      ? fractionOf(row.has, row.today ?? undefined)
      : fractionOf(
          row.todayAfterSteps ? Math.max(row.today!, row.atHorizon ?? 0) : row.atHorizon,
          row.has ?? undefined,
        ),
    state: withAside(
      stateText(row.state, from),
      tightFrom ? midSentence(stateText('tight', tightFrom)) : stateReason(plan, row),
    ),
  };
}

function needsTable(plan: AnsweredPlan): NeedsTable {
  const { has, today, atHorizon } = columnTitles(plan);
  return {
    columns: [has, today, atHorizon ?? []].flat(),
    rows: plan.answer.rows.map((row) => needRow(plan, row)),
    below: flat([note(LEGEND), actionsSection(plan, toDoTitle(plan), false), facts([hostFact(plan)])]),
  };
}

export function reportAnswer(plan: AnsweredPlan): Blocks {
  const head = {
    ...headline(plan),
    second: { text: leadText(plan) },
    about: joined([clusterLine(plan), plan.source, `planned on ${plan.horizon.from}`]),
  };
  if (asksWhichDisk(plan))
    return [
      whichDiskAnswer(plan, { ...head, second: undefined }),
      only(['text', 'markdown'], actionsSection(plan, toDoTitle(plan), true)),
      htmlOnly(actionsSection(plan, toDoTitle(plan), false)),
      facts([hostFact(plan)]),
    ];
  return [
    only(
      ['text', 'markdown'],
      [answer({ ...head, comparison: rowsTable(plan) }), actionsSection(plan, toDoTitle(plan), true)],
    ),
    htmlOnly(answer({ ...head, needs: needsTable(plan), panel: plan.managed ? undefined : answerSettingsPanel(plan) })),
  ];
}

/** The page's first screen has no flags, so the commands of its actions follow further down. */
export function commandsSection(plan: AnsweredPlan): Blocks {
  return plan.answer.actions.some(({ command }) => command) && htmlOnly(actionsSection(plan, 'Commands', true));
}
