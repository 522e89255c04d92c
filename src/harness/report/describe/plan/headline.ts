/** A plan's headline, which is safe to quote without the rest: a sentence that answers its question, and its conditions by topic. */
import { capitalize, pluralize } from '../../../format/figures.ts';
import { isAtLeast } from '../../../judge/plan/answer.ts';
import { shownDisk } from '../../../judge/plan/chosen.ts';
import { MANAGED_SERVICES } from '../../../judge/plan/managed.ts';
import type { AnswerRow } from '../../../results/plan-answer.ts';
import type { AnsweredPlan, DiskOption } from '../../../results/plan.ts';
import { listText } from '../../../wording/wording.ts';
import type { Headline } from '../../blocks.ts';
import { joined } from '../phrases.ts';
import { assumesText, uncheckedText } from './conditions.ts';
import { coversDisk, findRow, hasAction, isOrder, isVolumeRow } from './coverage.ts';
import { asCompared, asksWhichDisk, type ComparingPlan, diskChoiceText, probeBasisText, shownDisks } from './disks.ts';
import { growthFactor, horizonText, isDueNow, presentSizeText } from './growth.ts';
import { guessText, isGuessInHeadline } from './guess.ts';
import { beforeBuyingText } from './host.ts';
import { isJobLimitInHeadline, jobLimitText } from './lead.ts';
import { memoryAlertText, optionalSettingText, reservationText } from './memory.ts';
import { moveText, surplusText } from './move.ts';
import { needsText, shortBeforeChangeText } from './needs.ts';
import { hostsForDiskText, isOrderInHeadline, listOrderNotes, orderText, setupText, startText } from './order.ts';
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

/** The sentences about one topic. They may lack their capital and their period. */
type Topic = readonly (string | undefined)[];

export function planHeadline(plan: AnsweredPlan): Headline {
  const { answer, topics } = answerQuestion(plan);
  const all: Topic[] = [
    ...topics,
    [shortBeforeChangeText(plan)],
    listQuotaNotes(plan),
    [isJobLimitInHeadline(plan) ? jobLimitText(plan) : undefined],
    ...listHardwareTopics(plan),
    [uncheckedText(plan)],
    [reservationText(plan), memoryAlertText(plan), optionalSettingText(plan)],
    [longerTimeoutsText(plan)],
    [assumesText(plan), isGuessInHeadline(plan) ? guessText(plan) : undefined],
  ];
  const conditions = all.map((topic) => topic.flatMap((sentence) => (sentence ? asSentence(sentence) : [])).join(' '));
  return { text: asSentence(answer), conditions: conditions.filter((text) => text !== '') };
}

/** Readers take the order of the topics for that of the steps. */
function listHardwareTopics(plan: AnsweredPlan): Topic[] {
  const volume = listVolumeNotes(plan);
  const host = [moveText(plan), beforeBuyingText(plan), surplusText(plan)];
  const [first, second] = plan.answer.actions.filter(({ id }) =>
    ['larger-host', 'upgrade-volume', 'probe'].includes(id),
  );
  return second && first!.id === 'larger-host' ? [host, volume] : [volume, host];
}

/** The first sentence, and the topics that only its question has. */
interface Opening {
  readonly answer: string;
  readonly topics: readonly Topic[];
}

function answerQuestion(plan: AnsweredPlan): Opening {
  const { rows } = plan.answer;
  const emergency = findRow(plan, 'quotaBytes')!.state !== 'fits' && emergencyText(plan);
  if (emergency) return emergencyAnswer(plan, withoutStop(emergency));
  if (asksWhichDisk(plan)) return diskAnswer(plan);
  const subject = subjectOf(plan);
  if (rows.some(({ state }) => isAtLeast(state, 'tight')))
    return { answer: problemsText(plan, rows, subject), topics: isOrder(plan) ? [[startText(plan)]] : [] };
  return isOrder(plan) ? orderAnswer(plan, subject) : { answer: fitAnswer(plan, subject), topics: [] };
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

function emergencyAnswer(plan: AnsweredPlan, finding: string): Opening {
  const quota = findRow(plan, 'quotaBytes')!;
  const others = plan.answer.rows.filter((row) => row !== quota);
  const isCorrupt = plan.current?.alarms.value.includes('CORRUPT');
  const remedy = isCorrupt ? '' : `, so etcd needs ${needsText(plan, quota)} now`;
  return { answer: `${finding}${remedy}`, topics: [[problemsText(plan, others, THE_CLUSTER)]] };
}

function diskAnswer(plan: ComparingPlan<AnsweredPlan>): Opening {
  const { rows } = plan.answer;
  const others = rows.filter((row) => !isVolumeRow(row));
  const answer = joined([withoutStop(diskChoiceText(plan)), problemsText(plan, others, THE_CLUSTER)], ', but ');
  const probe = firstProbeText(plan);
  if (!isOrderInHeadline(plan)) return { answer, topics: [[probe, isOrder(plan) ? startText(plan) : undefined]] };
  const order = joined([probe && 'if it passes', hostsForDiskText(plan)], ', ');
  return { answer, topics: [[probe, order, ...listOrderNotes(plan)], [setupText(plan)]] };
}

/** The rows and the steps are for one of the compared disks. */
function firstProbeText(plan: ComparingPlan<AnsweredPlan>): string | undefined {
  const disk = shownDisk(plan);
  if (disk === undefined || !hasAction(plan, 'probe')) return undefined;
  const costsMore = ({ pricePerMonth }: DiskOption): boolean => (pricePerMonth ?? 0) > (disk.pricePerMonth ?? Infinity);
  const isCheapest = shownDisks(plan).every((other) => other === disk || costsMore(other));
  return `probe ${asCompared(plan, disk).name} first${isCheapest ? ', because it costs the least' : ''}`;
}

/** A measurement can change the order, so it comes first. */
function orderAnswer(plan: AnsweredPlan, subject: Subject): Opening {
  const unknowns = listUnknownClauses(plan, plan.answer.rows);
  const load = `for ${subject.text}${growthFactor(plan) > 1 ? ` ${horizonText(plan)}` : ''}`;
  const first = unknowns.length > 0 ? `${joinClauses(unknowns)} first; then ` : '';
  return { answer: `${load}, ${first}${orderText(plan)}`, topics: [listOrderNotes(plan), [setupText(plan)]] };
}

/** For a plan in which nothing is known to lack. */
function fitAnswer(plan: AnsweredPlan, subject: Subject): string {
  const unknowns = listUnknownClauses(plan, plan.answer.rows);
  if (unknowns.length === 0) return fitsText(plan, subject);
  const fitting = listFittingParts(plan);
  const fits = fitting.length > 0 ? `${verb(subject, 'fit')} ${listText(fitting)}` : 'may fit';
  const isDue = plan.answer.actions.every(({ day }) => isDueNow(plan, day));
  const when = plan.target && isDue ? ' before the change' : '';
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
