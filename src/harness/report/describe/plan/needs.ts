/** Names what a plan's rows need, and when. Every step of the plan is among these needs, except for the measurements. */
import type { AnswerAction, AnswerResource, AnswerRow } from '../../../results/plan-answer.ts';
import type { AnsweredPlan } from '../../../results/plan.ts';
import { listText } from '../../../wording/wording.ts';
import { findAction, findRow, hasAction, isHostRow, lacksMemory, shrinksNow } from './coverage.ts';
import { isDueNow } from './growth.ts';

/** What a row that has an amount is short of, and what it then needs. */
const AMOUNTS: Readonly<Partial<Record<AnswerResource, readonly [noun: string, need: string]>>> = {
  quotaBytes: ['quota', 'a larger quota'],
  sizeBytes: ['disk space', 'larger volumes'],
  iops: ['IOPS', 'more IOPS'],
  mibPerS: ['disk throughput', 'more disk throughput'],
  diskLoad: ['disk speed', 'a faster disk'],
  diskDatabaseBytes: ['disk speed', 'a faster disk'],
  memoryBytes: ['memory', 'more memory'],
  cpus: ['vCPUs', 'more vCPUs'],
};

type Named = Pick<AnswerRow, 'resource' | 'basis'>;

export function nounOf({ resource, basis }: Named): string | undefined {
  const noun = AMOUNTS[resource]?.[0];
  return basis === 'instance' ? `instance ${noun}` : noun;
}

function nounsText(rows: readonly Named[]): string {
  return distinctText(rows.map((row) => nounOf(row)!));
}

/** The steps of a plan with --what-if are for the resized cluster, so they end today's shortage only if that cluster needs at least as much. */
export function fixesCurrentShortage({ state, today, unmetNeedBeforeChange }: AnswerRow): boolean {
  return state === 'short' && unmetNeedBeforeChange !== undefined && unmetNeedBeforeChange <= today!;
}

/** With --what-if, the other sentences date everything by the change. */
export function shortBeforeChangeText({ answer }: AnsweredPlan): string | undefined {
  const rows = answer.rows.filter((row) => row.unmetNeedBeforeChange !== undefined && nounOf(row) !== undefined);
  if (rows.length === 0) return undefined;
  return rows.every(fixesCurrentShortage)
    ? `today’s cluster is already short of ${nounsText(rows)}, so fix that now`
    : `until the change, the cluster is short of ${nounsText(rows)}: for those steps, plan without --what-if`;
}

/** `quota (fix: a shorter retention) and IOPS`. More of the resource is the remedy that goes without saying. */
export function shortagesText(plan: AnsweredPlan, rows: readonly AnswerRow[]): string {
  const remedies = rows.map((row) => needsText(plan, row));
  const texts = rows.map((row, i) => {
    const remedy = remedies[i]!;
    if (remedy === AMOUNTS[row.resource]![1]) return nounOf(row)!;
    return `${nounOf(row)!} (${remedy === remedies[i - 1] ? 'same fix' : `fix: ${remedy}`})`;
  });
  return distinctText(texts);
}

/** The settings and the cleanups that resolve a row, by the code of their action. */
const CHANGES: Readonly<Partial<Record<string, string>>> = {
  'raise-quota': 'a larger quota',
  'larger-tier': 'a larger tier',
  'auto-compact': 'regular compaction',
  'shorter-retention': 'a shorter retention',
  'shrink-file': 'a defragmentation',
  defragment: 'a defragmentation',
  compact: 'a compaction and defragmentation',
  disarm: 'its alarm disarmed',
  'fewer-writes': 'less load',
};

/** The setting does not say by itself which resource it saves. A row that needs more than the setting is named anyway. */
function snapshotCountNeed(plan: AnsweredPlan): string {
  const { resource = 'memoryBytes' } = findAction(plan, 'snapshot-count') ?? {};
  if (resource !== 'memoryBytes') return 'a lower Raft snapshot count (to save disk space)';
  const isNamed = lacksMemory(plan) && !findRow(plan, resource)!.needsOnlySetting;
  return isNamed ? 'a lower Raft snapshot count' : 'a lower Raft snapshot count (to save memory)';
}

