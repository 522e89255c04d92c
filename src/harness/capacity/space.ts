/** Finds the steps that keep a database within its quota, in an order that ends with etcd accepting writes. */
import { IMMINENT_S, type Recovery } from '../judge/plan/outlook.ts';
import { isWorthwhile, largerQuota, type Remedy } from '../judge/plan/remedies.ts';
import { alertThresholdBytes, maxDatabaseBytes } from '../judge/sizing.ts';
import { type Cluster, scaleAll } from './cluster.ts';
import { currentState } from './current-state.ts';
import { withoutSlack } from './file-parts.ts';
import { expectedDatabaseBytes, type Overhead } from './needs.ts';
import { findReclaimable, reclaimStep } from './reclaim.ts';
import { shrinkContents } from './remedies.ts';
import { expectedGrowthUntil } from './scaling.ts';
import { retentionOf, secondsUntilUsed, sizeCluster } from './sizing.ts';

export interface Resolution {
  /** The quota that the database is compared with before any step: the current one, or else the one that its contents need. */
  readonly quotaBytes: number;
  /** The database is too large at this size. */
  readonly limitBytes: number;
  /** Absent if nothing needs to be done. `growth` is the cluster's growth factor on the day of the steps. */
  readonly due?: Pick<Recovery, 'steps' | 'beforeBytes' | 'afterBytes'> & { readonly growth: number };
  readonly after: Cluster;
}

interface Problem extends Pick<Resolution, 'quotaBytes' | 'limitBytes'> {
  readonly growth: number;
  readonly dueGrowth: number;
  /** No larger quota is available for a database of this size. */
  readonly maxBytes: number;
  /** A NOSPACE alarm is active, or likely. */
  readonly isBlocked: boolean;
}

/** `growth` is the cluster's growth factor at the horizon, which is `horizonS` away. */
export function resolveSpace(cluster: Cluster, overhead: Overhead, growth: number, horizonS: number): Resolution {
  const current = currentState(cluster);
  const isBlocked = current.alarms.value.includes('NOSPACE');
  const needed = sizeCluster(withoutSlack(cluster), overhead, growth);
  const quotaBytes = isBlocked || needed.currentQuotaBytes ? current.quotaBytes.value : needed.quotaBytes;
  const limitBytes = alertThresholdBytes({ ...needed, quotaBytes });
  const unchanged = { quotaBytes, limitBytes, after: cluster };
  const todayBytes = bytesAt(cluster, overhead, 1);
  const onlyStep = (id: Remedy['id']): Resolution => {
    const bytes = cluster.measured?.fileBytes ?? todayBytes;
    return { ...unchanged, due: { growth: 1, steps: [{ id, savesBytes: 0 }], beforeBytes: bytes, afterBytes: bytes } };
  };
  // Any other step could destroy the evidence of corruption, or disarm its alarm.
  if (current.alarms.value.includes('CORRUPT')) return onlyStep('repair');
  const fillsUp =
    cluster.measured !== undefined &&
    (secondsUntilUsed(cluster, overhead, limitBytes) ?? Infinity) <= Math.max(horizonS, IMMINENT_S);
  const isDueNow = fillsUp || Math.max(todayBytes, cluster.measured?.fileBytes ?? 0) >= limitBytes;
  if (!isDueNow && bytesAt(cluster, overhead, growth) < limitBytes) return isBlocked ? onlyStep('disarm') : unchanged;

  const dueGrowth =
    isDueNow || isBlocked ? 1 : Math.min(growth, expectedGrowthUntil(cluster, overhead, limitBytes, scaleAll));
  const problem = { quotaBytes, limitBytes, growth, dueGrowth, isBlocked, maxBytes: maxDatabaseBytes(needed) };
  return { quotaBytes, limitBytes, ...chooseSteps(cluster, overhead, problem) };
}

function bytesAt(cluster: Cluster, overhead: Overhead, growth: number): number {
  return expectedDatabaseBytes(scaleAll(cluster, growth), overhead);
}

