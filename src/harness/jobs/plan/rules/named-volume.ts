/** The volume that a plan names, as a probe of that plan needs to know it. */
import { GIB } from '../../../../common/base/byte-units.ts';
import { definedOf } from '../../../../common/base/defined.ts';
import { UsageError } from '../../../../common/base/errors.ts';
import { findDiskModel, type LimitModel } from '../../../../common/disk-models/index.ts';
import type { DiskOption, Plan } from '../../../results/plan.ts';
import type { NamedVolume } from '../../../results/run/index.ts';
import { creditLimits } from '../../../rules/disk/credits.ts';
import { currentVolume, plannedSize, recommendedDisk } from '../../../rules/planning/chosen.ts';

/** Returns undefined if the plan leaves the type of the volume open. */
export function findNamedVolume(plan: Plan): NamedVolume | undefined {
  const { disks } = plannedSize(plan);
  const current = currentVolume(plan);
  const chosen = current ?? recommendedDisk(plan);
  // If a plan rejects all of its disks, the probed volume is at best the fastest of them.
  const disk = chosen ?? disks.toSorted((a, b) => (b.iops ?? Infinity) - (a.iops ?? Infinity))[0];
  if (disk === undefined) return undefined;
  const limits = listCreditLimits(disk);
  // Only the user's own word rules out credits. A recommendation or an earlier probe does not.
  if (limits.length === 0 && (disk !== current || disk.confidence === 'measured')) return undefined;
  const upgrade = current && disks[1];
  const upgradedBytes = upgrade && upgrade.sizeGiB > disk.sizeGiB ? upgrade.sizeGiB * GIB : undefined;
  return {
    name: disk.name,
    creditLimits: limits,
    doCreditsLast: disk.withCredits !== undefined,
    ...definedOf({ upgradedBytes }),
  };
}

/** A plan from a release up to 1.8.0 has only the name of a built-in model. */
function listCreditLimits(disk: DiskOption): LimitModel[] {
  if (disk.creditLimits !== undefined) return [...disk.creditLimits];
  if (disk.confidence === 'measured') return [];
  try {
    return creditLimits(findDiskModel(disk.name).limits);
  } catch (error) {
    if (error instanceof UsageError) return [];
    throw error;
  }
}
