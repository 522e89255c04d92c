/** The clauses of a headline that name each row that does not fit, and when. */
import { formatBytes, formatCount, formatMonth } from '../../../format/figures.ts';
import { joinList } from '../../../format/lists.ts';
import { plannedSize, shownDisk } from '../../../judge/plan/chosen.ts';
import { isProbablySlow } from '../../../judge/plan/fit.ts';
import { DEFAULT_THRESHOLDS } from '../../../judge/thresholds.ts';
import type { AnswerAction, AnswerRow } from '../../../results/plan-answer.ts';
import type { State } from '../../../results/plan-terms.ts';
import type { AnsweredPlan } from '../../../results/plan.ts';
import { listText } from '../../../wording/wording.ts';
import { joined } from '../phrases.ts';
import {
  findAction,
  hasAction,
  hasAssumption,
  isDiskResource,
  isOnCredits,
  isOrder,
  isVolumeRow,
  omitsLists,
} from './coverage.ts';
import { isDueNow } from './growth.ts';
import {
  awaitsSmallerDatabase,
  type DatedNeed,
  dueDay,
  isShortToday,
  listDatedNeeds,
  nounOf,
  shortagesText,
} from './needs.ts';

export interface Subject {
  readonly text: string;
  readonly isPlural: boolean;
}

export const THE_CLUSTER: Subject = { text: 'the cluster', isPlural: false };

/** Chooses the form of a verb that agrees with the subject. */
export function verb({ isPlural }: Subject, plural: string, singular = `${plural}s`): string {
  return isPlural ? plural : singular;
}

/** If only later needs follow, their date would read as that of the shortage too. */
function predicateForToday(
  plan: AnsweredPlan,
  rows: readonly AnswerRow[],
  subject: Subject,
  next?: DatedNeed,
): string[] {
  const short = rows.filter((row) => isShortToday(plan, row));
  const already = next && !isDueNow(plan, next.day) && !plan.target ? ' already' : '';
  return short.length > 0 ? [`${verb(subject, 'are', 'is')}${already} short of ${shortagesText(plan, short)}`] : [];
}

/** `need more IOPS now, then a larger quota by Jan 2028` */
function predicateForNeeds(plan: AnsweredPlan, needs: readonly DatedNeed[], subject: Subject): string[] {
  const firstDay = plan.target ? 'before the change' : 'now';
  const deadlineOf = ({ day }: DatedNeed): string => (isDueNow(plan, day) ? firstDay : `by ${formatMonth(day)}`);
  const dated = [...new Set(needs.map(deadlineOf))].map((deadline) => {
    const due = needs.filter((need) => deadlineOf(need) === deadline);
    return `${listText(due.map(({ need }) => need))} ${deadline}`;
  });
  return dated.length > 0 ? [`${verb(subject, 'need')} ${dated.join(', then ')}`] : [];
}

/** The steps for the quota end this, so the row has no need of its own. */
function predicateForMemory(plan: AnsweredPlan, rows: readonly AnswerRow[], subject: Subject): string[] {
  const isTight = rows.some((row) => awaitsSmallerDatabase(row) && !isShortToday(plan, row));
  const setting = findAction(plan, 'snapshot-count');
  const needsSetting = setting?.resource === 'memoryBytes' && isDueNow(plan, setting.day);
  const until = needsSetting ? 'the database is smaller and the snapshot count lower' : 'the database is smaller';
  return isTight ? [`${verb(subject, 'are', 'is')} tight on memory until ${until}`] : [];
}

/** Explains the mark of a plan that is short of nothing today: when the first shortage begins, unless the date of its step says that. */
function predicateForShortage(rows: readonly AnswerRow[]): string[] {
  const ending = rows
    .filter((row) => row.state === 'short' && formatMonth(row.day!) !== formatMonth(dueDay(row)))
    .sort((a, b) => a.day!.localeCompare(b.day!));
  const [first] = ending;
  return first ? [`would otherwise run out of ${nounOf(first)} in ${formatMonth(first.day!)}`] : [];
}

/** No raise of the quota helps beyond the maximum. */
function predicateForMaxQuota(plan: AnsweredPlan, rows: readonly AnswerRow[], subject: Subject): string[] {
  const { quotaBytes } = plannedSize(plan).order.sizing;
  const isBeyond = ({ resource, has, atHorizon }: AnswerRow): boolean =>
    resource === 'quotaBytes' && has! < quotaBytes && (atHorizon ?? 0) > quotaBytes;
  const isMaximum = quotaBytes >= DEFAULT_THRESHOLDS.quotaMax.value;
  return isMaximum && rows.some(isBeyond)
    ? [`${verb(subject, 'outgrow')} even the ${formatBytes(quotaBytes)} maximum quota`]
    : [];
}

