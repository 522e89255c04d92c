/** Messages about a member's quota, WAL and volume size, shared by plans, runs and probes. */
import { DEFAULT_THRESHOLDS } from './thresholds.ts';
import { SNAPSHOT_COUNT_BEFORE_3_6 } from './wal.ts';
import type { Plan } from '../results/plan.ts';
import { formatBytes, formatCount, formatSeconds, formatPercent, formatNumber } from '../base/format/figures.ts';
import type { Sizing } from '../results/run/index.ts';

const { quotaMax } = DEFAULT_THRESHOLDS;

/** The reason for the recommended quota. */
export const QUOTA_REASONS: Readonly<Record<Sizing['quotaReason'], string>> = {
  database: 'The estimated database fits, with room to grow',
  'custom-resources': 'This leaves room for custom resources, which were not measured',
  maximum: `The database is likely to outgrow this quota, and etcd recommends at most ${formatBytes(quotaMax.value)}. Reduce the data size or write rate`,
  fixed: 'The provider sets this quota',
};

/** The disk space and memory that a full quota needs. etcd maps its whole database into memory. */
export function quotaCostText({ quotaBytes, minVolumeBytes }: Sizing): string {
  return `A full quota needs ${formatBytes(minVolumeBytes)} of disk space and more than ${formatBytes(quotaBytes)} of memory`;
}

export function smallVolumeText(volumeBytes: number, sizing: Pick<Sizing, 'quotaBytes' | 'volumeBytes'>): string {
  return `This volume (${formatBytes(volumeBytes)}) is too small for the recommended ${formatBytes(sizing.quotaBytes)} quota. Resize it to ${formatBytes(sizing.volumeBytes)}.`;
}

/** The warning above configuration snippets when the volume is too small for their quota. */
export function resizeFirstText({ volumeBytes }: Sizing): string {
  return `Resize the volume to ${formatBytes(volumeBytes)} before you set this quota.`;
}

/** Formats the growth in bytes, or as a rate per month or per year, whichever the user specified. */
export function growthText(plan: Pick<Plan, 'growthPerMonth' | 'growthPerYear' | 'growthBytesPerMonth'>): string {
  const { growthPerMonth, growthPerYear, growthBytesPerMonth } = plan;
  if (growthBytesPerMonth !== undefined) return `${formatBytes(growthBytesPerMonth)} per month`;
  return growthPerYear === undefined
    ? `${formatPercent(growthPerMonth)} per month`
    : `${formatPercent(growthPerYear)} per year`;
}

const DAY_S = 86_400;

function missingCompactionText(
  { isOff, isByApiserver }: NonNullable<Sizing['autoCompaction']>,
  isMeasured: boolean,
): string {
  if (isByApiserver) return 'Compaction is off in kube-apiserver';
  if (isOff) return 'Auto-compaction is off';
  return isMeasured ? 'No compaction was observed' : 'Auto-compaction is off by default';
}

/** Warns about missing compaction, or a retention that is too long. Returns undefined if the history is compacted soon enough. */
export function uncompactedText({
  autoCompaction,
  currentQuotaBytes,
  quotaBytes,
  isMeasured,
}: Sizing): string | undefined {
  if (autoCompaction === undefined) return undefined;
  const { fillsInS, replacedBytes } = autoCompaction;
  if (replacedBytes !== undefined)
    return `The history retention is too long. With it, the database reaches ${formatBytes(replacedBytes)} at this write rate`;
  const finding = missingCompactionText(autoCompaction, Boolean(isMeasured));
  if (fillsInS === undefined) return `${finding}. Without it, the history grows until the quota is full`;
  return `${finding}. Without it, the ${formatBytes(currentQuotaBytes ?? quotaBytes)} quota fills up in about ${fillTimeText(fillsInS)} at this write rate`;
}

export function fillTimeText(fillsInS: number): string {
  return fillsInS < 2 * DAY_S
    ? formatSeconds(Math.round(fillsInS))
    : `${formatNumber(Number((fillsInS / DAY_S).toPrecision(2)))} days`;
}

export function walText({ walBytes, replacedSnapshotCount: replaced }: Sizing): string {
  if (replaced === undefined || replaced.walBytes === walBytes) return `The WAL stays within ${formatBytes(walBytes)}`;
  const origin = replaced.count === SNAPSHOT_COUNT_BEFORE_3_6 ? ' (the default before 3.6)' : '';
  return `At ${formatCount(replaced.count)}${origin}, the WAL reaches ${formatBytes(replaced.walBytes)} instead of ${formatBytes(walBytes)}`;
}