function chooseSteps(cluster: Cluster, overhead: Overhead, problem: Problem): Pick<Resolution, 'due' | 'after'> {
  const { quotaBytes, limitBytes, growth, dueGrowth, isBlocked } = problem;
  const { managed, quotaBytes: knownQuotaBytes } = cluster.present ?? {};
  const how = { managed, disarms: isBlocked };
  // Settings take time to free space. A cluster that rejects writes cannot wait for that, so it gets a larger quota.
  const { leavesBytes } = reclaimStep(findReclaimable(cluster, overhead, 1, true), how);
  const heldBytes = isBlocked && leavesBytes < problem.maxBytes ? leavesBytes : 0;
  const { steps: changes, after } = shrinkContents(cluster, overhead, { growth, dueGrowth, heldBytes });
  const sizing = sizeCluster(after, overhead, growth);
  const newLimitBytes = alertThresholdBytes(sizing);
  const keepsQuota = managed ?? (isBlocked && !knownQuotaBytes && Math.max(sizing.peakBytes, leavesBytes) < limitBytes);
  const raise = keepsQuota
    ? []
    : largerQuota(quotaBytes, sizing, undefined).map((step) => ({ ...step, isMinimum: !knownQuotaBytes }));
  const enable: Remedy[] =
    cluster.measured && cluster.replacedCompaction?.mode === 'none'
      ? [{ id: 'auto-compact', savesBytes: 0, needed: retentionOf(cluster) }]
      : [];

  const file = findReclaimable(cluster, overhead, dueGrowth, isBlocked || after.replacedCompaction !== undefined);
  const reclaim = reclaimStep(file, how);
  const remainingBytes = reclaim.leavesBytes + file.unexplainedBytes;
  const contentBytes = bytesAt(withoutSlack(after), overhead, dueGrowth);
  // The changes free pages, but only a defragmentation after them takes the file below the threshold.
  const shrinksLast =
    !managed && dueGrowth === 1 && remainingBytes >= newLimitBytes && changes.some(({ savesBytes }) => savesBytes > 0);
  const isNeeded = file.fileBytes >= newLimitBytes && remainingBytes < newLimitBytes && reclaim.savesBytes > 0;
  // A file below the threshold reuses its own space, but only a compaction shows what its unexplained part is.
  const helps = file.fileBytes >= limitBytes || file.unexplainedBytes > 0;
  const reclaims = isNeeded || (helps && isWorthwhile(reclaim.savesBytes, Math.max(file.fileBytes, limitBytes)));
  const disarm: Remedy[] = isBlocked ? [{ id: 'disarm', savesBytes: 0 }] : [];
  const unblock = reclaims ? [reclaim] : disarm;
  const staysBlocked = isBlocked && remainingBytes >= limitBytes;
  const maySuffice =
    reclaims && reclaim.isUpperBound && bytesAt({ ...after, unexplained: undefined }, overhead, growth) < limitBytes;

  let steps: Remedy[];
  if (maySuffice) {
    const fallback = [...changes, ...raise].map((step, i, all) => ({
      ...step,
      isConditional: true,
      repeatsFirst: (shrinksLast || staysBlocked) && i === all.length - 1,
    }));
    steps = [reclaim, ...enable, ...fallback];
  } else if (shrinksLast) {
    const historyBytes = Math.max(0, file.fileBytes - file.freeBytes - contentBytes);
    steps = [...raise, ...enable, ...changes, reclaimStep({ ...file, historyBytes, unexplainedBytes: 0 }, how)];
  } else if (staysBlocked) steps = [...raise, ...enable, ...changes, ...unblock];
  else steps = [...unblock, ...enable, ...changes, ...raise];

  const [first = reclaim, ...rest] = steps;
  const beforeBytes = file.fileBytes || bytesAt(cluster, overhead, dueGrowth);
  const keptBytes = reclaims ? remainingBytes : beforeBytes;
  const afterBytes = changes.length > 0 ? Math.min(contentBytes, keptBytes) : keptBytes;
  return { after, due: { growth: dueGrowth, steps: [first, ...rest], beforeBytes, afterBytes } };
}
