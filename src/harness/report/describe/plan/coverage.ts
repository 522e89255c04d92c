/** What a plan's answer covers. The body of its report follows the rows, and offers no hardware that they leave out. */
import type { AnswerResource, AnswerRow } from '../../../results/plan-answer.ts';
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

/** The instance's limits belong to the host. */
export function isVolumeRow({ resource, basis }: AnswerRow): boolean {
  return DISK_RESOURCES.includes(resource) && basis !== 'instance';
}

/** Whether the plan chooses both the hosts and the volumes. */
export function isOrder(plan: Plan): boolean {
  return findRow(plan, 'memoryBytes')?.basis === 'recommended';
}

/** A plan from a release without rows covers everything. */
export function coversDisk({ answer }: Plan): boolean {
  return answer?.rows.some(isVolumeRow) ?? true;
}

/** Whether the report may name instance types, which depend on the disk as well as on the host. */
export function coversInstance(plan: Plan): boolean {
  return coversDisk(plan) && (plan.answer === undefined || findRow(plan, 'memoryBytes') !== undefined);
}