function predicateForLimit(plan: AnsweredPlan, rows: readonly AnswerRow[], subject: Subject): string[] {
  return rows
    .filter(({ resource }) => resource === 'nodes' || resource === 'pods')
    .map(({ resource, has, today, day }) => {
      const atOnce = today! > has! ? '' : ' with any growth';
      const when = day === plan.horizon.from ? atOnce : ` from ${formatMonth(day!)}`;
      return `${verb(subject, 'exceed')} Kubernetes’ limit of ${formatCount(has!)} ${resource}${when}`;
    });
}

/** For a row that no amount of a resource resolves. */
function faultClause(plan: AnsweredPlan, row: AnswerRow): string[] {
  const { resource } = row;
  if (resource === 'networkMs') return ['the members are too far apart for etcd'];
  if (resource === 'listS') return [slowListClause(plan, row)];
  if (resource !== 'disk' && resource !== 'fsyncMs') return [];
  const name = shownDisk(plan)?.name;
  return [name ? `the disk ${name} is not suitable for etcd` : 'none of these disks is suitable for etcd'];
}

function slowListClause(plan: AnsweredPlan, { state, day }: AnswerRow): string {
  const when = isDueNow(plan, day!) ? '' : ` from ${formatMonth(day!)}`;
  const finding = `${state === 'short' ? 'take' : 'may take'} too long to finish${when}`;
  const fix = state === 'short' ? 'fix now' : 'fix';
  const eventsStep = findAction(plan, 'fewer-listed-events');
  const ttl = eventsStep?.command ? 'a shorter event TTL, ' : '';
  if (eventsStep) return `lists of events ${finding} (${fix}: ${ttl}fewer events, or no full lists)`;
  const retention = hasAction(plan, 'longer-retention') ? 'a longer retention if the quota allows, ' : '';
  return `the largest lists ${finding} (${fix}: ${retention}fewer objects, or no full lists)`;
}

function isReplacedFirst({ answer: { actions } }: AnsweredPlan): boolean {
  const indexOf = (id: string): number => actions.findIndex((action) => action.id === id);
  return indexOf('upgrade-volume') >= 0 && indexOf('upgrade-volume') < indexOf('probe');
}

/** Whether the high end of the estimate fills the quota at today's load. */
function mayBeFull({ resource, has, worstCase }: AnswerRow): boolean {
  return resource === 'quotaBytes' && DEFAULT_THRESHOLDS.quotaFullShare.value * (worstCase?.today ?? 0) >= has!;
}

function databaseCheckText(plan: AnsweredPlan): string {
  const { jobs, order } = plan;
  if (hasAssumption(plan, 'keep-finished')) return 'object sizes and retention need a check';
  if (jobs?.pipeline) return 'object sizes need a check';
  return order.sizing.isMeasured ? 'the database’s contents need a check' : 'the database size needs a measurement';
}

function memoryCheckText(plan: AnsweredPlan): string {
  const clauses = [
    hasAction(plan, 'measure-control-plane') && 'the control plane’s memory needs a measurement',
    hasAction(plan, 'measure-contents') && 'etcd’s memory use needs a check',
  ];
  return joined(clauses, ', and ');
}

function unknownClause(plan: AnsweredPlan, row: AnswerRow): string {
  const { resource } = row;
  if (resource === 'memoryBytes') return memoryCheckText(plan);
  if (resource === 'cpus') return 'the vCPUs for those lists are unknown';
  if (resource === 'runLoad') return 'the tested load does not cover that';
  if (resource === 'networkMs') return 'the network needs a test';
  if (resource === 'quotaBytes') {
    const isUnread = plan.answer.actions.some(({ id }) => id === 'read-quota');
    if (isUnread) return 'a member’s quota is unknown';
    const need = databaseCheckText(plan);
    const risk = `this load could fill ${quotaText(row)} even without growth`;
    // The headline of an order or a --what-if already says when to measure.
    return mayBeFull(row) ? `${risk}, so ${need}${isOrder(plan) || plan.target ? '' : ' now'}` : need;
  }
  const disk = shownDisk(plan);
  if (isReplacedFirst(plan)) return 'the new disk needs a probe';
  if (disk?.isDurabilityInDoubt) return `the disk ${disk.name} may lose data in a power failure`;
  if (disk && isProbablySlow(disk)) return `the disk ${disk.name} is probably too slow and needs a probe`;
  if (row.basis === 'burst') return 'the disk may depend on its burst credits and needs a probe';
  if (disk?.reason === 'provisional') return 'the disk needs a longer probe';
  return disk?.confidence === 'measured' ? 'the disk needs another probe' : 'the disk needs a probe';
}

