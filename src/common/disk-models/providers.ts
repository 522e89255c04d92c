/** Each provider's disks and list prices. */
import { groupDigits } from '../base/digits.ts';
import { type PriceList, MIB_PER_UNIT, roundedDown, roundedUp } from './volume-types.ts';
import { findFamilyName, type InstanceType } from './instance-types.ts';
import { AWS_PRICES, AZURE_PRICES, GCP_PRICES, HOURS_PER_MONTH, NO_PRICES } from './list-prices.ts';
import { parseVolumeName } from './volume-names.ts';

export const PROVIDER_NAMES = ['aws', 'gcp', 'azure', 'metal'] as const;
export type ProviderName = (typeof PROVIDER_NAMES)[number];

interface Provider {
  readonly title: string;
  /** Matches the names of the provider's disks. */
  readonly pattern: RegExp;
  /** The disks that --provider compares. */
  readonly disks: readonly string[];
  readonly prices: PriceList;
}

export const PROVIDERS: Readonly<Record<ProviderName, Provider>> = {
  aws: {
    title: 'AWS',
    pattern: /^(gp\d|io\d|instance-nvme)/,
    disks: ['gp3', 'io2'],
    prices: AWS_PRICES,
  },
  gcp: {
    title: 'Google Cloud',
    pattern: /^(pd|hyperdisk)-/,
    disks: ['pd-balanced', 'pd-ssd', 'hyperdisk-balanced'],
    prices: GCP_PRICES,
  },
  azure: {
    title: 'Azure',
    pattern: /^azure-/,
    disks: ['azure-premium-v2', 'azure-p20', 'azure-p30'],
    prices: AZURE_PRICES,
  },
  metal: { title: 'bare metal', pattern: /^(nvme-|sata-|hdd)/, disks: ['nvme-plp'], prices: NO_PRICES },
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

/** Returns null if the price list covers neither this type nor its family. */
export function instancePricePerMonth(
  { type, cpus }: Pick<InstanceType, 'type' | 'cpus'>,
  { perCpuHour, perInstanceMonth }: PriceList,
): number | null {
  const cpuHourPrice = perCpuHour?.[findFamilyName(type) ?? ''];
  return perInstanceMonth?.[type] ?? (cpuHourPrice === undefined ? null : cpuHourPrice * cpus * HOURS_PER_MONTH);
}
