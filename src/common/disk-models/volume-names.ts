/** Parses and formats volume names such as `gp3:100GiB:6000iops:250MiB/s`, and validates them against the provider's rules. */
import { GIB, MIB } from '../base/byte-units.ts';
import { newCache } from '../base/cache.ts';
import { definedOf } from '../base/defined.ts';
import { UsageError } from '../base/errors.ts';
import { BYTES_PER_S, COUNT, parseQuantity, SIZE_BYTES, type Dimension } from '../base/units.ts';
import {
  MIB_PER_MB,
  MIB_PER_UNIT,
  sizedVolume,
  smallestVolume,
  VOLUME_TYPES,
  type Volume,
  type VolumeType,
} from './volume-types.ts';

const IOPS: Dimension = {
  isWhole: true,
  factorOf: (unit) => (unit.endsWith('iops') ? COUNT.factorOf(unit.slice(0, -'iops'.length).trim()) : undefined),
};

/** Sizes of fixed-size disks. For sources, see their models in `catalogue.ts`. */
const SIZES_GIB = new Map(
  Object.entries({
    'azure-p4': 32,
    'azure-p6': 64,
    'azure-p10': 128,
    'azure-p15': 256,
    'azure-p20': 512,
    'azure-p30': 1024,
    'azure-standard-ssd': 128,
    'pd-standard': 100,
  }),
);

/** Short names for local drive classes, and the name of a root volume. */
export const DISK_ALIASES: ReadonlyMap<string, string> = new Map([
  ['nvme', 'nvme-plp'],
  ['ssd', 'sata-ssd'],
  ['gp3:root', 'gp3-busy'],
]);

/** Replaces an alias with its model's name, so that `nvme:400GB` becomes `nvme-plp:400GB`, and `gp3:50GiB:root` becomes `gp3-busy:50GiB`. */
export function resolveDiskAlias(text: string): string {
  const parts = text.split(':');
  const words = parts.map((part) => part.trim().toLowerCase());
  for (const [alias, name] of DISK_ALIASES) {
    const [product, ...suffixes] = alias.split(':');
    if (words[0] === product && suffixes.every((suffix) => words.includes(suffix)))
      return [name, ...parts.filter((_, i) => i > 0 && !suffixes.includes(words[i]!))].join(':');
  }
  return text;
}

interface VolumeName {
  readonly product: string;
  readonly type: VolumeType | undefined;
  readonly given: Readonly<Partial<Volume>>;
}

/** A plan asks for the same few names hundreds of times. */
const cachedNames = newCache<VolumeName>({ maxEntries: 1_000 });

/** Parses a volume name into its product and the values that it specifies. */
export function parseVolumeName(text: string): VolumeName {
  return cachedNames(text, () => parseName(text));
}

function parseName(text: string): VolumeName {
  const [name = '', ...details] = resolveDiskAlias(text).split(':');
  const product = name.trim().toLowerCase().replace('gp3-busy', 'gp3');
  const [bytes = 0, iops, bytesPerS] = [SIZE_BYTES, IOPS, BYTES_PER_S].map(
    (dimension) => details.flatMap((detail) => parseQuantity(detail, dimension, `disk model ${name}`) ?? [])[0],
  );
  // No volume is smaller than 1 GiB, so the `5k` in `io2:5k` is not a size. Sizes are rounded up to whole GiB.
  const sizeGiB = bytes < 1e9 ? SIZES_GIB.get(product) : Math.ceil(bytes / GIB);
  const type = new Map<string, VolumeType>(Object.entries(VOLUME_TYPES)).get(product);
  const mibPerS = bytesPerS === undefined ? undefined : roundToProvisionedMiBPerS(bytesPerS / MIB, type);
  return { product, type, given: definedOf({ sizeGiB, iops, mibPerS }) };
}

function roundToProvisionedMiBPerS(mibPerS: number, type: VolumeType | undefined): number {
  if (type === undefined) return mibPerS;
  const { base, unit } = type;
  // Treat "125 MB/s" as gp3's base throughput of 125 MiB/s, because AWS itself mixes up the two units.
  if (mibPerS >= base.mibPerS * MIB_PER_MB && mibPerS < base.mibPerS) return base.mibPerS;
  return Math.round(mibPerS / MIB_PER_UNIT[unit]) * MIB_PER_UNIT[unit];
}

