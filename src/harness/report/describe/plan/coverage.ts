/** What a plan's answer covers. The body of its report follows the rows, and offers no hardware that they leave out. */
import { isAtLeast } from '../../../judge/plan/answer.ts';
import { plannedSize } from '../../../judge/plan/chosen.ts';
import type { Answer, AnswerAction, AnswerResource, AnswerRow } from '../../../results/plan-answer.ts';
import type { Plan } from '../../../results/plan.ts';

const DISK_RESOURCES: readonly AnswerResource[] = [
  'sizeBytes',
  'iops',
  'mibPerS',
  'diskLoad',
  'diskDatabaseBytes',
  'fsyncMs',
  'disk',
];

export function findRow({ answer }: Plan, resource: AnswerResource): AnswerRow | undefined {
  return answer?.rows.find((row) => row.resource === resource);
}

export function findAction({ answer }: Plan, id: string): AnswerAction | undefined {
  return answer?.actions.find((action) => action.id === id);
}

export function findUnchecked(
  { answer }: Plan,
  resource: AnswerResource,
): NonNullable<Answer['notChecked']>[number] | undefined {
  return answer?.notChecked?.find((each) => each.resource === resource);
}

export function hasAction(plan: Plan, id: string): boolean {
  return findAction(plan, id) !== undefined;
}

export function hasPurchase({ answer }: Plan): boolean {
  return answer?.actions.some(({ kind }) => kind === 'purchase') ?? false;
}

export function hasAssumption({ answer }: Plan, id: string): boolean {
  return answer?.assumptions.some((assumption) => assumption.id === id) ?? false;
}

/** Whether the user's quota fits, although the plan recommends a larger one. */
export function isQuotaOptional(plan: Plan): boolean {
  const row = findRow(plan, 'quotaBytes');
  return row?.state === 'fits' && row.has! < plannedSize(plan).order.sizing.quotaBytes;
}

/** Whether only a measurement of the database can show that the recommended quota is needed. */
export function isRaiseInDoubt(plan: Plan): boolean {
  const row = findRow(plan, 'quotaBytes');
  const isOpen = row?.state === 'unknown' && hasAction(plan, 'measure-database');
  return isOpen && row.has! < plannedSize(plan).order.sizing.quotaBytes;
}

export function isDiskResource(resource: AnswerResource): boolean {
  return DISK_RESOURCES.includes(resource);
}

/** The instance's limits belong to the host. */
export function isVolumeRow({ resource, basis }: AnswerRow): boolean {
  return isDiskResource(resource) && basis !== 'instance';
}

/** Whether a volume whose baseline will be too low keeps up today only while its burst credits last. */
export function isOnCredits({ resource, state, today }: AnswerRow): boolean {
  return (resource === 'iops' || resource === 'mibPerS') && isAtLeast(state, 'tight') && today === null;
}

export function isHostRow({ resource, basis }: AnswerRow): boolean {
  return resource === 'memoryBytes' || resource === 'cpus' || basis === 'instance';
}

export function lacksMemory(plan: Plan): boolean {
  return isAtLeast(findRow(plan, 'memoryBytes')?.state ?? 'fits', 'tight');
}

/** Whether the plan chooses both the hosts and the volumes. */
export function isOrder(plan: Plan): boolean {
  return findRow(plan, 'memoryBytes')?.basis === 'recommended';
}

/** Whether the plan estimates a cluster that exists, without the data that it has. */
export function estimatesExistingCluster({ order: { sizing }, host, target, command = '' }: Plan): boolean {
  if (command.includes('--apiserver')) return false;
  return sizing.isKubernetes && !sizing.isMeasured && Boolean(host?.isGiven || sizing.currentQuotaBytes || target);
}

/** Whether the hosts' size leaves out lists that cannot finish, so that it is no size to buy yet. */
export function omitsLists(plan: Plan): boolean {
  return findRow(plan, 'listS')?.state === 'short';
}

/** Whether the hardware is sized for a smaller database than today's, because the steps that free space are due at once. */
export function shrinksNow({ outlook, horizon }: Plan): boolean {
  return outlook.day === horizon.from && outlook.steps.some(({ savesBytes }) => savesBytes > 0);
}

/** A plan from a release without rows covers everything. */
export function coversDisk({ answer }: Plan): boolean {
  return answer?.rows.some(isVolumeRow) ?? true;
}

/** Whether the report may name instance types, which depend on the disk as well as on the host. */
export function coversInstance(plan: Plan): boolean {
  return coversDisk(plan) && (plan.answer === undefined || findRow(plan, 'memoryBytes') !== undefined);
}

/** Whether the numbers of objects are typical ones, and not the cluster's own. */
export function hasAssumedCounts({ leftOut, profile }: Plan): boolean {
  return leftOut === 'operators' || (profile !== undefined && leftOut !== undefined);
}

/** Whether --what-if makes the cluster smaller, so that it needs more until the change. */
export function isShrinking({ target, machineMemoryBytes, databaseBytes }: Plan): boolean {
  if (target === undefined) return false;
  return target.databaseBytes.value < databaseBytes.value || target.machineMemoryBytes < machineMemoryBytes;
}
