/** Decides whether a database fits its quota. */
import type { Estimate, Outlook } from '../../results/plan.ts';
import type { State } from '../../results/plan-terms.ts';
import { isNearQuota } from '../sizing.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import type { Gauge, Use } from './gauges.ts';
import type { Remedy } from './remedies.ts';

/** Assumed: a quota that fills up within a day is as urgent as a full one. */
export const IMMINENT_S = 86_400;

const { quotaFullShare } = DEFAULT_THRESHOLDS;

export function quotaGauge(quotaBytes: number, alertBytes = quotaFullShare.value * quotaBytes): Gauge {
  const state = (use: Use): State => {
    const databaseBytes = use.databaseBytes();
    if (databaseBytes > quotaBytes) return 'short';
    if (databaseBytes >= alertBytes) return 'tight';
    return use.mayFill(quotaBytes) ? 'unknown' : 'fits';
  };
  const need = (use: Use): number => use.databaseBytes() / quotaFullShare.value;
  return { resource: 'quotaBytes', has: quotaBytes, need, state };
}

/** What to do about a database that is or becomes too large. All sizes are those on `day`. */
export interface Recovery {
  readonly day: string;
  readonly steps: readonly [Remedy, ...Remedy[]];
  readonly beforeBytes: number;
  readonly afterBytes: number;
  /** Null if the steps last through the horizon. */
  readonly lastsUntil: string | null;
}

/** What is known about one workload's database, beyond the estimate of its size. */
export interface QuotaEvidence {
  /** The quota that the steps start from: the current one, or else the one that the contents need. */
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
}

/** Whether etcd rejects writes, or is about to. */
export function isFull(evidence: QuotaEvidence): boolean {
  const { quotaBytes, isQuotaKnown, todayBytes, planned, recovery, hasAlarm, fillsInS = Infinity } = evidence;
  const isInDanger = isQuotaKnown && (isNearQuota(todayBytes, quotaBytes) || fillsInS < IMMINENT_S);
  return recovery !== undefined && (hasAlarm || isInDanger || planned.low >= quotaBytes);
}

export function isUncertain({ restsOnSizes, planned, quotaBytes }: QuotaEvidence): boolean {
  return restsOnSizes || planned.high >= quotaBytes;
}

/** Whether the database certainly fits, if need be after a later raise of the quota. */
export function needsAtMostRaise(evidence: QuotaEvidence): boolean {
  const { recovery, today } = evidence;
  if (isFull(evidence) || isUncertain(evidence)) return false;
  return recovery === undefined || (recovery.day !== today && recovery.steps.every(({ id }) => id === 'raise-quota'));
}

/** Whether an assumed input decides if the database fits. */
export function restsOnAssumption(evidence: QuotaEvidence): boolean {
  const { recovery, restsOnSizes, isMeasured, today } = evidence;
  return isUncertain(evidence) && (recovery?.day !== today || restsOnSizes || !isMeasured);
}

/** How the expected size compares with the user's quota, within the horizon. */
export interface QuotaForecast {
  readonly losesMargin: boolean;
  /** The database exceeds the quota, and no larger one can be set in time. */
  readonly overflows: boolean;
  /** The expected size assumes a retention that the cluster does not have yet. */
  readonly needsCompaction: boolean;
  /** A member whose quota was not read may stop the cluster sooner. */
  readonly mayHitUnreadQuota: boolean;
}

export function quotaState(evidence: QuotaEvidence, forecast: QuotaForecast): State {
  if (isFull(evidence) || forecast.overflows) return 'short';
  if (needsAtMostRaise(evidence) && forecast.mayHitUnreadQuota) return 'unknown';
  if (evidence.recovery !== undefined || forecast.losesMargin) return 'tight';
  if (isUncertain(evidence)) return 'unknown';
  return forecast.needsCompaction ? 'tight' : 'fits';
}

/** The value of the JSON field `outlook.state`. */
export function outlookState(evidence: QuotaEvidence): Outlook['state'] {
  if (isFull(evidence)) return 'full';
  if (evidence.recovery !== undefined) return 'outgrows';
  return isUncertain(evidence) ? 'uncertain' : 'fits';
}

/** The history alone changes the size by about this factor between two compactions. */
export const AGREEMENT_FACTOR = 1.25;

/** Whether a part of the database file is more than the usual variation of its size. */
export function isLargePart(partBytes: number, fileBytes: number): boolean {
  return (fileBytes - partBytes) * AGREEMENT_FACTOR <= fileBytes;
}
