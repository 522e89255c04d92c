/** Renders a plan's answer as the first screen of its report. */
import type { AnsweredPlan } from '../../../results/plan.ts';
import { plannedSize } from '../../../judge/plan/chosen.ts';
import type { AnswerRow } from '../../../results/plan-answer.ts';
import { formatBytes } from '../../../format/figures.ts';
import { answer, type Blocks, type CheckRow, facts, flat, htmlOnly, list, note, only, section } from '../../blocks.ts';
import { fractionOf, joined } from '../phrases.ts';
import { actionsSection, assumptionsTable, headline, hostFact, rowsTable } from './answer.ts';
import { clusterLine } from './growth.ts';
import { detailText } from './headline.ts';
import { legendText } from './legend.ts';
import { columnTitles, hasAction, isLatency, rowCells, STATES } from './rows.ts';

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

/** The top of the report. The page's first screen has no flags, so its commands follow below. */
export function reportAnswer(plan: AnsweredPlan): Blocks {
  const head = { ...headline(plan), second: { text: detailText(plan) } };
  const about = joined([clusterLine(plan), plan.source, `planned on ${plan.horizon.from}`]);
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
