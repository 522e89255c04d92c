/** What to do when a resource runs out, and what that adds to the monthly cost. */
import { diskNeed } from '../../judge/plan/need.ts';
import { GIB } from '../../../common/base/byte-units.ts';
import { definedOf } from '../../../common/base/defined.ts';
import type { InstanceResources } from '../../../common/disk-models/index.ts';
import { recommendedDisk } from '../../judge/plan/chosen.ts';
import type { Remedy } from '../../judge/plan/remedies.ts';
import { shortfallsWithNeeds } from '../../judge/plan/fit.ts';
import { chooseInstance } from '../../judge/plan/instance.ts';
import type { DiskLoad } from '../../judge/plan/load.ts';
import { withVolumeSizes } from '../../judge/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import type { NextStep, Reach } from '../../results/plan-limits.ts';
import { coveringNeed, coveringUpgrade, maxOfEach } from '../order/covering.ts';
import { monthlyPrice, type SizedDisk } from '../order/disks.ts';
import { carriedGrowth, type Hardware, hostResources, listDisks, plannedDisk } from './hardware.ts';
import type { PlannedHost } from './host.ts';
import { largerHost } from './host-choice.ts';

/** Assumed: an upgrade should carry this many times the load, which lasts about 20 months at the default growth. */
const UPGRADE_FACTOR = 1.5;
const UNPRICED = { addedPricePerMonth: null };

export function nextDiskStep(hardware: Hardware, reach: Reach): NextStep {
  if (reach.isLowerBound) return { id: 'measure', ...UNPRICED };
  if (reach.limitedBy === undefined) return { id: 'replace-disk', ...UNPRICED };
  const { needs, volumes, axes } = hardware;
  const { volume } = plannedDisk(hardware)!;
  const planned = needs.order.present && listDisks(hardware)[1];
  // The plan's own upgrade is sized for the horizon.
  if (planned && carriedGrowth(hardware, planned)! > reach.growthFactor!) return upgradeStep(hardware, volumes[1]!, {});
  const loads = [
    ...axes.growth(UPGRADE_FACTOR * Math.max(1, reach.growthFactor ?? 1)),
    ...(reach.jobs ? axes.jobs(UPGRADE_FACTOR * reach.jobs) : []),
  ].map((use) => use.disk());
  // The step after the plan is sized like a new volume.
  const larger = coveringUpgrade(volume, loads, diskNeed);
  const key = reach.limitedBy === 'sizeBytes' ? 'sizeGiB' : reach.limitedBy;
  if (larger === undefined || larger.sized[key] <= volume.sized[key]) return requirementStep(hardware, volume, loads);
  const { iops, mibPerS } = coveringNeed(loads, volume.savedS);
  return upgradeStep(hardware, larger, { iops, mibPerS });
}

/** Includes the instance that can use the volume's `speed`. */
function upgradeStep(hardware: Hardware, larger: SizedDisk, speed: Partial<InstanceResources>): NextStep {
  const { offer, volume } = plannedDisk(hardware)!;
  const raised = (key: keyof SizedDisk['sized'], unit = 1): number | undefined =>
    larger.sized[key] > volume.sized[key] ? unit * larger.sized[key] : undefined;
  const { instance, addedPricePerMonth } = changeInstance(hardware, speed);
  const forVolume = (monthlyPrice(larger, larger.sized, hardware) ?? NaN) - (offer.pricePerMonth ?? NaN);
  return {
    id: 'upgrade-volume',
    volume: larger.name,
    ...definedOf({ sizeBytes: raised('sizeGiB', GIB), iops: raised('iops'), mibPerS: raised('mibPerS'), instance }),
    addedPricePerMonth: knownPrice(forVolume + (instance ? (addedPricePerMonth ?? NaN) : 0)),
  };
}

/** For a disk that the plan cannot provision, the step names what its successor needs. */
function requirementStep({ needs }: Hardware, volume: SizedDisk, loads: readonly DiskLoad[]): NextStep {
  const planned = needs.order.present?.lacks ?? [];
  const lacks =
    planned.length > 0
      ? planned
      : loads.flatMap((load) => shortfallsWithNeeds(volume, load, volume.sized.sizeGiB * GIB));
  return { id: 'upgrade-volume', ...maxOfEach(lacks.map((lack) => ({ [lack.resource]: lack.needs }))), ...UNPRICED };
}

/** Instance sizes double. `share` is today's use of the resource. */
export function nextHostStep(hardware: Hardware, key: 'cpus' | 'memoryBytes', share = 1): NextStep {
  const larger = { [key]: hostResources(hardware.needs)[key] * 2 ** Math.max(1, Math.ceil(Math.log2(share))) };
  return { id: 'larger-instance', ...larger, ...changeInstance(hardware, larger) };
}

/** A host that runs out within the horizon is replaced by one that lasts through it. */
export function nextGivenHostStep(hardware: Hardware, host: PlannedHost, { growthFactor }: Reach): NextStep {
  const { horizon } = hardware.axes;
  const factor = growthFactor ?? 0;
  const { type, ...size } = largerHost(hardware, host, factor < horizon ? horizon : UPGRADE_FACTOR * factor);
  return { id: 'larger-instance', ...size, ...definedOf({ instance: type }), ...UNPRICED };
}

function changeInstance(
  hardware: Hardware,
  wanted: Partial<InstanceResources>,
): Pick<NextStep, 'instance' | 'addedPricePerMonth'> {
  const { machine, sustained, writtenBytesPerYear = 0 } = hardware.needs.order;
  if (machine?.instance === undefined) return UNPRICED;
  const current = { ...hostResources(hardware.needs), ...sustained! };
  const diskName = plannedDisk(hardware)!.volume.name;
  const need = maxOfEach([current, { ...current, ...wanted }]);
  const { instance } = chooseInstance(machine.provider, need, { ...hardware, diskName, writtenBytesPerYear });
  if (instance === undefined || instance.type === machine.instance.type) return UNPRICED;
  const added = (instance.pricePerMonth ?? NaN) - (machine.instance.pricePerMonth ?? NaN);
  return { instance: instance.type, addedPricePerMonth: knownPrice(added) };
}

export function nextQuotaStep(hardware: Hardware, quotaBytes: number, steps: readonly Remedy[]): NextStep {
  const { sizing } = hardware.needs.order;
  const maxBytes = DEFAULT_THRESHOLDS.quotaMax.value;
  if (steps.some(({ id }) => id !== 'raise-quota')) return { id: 'take-steps', ...UNPRICED };
  // The recommended volume already holds the recommended quota.
  if (sizing.quotaBytes > quotaBytes)
    return { id: 'raise-quota', quotaBytes: sizing.quotaBytes, addedPricePerMonth: 0 };
  if (sizing.quotaReason === 'fixed' || quotaBytes >= maxBytes) return { id: 'shrink', ...UNPRICED };
  const raised = withVolumeSizes({ ...sizing, quotaBytes: Math.min(maxBytes, 2 * quotaBytes) });
  const step = { id: 'raise-quota', quotaBytes: raised.quotaBytes } as const;
  const planned = recommendedDisk(hardware.needs) ?? plannedDisk(hardware)?.offer;
  return GIB * (planned?.sizeGiB ?? 0) >= raised.volumeBytes
    ? { ...step, addedPricePerMonth: 0 }
    : { ...step, sizeBytes: raised.volumeBytes, ...UNPRICED };
}

function knownPrice(price: number): number | null {
  return Number.isNaN(price) ? null : price;
}
