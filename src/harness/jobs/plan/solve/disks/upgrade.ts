/** Chooses the volume that replaces one that falls short, or that costs far more than the load requires. */
import {
  canAttach,
  findDiskModel,
  findProvider,
  parseVolumeName,
  PROVIDERS,
} from '../../../../../common/disk-models/index.ts';
import { isProbablySlow, isRecommendable } from '../../../../rules/planning/fit.ts';
import { coveringOffer, coveringUpgrade, coveringVolume } from './covering.ts';
import { type PricedLoad, provisionVolume, type SizedDisk } from './disks.ts';

/**
 * The cheapest sufficient volume of the same provider that is no smaller and no less durable, and that all of `hostTypes` can attach. The
 * current type wins a tie, and if prices are unknown. Undefined if there is none.
 */
export function chooseUpgrade(
  current: SizedDisk,
  priced: readonly PricedLoad[],
  hostTypes: readonly string[],
): SizedDisk | undefined {
  const loads = priced.map(({ load }) => load);
  const enlarged = coveringUpgrade(current, loads);
  const { durabilityPercent = 0 } = coveringOffer(current, priced);
  const { product } = parseVolumeName(current.name);
  const others = listAlternatives(current, priced).filter((disk) => {
    if (parseVolumeName(disk.name).product === product || !hostTypes.every((type) => canAttach(type, disk.name)))
      return false;
    const offer = coveringOffer(disk, priced);
    return isRecommendable(offer) && !isProbablySlow(offer) && (offer.durabilityPercent ?? 0) >= durabilityPercent;
  });
  const priceOf = (disk: SizedDisk): number => coveringOffer(disk, priced).pricePerMonth ?? Number.MAX_VALUE;
  const candidates = enlarged ? [enlarged, ...others] : others;
  return candidates.toSorted((a, b) => priceOf(a) - priceOf(b))[0];
}

/** Each type of the same provider, provisioned for the load. */
function listAlternatives(current: SizedDisk, priced: readonly PricedLoad[]): SizedDisk[] {
  const { product } = parseVolumeName(current.name);
  const provider = findProvider([product]);
  // Another type does not end the contention on a shared volume.
  if (current.confidence === 'measured' || current.objection || provider === undefined) return [];
  const loads = priced.map(({ load }) => load);
  const { sizeGiB } = current.sized;
  const provision = (name: string): SizedDisk => {
    const base = coveringVolume(findDiskModel(name), loads, true);
    const enlarged = provisionVolume(base, { ...base.sized, sizeGiB: Math.max(sizeGiB, base.sized.sizeGiB) });
    // A fixed tier cannot be provisioned.
    return (enlarged && coveringUpgrade(enlarged, loads)) ?? base;
  };
  return PROVIDERS[provider].disks.map(provision).filter(({ sized }) => sized.sizeGiB >= sizeGiB);
}
