/** A plan's headline, which is safe to quote without the rest: a sentence that answers its question, and a short one for each condition. */
import { capitalize, pluralize } from '../../../format/figures.ts';
import { isAtLeast } from '../../../judge/plan/answer.ts';
import { shownDisk } from '../../../judge/plan/chosen.ts';
import { MANAGED_SERVICES } from '../../../judge/plan/managed.ts';
import type { AnswerRow } from '../../../results/plan-answer.ts';
import type { AnsweredPlan } from '../../../results/plan.ts';
import { listText } from '../../../wording/wording.ts';
import type { Headline } from '../../blocks.ts';
import { joined } from '../phrases.ts';
import { assumesText, uncheckedText } from './conditions.ts';
import { coversDisk, findRow, hasAction, isOrder, isVolumeRow } from './coverage.ts';
import { asCompared, asksWhichDisk, type ComparingPlan, diskChoiceText, probeBasisText } from './disks.ts';
import { growthFactor, horizonText, presentSizeText } from './growth.ts';
import { guessText, isGuessInHeadline } from './guess.ts';
import { beforeBuyingText, littleRoomText, reservationText } from './host.ts';
import { isJobLimitClose, jobLimitText } from './lead.ts';
import { moveText } from './move.ts';
import { needsText, shortBeforeChangeText } from './needs.ts';
import { hostsForDiskText, isOrderInHeadline, listOrderNotes, orderText, startText } from './order.ts';
import { emergencyText } from './outlook.ts';
import {
  joinClauses,
  listProblems,
  listUnknownClauses,
  quotaText,
  type Subject,
  THE_CLUSTER,
  verb,
} from './problems.ts';
import { listQuotaNotes } from './quota-notes.ts';
import { longerTimeoutsText } from './settings.ts';
import { listVolumeNotes } from './volume-notes.ts';

/** Sentences that may lack their capital and their period. */
type Sentences = (string | undefined)[];

export function planHeadline(plan: AnsweredPlan): Headline {
  const sentences = [
    ...answerQuestion(plan),
    isJobLimitClose(plan) ? jobLimitText(plan) : undefined,
    shortBeforeChangeText(plan),
    ...listQuotaNotes(plan),
    ...listHardwareNotes(plan),
    longerTimeoutsText(plan),
    assumesText(plan),
    isGuessInHeadline(plan) ? guessText(plan) : undefined,
    uncheckedText(plan),
  ];
  const [text, ...conditions] = sentences.flatMap((sentence) => (sentence ? asSentence(sentence) : []));
  return { text: text!, conditions: conditions.join(' ') };
}

/** Readers take the order of the notes for that of the steps. */
function listHardwareNotes(plan: AnsweredPlan): Sentences {
  const volume = listVolumeNotes(plan);
  const host = [moveText(plan), beforeBuyingText(plan), reservationText(plan), littleRoomText(plan)];
  const [first, second] = plan.answer.actions.filter(({ id }) =>
    ['larger-host', 'upgrade-volume', 'probe'].includes(id),
  );
  return second && first!.id === 'larger-host' ? [...host, ...volume] : [...volume, ...host];
}

function answerQuestion(plan: AnsweredPlan): Sentences {
  const { rows } = plan.answer;
  const emergency = findRow(plan, 'quotaBytes')!.state !== 'fits' && emergencyText(plan);
  if (emergency) return emergencyAnswer(plan, withoutStop(emergency));
  if (asksWhichDisk(plan)) return diskAnswer(plan);
  const subject = subjectOf(plan);
  if (rows.some(({ state }) => isAtLeast(state, 'tight')))
    return [problemsText(plan, rows, subject), isOrder(plan) ? startText(plan) : undefined];
  return isOrder(plan) ? orderAnswer(plan, subject) : [fitAnswer(plan, subject)];
}

/** The name etcd is never capitalized. */
function asSentence(text: string): string {
  return `${withoutStop(text.startsWith('etcd') ? text : capitalize(text))}.`;
}

function withoutStop(sentence: string): string {
  return sentence.replace(/\.$/, '');
}

function problemsText(plan: AnsweredPlan, rows: readonly AnswerRow[], subject: Subject): string {
  return listProblems(plan, rows, subject).join('; ');
}

function emergencyAnswer(plan: AnsweredPlan, finding: string): Sentences {
  const quota = findRow(plan, 'quotaBytes')!;
  const others = plan.answer.rows.filter((row) => row !== quota);
  const isCorrupt = plan.current?.alarms.value.includes('CORRUPT');
  const remedy = isCorrupt ? '' : `, so etcd needs ${needsText(plan, quota)} now`;
  return [`${finding}${remedy}`, problemsText(plan, others, THE_CLUSTER)];
}

