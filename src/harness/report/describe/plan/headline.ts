/** A plan's headline: one sentence that answers its question, and that is safe to quote without the rest. */
import { GIB } from '../../../../common/base/byte-units.ts';
import { parseVolumeName, throughputText } from '../../../../common/disk-models/index.ts';
import { formatBytes, formatCount, formatPercent, formatSeconds, pluralize } from '../../../format/figures.ts';
import { isAtLeast } from '../../../judge/plan/answer.ts';
import { plannedSize, shownDisk } from '../../../judge/plan/chosen.ts';
import { MANAGED_SERVICES } from '../../../judge/plan/managed.ts';
import type { AnswerRow, Guess, HostChoice } from '../../../results/plan-answer.ts';
import type { AnsweredPlan } from '../../../results/plan.ts';
import { listText } from '../../../wording/wording.ts';
import { joined } from '../phrases.ts';
import { orderedHost, orderPricePerMonth, roundedMoney } from './cost.ts';
import { coversDisk, findRow, hasAction, isOrder, isVolumeRow } from './coverage.ts';
import { asksWhichDisk, diskChoiceText, probeBasisText } from './disks.ts';
import { growthFactor, horizonText, presentSizeText } from './growth.ts';
import { sizeText } from './host.ts';
import { needsText } from './needs.ts';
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

export function headlineText(plan: AnsweredPlan): string {
  const text = answerText(plan);
  return `${text[0]!.toUpperCase()}${text.slice(1)}.`;
}

function answerText(plan: AnsweredPlan): string {
  const { rows } = plan.answer;
  const emergency = findRow(plan, 'quotaBytes')!.state !== 'fits' && emergencyText(plan);
  if (emergency) return withQuotaCaveats(plan, emergencyAnswer(plan, withoutStop(emergency)));
  if (asksWhichDisk(plan)) return diskAnswer(plan, withoutStop(diskChoiceText(plan)));
  const subject = subjectOf(plan);
  const isLacking = rows.some(({ state }) => state === 'tight' || state === 'short');
  if (isLacking) {
    const start = isOrder(plan) && orderStartText(plan);
    return withQuotaCaveats(plan, joined([problemsText(plan, rows, subject), start], '; '));
  }
  const unknowns = listUnknownClauses(plan, rows);
  if (isOrder(plan)) return `${orderText(plan, subject, unknowns)}${assumingText(plan)}`;
  const doubt = unknowns.length > 0 ? `, but ${joinClauses(unknowns)}${plan.target ? ' before the change' : ''}` : '';
  if (doubt === '') return `${fitsText(plan, subject)}${assumingText(plan)}`;
  const fitting = listFittingParts(plan);
  const fits = fitting.length > 0 ? `${verb(subject, 'fit')} ${listText(fitting)}` : 'may fit';
  return `${subject.text} ${fits} ${horizonText(plan)}${assumingText(plan)}${doubt}`;
}

function withoutStop(sentence: string): string {
  return sentence.replace(/\.$/, '');
}

/** The assumptions qualify the first clause, which has the needs. */
function problemsText(plan: AnsweredPlan, rows: readonly AnswerRow[], subject: Subject): string {
  const [first, ...rest] = listProblems(plan, rows, subject);
  return first === undefined ? '' : joined([`${first}${assumingText(plan)}`, joinClauses(rest)], '; ');
}

function emergencyAnswer(plan: AnsweredPlan, finding: string): string {
  const quota = findRow(plan, 'quotaBytes')!;
  const others = plan.answer.rows.filter((row) => row !== quota);
  const isCorrupt = plan.current?.alarms.value.includes('CORRUPT');
  const remedy = isCorrupt ? '' : `, so etcd needs ${needsText(plan, quota)} now`;
  return joined([`${finding}${remedy}`, problemsText(plan, others, THE_CLUSTER)], ', and ');
}

function diskAnswer(plan: AnsweredPlan, choice: string): string {
  const others = plan.answer.rows.filter((row) => !isVolumeRow(row));
  const hasChoice = plan.answer.rows.filter(isVolumeRow).every(({ state }) => state === 'fits');
  const setup = isOrder(plan) && hasChoice ? conditionsText(plan) : '';
  const problems = problemsText(plan, others, THE_CLUSTER);
  if (problems !== '') return withQuotaCaveats(plan, `${choice}${setup}, but ${problems}`);
  return joined([`${choice}${setup}`, retentionText(plan)], ', assuming ');
}

/** What a new cluster needs besides its disks. */
function conditionsText(plan: AnsweredPlan): string {
  const host = orderedHost(plan);
  const name = host.type ? `such as ${host.type}` : `of ${sizeText(host)}`;
  const hosts = `, on ${hostNoun(plan)}s ${name}${hostScopeText(plan, otherHostText(plan))}`;
  return joined([hosts, startText(plan, hasAction(plan, 'raise-quota'))], ', if you ');
}