/** Formats a volume name from the given values. */
export function volumeName(product: string, { unit }: VolumeType, { sizeGiB, iops, mibPerS }: Partial<Volume>): string {
  const throughput = mibPerS && `${mibPerS / MIB_PER_UNIT[unit]}${unit}`;
  return [product, sizeGiB && `${sizeGiB}GiB`, iops && `${iops}iops`, throughput].filter(Boolean).join(':');
}

/** Throws UsageError if the provider would reject the volume. The message suggests the closest valid name. */
export function assertCreatable(product: string, type: VolumeType, given: Partial<Volume>, text: string): void {
  const rule = findViolatedRule(type, given);
  if (rule === undefined) return;
  // Find the closest valid volume, treating the requested size, IOPS and throughput as minimums.
  const { sizeGiB, iops, mibPerS } = sizedVolume(type, { sizeGiB: 0, iops: 0, mibPerS: 0, ...given });
  const nearest = type.perGiB
    ? { sizeGiB }
    : definedOf({
        sizeGiB: given.sizeGiB === undefined ? undefined : sizeGiB,
        iops: given.iops === undefined && type.base.mibPerS > 0 ? undefined : iops,
        mibPerS: given.mibPerS === undefined || type.base.mibPerS === 0 ? undefined : mibPerS,
      });
  throw new UsageError(
    `the volume '${text}' cannot be created, because ${product} ${rule}: use ${volumeName(product, type, nearest)}`,
  );
}

/** Describes the provider's rule that `given` violates, as a phrase that follows the product name. */
function findViolatedRule(type: VolumeType, given: Partial<Volume>): string | undefined {
  const { base, min, max, ratios, unit } = type;
  const { sizeGiB, iops, mibPerS } = given;
  const count = (value: number): string => value.toLocaleString('en');
  const sold = (value: number): string => count(value / MIB_PER_UNIT[unit]);
  const isOutside = (value: number | undefined, from: number, to: number): boolean =>
    value !== undefined && (value < from || value > to);
  if (isOutside(sizeGiB, min.sizeGiB, max.sizeGiB)) return `supports ${min.sizeGiB} to ${count(max.sizeGiB)} GiB`;
  const made = smallestVolume(type, given);
  const lacksIops = iops !== undefined && iops !== made.iops;
  const lacksThroughput = mibPerS !== undefined && mibPerS !== made.mibPerS;
  if (ratios === undefined) {
    const namesOnlySpeed = sizeGiB === undefined && (iops ?? mibPerS) !== undefined;
    return namesOnlySpeed || lacksIops || lacksThroughput ? 'derives its IOPS and throughput from its size' : undefined;
  }
  if (iops !== undefined && !Number.isInteger(iops)) return 'needs a whole number of IOPS';
  if (isOutside(iops, min.iops, max.iops)) return `supports ${count(min.iops)} to ${count(max.iops)} IOPS`;
  if (lacksIops) return `supports at most ${count(ratios.iopsPerGiB)} IOPS per GiB`;
  if (base.mibPerS === 0) {
    return mibPerS !== undefined && (iops === undefined || lacksThroughput)
      ? 'derives its throughput from its IOPS'
      : undefined;
  }
  if (isOutside(mibPerS, base.mibPerS, max.mibPerS))
    return `supports ${sold(base.mibPerS)} to ${sold(max.mibPerS)} ${unit}`;
  if (!lacksThroughput) return undefined;
  if (mibPerS < made.mibPerS) return `needs at least ${sold(made.mibPerS)} ${unit} for ${count(made.iops)} IOPS`;
  const perIops = `supports at most ${sold(ratios.mibPerSPerIops)} ${unit} per IOPS`;
  return iops === undefined ? `${perIops} and ${count(ratios.iopsPerGiB)} IOPS per GiB` : perIops;
}

const THROUGHPUT = /:[\d\s.,]+[a-z]*\s*\/\s*s(ec)?\s*(?=:|$)/gi;

/** A value is a file path if it ends in .json, in any case, or contains a slash outside a throughput such as `:125MiB/s`. */
export function isModelFile(text: string): boolean {
  return text.replace(THROUGHPUT, '').includes('/') || text.toLowerCase().endsWith('.json');
}
