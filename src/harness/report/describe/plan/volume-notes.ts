/** What a plan's headline says about the volume of an existing cluster, beyond its rows. */
import { parseVolumeName } from '../../../../common/disk-models/index.ts';
import { formatMonth } from '../../../format/figures.ts';
import { currentVolume, plannedSize, shownDisk } from '../../../judge/plan/chosen.ts';
import type { AnsweredPlan } from '../../../results/plan.ts';
import { estimatesExistingCluster, findAction, hasAction, isOnCredits, isOrder } from './coverage.ts';
import { isDueNow } from './growth.ts';
import { dueDay, precedesOtherChanges } from './needs.ts';
import { volumeOrderText } from './order.ts';

export function listVolumeNotes(plan: AnsweredPlan): (string | undefined)[] {
  return [volumeOrderText(plan), upgradeText(plan), creditsText(plan), idleVolumeText(plan), modeledVolumeText(plan)];
}

/** A pass has no step that would lead the reader to the real volume. Only an idle one may be probed. */
function modeledVolumeText(plan: AnsweredPlan): string | undefined {
  const confidence = currentVolume(plan)?.confidence;
  if (confidence === undefined || confidence === 'measured') return undefined;
  if (isOrder(plan) || plan.answer.rows.some(({ state }) => state !== 'fits')) return undefined;
  const isInUse = plan.order.sizing.isMeasured || estimatesExistingCluster(plan);
  return `the disk is modeled, so ${isInUse ? 'check it on a member’s host with etcdmark diagnose' : 'probe an idle volume of this type'}`;
}

/** A probe of a member's own volume would slow the member down, and use up its burst credits. */
function idleVolumeText(plan: AnsweredPlan): string | undefined {
  if (!hasAction(plan, 'probe') || isOrder(plan)) return undefined;
  return shownDisk(plan)?.name.startsWith('gp3-busy')
    ? 'give etcd its own volume, or probe the root volume of a host without etcd, while its usual writers run'
    : 'probe an idle volume, not one in use';
}

/** The other steps restart or defragment etcd, so it matters if the volume precedes them. */
function upgradeText(plan: AnsweredPlan): string | undefined {
  const change = switchText(plan);
  if (!precedesOtherChanges(plan, 'upgrade-volume')) return change && `for the disk, ${change}`;
  return `before the other changes, ${change ?? 'upgrade the volumes'}`;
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
  return `switch to ${product}${addedPricePerMonth < 0 ? ', which costs less' : ''}`;
}

function creditsText(plan: AnsweredPlan): string | undefined {
  const [day] = plan.answer.rows.filter(isOnCredits).map(dueDay).sort();
  if (day === undefined || isDueNow(plan, day)) return undefined;
  return `until ${formatMonth(day)}, the current volume depends on its burst credits`;
}
