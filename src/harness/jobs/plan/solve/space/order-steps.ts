/** Adds the step that shrinks the file, and puts the steps into an order that ends with etcd accepting writes. */
import { isWorthwhile } from '../../../../rules/planning/compaction.ts';
import type { Remedy } from '../../rules/remedies.ts';
import { isNearQuota, maxQuotaOf } from '../../../../rules/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../../../rules/thresholds.ts';
import type { Cluster } from '../../../../rules/estimate/cluster.ts';
import { withoutSlack } from '../../../../rules/estimate/file-parts.ts';
import { grow } from '../../../../rules/estimate/growth.ts';
import { expectedDatabaseBytes } from '../../../../rules/estimate/needs.ts';
import { findReclaimable, reclaimStep } from './reclaim.ts';
import { afterSteps } from '../demand.ts';
import type { Subject } from '../subject.ts';

/** The changes to etcd's compaction, to what is stored, and to the quota. */
type Changes = Readonly<Record<'enable' | 'shrink' | 'raise', readonly Remedy[]>>;

interface Situation {
  readonly month: number;
  /** A NOSPACE alarm is active, or likely. */
  readonly isBlocked: boolean;
  /** The quota before and after the steps. */
  readonly ownBytes: number;
  readonly quotaBytes: number;
}

/** The file's step comes first, unless it works only after the changes. If it may be enough, the changes are a fallback. */
export function orderSteps(
  { workloads, horizon }: Subject,
  { enable, shrink, raise }: Changes,
  { month, isBlocked, ownBytes, quotaBytes }: Situation,
): { steps: Remedy[]; beforeBytes: number; afterBytes: number } {
  const { cluster, overhead } = workloads[0]!;
  const after = withoutSlack(afterSteps(workloads[0]!, shrink));
  const bytesIn = (months: number, contents: Cluster): number =>
    expectedDatabaseBytes(grow(contents, horizon, months), overhead);
  const staysFull = (bytes: number): boolean => isNearQuota(bytes, Math.min(quotaBytes, maxQuotaOf(cluster)));
  const how = { managed: cluster.present?.managed, member: cluster.present?.member, disarms: isBlocked };
  const dropsHistory = isBlocked || after.replacedCompaction !== undefined;
  const file = findReclaimable(cluster, overhead, { ...horizon, months: month }, dropsHistory);
  const reclaim = reclaimStep(file, how);
  const remainingBytes = reclaim.leavesBytes + file.unexplainedBytes;

  const isNeeded = staysFull(file.fileBytes) && !staysFull(remainingBytes) && reclaim.savesBytes > 0;
  const alertBytes = DEFAULT_THRESHOLDS.quotaFullShare.value * ownBytes;
  const isLarge = isWorthwhile(reclaim.savesBytes, Math.max(file.fileBytes, alertBytes));
  // Only a compaction shows what the file's unexplained part is.
  const maySuffice =
    (isNeeded || isLarge) &&
    file.unexplainedBytes > 0 &&
    !isNearQuota(bytesIn(horizon.months, { ...after, unexplained: undefined }), ownBytes);
  // A file below the alert threshold reuses its own space.
  const reclaims = isNeeded || maySuffice || (isLarge && month === 0 && file.fileBytes >= alertBytes);
  // The changes free pages, but only a defragmentation after them takes the file below the threshold.
  const reclaimsLast =
    !how.managed && month === 0 && staysFull(remainingBytes) && shrink.some(({ savesBytes }) => savesBytes > 0);
  const needsChanges = reclaimsLast || (isBlocked && isNearQuota(remainingBytes, ownBytes));

  const contentBytes = bytesIn(month, after);
  const beforeBytes = file.fileBytes || bytesIn(month, cluster);
  const afterBytes = Math.min(shrink.length > 0 ? contentBytes : Infinity, reclaims ? remainingBytes : beforeBytes);
  const sizes = { beforeBytes, afterBytes };
  if (maySuffice) {
    const fallback = [...shrink, ...raise].map((step, i, all) => ({
      ...step,
      isConditional: true,
      repeatsFirst: needsChanges && i === all.length - 1,
    }));
    return { steps: [reclaim, ...enable, ...fallback], ...sizes };
  }
  const listFileSteps = (): Remedy[] => {
    const historyBytes = Math.max(0, file.fileBytes - file.freeBytes - contentBytes);
    if (reclaimsLast) return [reclaimStep({ ...file, historyBytes, unexplainedBytes: 0 }, how)];
    if (reclaims) return [reclaim];
    return isBlocked ? [{ id: 'disarm', savesBytes: 0 }] : [];
  };
  // Splitting the data takes weeks, so the file's step cannot wait for it.
  const { split = [], rest = [] } = Object.groupBy(shrink, ({ id }) => (id === 'split-data' ? 'split' : 'rest'));
  const steps = needsChanges
    ? [...raise, ...enable, ...rest, ...listFileSteps(), ...split]
    : [...listFileSteps(), ...enable, ...shrink, ...raise];
  return { steps: steps.length > 0 ? steps : [reclaim], ...sizes };
}
