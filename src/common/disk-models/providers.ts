/** Each provider's disks, list prices and instance types, with the disk performance that the instances sustain without burst credits. */
import type { PriceList, Volume } from './volume-types.ts';
import { parseVolumeName } from './volume-names.ts';
import { AWS_PRICES, MIB_PER_MB, MIB_PER_UNIT, roundedUp } from './volume-types.ts';

export const PROVIDER_NAMES = ['aws', 'gcp', 'azure', 'metal'] as const;
export type ProviderName = (typeof PROVIDER_NAMES)[number];

export interface InstanceResources extends Omit<Volume, 'sizeGiB'> {
  readonly cpus: number;
  readonly memoryBytes: number;
}

interface Instance extends InstanceResources {
  readonly name: string;
  readonly family: string;
}

interface Provider {
  readonly title: string;
  /** Matches the names of the provider's disks. */
  readonly pattern: RegExp;
  /** The disks that --provider compares. */
  readonly disks: readonly string[];
  readonly prices: PriceList;
  /** Instance families, each sorted from the smallest type up. */
  readonly families: readonly (readonly Instance[])[];
  /**
   * Overrides `families` by disk type, if instance limits differ for that disk or the default families cannot attach
   * it.
   */
  readonly familiesWith?: ReadonlyMap<string, Provider['families']>;
  readonly source?: string;
}

type Row = readonly [size: string | number, cpus: number, iops: number, throughput: number];

/** Builds an instance family. All listed types have 4 GiB of memory per vCPU. */
function family(
  nameOf: (size: Row[0]) => string,
  mibPerUnit: number,
  rows: readonly Row[],
): Provider['families'][number] {
  return rows.map(([size, cpus, iops, throughput]) => ({
    name: nameOf(size),
    family: nameOf('').replace(/\W$/, ''),
    cpus,
    memoryBytes: cpus * 4 * 2 ** 30,
    iops,
    mibPerS: throughput * mibPerUnit,
  }));
}

const NO_PRICES: PriceList = { currency: 'USD', sources: [], disks: {} };

