/** Each provider's disks, list prices and instance types, with the disk performance that the instances sustain without burst credits. */
import { groupDigits } from '../base/digits.ts';
import { type PriceList, type Volume, MIB_PER_UNIT, roundedDown, roundedUp } from './volume-types.ts';
import { findFamilyName, instanceTypesOf } from './instance-types.ts';
import { AWS_PRICES, AZURE_PRICES, GCP_PRICES, HOURS_PER_MONTH, NO_PRICES } from './list-prices.ts';
import { parseVolumeName } from './volume-names.ts';

export const PROVIDER_NAMES = ['aws', 'gcp', 'azure', 'metal'] as const;
export type ProviderName = (typeof PROVIDER_NAMES)[number];

export interface InstanceResources extends Omit<Volume, 'sizeGiB'> {
  readonly cpus: number;
  readonly memoryBytes: number;
}

interface Instance extends InstanceResources {
  readonly name: string;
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
  readonly source?: string | undefined;
}

/** Plans recommend only these sizes, each twice the one before. */
const RECOMMENDED_CPUS = [2, 4, 8, 16, 32, 64];

function family(name: string, diskName?: string): Instance[] {
  return instanceTypesOf(name, diskName)
    .filter(({ cpus }) => RECOMMENDED_CPUS.includes(cpus))
    .map(({ type, cpus, memoryBytes, iops, mibPerS }) => ({
      name: type,
      cpus,
      memoryBytes,
      iops,
      mibPerS,
    }));
}

export const PROVIDERS: Readonly<Record<ProviderName, Provider>> = {
  aws: {
    title: 'AWS',
    pattern: /^(gp\d|io\d|instance-nvme)/,
    disks: ['gp3', 'io2'],
    prices: AWS_PRICES,
    source: instanceTypesOf('m7i')[0]?.source,
    families: [family('m7i'), family('m6in')],
    familiesWith: new Map([['instance-nvme', []]]),
  },
  gcp: {
    title: 'Google Cloud',
    pattern: /^(pd|hyperdisk)-/,
    disks: ['pd-balanced', 'pd-ssd', 'hyperdisk-balanced'],
    prices: GCP_PRICES,
    source: instanceTypesOf('n2-standard')[0]?.source,
    families: [family('n2-standard')],
    familiesWith: new Map([
      ['hyperdisk-balanced', [family('n4-standard')]],
      ['pd-ssd', [family('n2-standard', 'pd-ssd')]],
    ]),
  },
  azure: {
    title: 'Azure',
    pattern: /^azure-/,
    disks: ['azure-premium-v2', 'azure-p20', 'azure-p30'],
    prices: AZURE_PRICES,
    source: instanceTypesOf('Standard_Ds_v6')[0]?.source,
    families: [family('Standard_Ds_v6')],
    familiesWith: new Map([['azure-premium-v2', [family('Standard_Ds_v6', 'azure-premium-v2')]]]),
  },
  metal: { title: 'bare metal', pattern: /^(nvme-|sata-|hdd)/, disks: ['nvme-plp'], prices: NO_PRICES, families: [] },
};

/** Returns the provider that offers all of these disks, if there is one. */
export function findProvider(diskNames: readonly string[]): ProviderName | undefined {
  if (diskNames.length === 0) return undefined;
  return PROVIDER_NAMES.find((provider) => diskNames.every((name) => PROVIDERS[provider].pattern.test(name)));
}

/** Formats a throughput in the unit that the provider sells. An order is rounded up, and what is available down. */
export function throughputText(diskName: string, mibPerS: number, isAvailable = false): string {
  const unit = findProvider([parseVolumeName(diskName).product]) === 'azure' ? 'MB/s' : 'MiB/s';
  const value = mibPerS / MIB_PER_UNIT[unit];
  const steps = value < 10 ? 10 : 1;
  return `${groupDigits(isAvailable ? roundedDown(steps * value) / steps : roundedUp(value))} ${unit}`;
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

/** Returns null if the price list covers neither this type nor its family. */
export function instancePricePerMonth(
  { name, cpus }: Pick<Instance, 'name' | 'cpus'>,
  { perCpuHour, perInstanceMonth }: PriceList,
): number | null {
  const cpuHourPrice = perCpuHour?.[findFamilyName(name) ?? ''];
  return perInstanceMonth?.[name] ?? (cpuHourPrice === undefined ? null : cpuHourPrice * cpus * HOURS_PER_MONTH);
}
