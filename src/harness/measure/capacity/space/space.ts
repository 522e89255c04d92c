/** Finds the steps that keep a database within its quota, in an order that ends with etcd accepting writes. */
import { isQuotaRead } from '../../../rules/current-database.ts';
import { IMMINENT_S } from '../../../rules/planning/quota.ts';
import { isWorthwhile, largerQuota, type Remedy } from '../../../rules/planning/remedies.ts';
import { alertThresholdBytes, maxDatabaseBytes } from '../../../rules/sizing.ts';
import type { Cluster } from '../estimate/cluster.ts';
import { currentState } from '../estimate/current-state.ts';
import { withoutSlack } from '../estimate/file-parts.ts';
import { grow, type Horizon, MONTH_S, monthsUntil, TODAY } from '../estimate/growth.ts';
import { expectedDatabaseBytes, type Overhead } from '../estimate/needs.ts';
import { findReclaimable, reclaimStep } from '../estimate/reclaim.ts';
import { shrinkContents } from './remedies.ts';
import { retentionOf, secondsUntilUsed, sizeCluster } from './sizing.ts';

export interface Resolution {
  /** Absent if nothing needs to be done. The sizes are those on the day of the steps, which is `months` away. */
  readonly due?: Readonly<Record<'months' | 'beforeBytes' | 'afterBytes', number>> & {
    readonly steps: readonly Remedy[];
  };
  /** The cluster after the steps that are settings, and after all steps. */
  readonly tuned: Cluster;
  readonly after: Cluster;
}

interface Problem {
  /** The quota that the database is compared with before any step: the current one, or else the one that its contents need. */
  readonly quotaBytes: number;
  /** The database is too large at this size. */
  readonly limitBytes: number;
  readonly horizon: Horizon;
  readonly due: Horizon;
  /** No larger quota is available for a database of this size. */
  readonly maxBytes: number;
  /** A NOSPACE alarm is active, or likely. */
  readonly isBlocked: boolean;
}

/** A new cluster takes its steps at setup. */
export function resolveSpace(cluster: Cluster, overhead: Overhead, horizon: Horizon, isNew = false): Resolution {
  const current = currentState(cluster);
  const isBlocked = current.alarms.value.includes('NOSPACE');
  const needed = sizeCluster(withoutSlack(cluster), overhead, horizon);
  const quotaBytes = needed.currentQuotaBytes ?? (isBlocked ? current.quotaBytes.value : needed.quotaBytes);
  const limitBytes = alertThresholdBytes({ ...needed, quotaBytes });
  const unchanged = { tuned: cluster, after: cluster };
  const todayBytes = bytesAt(cluster, overhead, TODAY);
  const onlyStep = (id: Remedy['id']): Resolution => {
    const bytes = cluster.measured?.fileBytes ?? todayBytes;
    return { ...unchanged, due: { months: 0, steps: [{ id, savesBytes: 0 }], beforeBytes: bytes, afterBytes: bytes } };
  };
  // Any other step could destroy the evidence of corruption, or disarm its alarm.
  if (current.alarms.value.includes('CORRUPT')) return onlyStep('repair');
  const fillsUp =
    isUncompacted(cluster) &&
    (secondsUntilUsed(cluster, overhead, limitBytes) ?? Infinity) <= Math.max(horizon.months * MONTH_S, IMMINENT_S);
  // A new etcd that fits with the recommended retention needs only that setting, and no steps. Kubernetes compacts by default, so a
  // cluster that has turned that off exists already, as does one with a quota of its own.
  const exists = (cluster.measured ?? cluster.present) !== undefined || cluster.hasKubernetes !== false;
  const isDueNow = (fillsUp && exists) || Math.max(todayBytes, cluster.measured?.fileBytes ?? 0) >= limitBytes;
  if (!isDueNow && bytesAt(cluster, overhead, horizon) < limitBytes) return isBlocked ? onlyStep('disarm') : unchanged;

  const isLater = !(isNew || isDueNow || fillsUp || isBlocked);
  const months = isLater ? Math.min(horizon.months, monthsUntil(cluster, overhead, horizon, limitBytes)) : 0;
  const due = { ...horizon, months };
  const problem = { quotaBytes, limitBytes, horizon, due, isBlocked, maxBytes: maxDatabaseBytes(needed) };
  return chooseSteps(cluster, overhead, problem);
}

/** Whether nothing compacts an existing database, as measured or as the user stated. */
export function isUncompacted({ replacedCompaction, measured, compactionOrigin }: Cluster): boolean {
  return replacedCompaction?.mode === 'none' && (measured !== undefined || compactionOrigin === 'given');
}

function bytesAt(cluster: Cluster, overhead: Overhead, day: Horizon): number {
  return expectedDatabaseBytes(grow(cluster, day), overhead);
}

/** The changes to what is stored and to etcd's settings. */
interface Changes
  extends Pick<Resolution, 'tuned' | 'after'>, Readonly<Record<'enable' | 'shrink' | 'raise', readonly Remedy[]>> {
  /** The database is too large at this size after the changes. */
  readonly limitBytes: number;
}

