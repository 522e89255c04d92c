/** How many concurrent CI jobs a quota supports, and how much deleting finished runs sooner helps. */
import { hasAssumedSizes, PRUNED_AFTER_S, withRunsKeptFor } from '../estimate/job-objects.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import { KUBERNETES_LIMITS } from '../../judge/plan/limits.ts';
import { cappedHighEstimate, maxQuotaOf } from '../../judge/sizing.ts';
import { scaleAll, resizeCluster, type Cluster } from '../estimate/cluster.ts';
import type { Estimate, StoredPlan } from '../../results/plan.ts';
import { databaseSize, type Overhead } from '../estimate/needs.ts';
import { withoutSlack } from '../estimate/file-parts.ts';
import { findEdge } from './reach.ts';

const { quotaDefault, quotaMax, quotaFullShare } = DEFAULT_THRESHOLDS;

/**
 * Returns undefined for a cluster without jobs. The counts are current ones that still fit after `growth`, so they can be passed to --set
 * jobs.
 */
export function jobsFit(
  cluster: Cluster,
  overhead: Overhead,
  growth: number,
  plannedQuotas: readonly number[],
): StoredPlan['jobsFit'] {
  if (cluster.jobs === undefined || !cluster.kinds.some(({ growsWith }) => growsWith === 'jobs')) return undefined;
  const { atOnce, durationS, keptS = 0, parts } = cluster.jobs;
  const kept = withoutSlack(cluster);
  const pruned = keptS > PRUNED_AFTER_S ? withRunsKeptFor(kept, PRUNED_AFTER_S) : undefined;
  // Assumed sizes and parameters can be ten times too low, so the worst case is reported separately.
  const hasWideRange =
    hasAssumedSizes(cluster) || parts.some(({ assumedInputs = [] }) => assumedInputs.some(({ high }) => high > 1));
  const plannedBytes = hasWideRange ? ({ value }: Estimate): number => value : cappedHighEstimate;
  const maxJobs = (subject: Cluster, quotaBytes: number, bytesOf = plannedBytes): number => {
    const { size } = findEdge(
      (jobs) => [scaleAll(resizeCluster(subject, { jobs }), growth)],
      (resized) => bytesOf(databaseSize(resized, overhead)) >= quotaFullShare.value * quotaBytes,
      { isWhole: true },
    );
    return Math.min(size ?? Infinity, KUBERNETES_LIMITS.pods);
  };
  const quotas = new Set(
    [quotaDefault.value, quotaMax.value, ...plannedQuotas].filter((bytes) => bytes <= maxQuotaOf(cluster)),
  );
  const savesBytes = pruned ? databaseSize(kept, overhead).value - databaseSize(pruned, overhead).value : 0;
  return {
    atOnce,
    durationS,
    quotas: [...quotas]
      .sort((a, b) => a - b)
      .map((quotaBytes) => ({
        quotaBytes,
        jobs: maxJobs(kept, quotaBytes),
        ...(hasWideRange && { leastJobs: maxJobs(kept, quotaBytes, ({ high }) => high) }),
        ...(pruned && { prunedJobs: maxJobs(pruned, quotaBytes) }),
      })),
    ...(pruned && { pruning: { keptS, prunedS: PRUNED_AFTER_S, savesBytes } }),
  };
}
