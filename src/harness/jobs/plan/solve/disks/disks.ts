/** Sizes, prices and judges each candidate disk. */
import { GIB, MIB } from '../../../../../common/base/byte-units.ts';
import {
  findDiskModel,
  flatLimit,
  modelQuantileMs,
  pricePerMonth,
  parseVolumeName,
  sizedVolume,
  volumeName,
  type DiskModel,
  type PriceList,
  type Speed,
  type Volume,
} from '../../../../../common/disk-models/index.ts';
import { describeEvidence, judgeModel, longestModelledMs } from '../../../../rules/disk-models.ts';
import { neededVolumeBytes } from '../../../../rules/sizing.ts';
import type { JudgedDiskOption } from '../../../../rules/planning/chosen.ts';
import { diskNeed } from '../../../../rules/planning/need.ts';
import { judgeFit, shortfalls, diskSpeed, speedUnderLoad } from '../../../../rules/planning/fit.ts';
import type { DiskLoad } from '../../../../rules/planning/load.ts';
import { firstTrue } from '../../../../base/stats/index.ts';

/** `given` holds the values fixed by the disk's name, as in `gp3:100GiB`. It is set only for disks that the user named. */
export type Candidate = DiskModel & { readonly given?: Partial<Volume> };

/** A candidate disk with a concrete size and limits. */
export type SizedDisk = Candidate & { readonly sized: Volume };

export interface PricedLoad {
  /** The load at the horizon. */
  readonly load: DiskLoad;
  readonly members: number;
  readonly prices: PriceList;
}

/** A probed disk keeps its own limits, even if it is named after a product. */
function productOfDisk({ name, confidence }: DiskModel): ReturnType<typeof parseVolumeName> {
  return parseVolumeName(confidence === 'measured' ? '' : name);
}

/**
 * Whether a single --disk describes an existing volume, rather than a drive class or a product without default performance. A disk that is
 * too slow does not count, because no upgrade would help.
 */
export function describesExistingVolume(disk: Candidate): boolean {
  if (judgeModel(disk).verdict === 'fail') return disk.objection?.kind === 'load';
  if (disk.confidence === 'measured') return true;
  const { type } = productOfDisk(disk);
  const hasDefault = type ? type.ratios !== undefined && type.base.iops > 0 : disk.limits.length > 0;
  return disk.given !== undefined && (hasDefault || Object.keys(disk.given).length > 0);
}

/** Sizes a disk. An existing volume has the values in its name, or else the defaults. A product gets the recommended values. */
export function sizeDisk(disk: Candidate, load: DiskLoad, isCurrentVolume: boolean): SizedDisk {
  const need = diskNeed(load, disk.savedS);
  const sizeGiB = (disk.volume?.sizeBytes ?? need.sizeBytes) / GIB;
  const { type, given } = productOfDisk(disk);
  if (type === undefined) return { ...disk, sized: { sizeGiB, ...given, ...disk.given, ...diskSpeed(disk) } };
  const namesSpeed = (disk.given?.iops ?? disk.given?.mibPerS) !== undefined;
  const isDefault = (isCurrentVolume || namesSpeed) && type.base.iops > 0;
  const wanted = { sizeGiB, ...(isDefault ? { iops: 0, mibPerS: 0 } : { iops: need.iops, mibPerS: need.mibPerS }) };
  return withVolume(disk, sizedVolume(type, wanted, { ...given, ...disk.given }));
}

function withVolume(disk: Candidate, sized: Volume): SizedDisk {
  return { ...disk, sized, limits: [flatLimit('writes', sized.iops), flatLimit('bytes', sized.mibPerS * MIB)] };
}

/** The smallest volume of this type that provides `wanted`. Undefined if the disk's limits cannot be provisioned. */
export function provisionVolume(disk: SizedDisk, wanted: Volume): SizedDisk | undefined {
  const { product, type } = productOfDisk(disk);
  if (type === undefined) return undefined;
  const { sizeGiB, iops, mibPerS } = sizedVolume(type, wanted);
  const namedValues = type.perGiB
    ? { sizeGiB }
    : { sizeGiB, iops, ...(mibPerS > type.base.mibPerS && type.base.mibPerS > 0 && { mibPerS }) };
  return { ...withVolume(disk, { sizeGiB, iops, mibPerS }), name: volumeName(product, type, namedValues) };
}

/** Whether the disk is a product whose IOPS are ordered apart from its size. */
export function hasProvisionedIops(disk: DiskModel): boolean {
  return productOfDisk(disk).type?.ratios !== undefined;
}

