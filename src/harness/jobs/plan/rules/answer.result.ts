/** Builds a plan by adding messages to the computed rulings, remedies and actions. */
import type { ComputedPlan } from './computed.ts';
import type { JudgedDiskOption } from '../../../rules/planning/chosen.ts';
import type { Remedy } from './remedies.ts';
import type { CommandTarget } from '../../../results/commands.ts';
import { PLAN_SCHEMA_VERSION } from '../../../results/plan-terms.ts';
import type { DiskOption, Version2Plan } from '../../../results/plan.ts';
import { fitText } from '../../../rules/disk-models.messages.ts';
import { toStoredAction, toStoredAssumption } from './answer.messages.ts';
import { toStoredRemedy } from './remedies.messages.ts';

export function planResult({ target, ...plan }: ComputedPlan, commandTarget?: CommandTarget): Version2Plan {
  const { answer, outlook, managed, members } = plan;
  const { autoCompaction } = (target ?? plan).order.sizing;
  const forCluster = (remedy: Remedy): Remedy => ({
    ...remedy,
    managed,
    members,
    isByApiserver: autoCompaction?.isByApiserver,
  });
  const actions = answer.actions.map((action) =>
    action.id === 'free-space' ? { ...action, remedy: forCluster(action.remedy) } : action,
  );
  return {
    schemaVersion: PLAN_SCHEMA_VERSION,
    ...plan,
    answer: {
      ...answer,
      actions: actions.map((action) => toStoredAction(action, commandTarget)),
      assumptions: answer.assumptions.map(toStoredAssumption),
    },
    disks: plan.disks.map(addDiskMessages),
    outlook: { ...outlook, steps: outlook.steps.map((step) => toStoredRemedy(forCluster(step), commandTarget)) },
    ...(target && { target: { ...target, disks: target.disks.map(addDiskMessages) } }),
  };
}

function addDiskMessages({ ruling, ...offer }: JudgedDiskOption): DiskOption {
  return { ...offer, reason: ruling.id, text: fitText(ruling) };
}
