/** Reads --prices. The file replaces all list prices, so that different currencies or regions are never compared. */
import * as z from 'zod';
import { nearest, UsageError } from '../../../common/base/errors.ts';
import { mistakeText } from '../../../common/base/schema-mistakes.ts';
import { DISK_NAMES, resolveDiskAlias, type PriceList } from '../../../common/disk-models/index.ts';
import { isModelFile } from '../../../common/disk-models/volume-names.ts';
import { readUserYaml } from '../../../common/platform/user-yaml.ts';
import { pluralize } from '../../base/format/figures.ts';

const AMOUNT_HINT = 'write a number such as 0.08';

/** The YAML reader keeps numbers as strings, so that a date such as `2026.10` keeps its trailing zero. */
const amount = z
  .string(AMOUNT_HINT)
  .regex(/^\+?(\d+\.?\d*|\.\d+)(e[-+]?\d{1,2})?$/i, AMOUNT_HINT)
  .transform(Number)
  .optional();

const PriceSchema = z
  .strictObject({ perVolume: amount, perGiB: amount, perIops: amount, perMiBPerS: amount })
  .refine((price) => Object.keys(price).length > 0, 'set perVolume, perGiB, perIops or perMiBPerS');

const PriceFileSchema = z.strictObject({
  currency: z.string().min(1).default('USD'),
  region: z.string().nullish(),
  asOf: z.string().nullish(),
  disks: z.record(z.string(), PriceSchema),
});

/** Normalizes a disk name. Product names are case-insensitive, as in --disk, but file names are not. */
function normalizeDiskName(name: string): string {
  if (isModelFile(name)) return name;
  return name.trim().toLowerCase().replace('gib', 'GiB').replace('mib/s', 'MiB/s').replace('mb/s', 'MB/s');
}

export interface PriceFile extends PriceList {
  /** The warnings for a plan with these disks. */
  readonly listWarnings: (planned: readonly string[]) => string[];
}

export function readPrices(path: string): PriceFile {
  const parsed = PriceFileSchema.safeParse(readUserYaml(path, '--prices'), { error: mistakeText });
  if (parsed.success) {
    const disks = Object.entries(parsed.data.disks).map(([name, price]) => [normalizeDiskName(name), price] as const);
    // An alias also keeps its own entry, because a probed disk can have that name.
    const aliased = disks.map(([name, price]) => [resolveDiskAlias(name), price] as const);
    const { currency, region, asOf } = parsed.data;
    const empty = Object.entries({ region, asOf }).filter(([, value]) => value === null);
    const warnings = empty.map(([key]) => `${path}: ${key} has no value and is ignored.`);
    const prices = {
      currency,
      region: region ?? undefined,
      asOf: asOf ?? undefined,
      disks: Object.fromEntries([...aliased, ...disks]),
      sources: [`Prices: ${path}`],
    };
    return { ...prices, listWarnings: (planned) => [...unusedPriceWarnings(prices, planned), ...warnings] };
  }
  const { path: at, message } = parsed.error.issues[0]!;
  throw new UsageError(
    `--prices ${[path, at.join('.'), message].filter(Boolean).join(': ')}. Example: disks: { gp3: { perGiB: 0.08 } }`,
  );
}

/** Limits the warnings about unknown disks, because each spelling suggestion is slow to find. */
const MAX_PRICE_WARNINGS = 20;

/** Warns about prices for unknown disks, because a misspelled name leaves its disk without a price. */
function unusedPriceWarnings({ disks }: PriceList, planned: readonly string[]): string[] {
  const known = [...planned, ...DISK_NAMES].flatMap((name) => [name, name.split(':')[0]!]);
  const unused = Object.keys(disks).filter((name) => !known.includes(name) && resolveDiskAlias(name) === name);
  const named = unused.slice(0, MAX_PRICE_WARNINGS).map((name) => {
    const suggestion = nearest(name, known);
    return suggestion === undefined
      ? `Ignoring the price of unknown disk ${name}. See etcdmark disks for valid names.`
      : `Ignoring the price of unknown disk ${name}. Did you mean ${suggestion}?`;
  });
  const more = unused.length - named.length;
  return more === 0 ? named : [...named, `Ignoring the prices of ${pluralize(more, 'more unknown disk')}.`];
}
