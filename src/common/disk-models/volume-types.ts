/** Limits of cloud volume types, the smallest volume that meets a requirement, and its price. */
import { MIB } from '../base/byte-units.ts';

export interface Volume {
  readonly sizeGiB: number;
  readonly iops: number;
  readonly mibPerS: number;
}

export type Speed = Omit<Volume, 'sizeGiB'>;

export interface VolumeType {
  readonly source: string;
  /** The unit in which throughput is provisioned, in whole numbers. */
  readonly unit: keyof typeof MIB_PER_UNIT;
  /** The performance included at no extra charge. If the base throughput is 0, throughput scales with IOPS. */
  readonly base: Speed;
  readonly min: Omit<Volume, 'mibPerS'>;
  readonly max: Volume;
  /** The performance added per GiB, for types whose performance depends on size. */
  readonly perGiB?: Speed;
  /** The maximum provisioning ratios, for types whose performance is provisioned separately from size. */
  readonly ratios?: { readonly iopsPerGiB: number; readonly mibPerSPerIops: number };
  /** Above a throughput of `mibPerS`, this lower throughput-to-IOPS ratio applies. */
  readonly slowerAbove?: { readonly mibPerS: number; readonly mibPerSPerIops: number };
  /** The throughput that must be provisioned with each IOPS. */
  readonly minMiBPerSPerIops?: number;
  /** The provider's design durability. */
  readonly durabilityPercent?: number;
}

const EC2_GUIDE = 'https://github.com/awsdocs/amazon-ec2-user-guide/blob/0147f878dcba/doc_source';
const PROVISIONED = `AWS, limits of io1 and io2, undated copy, read 2026-12: ${EC2_GUIDE}/provisioned-iops.md`;
const GOOGLE =
  'Google, undated, read 2026-12: https://github.com/GoogleCloudPlatform/gcpdiag/blob/9f84bc0ab7fd/gcpdiag/runbook/gce/disk_performance_benchmark/limits_per_gb.json';
export const MIB_PER_MB = 1e6 / MIB;
export const MIB_PER_UNIT = { 'MiB/s': 1, 'MB/s': MIB_PER_MB } as const;

/**
 * The size, IOPS and throughput limits of each volume type. AWS's allowed ranges are from botocore 1.45, CreateVolume.
 * Persistent Disk's maximum IOPS and throughput are those of the largest N2 instances.
 */
