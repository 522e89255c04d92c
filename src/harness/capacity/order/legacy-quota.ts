/** Fills the quota fields that `order.sizing` and `outlook` have replaced. Programs still read them from a plan's JSON. */
import { GIB } from '../../../common/base/byte-units.ts';
import { DATABASE_COPIES, minQuotaFor, alertThresholdBytes } from '../../judge/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import type { StoredNeeds, Estimate, StoredPlan } from '../../results/plan.ts';
import { formatPercent } from '../../format/figures.ts';
import type { Sizing } from '../../results/run/index.ts';
import type { Cluster } from '../estimate/cluster.ts';
import type { Forecast } from '../limits/forecast.ts';

const { quotaFullShare } = DEFAULT_THRESHOLDS;
const IDS = { database: 'objects', 'custom-resources': 'operators', maximum: 'maximum', fixed: 'maximum' } as const;

export function legacyQuotaEstimate({ peakBytes }: Sizing, database: Estimate, { present }: Cluster): Estimate {
  return {
    value: minQuotaFor(peakBytes, present),
    low: minQuotaFor(database.low, present),
    high: minQuotaFor(database.high, present),
    because: [
      `The database should use at most ${formatPercent(quotaFullShare.value)} of the quota (${quotaFullShare.source})`,
    ],
  };
}

export function legacyOrderQuota(
  { peakBytes, quotaBytes, quotaReason, walBytes }: Sizing,
  { present }: Cluster,
  volumeBytes: number | undefined,
): StoredNeeds['order']['quota'] {
  return {
    id: IDS[quotaReason],
    neededBytes: Math.min(minQuotaFor(peakBytes, present), minQuotaFor(peakBytes, { fileBytes: present?.fileBytes })),
    recommendedBytes: quotaBytes,
    heldBytes: volumeBytes && Math.max(0, Math.floor((volumeBytes - walBytes) / DATABASE_COPIES / GIB) * GIB),
  };
}

export function legacyQuotaDates(
  { quotaBytes, order: { sizing } }: Pick<StoredNeeds, 'quotaBytes' | 'order'>,
  forecast: Forecast,
): Pick<StoredPlan, 'quotaReached' | 'alertReached' | 'forecast' | 'presentQuotaLasts'> {
  const { currentQuotaBytes } = sizing;
  return {
    quotaReached: forecast.reaches(quotaBytes.value),
    alertReached: forecast.reaches(quotaFullShare.value * quotaBytes.value),
    forecast: { alert: forecast.reaches(alertThresholdBytes(sizing)), full: forecast.reaches(sizing.quotaBytes) },
    ...(currentQuotaBytes && { presentQuotaLasts: forecast.reaches(quotaFullShare.value * currentQuotaBytes) }),
  };
}