function diskAnswer(plan: ComparingPlan<AnsweredPlan>): Sentences {
  const { rows } = plan.answer;
  const others = rows.filter((row) => !isVolumeRow(row));
  const answer = joined([withoutStop(diskChoiceText(plan)), problemsText(plan, others, THE_CLUSTER)], ', but ');
  if (!isOrderInHeadline(plan)) return [answer, firstProbeText(plan), isOrder(plan) ? startText(plan) : undefined];
  return [answer, hostsForDiskText(plan), ...listOrderNotes(plan)];
}

/** The rows and the steps are for one of the compared disks. */
function firstProbeText(plan: AnsweredPlan): string | undefined {
  const disk = shownDisk(plan);
  return disk && hasAction(plan, 'probe') ? `probe ${asCompared(plan, disk).name} first` : undefined;
}

/** A measurement can change the order, so it comes first. */
function orderAnswer(plan: AnsweredPlan, subject: Subject): Sentences {
  const unknowns = listUnknownClauses(plan, plan.answer.rows);
  const load = `for ${subject.text}${growthFactor(plan) > 1 ? ` ${horizonText(plan)}` : ''}`;
  const first = unknowns.length > 0 ? `${joinClauses(unknowns)} first; then ` : '';
  return [`${load}, ${first}${orderText(plan)}`, ...listOrderNotes(plan)];
}

/** For a plan in which nothing is known to lack. */
function fitAnswer(plan: AnsweredPlan, subject: Subject): string {
  const unknowns = listUnknownClauses(plan, plan.answer.rows);
  if (unknowns.length === 0) return fitsText(plan, subject);
  const fitting = listFittingParts(plan);
  const fits = fitting.length > 0 ? `${verb(subject, 'fit')} ${listText(fitting)}` : 'may fit';
  const when = plan.target ? ' before the change' : '';
  return `${subject.text} ${fits} ${horizonText(plan)}, but ${joinClauses(unknowns)}${when}`;
}

function subjectOf(plan: AnsweredPlan): Subject {
  const { jobs: pace, order, managed } = plan;
  const { nodes, jobs } = plan.answer.question;
  const system = pace?.pipeline ? capitalize(pace.pipeline.system) : 'CI';
  const counts = [
    nodes !== undefined && pluralize(nodes, 'node'),
    jobs !== undefined && pluralize(jobs, `${system} job`),
  ];
  const load = joined(counts, ' with ') || (order.sizing.isMeasured ? 'the database' : 'the workload');
  return {
    text: joined([load, managed && `on ${MANAGED_SERVICES[managed].title}`, presentSizeText(plan)], ' '),
    isPlural: (nodes ?? jobs ?? 1) !== 1,
  };
}

/** Empty if the size of the database is unknown, because every other need depends on it. */
function listFittingParts(plan: AnsweredPlan): string[] {
  const { rows } = plan.answer;
  const quota = findRow(plan, 'quotaBytes')!;
  const allFit = (some: readonly AnswerRow[]): boolean =>
    some.length > 0 && some.every(({ state }) => state === 'fits');
  const hostRows = rows.filter(({ resource }) => resource === 'memoryBytes' || resource === 'cpus');
  const parts = [quotaText(quota), allFit(rows.filter(isVolumeRow)) && 'the disk', allFit(hostRows) && 'the host'];
  return quota.state === 'fits' ? parts.filter((text) => text !== false) : [];
}

/** Names what was checked, unless that is everything. */
function fitsText(plan: AnsweredPlan, subject: Subject): string {
  const disk = coversDisk(plan) ? shownDisk(plan) : undefined;
  const scope = plan.answer.notChecked || plan.managed ? ` ${listText(listFittingParts(plan))}` : '';
  const toOrder = disk && plan.answer.rows.some(({ basis }) => basis === 'recommended') ? ` on ${disk.name}` : '';
  return `${subject.text} ${verb(subject, 'fit')}${scope}${toOrder} ${horizonText(plan)} (${basisText(plan)})`;
}

function basisText(plan: AnsweredPlan): string {
  const disk = shownDisk(plan);
  if (disk?.confidence === 'measured') return probeBasisText(disk);
  return plan.order.sizing.isMeasured ? 'estimated from today’s size' : 'estimated, not measured';
}
