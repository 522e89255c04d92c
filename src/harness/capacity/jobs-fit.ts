/** How many CI jobs at a time fit a quota, and what it wins to delete finished runs sooner. */
import { DEFAULT_THRESHOLDS } from '../judge/index.ts';
import { KUBERNETES_MOST } from '../judge/plan/index.ts';
import { firstTrue } from '../results/stats/index.ts';
import type { Cluster, ObjectKind } from './cluster.ts';
import type { Plan } from './document.ts';
import { readValue } from './estimate.ts';
import { databaseOf, type Overhead, sizesOf } from './needs.ts';

/** Source: the shortest time in the manual of Tekton's pruner. */
const PRUNED_AFTER_S = 300;

const { quotaDefault, quotaMax, quotaFullShare } = DEFAULT_THRESHOLDS;

export function hasAssumedSizes({ jobs }: Cluster): boolean {
  return jobs?.parts.some(({ sizeSpread }) => sizeSpread !== undefined) ?? false;
}

/** Undefined for a cluster without jobs. All else in the cluster stays as it is today. */
export function jobsFit(cluster: Cluster, overhead: Overhead, plannedQuotaBytes: number): Plan['jobsFit'] {
  if (cluster.jobs === undefined) return undefined;
  const { atOnce, keptS = 0, parts } = cluster.jobs;
  const bytesOfJobs = (jobs: number, keptShare: number, isWorst = false): number => {
    const factor = jobs / atOnce;
    const kinds = parts.map(
      ({ count, valueBytes, updatesPerS, createsPerS, sizeSpread = 1, isFinished, most = Infinity }): ObjectKind => ({
        name: '',
        growsWith: 'nothing',
        count: () => Math.min(most, factor * count * (isFinished ? keptShare : 1)),
        valueBytes: () => valueBytes * (isWorst ? sizeSpread : 1),
        updatesPerS: () => factor * updatesPerS,
        createsPerS: () => factor * createsPerS,
      }),
    );
    return sizesOf({ ...cluster, kinds }, overhead).database(readValue);
  };
  const todayBytes = bytesOfJobs(atOnce, 1);
  const restBytes = Math.max(0, databaseOf({ ...cluster, present: undefined }, overhead)(readValue) - todayBytes);
  const fitting = (quotaBytes: number, keptShare: number, isWorst = false): number =>
    firstTrue(
      0,
      KUBERNETES_MOST.pods,
      (jobs) => restBytes + bytesOfJobs(jobs + 1, keptShare, isWorst) >= quotaFullShare.value * quotaBytes,
    );
  const prunedShare = PRUNED_AFTER_S / keptS;
  const quotas = new Set([quotaDefault.value, Math.min(plannedQuotaBytes, quotaMax.value), quotaMax.value]);
  return {
    quotas: [...quotas]
      .sort((a, b) => a - b)
      .map((quotaBytes) => ({
        quotaBytes,
        jobs: fitting(quotaBytes, 1),
        ...(hasAssumedSizes(cluster) && { leastJobs: fitting(quotaBytes, 1, true) }),
        ...(prunedShare < 1 && { prunedJobs: fitting(quotaBytes, prunedShare) }),
      })),
    ...(prunedShare < 1 && {
      pruning: { keptS, prunedS: PRUNED_AFTER_S, savesBytes: todayBytes - bytesOfJobs(atOnce, prunedShare) },
    }),
  };
}
