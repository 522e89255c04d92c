/**
 * Sizes one etcd member: its quota, its WAL, and the volume that holds both. Every command uses these rules.
 *
 * Three quotas appear here: the current quota of an existing etcd, the recommended quota (`Sizing.quotaBytes`), and the maximum quota that
 * etcd recommends (`quotaMax`).
 */
import { SEGMENT_BYTES } from '../../common/api/limits.ts';
import type { Sizing } from '../results/run/index.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';
import { sizeWal, type WalInput } from './wal.ts';

const GIB = 2 ** 30;
const { quotaDefault, quotaMax, quotaFullShare } = DEFAULT_THRESHOLDS;

/** The alert threshold of the maximum quota. */
export const MAX_DATABASE_BYTES = quotaFullShare.value * quotaMax.value;

/** The database size and current quota of an existing etcd. */
export interface CurrentDatabase {
  /** The file size, including free pages. etcd compares this with the quota. */
  readonly fileBytes?: number | undefined;
  readonly quotaBytes?: number | undefined;
  /** A managed service runs this etcd, so the user cannot change `quotaBytes`. */
  readonly isManaged?: boolean;
}

export interface SizingInput
  extends Pick<Sizing, 'databaseBytes' | 'peakBytes' | 'isKubernetes' | 'isMeasured'>, WalInput {
  /** Undefined for a new cluster. */
  readonly present?: CurrentDatabase | undefined;
  /** The size of the database file if it was stated instead of read. The quota must hold it too. */
  readonly statedFileBytes?: number | undefined;
  /** Set only if nothing compacts the history, which then grows at this rate from `usedBytes`. */
  readonly uncompacted?: Readonly<Record<'retentionS' | 'usedBytes' | 'growthBytesPerS', number>> | undefined;
}

export function sizeEtcd(input: SizingInput): Sizing {
  const { databaseBytes, peakBytes, isKubernetes, isMeasured, present, uncompacted } = input;
  const quota = chooseQuota(input);
  const wal = sizeWal(input);
  const freeBytes = Math.max(0, (present?.quotaBytes ?? quota.quotaBytes) - (uncompacted?.usedBytes ?? 0));
  return withVolumeSizes({
    databaseBytes,
    peakBytes,
    isKubernetes,
    isMeasured,
    ...quota,
    ...(present && { currentQuotaBytes: present.quotaBytes ?? null }),
    ...wal,
    ...(uncompacted && {
      autoCompaction: {
        retentionS: uncompacted.retentionS,
        ...(uncompacted.growthBytesPerS > 0 && { fillsInS: freeBytes / uncompacted.growthBytesPerS }),
      },
    }),
  });
}

/** Sizes a Kubernetes cluster from its database size alone. */
export function sizeDatabase(databaseBytes: number, isMeasured: boolean): Sizing {
  const statedFileBytes = isMeasured ? databaseBytes : undefined;
  const sizes = { databaseBytes, peakBytes: databaseBytes, statedFileBytes };
  return sizeEtcd({ ...sizes, isKubernetes: true, isMeasured, writesPerS: 0, walBytesPerS: 0 });
}

/**
 * Chooses the recommended quota, which keeps the database below the alert threshold, up to the maximum quota. An unmeasured Kubernetes
 * cluster always gets the maximum, because custom resources can be most of a database. The current quota is never lowered, and the current
 * file always fits. A managed etcd keeps its quota.
 */
function chooseQuota(input: SizingInput): Pick<Sizing, 'quotaBytes' | 'quotaReason'> {
  const { peakBytes, isKubernetes, isMeasured, present, statedFileBytes = 0 } = input;
  if (present?.isManaged && present.quotaBytes) return { quotaBytes: present.quotaBytes, quotaReason: 'fixed' };
  const existing = { ...present, fileBytes: Math.max(present?.fileBytes ?? 0, statedFileBytes) };
  const minQuotaBytes = minQuotaFor(peakBytes, existing);
  const targetQuotaBytes = isKubernetes && !isMeasured ? quotaMax.value : Math.min(minQuotaBytes, quotaMax.value);
  const quotaBytes = Math.max(targetQuotaBytes, minQuotaFor(0, existing));
  if (quotaBytes === minQuotaBytes) return { quotaBytes, quotaReason: 'database' };
  return { quotaBytes, quotaReason: quotaBytes > minQuotaBytes ? 'custom-resources' : 'maximum' };
}

/** The smallest standard quota whose alert threshold is above `databaseBytes` and the current file. A current quota that qualifies is kept. */
export function minQuotaFor(databaseBytes: number, { fileBytes = 0, quotaBytes = 0 }: CurrentDatabase = {}): number {
  const bytes = Math.max(databaseBytes, fileBytes);
  // At or above the maximum quota, the remedy is to shrink the database rather than raise the quota.
  if (quotaBytes >= quotaMax.value && bytes < quotaBytes) return quotaBytes;
  const fits = (quota: number): boolean => quota > 0 && !isNearQuota(bytes, quota);
  const step = quotaDefault.value;
  const standardQuota = [quotaBytes, step, 2 * step, quotaMax.value].find(fits);
  return standardQuota ?? (Math.floor(bytes / quotaFullShare.value / step) + 1) * step;
}