/** Raises the IOPS of a provisioned volume, unless its name fixes its speed. */
export function withMinIops(disk: SizedDisk, iops: number): SizedDisk {
  const { type, given } = productOfDisk(disk);
  const fixed = { ...given, ...disk.given };
  const namesSpeed = (fixed.iops ?? fixed.mibPerS) !== undefined;
  if (type?.ratios === undefined || namesSpeed || disk.sized.iops >= iops) return disk;
  return withVolume(disk, sizedVolume(type, { ...disk.sized, iops }, fixed));
}

/** Upgrades a volume to what the load needs, without lowering any of its values. */
export function upgradeVolume(disk: SizedDisk, load: DiskLoad): SizedDisk | undefined {
  const { iops, mibPerS } = diskNeed(load, disk.savedS);
  const { sized } = disk;
  if (productOfDisk(disk).product === 'gp2') return enlargedGp2(sized.sizeGiB, load);
  return provisionVolume(disk, {
    sizeGiB: GIB * sized.sizeGiB >= neededVolumeBytes(load.sizing) ? sized.sizeGiB : load.sizing.volumeBytes / GIB,
    iops: Math.max(sized.iops, iops),
    mibPerS: Math.max(sized.mibPerS, mibPerS),
  });
}

/** Source: AWS, gp2 limits. Larger volumes are no faster. */
const FASTEST_GP2_GIB = 5_334;

/** The smallest sufficient gp2 volume, if any. Its size determines both its performance and whether its burst credits last. */
function enlargedGp2(fromGiB: number, load: DiskLoad): SizedDisk | undefined {
  const gp2Volume = (tens: number): SizedDisk => sizeDisk(findDiskModel(`gp2:${10 * tens}GiB`), load, true);
  const isEnough = (tens: number): boolean =>
    shortfalls(gp2Volume(tens), load, 10 * tens * GIB).every(({ isAssumed }) => isAssumed);
  const tens = firstTrue(Math.ceil(fromGiB / 10), Math.ceil(FASTEST_GP2_GIB / 10), isEnough);
  return fromGiB < FASTEST_GP2_GIB && isEnough(tens) ? gp2Volume(tens) : undefined;
}

/** The monthly price for all members. A disk without known limits is priced at the performance in `fallbackSpeed`. */
export function monthlyPrice(
  disk: SizedDisk,
  fallbackSpeed: Speed,
  { members, prices }: Pick<PricedLoad, 'members' | 'prices'>,
): number | null {
  const { product, type } = productOfDisk(disk);
  const price = prices.disks[disk.name] ?? prices.disks[product];
  const { sizeGiB, iops, mibPerS } = disk.sized;
  const charged = {
    sizeGiB,
    iops: finiteOrNull(iops) ?? fallbackSpeed.iops,
    mibPerS: finiteOrNull(mibPerS) ?? fallbackSpeed.mibPerS,
  };
  return price ? members * pricePerMonth(price, charged, type) : null;
}

function finiteOrNull(value: number): number | null {
  return Number.isFinite(value) ? value : null;
}

export function evaluateDisk(disk: SizedDisk, terms: PricedLoad): JudgedDiskOption {
  const { name, confidence, sources, sized, savedS } = disk;
  const { type } = productOfDisk(disk);
  const usable = speedUnderLoad(disk, terms.load);
  const { verdict, ruling, ...fit } = judgeFit(disk, terms.load, sized.sizeGiB * GIB, usable);
  const need = diskNeed(terms.load, savedS);
  return {
    name,
    // Drop the size and IOPS from the title, because they describe the volume that a run simulates.
    title: type ? disk.title.split(',')[0]! : disk.title,
    confidence,
    sources,
    note: disk.note,
    ...(disk.objection?.kind === 'durability' && { isDurabilityInDoubt: true }),
    ...describeEvidence(disk),
    verdict,
    ruling,
    ...fit,
    syncP50Ms: modelQuantileMs(disk, 0.5),
    longestSyncMs: longestModelledMs(disk),
    sizeGiB: sized.sizeGiB,
    iops: finiteOrNull(sized.iops),
    mibPerS: finiteOrNull(sized.mibPerS),
    recommended: { iops: need.iops, mibPerS: need.mibPerS },
    pricePerMonth: monthlyPrice(disk, need, terms),
    durabilityPercent: type?.durabilityPercent,
    savedS,
    ...(usable.iops > sized.iops && Number.isFinite(usable.mibPerS) && { withCredits: usable }),
  };
}