export const VOLUME_TYPES = {
  gp3: {
    source: `AWS, limits of gp2 and gp3, undated copy, read 2026-12: ${EC2_GUIDE}/general-purpose.md`,
    unit: 'MiB/s',
    base: { iops: 3000, mibPerS: 125 },
    min: { sizeGiB: 1, iops: 3000 },
    max: { sizeGiB: 65_536, iops: 80_000, mibPerS: 2000 },
    ratios: { iopsPerGiB: 500, mibPerSPerIops: 0.25 },
    durabilityPercent: 99.8,
  },
  io1: {
    source: PROVISIONED,
    unit: 'MiB/s',
    base: { iops: 0, mibPerS: 0 },
    min: { sizeGiB: 4, iops: 100 },
    max: { sizeGiB: 16_384, iops: 64_000, mibPerS: 1000 },
    ratios: { iopsPerGiB: 50, mibPerSPerIops: 0.25 },
    slowerAbove: { mibPerS: 500, mibPerSPerIops: 16 / 1024 },
    durabilityPercent: 99.8,
  },
  io2: {
    source: PROVISIONED,
    unit: 'MiB/s',
    base: { iops: 0, mibPerS: 0 },
    min: { sizeGiB: 4, iops: 100 },
    max: { sizeGiB: 65_536, iops: 256_000, mibPerS: 4000 },
    ratios: { iopsPerGiB: 1000, mibPerSPerIops: 0.256 },
    durabilityPercent: 99.999,
  },
  'pd-ssd': {
    source: GOOGLE,
    unit: 'MiB/s',
    base: { iops: 6000, mibPerS: 240 },
    min: { sizeGiB: 10, iops: 6300 },
    max: { sizeGiB: 65_536, iops: 100_000, mibPerS: 1200 },
    perGiB: { iops: 30, mibPerS: 0.48 },
  },
  'pd-balanced': {
    source: GOOGLE,
    unit: 'MiB/s',
    base: { iops: 3000, mibPerS: 140 },
    min: { sizeGiB: 10, iops: 3060 },
    max: { sizeGiB: 65_536, iops: 80_000, mibPerS: 1200 },
    perGiB: { iops: 6, mibPerS: 0.28 },
  },
  'hyperdisk-balanced': {
    source:
      'Google, limits of Hyperdisk Balanced, 2026-10: https://docs.cloud.google.com/compute/docs/disks/hd-types/hyperdisk-balanced',
    unit: 'MiB/s',
    base: { iops: 3000, mibPerS: 140 },
    // Volumes of 4 and 5 GiB exist, but cannot reach the base IOPS.
    min: { sizeGiB: 6, iops: 3000 },
    max: { sizeGiB: 65_536, iops: 160_000, mibPerS: 2400 },
    ratios: { iopsPerGiB: 500, mibPerSPerIops: 0.25 },
    minMiBPerSPerIops: 1 / 256,
  },
  'azure-premium-v2': {
    source:
      'Microsoft, 2025-11: https://github.com/MicrosoftDocs/azure-compute-docs/blob/02773904e1bc/articles/virtual-machines/disks-types.md',
    unit: 'MB/s',
    base: { iops: 3000, mibPerS: 125 * MIB_PER_MB },
    min: { sizeGiB: 1, iops: 3000 },
    // The cited version of the Azure docs gives a maximum of 1,200 MB/s. Microsoft has since raised the limit.
    max: { sizeGiB: 65_536, iops: 80_000, mibPerS: 2000 * MIB_PER_MB },
    ratios: { iopsPerGiB: 500, mibPerSPerIops: 0.25 * MIB_PER_MB },
  },
} as const satisfies Record<string, VolumeType>;

/** Monthly prices. IOPS and throughput are charged only above the type's base performance. */
export interface Price {
  readonly perVolume?: number | undefined;
  readonly perGiB?: number | undefined;
  readonly perIops?: number | undefined;
  readonly perMiBPerS?: number | undefined;
  /** Price tiers for IOPS, in ascending order. */
  readonly tiers?: readonly { readonly aboveIops: number; readonly perIops: number }[];
}

export interface PriceList {
  readonly currency: string;
  readonly region?: string | undefined;
  readonly asOf?: string | undefined;
  readonly sources: readonly string[];
  readonly disks: Readonly<Record<string, Price>>;
  /** On-demand prices by instance family. Within a family, the price is proportional to the vCPUs. */
  readonly perCpuHour?: Readonly<Record<string, number>> | undefined;
  /** Prices by instance type, which override `perCpuHour`. */
  readonly perInstanceMonth?: Readonly<Record<string, number>>;
}

/** Tolerance for floating-point error in products such as 0.28 × 25. */
const EPSILON = 1e-9;
export const roundedUp = (value: number): number => Math.ceil(value - EPSILON);
export const roundedDown = (value: number): number => Math.floor(value + EPSILON);
const clamp = (value: number, min: number, max: number): number => Math.max(min, Math.min(max, value));

/** Returns the IOPS needed for a throughput, on a type whose performance is provisioned separately from size. */
function iopsForThroughput({ ratios, slowerAbove }: VolumeType, mibPerS: number): number {
  const { mibPerSPerIops } = slowerAbove !== undefined && mibPerS > slowerAbove.mibPerS ? slowerAbove : ratios!;
  return roundedUp(mibPerS / mibPerSPerIops);
}

function throughputForIops({ ratios, slowerAbove }: VolumeType, iops: number): number {
  const mibPerS = iops * ratios!.mibPerSPerIops;
  return Math.min(mibPerS, slowerAbove ? Math.max(slowerAbove.mibPerS, iops * slowerAbove.mibPerSPerIops) : Infinity);
}

