/** Answers what a reader asks first about the rows of a plan. */
import { isAtLeast } from '../../../judge/plan/answer.ts';
import { plannedSize } from '../../../judge/plan/chosen.ts';
import type { AnswerResource, AnswerRow } from '../../../results/plan-answer.ts';
import type { AnsweredPlan } from '../../../results/plan.ts';
import { formatBytes, formatMonth } from '../../../format/figures.ts';
import { joined } from '../phrases.ts';
import { hasAction } from './rows.ts';

function findRow({ answer }: AnsweredPlan, name: AnswerResource): AnswerRow | undefined {
  return answer.rows.find(({ resource }) => resource === name);
}

export function legendText(plan: AnsweredPlan): string {
  const tick =
    'The tick marks what a member has. Needs include safety margins, so a bar that ends at the tick still fits.';
  return joined([tick, volumeText(plan), iopsText(plan), ...(plan.host?.isShared ? hostTexts(plan) : [])], ' ');
}

function volumeText(plan: AnsweredPlan): string | undefined {
  const row = findRow(plan, 'sizeBytes');
  const isRaised = hasAction(plan, 'raise-quota');
  if (plan.managed || !(isRaised || row)) return undefined;
  const room = row?.basis === 'recommended' && row.has! > row.today! && 'The order leaves room for a larger quota.';
  return joined(
    ['A volume holds twice the quota, the log and a backup of the database, rounded up to a multiple of 10 GiB.', room],
    ' ',
  );
}

function iopsText(plan: AnsweredPlan): string | undefined {
  const row = findRow(plan, 'iops');
  if (row === undefined || !plan.order.sizing.isKubernetes) return undefined;
  const range = row.worstCase && 'The higher figure is for a disk that allows no short bursts.';
  const doubt =
    row.has === null &&
    'The kind of drive is only assumed. A probe checks yours, because its model, controller or hypervisor can make durable writes far slower.';
  return joined(
    [
      'Most IOPS go to the burst of a single rollout, so a small cluster needs nearly as many as a large one.',
      range,
      doubt,
    ],
    ' ',
  );
}

function hostTexts(plan: AnsweredPlan): (string | false)[] {
  const { reserveBytes, controlPlane } = plan.host!;
  const [memory, cpus] = [findRow(plan, 'memoryBytes'), findRow(plan, 'cpus')];
  const { order } = plannedSize(plan);
  const [guide] = controlPlane?.published ?? [];
  return [
    isAtLeast(memory!.state, 'tight') &&
      `Of the memory for ${formatMonth(plan.horizon.until)}, etcd needs ${formatBytes(reserveBytes)}, and the system and the control plane the rest.`,
    cpus!.state === 'tight' &&
      guide !== undefined &&
      cpus!.atHorizon! > order.cpus &&
      `The vCPUs are for the whole control plane, and derive from ${guide.name}’s sizing guide.`,
  ];
}
