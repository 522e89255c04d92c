/** Which quota a database needs, and which one to set. */
import type { QUOTA_REASONS } from '../results/plan.ts';
import { quotaWithin, roomFor } from './disk/volume.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

const GIB = 2 ** 30;

/** What is known of an etcd that exists. */
export interface PresentDatabase {
  /** The file, with its unused pages: etcd compares this with the quota. */
  readonly fileBytes?: number | undefined;
  readonly quotaBytes?: number | undefined;
}

/**
 * The smallest usual quota that leaves room for `neededBytes` and for the present file. A present quota that does so is kept, however
 * large it is: below the size of its file, etcd refuses all writes.
 */
export function quotaFor(neededBytes: number, { fileBytes = 0, quotaBytes = 0 }: PresentDatabase = {}): number {
  const { quotaDefault, quotaMax, quotaFullShare } = DEFAULT_THRESHOLDS;
  const bytes = Math.max(neededBytes, fileBytes);
  // From etcd's recommended maximum on, the remedy for little room is a smaller database.
  if (quotaBytes >= quotaMax.value && bytes < quotaBytes) return quotaBytes;
  const fits = (quota: number): boolean => quota > 0 && !isNearQuota(bytes, quota);
  const step = quotaDefault.value;
  const usual = [quotaBytes, step, 2 * step, quotaMax.value].find(fits);
  return usual ?? (Math.floor(bytes / quotaFullShare.value / step) + 1) * step;
}

export function isNearQuota(fileBytes: number, quotaBytes: number, { quotaFullShare } = DEFAULT_THRESHOLDS): boolean {
  return quotaBytes > 0 && fileBytes >= quotaBytes * quotaFullShare.value;
}

/** A quota costs nothing until it is used, so it covers the high end of an estimate, as far as etcd's recommended maximum does. */
export function bytesUnderQuota({ value, high }: Readonly<Record<'value' | 'high', number>>): number {
  const { quotaMax, quotaFullShare } = DEFAULT_THRESHOLDS;
  return Math.max(value, Math.min(high, quotaFullShare.value * quotaMax.value - 1));
}

export interface QuotaFacts extends PresentDatabase {
  /** The database that the quota must hold. */
  readonly databaseBytes: number;
  /** Whether that includes operators and their custom resources. */
  readonly isMeasured: boolean;
  readonly volumeBytes?: number | undefined;
}

export type QuotaAdvice = {
  readonly id: (typeof QUOTA_REASONS)[number];
  /** The quota for the counted objects. */
  readonly neededBytes: number;
  readonly recommendedBytes: number;
  /** The largest quota for which the volume has room, if its size is known. */
  readonly heldBytes?: number | undefined;
};

/**
 * A full quota stops a cluster, and room costs little. So a cluster whose operators were not measured gets the largest quota that etcd
 * recommends, as far as its volume holds that. A present quota is never lowered, and a present file always fits.
 */
export function adviseQuota({ databaseBytes, isMeasured, volumeBytes, ...present }: QuotaFacts): QuotaAdvice {
  const { quotaDefault, quotaMax } = DEFAULT_THRESHOLDS;
  const { fileBytes = 0, quotaBytes } = present;
  const forObjects = quotaFor(databaseBytes, present);
  const wanted = isMeasured ? forObjects : Math.max(forObjects, quotaMax.value);
  const maxBytes = Math.max(quotaMax.value, quotaFor(0, present));
  const heldBytes = volumeBytes && Math.max(0, Math.floor(quotaWithin(volumeBytes) / GIB) * GIB);
  const minBytes = Math.max(
    quotaBytes ?? quotaDefault.value,
    fileBytes < (quotaBytes ?? quotaDefault.value) ? 0 : quotaFor(fileBytes),
  );
  const allowed = Math.min(wanted, maxBytes);
  const recommendedBytes = Math.max(minBytes, Math.min(allowed, heldBytes ?? Infinity));
  const figures = {
    neededBytes: Math.min(forObjects, quotaFor(databaseBytes, { fileBytes })),
    recommendedBytes,
    heldBytes,
  };
  if (forObjects > maxBytes) return { id: 'maximum', ...figures };
  if (allowed > (heldBytes ?? Infinity)) return { id: 'volume', ...figures };
  return { id: wanted > forObjects ? 'operators' : 'objects', ...figures };
}

/** `largestBytes` is the larger of the needed and the recommended quota, and `volumeBytes` the size of a volume that holds it. */
export type QuotaWithVolume = QuotaAdvice & { readonly largestBytes: number; readonly volumeBytes: number };

export function withVolume(advice: QuotaAdvice): QuotaWithVolume {
  const largestBytes = Math.max(advice.neededBytes, advice.recommendedBytes);
  return { ...advice, largestBytes, volumeBytes: roomFor(largestBytes) };
}