/**
 * Returns the smallest valid volume that meets `need`, or the closest one. Values in `given` override `need`, and are kept if the provider
 * accepts them. Performance that derives from size or IOPS may exceed the requested value.
 */
export function sizedVolume(type: VolumeType, need: Volume, given: Partial<Volume> = {}): Volume {
  const { base, min, max, perGiB, ratios, minMiBPerSPerIops = 0 } = type;
  const unitMiB = MIB_PER_UNIT[type.unit];
  const wanted = { ...need, ...given };
  const wantedIops = clamp(roundedUp(wanted.iops), min.iops, max.iops);
  const wantedMiBPerS = clamp(roundedUp(wanted.mibPerS / unitMiB) * unitMiB, base.mibPerS, max.mibPerS);
  const sizeFrom = (forSpeedGiB: number): number =>
    clamp(roundedUp(given.sizeGiB ?? Math.max(need.sizeGiB, forSpeedGiB)), min.sizeGiB, max.sizeGiB);
  const throughputFrom = (mibPerS: number): number => Math.min(max.mibPerS, roundedDown(mibPerS / unitMiB) * unitMiB);
  if (perGiB !== undefined) {
    const sizeGiB = sizeFrom(
      Math.max((wantedIops - base.iops) / perGiB.iops, (wantedMiBPerS - base.mibPerS) / perGiB.mibPerS),
    );
    return {
      sizeGiB,
      iops: Math.min(max.iops, base.iops + sizeGiB * perGiB.iops),
      mibPerS: throughputFrom(base.mibPerS + sizeGiB * perGiB.mibPerS),
    };
  }
  const { iopsPerGiB } = ratios!;
  const forThroughput = given.iops === undefined ? iopsForThroughput(type, wantedMiBPerS) : 0;
  // A given throughput caps the IOPS of a type that sells them only with a minimum throughput.
  const isCapped = minMiBPerSPerIops > 0 && given.iops === undefined && given.mibPerS !== undefined;
  const maxIops = isCapped ? wantedMiBPerS / minMiBPerSPerIops : Infinity;
  const orderedIops = clamp(wantedIops, forThroughput, maxIops);
  const sizeGiB = sizeFrom(orderedIops > base.iops ? orderedIops / iopsPerGiB : 0);
  const iops = clamp(orderedIops, min.iops, sizeGiB * iopsPerGiB);
  const possibleMiBPerS = throughputFrom(throughputForIops(type, iops));
  const orderedMiBPerS = clamp(wantedMiBPerS, roundedDown(iops * minMiBPerSPerIops), possibleMiBPerS);
  return { sizeGiB, iops, mibPerS: base.mibPerS === 0 ? possibleMiBPerS : orderedMiBPerS };
}

/** Returns the cheapest volume with the values in `given`. For gp3 without any, that is 3,000 IOPS and 125 MiB/s. */
export function smallestVolume(type: VolumeType, given: Partial<Volume> = {}): Volume {
  return sizedVolume(type, { sizeGiB: 0, iops: 0, mibPerS: 0 }, given);
}

export function pricePerMonth(price: Price, { sizeGiB, iops, mibPerS }: Volume, type: VolumeType | undefined): number {
  const { perVolume = 0, perGiB = 0, perIops = 0, perMiBPerS = 0, tiers = [] } = price;
  const free = type?.base ?? { iops: 0, mibPerS: 0 };
  const bands = [{ aboveIops: free.iops, perIops }, ...tiers];
  const forIops = bands
    .map(
      (band, i) => band.perIops * clamp(iops - band.aboveIops, 0, (bands[i + 1]?.aboveIops ?? iops) - band.aboveIops),
    )
    .reduce((sum, part) => sum + part);
  return perVolume + perGiB * sizeGiB + forIops + perMiBPerS * (mibPerS - free.mibPerS);
}