export function isNearQuota(fileBytes: number, quotaBytes: number, { quotaFullShare } = DEFAULT_THRESHOLDS): boolean {
  return quotaBytes > 0 && fileBytes >= quotaBytes * quotaFullShare.value;
}

/**
 * The database size to choose the quota for. Unused quota costs nothing, so this is the high estimate, capped at what the maximum quota
 * holds.
 */
export function cappedHighEstimate({ value, high }: Readonly<Record<'value' | 'high', number>>): number {
  return Math.max(value, Math.min(high, MAX_DATABASE_BYTES - 1));
}

/** Beyond this size, the remedy is a smaller database, because the quota cannot or should not be raised. */
export function maxDatabaseBytes({ quotaBytes, quotaReason }: Pick<Sizing, 'quotaBytes' | 'quotaReason'>): number {
  return quotaReason === 'fixed' ? quotaFullShare.value * quotaBytes : MAX_DATABASE_BYTES;
}

/** The alert threshold of the recommended quota or of the maximum quota, whichever is lower. */
export function alertThresholdBytes(sizing: Pick<Sizing, 'quotaBytes' | 'quotaReason'>): number {
  return Math.min(quotaFullShare.value * sizing.quotaBytes, maxDatabaseBytes(sizing));
}

/** Assumed: shorter histories break clients that resume a watch or page through a list. kube-apiserver keeps five minutes. */
const RETENTIONS_S = [3600, 1800, 600, 300];

/** The longest auto-compaction retention that needs no larger quota than the shortest one does. */
export function chooseRetention(peakBytesWith: (retentionS: number) => number, present?: CurrentDatabase): number {
  const quotas = RETENTIONS_S.map((retentionS) => minQuotaFor(peakBytesWith(retentionS), present));
  return RETENTIONS_S[quotas.findIndex((quotaBytes) => quotaBytes <= quotas.at(-1)!)]!;
}

/** Defragmentation and snapshot transfer each write a second copy of the database. */
export const DATABASE_COPIES = 2;
/** etcd keeps at least five segments, and preallocates one more. */
export const IDLE_WAL_BYTES = 6 * SEGMENT_BYTES;
/** Assumed: the filesystem reserves the rest for metadata and for root. */
export const USABLE_SHARE = 0.9;
const VOLUME_STEP_BYTES = 10 * GIB;

/** The minimum volume size for a quota. etcd may fill the quota, and clearing the alarm then requires a defragmentation. */
export function minVolumeFor(quotaBytes: number, walBytes = IDLE_WAL_BYTES): number {
  return DATABASE_COPIES * quotaBytes + walBytes;
}

/** Adds the volume sizes. The recommended size leaves room for the filesystem, or for one backup if that is larger. */
export function withVolumeSizes(sizing: Omit<Sizing, 'minVolumeBytes' | 'volumeBytes'>): Sizing {
  const minVolumeBytes = minVolumeFor(sizing.quotaBytes, sizing.walBytes);
  const bytes = Math.max(minVolumeBytes / USABLE_SHARE, minVolumeBytes + sizing.databaseBytes);
  return { ...sizing, minVolumeBytes, volumeBytes: VOLUME_STEP_BYTES * Math.ceil(bytes / VOLUME_STEP_BYTES) };
}

/** Merges sizings into one that covers all of their workloads. */
export function combineSizings(sizings: readonly [Sizing, ...Sizing[]]): Sizing {
  const first = (order: (a: Sizing, b: Sizing) => number): Sizing => sizings.toSorted(order)[0]!;
  const highest = (key: 'databaseBytes' | 'peakBytes' | 'walBytes'): number => first((a, b) => b[key] - a[key])[key];
  const { quotaBytes, quotaReason, isMeasured } = first(
    (a, b) => b.quotaBytes - a.quotaBytes || b.peakBytes - a.peakBytes,
  );
  const { snapshotCount, replacedSnapshotCount } = first((a, b) => a.snapshotCount - b.snapshotCount);
  const [autoCompaction] = sizings
    .flatMap((sizing) => sizing.autoCompaction ?? [])
    .sort((a, b) => a.retentionS - b.retentionS || (a.fillsInS ?? Infinity) - (b.fillsInS ?? Infinity));
  const { currentQuotaBytes } = sizings.find((sizing) => sizing.currentQuotaBytes !== undefined) ?? {};
  return withVolumeSizes({
    databaseBytes: highest('databaseBytes'),
    peakBytes: highest('peakBytes'),
    isKubernetes: sizings.some((sizing) => sizing.isKubernetes),
    isMeasured,
    quotaBytes,
    quotaReason,
    ...(currentQuotaBytes !== undefined && { currentQuotaBytes }),
    snapshotCount,
    ...(replacedSnapshotCount && { replacedSnapshotCount }),
    walBytes: highest('walBytes'),
    ...(autoCompaction && { autoCompaction }),
  });
}