/** A measurement that the plan asks for, even if the row is known to lack something. */
export function listUnknownClauses(plan: AnsweredPlan, rows: readonly AnswerRow[]): string[] {
  const isMeasured = ({ resource, state }: AnswerRow): boolean =>
    state === 'unknown' ||
    (resource === 'cpus' && omitsLists(plan)) ||
    plan.answer.actions.some((action) => action.id.startsWith('measure-') && action.resource === resource);
  // A volume or a host that is replaced needs no measurement.
  const hasStep = (row: AnswerRow): boolean =>
    row.resource === 'quotaBytes' || row.resource === 'cpus' || findMeasurement(plan, row) !== undefined;
  const open = rows.filter((row) => isMeasured(row) && hasStep(row));
  return [...new Set(open.map((row) => `${unknownClause(plan, row)}${measurementDateText(plan, row)}`))];
}

/** One probe covers all rows of the volume. */
function findMeasurement({ answer }: AnsweredPlan, row: AnswerRow): AnswerAction | undefined {
  return answer.actions.find(
    ({ kind, resource }) =>
      kind === 'measurement' && (isVolumeRow(row) ? isDiskResource(resource) : resource === row.resource),
  );
}

/** Empty if the measurement is due at once. */
function measurementDateText(plan: AnsweredPlan, row: AnswerRow): string {
  const step = findMeasurement(plan, row);
  return step === undefined || isDueNow(plan, step.day) ? '' : ` by ${formatMonth(step.day)}`;
}

/** One clause per kind of problem, beginning with any that no amount of a resource resolves. Empty if all of `rows` fit. */
export function listProblems(plan: AnsweredPlan, rows: readonly AnswerRow[], subject: Subject): string[] {
  const lacking = rows.filter(({ state }) => state === 'tight' || state === 'short');
  const amounts = lacking.filter((row) => nounOf(row) !== undefined);
  const faultsOf = (state: State): string[] =>
    rows.filter((row) => row.state === state).flatMap((row) => faultClause(plan, row));
  const unknowns = listUnknownClauses(plan, rows);
  const needs = listDatedNeeds(plan, amounts);
  const shortages = predicateForToday(plan, amounts, subject, needs[0]);
  // Without `also`, the needs would read as the remedy for the shortages.
  const also = shortages.length > 0 ? 'also ' : '';
  const predicates = [
    ...shortages,
    ...predicateForNeeds(plan, needs, subject).map((predicate) => `${also}${predicate}`),
    ...predicateForMemory(plan, amounts, subject),
    ...(shortages.length > 0 ? [] : predicateForShortage(amounts)),
    ...predicateForMaxQuota(plan, amounts, subject),
    ...predicateForLimit(plan, lacking, subject),
  ];
  const lesser = [...faultsOf('tight'), ...unknowns];
  if (predicates.length === 0) return [...faultsOf('short'), ...lesser];
  const days = [...rows.filter(({ day }) => day !== null).map(dueDay), ...needs.map(({ day }) => day)];
  const fitsToday = subject !== THE_CLUSTER && !rows.some(mayBeFull) && !days.some((day) => isDueNow(plan, day));
  const fit = rows.some(isOnCredits) ? 'may fit' : verb(subject, 'fit');
  const start = fitsToday ? `${fit} ${plan.target ? 'at first' : 'today'}, but ` : '';
  const basis = amounts.length > 0 && !hasAction(plan, 'measure-database') ? ' (estimated)' : '';
  return [...faultsOf('short'), `${subject.text} ${start}${joinClauses(predicates)}${basis}`, ...lesser];
}

/** Clauses can contain lists, so a comma precedes the last one too. */
export function joinClauses(clauses: readonly string[]): string {
  return joinList(clauses, ', and ');
}

/** The quota of the row, as in `the 2 GiB default quota`. */
export function quotaText({ has, basis }: AnswerRow): string {
  return `the ${formatBytes(has!)} ${basis === 'default' ? 'default ' : ''}quota`;
}
