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
const HOST_RESOURCES: readonly AnswerResource[] = ['memoryBytes', 'cpus'];

export function findRow({ answer }: Plan, resource: AnswerResource): AnswerRow | undefined {
  return answer?.rows.find((row) => row.resource === resource);
}

/** A plan from a release without rows covers everything. */
function coversAny({ answer }: Plan, resources: readonly AnswerResource[]): boolean {
  return answer?.rows.some(({ resource }) => resources.includes(resource)) ?? true;
}

export function coversDisk(plan: Plan): boolean {
  return coversAny(plan, DISK_RESOURCES);
}

/** Whether the report may name instance types, which depend on the disk as well as on the host. */
export function coversInstance(plan: Plan): boolean {
  return coversDisk(plan) && coversAny(plan, HOST_RESOURCES);
}
