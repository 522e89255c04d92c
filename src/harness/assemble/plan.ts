/** Builds the stored plan by adding messages to the computed rulings and remedies. */
import { currentVolume, recommendedDisk } from '../judge/plan/chosen.ts';
import type { ComputedPlan, JudgedDiskOption } from '../judge/plan/computed.ts';
import type { CommandTarget } from '../results/commands.ts';
import type { DiskOption, Plan } from '../results/plan.ts';
import { fitText } from '../wording/disk-models.ts';
import { toStoredRemedy } from '../wording/remedies.ts';

export function planResult({ target, ...plan }: ComputedPlan, commandTarget?: CommandTarget): Plan {
  const { carries } = plan;
  const needs = target ?? plan;
  const disk = currentVolume(needs) ?? recommendedDisk(needs) ?? needs.disks[0];
  const because = carries.limit === 'disk' && { because: [fitText(disk!.ruling)] };
  return {
    ...plan,
    disks: plan.disks.map(addDiskMessages),
    carries: { ...carries, nodes: { ...carries.nodes, ...because }, pods: { ...carries.pods, ...because } },
    remedies: plan.remedies
      .map((remedy) => toStoredRemedy(remedy))
      .map(({ command, ...remedy }) => ({
        ...remedy,
        text: command === undefined ? remedy.text : `${remedy.text} Use: ${command}`,
      })),
    outlook: { ...plan.outlook, steps: plan.outlook.steps.map((step) => toStoredRemedy(step, commandTarget)) },
    ...(target && { target: { ...target, disks: target.disks.map(addDiskMessages) } }),
  };
}

function addDiskMessages({ ruling, ...offer }: JudgedDiskOption): DiskOption {
  return { ...offer, reason: ruling.id, text: fitText(ruling) };
}
