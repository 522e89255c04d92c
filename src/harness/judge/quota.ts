/** Which quota a database needs. */
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

/**
 * The quota that fits a cluster with up to so many nodes. Source: what `plan --nodes N` orders with its usual pods, objects and growth
 * for a round number of nodes.
 */
export const QUOTA_BY_SIZE: readonly { readonly nodes: number; readonly quotaBytes: number }[] = [
  { nodes: 500, quotaBytes: 2 * 2 ** 30 },
  { nodes: 1000, quotaBytes: 4 * 2 ** 30 },
  { nodes: 2000, quotaBytes: 8 * 2 ** 30 },
];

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