function subjectOf(plan: AnsweredPlan): Subject {
  const { jobs: pace, order, managed } = plan;
  const { nodes, jobs } = plan.answer.question;
  const system = pace?.pipeline?.system.replace(/^./, (letter) => letter.toUpperCase()) ?? 'CI';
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

/** What a new cluster must be started with, by the code of the action. The quota comes from its row. */
const FIRST_SETTINGS: Readonly<Partial<Record<string, string>>> = {
  'snapshot-count': 'a lower snapshot count',
  'auto-compact': 'auto-compaction',
  'shorter-retention': 'a shorter retention',
};

/** The settings for the rows that are not lacking, because the others name their own. Empty if there is nothing to set. */
function startText(plan: AnsweredPlan, setsQuota: boolean): string {
  const { has } = findRow(plan, 'quotaBytes')!;
  const actions = plan.answer.actions.filter(
    ({ resource }) => !isAtLeast(findRow(plan, resource)?.state ?? 'fits', 'tight'),
  );
  const settings = [
    ...(setsQuota ? [`a quota of ${formatBytes(has!)}`] : []),
    ...actions.flatMap(({ id }) => FIRST_SETTINGS[id] ?? []),
  ];
  return settings.length > 0 ? `start etcd with ${listText(settings)}` : '';
}

/** An order is sized for the recommended quota, also if the default would last. */
function orderStartText(plan: AnsweredPlan): string {
  return startText(plan, findRow(plan, 'quotaBytes')!.basis === 'recommended');
}

/** `30 GiB of gp3`, with the IOPS and throughput that must be provisioned beyond what the type includes. */
function volumeText(plan: AnsweredPlan): string {
  const disk = shownDisk(plan)!;
  const size = formatBytes(disk.sizeGiB * GIB);
  if (disk.confidence === 'measured') return `${size} of ${disk.name}`;
  const { product, type, given } = parseVolumeName(plannedSize(plan).order.volume ?? disk.name);
  const limits = [
    given.iops !== undefined && given.iops > (type?.base.iops ?? 0) && `${formatCount(given.iops)} IOPS`,
    given.mibPerS !== undefined && throughputText(product, given.mibPerS),
  ];
  return joined([`${size} of ${product}`, joined(limits, ' and ')], ' at ');
}

/** The host without the default that decides its size. */
function otherHostText(plan: AnsweredPlan): string | undefined {
  const { guess } = plan.answer;
  const nameOf = (host: HostChoice): string => host.type ?? sizeText(host);
  if (guess?.host === undefined || nameOf(guess.host) === nameOf(orderedHost(plan))) return undefined;
  const condition = guess.input === 'growth' ? 'without growth' : `if jobs last ${formatSeconds(guess.tried)}`;
  return `${nameOf(guess.host)} ${condition}`;
}

function hostNoun({ answer }: AnsweredPlan): string {
  return answer.sharedHost ? 'control-plane host' : 'host';
}

/** A host for etcd alone can be a quarter of the size, so an order says if it leaves out the control plane. */
function hostScopeText({ answer, host }: AnsweredPlan, otherHost?: string): string {
  const isAlone = answer.sharedHost === undefined;
  const mayBeShared = isAlone && host!.controlPlane !== undefined;
  const asides = joined([otherHost, mayBeShared && 'possibly larger, if they also run kube-apiserver'], '; ');
  return `${isAlone && !mayBeShared ? ' for etcd alone' : ''}${asides && ` (${asides})`}`;
}

function orderedHostsText(plan: AnsweredPlan): string {
  const host = orderedHost(plan);
  const hosts = host.type
    ? pluralize(plan.members, `× ${host.type} ${hostNoun(plan)}`)
    : `${pluralize(plan.members, hostNoun(plan))} of ${sizeText(host)}`;
  return `${hosts}${hostScopeText(plan)}`;
}

/** A measurement can change the order, so it comes first. */
function orderText(plan: AnsweredPlan, subject: Subject, unknowns: readonly string[]): string {
  const price = orderPricePerMonth(plan);
  const start = orderStartText(plan);
  return [
    `for ${subject.text}${growthFactor(plan) > 1 ? ` ${horizonText(plan)}` : ''}`,
    unknowns.length > 0 ? `, ${joinClauses(unknowns)} first; then` : ',',
    ` order ${orderedHostsText(plan)} with ${volumeText(plan)}`,
    price === null ? '' : ` for about ${roundedMoney(price, plan)} per month`,
    start && `, and ${start}`,
  ].join('');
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
  const { notChecked } = plan.answer;
  const disk = coversDisk(plan) ? shownDisk(plan) : undefined;
  const scope = notChecked || plan.managed ? ` ${listText(listFittingParts(plan))}` : '';
  const toOrder = disk && plan.answer.rows.some(({ basis }) => basis === 'recommended') ? ` on ${disk.name}` : '';
  const unchecked = [!disk && 'disk', !findRow(plan, 'memoryBytes') && 'host'].filter((text) => text !== false);
  const caveats = [basisText(plan), notChecked && `${listText(unchecked)} not checked`];
  return `${subject.text} ${verb(subject, 'fit')}${scope}${toOrder} ${horizonText(plan)} (${joined(caveats, '; ')})`;
}

function withQuotaCaveats(plan: AnsweredPlan, problems: string): string {
  return joined([problems, unexplainedText(plan), quotaRoomText(plan)], '; ');
}

/** If most of the data is unexplained, the steps for the quota may not remove the cause. */
function unexplainedText(plan: AnsweredPlan): string | undefined {
  const { unexplainedBytes = 0, liveBytes = 0, historyBytes = 0 } = plan.file ?? {};
  // Without any objects, nothing could have explained the file.
  const isMostlyUnexplained = liveBytes > 0 && unexplainedBytes > liveBytes + historyBytes;
  if (findRow(plan, 'quotaBytes')!.state === 'fits' || !isMostlyUnexplained) return undefined;
  return `${formatBytes(unexplainedBytes)} of the file is unexplained`;
}

/** A larger quota is harmful on a volume that cannot hold it, and no row says so if the volume's size is unknown. */
function quotaRoomText(plan: AnsweredPlan): string | undefined {
  if (!hasAction(plan, 'raise-quota') || isOrder(plan) || findRow(plan, 'sizeBytes')) return undefined;
  return `the larger quota needs ${formatBytes(plannedSize(plan).order.sizing.volumeBytes)} volumes`;
}

function basisText(plan: AnsweredPlan): string {
  const disk = shownDisk(plan);
  if (disk?.confidence === 'measured') return probeBasisText(disk);
  return plan.order.sizing.isMeasured ? 'estimated' : 'estimated, not measured';
}

/** Assumed: a reader who expects the whole database to scale is misled from this share on. */
const MIN_UNSCALED_SHARE = 0.25;

/** The defaults that decide the answer. */
function assumingText(plan: AnsweredPlan): string {
  const { guess, unscaledShare = 0 } = plan.answer;
  const assumptions = [
    guess && changesHeadline(plan, guess) && guessText(plan, guess),
    retentionText(plan),
    vendorSizingText(plan),
    unscaledShare >= MIN_UNSCALED_SHARE &&
      `that ${formatPercent(unscaledShare)} of the database does not grow with the change`,
  ];
  return joined(assumptions, ' and ').replace(/^./, ', assuming $&');
}

/** A guess that only changes the price of a step is left to the next sentence. */
function changesHeadline(plan: AnsweredPlan, { open }: Guess): boolean {
  const isStillOpen = ({ resource, state }: AnswerRow): boolean =>
    state === 'fits' || open.some((row) => row.resource === resource && row.state === state);
  return isOrder(plan) || !plan.answer.rows.every(isStillOpen);
}

function retentionText({ jobs, answer }: AnsweredPlan): string | undefined {
  const decides = answer.assumptions.some(({ id, isDeciding }) => id === 'keep-finished' && isDeciding);
  return decides && jobs?.pipeline
    ? `that you delete finished runs after ${formatSeconds(jobs.pipeline.keptS)}`
    : undefined;
}

/** Names the published sizing that the user's host falls short of. */
function vendorSizingText(plan: AnsweredPlan): string | undefined {
  const name = plan.host?.controlPlane?.published[0]?.name;
  const decides = !isOrder(plan) && plan.answer.assumptions.some(({ id }) => id === 'published-sizing');
  return decides ? `${name}’s host sizing` : undefined;
}

function guessText(plan: AnsweredPlan, { input, assumed, tried, open, orderPricePerMonth: price }: Guess): string {
  const isCheaper = price !== undefined && price < (orderPricePerMonth(plan) ?? 0);
  if (input === 'growth') {
    const growth = `${formatPercent(assumed)} growth per month`;
    return isCheaper ? `${growth} (${roundedMoney(price, plan)} without growth)` : growth;
  }
  const jobs = `jobs of ${formatSeconds(assumed)}`;
  if (isCheaper) return `${jobs} (${roundedMoney(price, plan)} with jobs of ${formatSeconds(tried)})`;
  return open.length === 0 && !isOrder(plan) ? `${jobs} (jobs of ${formatSeconds(tried)} would fit)` : jobs;
}
