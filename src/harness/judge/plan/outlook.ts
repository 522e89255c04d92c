/** Decides whether a plan's database fits its quota. Every part of a report presents this one decision. */
import type { Estimate, Outlook } from '../../results/plan.ts';
import { isNearQuota } from '../sizing.ts';
import type { Remedy } from './remedies.ts';

/** What to do about a database that is or becomes too large. All sizes are those on `day`. */
export interface Recovery {
  readonly day: string;
  readonly steps: readonly [Remedy, ...Remedy[]];
  readonly beforeBytes: number;
  readonly afterBytes: number;
  /** Null if the steps last through the horizon. */
  readonly lastsUntil: string | null;
}

export type DecidedOutlook = Pick<Outlook, 'quotaBytes'> &
  (
    | { readonly state: 'fits'; readonly verdict: 'pass'; readonly steps: readonly [] }
    | {
        readonly state: 'uncertain';
        readonly verdict: 'inconclusive';
        readonly steps: readonly [];
        readonly assumption: string;
      }
    | ({
        readonly state: 'outgrows';
        readonly verdict: 'pass' | 'inconclusive';
        readonly assumption?: string;
      } & Recovery)
    | ({ readonly state: 'full'; readonly verdict: 'fail' } & Recovery)
  );

export interface OutlookInput {
  /** The quota that the database is compared with: the current one, or else the one that its contents need. */
  readonly quotaBytes: number;
  readonly isQuotaKnown: boolean;
  /** The size at today's load, and that of the --what-if cluster, before any step. */
  readonly todayBytes: number;
  readonly planned: Estimate;
  readonly today: string;
  /** Undefined if the database has room through the horizon, and no alarm is active. */
  readonly recovery: Recovery | undefined;
  readonly hasAlarm: boolean;
  /** The time until the history fills the quota. Set only if it is known that nothing compacts it. */
  readonly fillsInS: number | undefined;
  /** Objects of an assumed size could be large enough to fill the quota. */
  readonly restsOnSizes: boolean;
  readonly isMeasured: boolean;
  /** The assumed inputs that affect the size most. The outlook names them if its verdict depends on them. */
  readonly assumption: string;
}

/** Assumed: a quota that fills up within a day is as urgent as a full one. */
export const IMMINENT_S = 86_400;

export function decideOutlook(input: OutlookInput): DecidedOutlook {
  const {
    quotaBytes,
    isQuotaKnown,
    todayBytes,
    planned,
    recovery,
    restsOnSizes,
    assumption,
    fillsInS = Infinity,
  } = input;
  const isUncertain = restsOnSizes || planned.high >= quotaBytes;
  if (recovery === undefined) {
    return isUncertain
      ? { state: 'uncertain', verdict: 'inconclusive', quotaBytes, steps: [], assumption }
      : { state: 'fits', verdict: 'pass', quotaBytes, steps: [] };
  }
  const isInDanger = isQuotaKnown && (isNearQuota(todayBytes, quotaBytes) || fillsInS < IMMINENT_S);
  if (input.hasAlarm || isInDanger || planned.low >= quotaBytes)
    return { state: 'full', verdict: 'fail', quotaBytes, ...recovery };
  const onlyNeedsQuotaLater = recovery.steps.every(({ id }) => id === 'raise-quota') && recovery.day !== input.today;
  const verdict = onlyNeedsQuotaLater && !isUncertain ? 'pass' : 'inconclusive';
  const isAssumed = restsOnSizes || (isUncertain && !input.isMeasured);
  return { state: 'outgrows', verdict, quotaBytes, ...recovery, ...(isAssumed && { assumption }) };
}
