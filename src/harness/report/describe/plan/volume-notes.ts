/** What a plan's headline says about the volume of an existing cluster, beyond its rows. */
import { parseVolumeName } from '../../../../common/disk-models/index.ts';
import { currentVolume, plannedSize } from '../../../judge/plan/chosen.ts';
import type { AnsweredPlan } from '../../../results/plan.ts';
import { roundedMoney } from './cost.ts';
import { findAction, hasAction, isOrder } from './coverage.ts';
import { volumeOrderText } from './order.ts';

export function listVolumeNotes(plan: AnsweredPlan): (string | undefined)[] {
  return [volumeOrderText(plan), switchText(plan), idleVolumeText(plan), cheaperVolumeText(plan)];
}

/** A probe of a member's own volume would slow the member down, and use up its burst credits. */
function idleVolumeText(plan: AnsweredPlan): string | undefined {
  return hasAction(plan, 'probe') && !isOrder(plan) ? 'probe an idle volume, not one in use' : undefined;
}

/** A shortage reads as an expense, but another type can cost less. */
function switchText(plan: AnsweredPlan): string | undefined {
  const step = findAction(plan, 'upgrade-volume');
  const from = currentVolume(plan)?.name;
  const to = plannedSize(plan).order.volume;
  if (!step || !from || !to) return undefined;
  const { product } = parseVolumeName(to);
  if (product === parseVolumeName(from).product) return undefined;
  const { addedPricePerMonth = 0 } = step;
  return `for the disk, switch to ${product}${addedPricePerMonth < 0 ? ', which costs less' : ''}`;
}

function cheaperVolumeText(plan: AnsweredPlan): string | undefined {
  const { cheaperVolume } = plan.answer;
  if (cheaperVolume === undefined) return undefined;
  const saving = roundedMoney(cheaperVolume.savedPricePerMonth, plan);
  const durability = cheaperVolume.isLessDurable ? ', but are less durable' : '';
  const start = hasAction(plan, 'probe') ? 'alternatively, ' : '';
  return `${start}volumes of ${cheaperVolume.name} would be sufficient${start ? '' : ' too'}, and save ${saving} per month${durability}`;
}
