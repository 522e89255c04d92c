/**
 * Legacy JSON fields that describe the minimum quota for the estimate, kept for programs that read them. Rules and reports use
 * `order.sizing` instead.
 */
import { DATABASE_COPIES, quotaFor } from '../judge/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../judge/thresholds.ts';
import type { ClusterNeeds, Estimate } from '../results/plan.ts';
import { formatShare, type Sizing } from '../results/run/index.ts';
import type { Cluster } from './cluster.ts';

const GIB = 2 ** 30;
const { quotaFullShare } = DEFAULT_THRESHOLDS;
const IDS = { database: 'objects', 'custom-resources': 'operators', maximum: 'maximum', fixed: 'maximum' } as const;

export function releasedQuotaBytes({ peakBytes }: Sizing, database: Estimate, { present }: Cluster): Estimate {
  return {
    value: quotaFor(peakBytes, present),
    low: quotaFor(database.low, present),
    high: quotaFor(database.high, present),
    because: [
      `The database should use at most ${formatShare(quotaFullShare.value)} of the quota (${quotaFullShare.source})`,
    ],
  };
}

export function releasedOrderQuota(
  { peakBytes, quotaBytes, quotaReason, walBytes }: Sizing,
  { present }: Cluster,
  volumeBytes: number | undefined,
): ClusterNeeds['order']['quota'] {
  return {
    id: IDS[quotaReason],
    neededBytes: Math.min(quotaFor(peakBytes, present), quotaFor(peakBytes, { fileBytes: present?.fileBytes })),
    recommendedBytes: quotaBytes,
    heldBytes: volumeBytes && Math.max(0, Math.floor((volumeBytes - walBytes) / DATABASE_COPIES / GIB) * GIB),
  };
}