export const PROVIDERS: Readonly<Record<ProviderName, Provider>> = {
  aws: {
    title: 'AWS',
    pattern: /^(gp\d|io\d|instance-nvme)/,
    disks: ['gp3', 'io2'],
    prices: AWS_PRICES,
    source:
      'moto 5.2.7, baselines of EC2 types, read 2026-12: https://github.com/getmoto/moto/blob/master/moto/ec2/resources/instance_types.json',
    // prettier-ignore
    families: [
      family((size) => `m7i.${size}`, MIB_PER_MB, [['large', 2, 3600, 81.25], ['xlarge', 4, 6000, 156.25], ['2xlarge', 8, 12_000, 312.5], ['4xlarge', 16, 20_000, 625], ['8xlarge', 32, 40_000, 1250], ['16xlarge', 64, 80_000, 2500]]),
      family((size) => `m6in.${size}`, MIB_PER_MB, [['large', 2, 6250, 195.3], ['xlarge', 4, 12_500, 390.6], ['2xlarge', 8, 25_000, 781.2], ['4xlarge', 16, 50_000, 1562.5], ['8xlarge', 32, 100_000, 3125]]),
    ],
    // Neither family above has an instance store. AWS marks families that have one with a `d`, as in m6id.
    familiesWith: new Map([['instance-nvme', []]]),
  },
  gcp: {
    title: 'Google Cloud',
    pattern: /^(pd|hyperdisk)-/,
    disks: ['pd-balanced', 'pd-ssd'],
    prices: {
      currency: 'USD',
      region: 'Google Cloud us-central1',
      asOf: '2025-03',
      sources: [
        'Cyclenerd, list prices of Google Cloud before sustained-use discounts, 2025-03: https://github.com/Cyclenerd/google-cloud-pricing-cost-calculator/blob/0166a59ebba7/pricing.yml',
      ],
      perCpuHour: { 'n2-standard': 0.048559 },
      disks: { 'pd-balanced': { perGiB: 0.1 }, 'pd-ssd': { perGiB: 0.17 }, 'pd-standard': { perGiB: 0.04 } },
    },
    source:
      'Google, write limits of N2 with pd-balanced and pd-ssd, read 2026-12: https://github.com/GoogleCloudPlatform/gcpdiag/blob/9f84bc0ab7fd/gcpdiag/runbook/gce/disk_performance_benchmark/n-family.json',
    // prettier-ignore
    families: [
      family((size) => `n2-standard-${size}`, 1, [[2, 2, 15_000, 240], [4, 4, 15_000, 240], [8, 8, 15_000, 800], [16, 16, 20_000, 1200], [32, 32, 50_000, 1200], [64, 64, 80_000, 1200]]),
    ],
    // Hyperdisk Balanced is documented for C3 and N4, not for N2. Source: openshift/openshift-docs#86517.
    // prettier-ignore
    familiesWith: new Map([['hyperdisk-balanced', []], ['pd-ssd', [
      family((size) => `n2-standard-${size}`, 1, [[2, 2, 15_000, 240], [4, 4, 15_000, 240], [8, 8, 15_000, 800], [16, 16, 25_000, 1200], [32, 32, 60_000, 1200], [64, 64, 100_000, 1200]]),
    ]]]),
  },
  azure: {
    title: 'Azure',
    pattern: /^azure-/,
    disks: ['azure-premium-v2', 'azure-p20', 'azure-p30'],
    prices: NO_PRICES,
    source:
      'Microsoft, uncached limits of Dsv6 with Premium SSD and Premium SSD v2, 2024-07: https://github.com/MicrosoftDocs/azure-compute-docs/blob/1dc6d3b8a934/articles/virtual-machines/sizes/general-purpose/dsv6-series.md',
    // prettier-ignore
    families: [
      family((size) => `Standard_D${size}s_v6`, MIB_PER_MB, [[2, 2, 3750, 106], [4, 4, 6400, 212], [8, 8, 12_800, 424], [16, 16, 25_600, 848], [32, 32, 51_200, 1696], [64, 64, 102_400, 3392]]),
    ],
    // prettier-ignore
    familiesWith: new Map([['azure-premium-v2', [
      family((size) => `Standard_D${size}s_v6`, MIB_PER_MB, [[2, 2, 4167, 124], [4, 4, 8333, 248], [8, 8, 16_667, 496], [16, 16, 33_333, 992], [32, 32, 66_667, 1984], [64, 64, 133_333, 3969]]),
    ]]]),
  },
  metal: { title: 'bare metal', pattern: /^(nvme-|sata-|hdd)/, disks: ['nvme-plp'], prices: NO_PRICES, families: [] },
};

/** Returns the provider that offers all of these disks, if there is one. */
export function findProvider(diskNames: readonly string[]): ProviderName | undefined {
  if (diskNames.length === 0) return undefined;
  return PROVIDER_NAMES.find((provider) => diskNames.every((name) => PROVIDERS[provider].pattern.test(name)));
}

/** Formats a throughput in the unit that the provider sells, rounded up so that an order is never too small. */
export function throughputText(diskName: string, mibPerS: number): string {
  const unit = findProvider([parseVolumeName(diskName).product]) === 'azure' ? 'MB/s' : 'MiB/s';
  return `${roundedUp(mibPerS / MIB_PER_UNIT[unit]).toLocaleString('en')} ${unit}`;
}

/**
 * Returns the smallest sufficient instance type of each family, sorted by size. Instance I/O limits can depend on the
 * disk type; without `diskName`, the default (lower) limits apply.
 */
export function findInstanceTypes(provider: ProviderName, need: InstanceResources, diskName = ''): Instance[] {
  const keys = ['cpus', 'memoryBytes', 'iops', 'mibPerS'] as const;
  const { families, familiesWith } = PROVIDERS[provider];
  return (familiesWith?.get(parseVolumeName(diskName).product) ?? families)
    .flatMap((types) => types.find((type) => keys.every((key) => type[key] >= need[key])) ?? [])
    .sort((a, b) => a.cpus - b.cpus);
}

/** Providers bill a month as 730 hours. */
const HOURS_PER_MONTH = 730;

/** Returns null if the price list does not cover this family. */
export function instancePricePerMonth({ family, cpus }: Instance, { perCpuHour }: PriceList): number | null {
  const price = perCpuHour?.[family];
  return price === undefined ? null : price * cpus * HOURS_PER_MONTH;
}