const SMALLER_DATABASE = 'a smaller database';

/** The steps that make a database store less, by the code of their action. Any other is a removal of objects. */
const REDUCTIONS: Readonly<Partial<Record<string, string>>> = {
  'prune-tekton': 'fewer finished runs',
  'prune-argo': 'fewer finished runs',
  'shorter-event-ttl': 'a shorter event TTL',
  'compact-sooner': 'more frequent compaction',
  'move-events': 'a second etcd for events',
};

/** What resolves a row. The quota can take several steps, each with its own date. */
function listNeeds(plan: AnsweredPlan, row: AnswerRow): DatedNeed[] {
  // A search for objects to remove is a change too. A new cluster starts with the quota of its row.
  const isChange = ({ id, kind }: AnswerAction): boolean =>
    id === 'find-objects' || (kind !== 'measurement' && !(id === 'raise-quota' && row.basis === 'recommended'));
  const changes = plan.answer.actions.filter((action) => action.resource === row.resource && isChange(action));
  if (row.resource === 'quotaBytes' && changes.length > 0) return listQuotaNeeds(plan, changes);
  if (awaitsSmallerDatabase(row)) return listShrinkingNeeds(plan);
  const day = dueDay(row);
  if (row.needsOnlySetting) return [{ need: snapshotCountNeed(plan), day }];
  const isFileTooLarge = changes.some(({ id }) => id === 'shrink-file');
  return [{ need: isFileTooLarge ? CHANGES['shrink-file']! : AMOUNTS[row.resource]![1], day }];
}

function listQuotaNeeds(plan: AnsweredPlan, changes: readonly AnswerAction[]): DatedNeed[] {
  const steps = changes.filter(({ id }) => id !== 'larger-tier' || changes.length === 1);
  const nameOf = (id: string): string =>
    id === 'snapshot-count' ? snapshotCountNeed(plan) : (CHANGES[id] ?? REDUCTIONS[id] ?? SMALLER_DATABASE);
  const needs = steps.map(({ id, isConditional, day }) => ({
    need: `${isConditional ? 'possibly ' : ''}${nameOf(id)}`,
    day,
  }));
  // Reclaiming space is then only the first of the steps that shrink the database.
  const shrinks = needs.some(({ need }) => [SMALLER_DATABASE, ...Object.values(REDUCTIONS)].includes(need));
  const main = shrinks ? needs.filter(({ need }) => !need.endsWith('defragmentation')) : needs;
  if (steps.length === changes.length || !doesTierLast(plan)) return main;
  return [{ need: `${distinctText(main.map(({ need }) => need))} or ${CHANGES['larger-tier']}`, day: steps[0]!.day }];
}

/** Whether the memory lacks its margin today, before the steps that shrink the database. */
export function awaitsSmallerDatabase({ has, today, todayAfterSteps }: AnswerRow): boolean {
  return todayAfterSteps !== undefined && today! > has!;
}

/** With several workloads, the plan lists the steps of only one. */
function listShrinkingNeeds(plan: AnsweredPlan): DatedNeed[] {
  const shrinking = plan.outlook.steps.filter(({ savesBytes }) => savesBytes > 0);
  const changes = plan.answer.actions.filter(({ id }) => shrinking.some((step) => step.id === id));
  return shrinksNow(plan) ? listQuotaNeeds(plan, changes) : [{ need: SMALLER_DATABASE, day: plan.horizon.from }];
}

/** A larger tier replaces the other steps only if it lasts through the horizon. */
export function doesTierLast({ outlook, horizon }: AnsweredPlan): boolean {
  return outlook.steps.some(
    ({ id, lastsUntil }) => id === 'larger-tier' && (lastsUntil ?? horizon.until) >= horizon.until,
  );
}

/** What ends a shortage that has begun. A step that is only needed later has its own date. */
function listFirstNeeds(plan: AnsweredPlan, row: AnswerRow): string[] {
  const needs = listNeeds(plan, row);
  const first = needs.filter(({ day }) => isDueNow(plan, day));
  return (first.length > 0 ? first : needs).map(({ need }) => need);
}