/** What to do about the file itself. */
interface FilePlan {
  readonly reclaim: ReturnType<typeof reclaimStep>;
  /** At most one step, which reclaims space or only disarms the alarm. */
  readonly steps: readonly Remedy[];
  /** The file stays too large until the changes are made. */
  readonly needsChanges: boolean;
  /** Reclaiming alone may be enough, depending on what the file's unexplained part is. */
  readonly maySuffice: boolean;
  readonly beforeBytes: number;
  readonly afterBytes: number;
}

/** The file's step comes first, unless it works only after the changes. If it may be enough, the changes are a fallback. */
function chooseSteps(cluster: Cluster, overhead: Overhead, problem: Problem): Resolution {
  const changes = chooseChanges(cluster, overhead, problem);
  const { enable, shrink, raise, tuned, after } = changes;
  const { reclaim, steps, needsChanges, maySuffice, ...sizes } = planFile(cluster, overhead, problem, changes);
  const fallback = [...shrink, ...raise].map((step, i, all) => ({
    ...step,
    isConditional: true,
    repeatsFirst: needsChanges && i === all.length - 1,
  }));
  // Splitting the data takes weeks, so the file's step cannot wait for it.
  const isSplit = ({ id }: Remedy): boolean => id === 'split-data';
  const ordered = needsChanges
    ? [...raise, ...enable, ...shrink.filter((step) => !isSplit(step)), ...steps, ...shrink.filter(isSplit)]
    : [...steps, ...enable, ...shrink, ...raise];
  const [first = reclaim, ...rest] = maySuffice ? [reclaim, ...enable, ...fallback] : ordered;
  return { tuned, after, due: { months: problem.due.months, steps: [first, ...rest], ...sizes } };
}

function chooseChanges(cluster: Cluster, overhead: Overhead, problem: Problem): Changes {
  const { quotaBytes, limitBytes, horizon, due, isBlocked } = problem;
  const { managed, quotaBytes: knownQuotaBytes } = cluster.present ?? {};
  // Settings take time to free space. A cluster that rejects writes cannot wait for that, so it gets a larger quota.
  const { leavesBytes } = reclaimStep(findReclaimable(cluster, overhead, TODAY, true), { managed, disarms: isBlocked });
  const heldBytes = isBlocked && leavesBytes < problem.maxBytes ? leavesBytes : 0;
  const { steps: shrink, tuned, after } = shrinkContents(cluster, overhead, { horizon, due, heldBytes });
  const sizing = sizeCluster(after, overhead, horizon);
  const keepsQuota = managed ?? (isBlocked && !knownQuotaBytes && Math.max(sizing.peakBytes, leavesBytes) < limitBytes);
  const raise = keepsQuota
    ? []
    : largerQuota(quotaBytes, sizing, undefined).map((step) => ({ ...step, isMinimum: !isQuotaRead(cluster.present) }));
  const enable: Remedy[] = isUncompacted(cluster)
    ? [{ id: 'auto-compact', savesBytes: 0, needed: retentionOf(cluster) }]
    : [];
  return { enable, shrink, raise, tuned, after, limitBytes: alertThresholdBytes(sizing) };
}

function planFile(cluster: Cluster, overhead: Overhead, problem: Problem, changes: Changes): FilePlan {
  const { limitBytes, horizon, due, isBlocked } = problem;
  const { shrink, after } = changes;
  const how = { managed: cluster.present?.managed, member: cluster.present?.member, disarms: isBlocked };
  const file = findReclaimable(cluster, overhead, due, isBlocked || after.replacedCompaction !== undefined);
  const reclaim = reclaimStep(file, how);
  const remainingBytes = reclaim.leavesBytes + file.unexplainedBytes;
  const isNeeded =
    file.fileBytes >= changes.limitBytes && remainingBytes < changes.limitBytes && reclaim.savesBytes > 0;
  // A file below the threshold reuses its own space, but only a compaction shows what its unexplained part is.
  const helps = file.fileBytes >= limitBytes || file.unexplainedBytes > 0;
  const reclaims = isNeeded || (helps && isWorthwhile(reclaim.savesBytes, Math.max(file.fileBytes, limitBytes)));
  const contentBytes = bytesAt(withoutSlack(after), overhead, due);
  const beforeBytes = file.fileBytes || bytesAt(cluster, overhead, due);
  const plan = {
    reclaim,
    maySuffice:
      reclaims &&
      Boolean(reclaim.isUpperBound) &&
      bytesAt({ ...after, unexplained: undefined }, overhead, horizon) < limitBytes,
    beforeBytes,
    afterBytes: Math.min(shrink.length > 0 ? contentBytes : Infinity, reclaims ? remainingBytes : beforeBytes),
  };
  // The changes free pages, but only a defragmentation after them takes the file below the threshold.
  if (
    !how.managed &&
    due.months === 0 &&
    remainingBytes >= changes.limitBytes &&
    shrink.some(({ savesBytes }) => savesBytes > 0)
  ) {
    const historyBytes = Math.max(0, file.fileBytes - file.freeBytes - contentBytes);
    return { ...plan, steps: [reclaimStep({ ...file, historyBytes, unexplainedBytes: 0 }, how)], needsChanges: true };
  }
  const disarm: Remedy[] = isBlocked ? [{ id: 'disarm', savesBytes: 0 }] : [];
  return { ...plan, steps: reclaims ? [reclaim] : disarm, needsChanges: isBlocked && remainingBytes >= limitBytes };
}
