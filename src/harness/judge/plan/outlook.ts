/** Decides whether a plan's database fits its quota. Every part of a report presents this one decision. */
import type { Estimate, Outlook } from '../../results/plan.ts';
import { isNearQuota } from '../sizing.ts';

export interface OutlookInput {
  /** The quota that the database is compared with: the current one, or else the one that its contents need. */
  readonly quotaBytes: number;
  readonly isQuotaKnown: boolean;
  /** The size at today's load, and that of the --what-if cluster, before any step. */
  readonly todayBytes: number;
  readonly planned: Estimate;
  /** The day on which the database becomes too large. Undefined if that is beyond the horizon. */
  readonly dueDay: string | undefined;
  /** A larger quota is the only step, and it is not due yet. */
  readonly onlyNeedsQuota: boolean;
  /** Objects of an assumed size could be large enough to fill the quota. */
  readonly restsOnSizes: boolean;
  readonly isMeasured: boolean;
  /** The assumed inputs that affect the size most. The outlook names them if its verdict depends on them. */
  readonly assumption: string;
}

export function decideOutlook(input: OutlookInput): Omit<Outlook, 'steps' | 'forecast' | 'byMonth'> {
  const { quotaBytes, isQuotaKnown, todayBytes, planned, dueDay: day, restsOnSizes, assumption } = input;
  if ((isQuotaKnown && isNearQuota(todayBytes, quotaBytes)) || planned.low >= quotaBytes)
    return { state: 'full', verdict: 'fail', quotaBytes, day };
  const isUncertain = restsOnSizes || planned.high >= quotaBytes;
  if (day !== undefined) {
    const verdict = input.onlyNeedsQuota && !isUncertain ? 'pass' : 'inconclusive';
    const isAssumed = restsOnSizes || (isUncertain && !input.isMeasured);
    return { state: 'outgrows', verdict, quotaBytes, day, ...(isAssumed && { assumption }) };
  }
  return isUncertain
    ? { state: 'uncertain', verdict: 'inconclusive', quotaBytes, assumption }
    : { state: 'fits', verdict: 'pass', quotaBytes };
}