export function needsText(plan: AnsweredPlan, row: AnswerRow): string {
  return distinctText(listFirstNeeds(plan, row));
}

function distinctText(texts: readonly string[]): string {
  return listText([...new Set(texts)]);
}

/** The day on which the row loses its margin. */
export function dueDay({ dueDay, day }: AnswerRow): string {
  return dueDay ?? day!;
}

/** Whether several changes are due at once, and the action with this code is the first of them. */
export function precedesOtherChanges(plan: AnsweredPlan, id: string): boolean {
  const [first, second] = plan.answer.actions.filter(({ kind, day }) => kind !== 'measurement' && isDueNow(plan, day));
  return second !== undefined && first!.id === id;
}

export function isShortToday({ horizon }: AnsweredPlan, { state, day }: AnswerRow): boolean {
  return state === 'short' && day === horizon.from;
}

export interface DatedNeed {
  readonly need: string;
  readonly day: string;
}

/** Earliest first. A shortage that has begun is left out, because the headline states it as such. */
export function listDatedNeeds(plan: AnsweredPlan, rows: readonly AnswerRow[]): DatedNeed[] {
  const moved = rows.filter((row) => isResolvedByMove(plan, row));
  const stated = rows.filter((row) => isShortToday(plan, row)).flatMap((row) => listFirstNeeds(plan, row));
  const ofRows = rows
    .filter((row) => !moved.includes(row) && !awaitsSmallerDatabase(row))
    .flatMap((row) => listNeeds(plan, row))
    .filter(({ need }) => !stated.includes(need));
  const all = [...ofRows, ...listStepsWithoutRow(plan, rows), ...describeMove(plan, moved)];
  // Within a month, the hosts stay last, so that no other need reads as one of their properties.
  all.sort((a, b) => a.day.slice(0, 7).localeCompare(b.day.slice(0, 7)));
  return all.filter(({ need }, i) => all.findIndex((other) => other.need === need) === i);
}

/** A row that only needs the lower snapshot count gets its memory from the move, unless that setting is a step too. */
function isResolvedByMove(plan: AnsweredPlan, row: AnswerRow): boolean {
  if (awaitsSmallerDatabase(row)) return findAction(plan, 'larger-host')?.resource === row.resource;
  const isSet = findAction(plan, 'snapshot-count')?.resource === row.resource;
  return hasAction(plan, 'larger-host') && isHostRow(row) && !(row.needsOnlySetting && isSet);
}

/** The rows that are due only after the month of the move, unless that applies to all of them. */
function listLaterRows(plan: AnsweredPlan, moved: readonly AnswerRow[]): AnswerRow[] {
  const later = moved.filter((row) => dueDay(row).slice(0, 7) > findAction(plan, 'larger-host')!.day.slice(0, 7));
  return later.length < moved.length ? later : [];
}

/** One move resolves all of the host's rows, so it has one date, and is named after the rows that are due then. */
function describeMove(plan: AnsweredPlan, moved: readonly AnswerRow[]): DatedNeed[] {
  const later = listLaterRows(plan, moved);
  const due = moved.filter((row) => !later.includes(row));
  if (due.every((row) => isShortToday(plan, row) && !awaitsSmallerDatabase(row))) return [];
  return [{ need: `hosts with more ${nounsText(due)}`, day: findAction(plan, 'larger-host')!.day }];
}

/** A purchase can be sized for the lower snapshot count, and the row of an instance's limit can hide that of the volume. */
function listStepsWithoutRow(plan: AnsweredPlan, rows: readonly AnswerRow[]): DatedNeed[] {
  return plan.answer.actions.flatMap(({ id, resource, day }) => {
    const row = rows.find((each) => each.resource === resource);
    if (row && id === 'snapshot-count') return { need: snapshotCountNeed(plan), day };
    return row?.basis === 'instance' && id.endsWith('-volume') ? { need: 'faster volumes', day } : [];
  });
}
