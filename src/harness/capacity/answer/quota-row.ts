/** The row of the quota. */
import type { Gauge } from '../../judge/plan/gauges.ts';
import { needsAtMostRaise, quotaGauge, quotaState, restsOnAssumption } from '../../judge/plan/quota.ts';
import { configuredQuota, type CurrentDatabase, isNearQuota } from '../../judge/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import { worstDatabaseBytes } from '../estimate/assumed-size.ts';
import { currentState } from '../estimate/current-state.ts';
import { splitFile } from '../estimate/file-parts.ts';
import { estimateUsage } from '../estimate/needs.ts';
import { findFirstDay } from '../limits/reach.ts';
import type { PlanParts } from '../parts.ts';
import { isLacking, readAmounts, type Row } from './row.ts';

const { quotaFullShare } = DEFAULT_THRESHOLDS;

export interface QuotaRow extends Row {
  readonly has: number;
  /** The day on which the database reaches the alert threshold of `has`. Null if it does not within the horizon. */
  readonly alertDay: string | null;
  /** A raise that growth calls for later is due before a --what-if change, because the high estimate of that fills the quota at once. */
  readonly isRaisedEarly: boolean;
}

/**
 * The row has three dates: `alertDay` is when the database reaches the alert threshold, `dueDay` is when to act, and `day` is when the
 * row's state begins. That is `dueDay`, unless the database overflows before the quota can be raised.
 */
export function readQuotaRow(parts: PlanParts): QuotaRow {
  const { hardware, forecast, fullest } = parts;
  const { sizing } = hardware.needs.order;
  const { has, basis } = currentQuota(parts);
  const gauge = quotaGauge(has);
  const alertDay = findAlertDay(parts, has);
  const overflows = cannotRaiseInTime(parts);
  const state = quotaState(fullest.quota, {
    losesMargin: alertDay !== null,
    overflows,
    needsCompaction: sizing.autoCompaction !== undefined && !parts.isOrder,
    mayHitUnreadQuota: unreadQuota(parts) !== undefined && (alertDay !== null || mayFillUnreadQuota(parts, has)),
  });
  const isRaisedEarly = state === 'tight' && mayOverflowAtChange(parts, has) && alertDay !== forecast.today;
  const dueDay = state === 'unknown' || isRaisedEarly ? forecast.today : findDueDay(parts, has, alertDay);
  const day = overflows ? findOverflowDay(parts, has) : dueDay;
  const isUncertain = state === 'unknown' || (state === 'tight' && restsOnAssumption(fullest.quota));
  return {
    resource: 'quotaBytes',
    state,
    has,
    basis,
    ...readShownAmounts(parts, gauge, { state, day: isRaisedEarly ? alertDay : day, alertDay }),
    ...(isUncertain && { worstCase: readWorstCase(parts) }),
    day: state === 'fits' ? null : day,
    ...(state === 'tight' && needsAtMostRaise(fullest.quota) && { needsOnlySetting: true }),
    dueDay,
    alertDay,
    isRaisedEarly,
    gauge,
    ...(sizing.quotaBytes > has && isLacking({ state }) && { tunedGauge: quotaGauge(sizing.quotaBytes) }),
  };
}

/**
 * The quota that is needed today and at the horizon. An amount is null if it would not explain a tight or short row: an alarm, or history
 * that nothing compacts, is a problem at any estimated size.
 */
function readShownAmounts(
  parts: PlanParts,
  gauge: Gauge,
  { state, day, alertDay }: Pick<QuotaRow, 'state' | 'day' | 'alertDay'>,
): Pick<Row, 'today' | 'atHorizon'> {
  const amounts = readAmounts(gauge.need!, parts);
  if (state === 'fits' || state === 'unknown') return amounts;
  if (alertDay === null) return { today: null, atHorizon: null };
  const hasProblemToday = day === parts.forecast.today;
  const alertsToday = alertDay === parts.forecast.today;
  return hasProblemToday && !alertsToday ? { ...amounts, today: null } : amounts;
}

/** Set if the quota comes from only some of the members. Any other member could stop the cluster sooner. */
export function unreadQuota({ cluster: { present } }: PlanParts): CurrentDatabase['unread'] {
  return present?.quotaBytes === undefined ? undefined : present.unread;
}

/** The quota of the existing etcd, or of the members that a run started. Null if it is unknown. */
export function presentQuotaBytes({ cluster, hardware }: PlanParts): number | null | undefined {
  const { currentQuotaBytes } = hardware.needs.order.sizing;
  return currentQuotaBytes === undefined ? cluster.testedQuotaBytes : currentQuotaBytes;
}

function currentQuota(parts: PlanParts): Pick<QuotaRow, 'has' | 'basis'> {
  const { cluster, hardware, hardwareNow, fullest } = parts;
  const { sizing } = hardware.needs.order;
  const current = currentState(cluster);
  const unread = unreadQuota(parts);
  // A database that is too large for a quota that was read is judged by that quota.
  if (unread && needsAtMostRaise(fullest.quota)) return { has: unread.assumedBytes, basis: 'assumed' };
  const isKnown = Boolean(sizing.currentQuotaBytes) || current.alarms.value.includes('NOSPACE');
  const has = isKnown
    ? fullest.quota.quotaBytes
    : (configuredQuota(presentQuotaBytes(parts)) ?? current.quotaBytes.value);
  if (isKnown) return { has, basis: sizing.currentQuotaBytes && !unread ? 'current' : 'assumed' };
  // A larger file proves that the quota is not the default.
  if (sizing.isMeasured && splitFile(cluster, hardwareNow.needs).fileBytes > has)
    return { has: fullest.quota.quotaBytes, basis: 'assumed' };
  if (has !== current.quotaBytes.value) return { has, basis: 'current' };
  return parts.isOrder && sizing.quotaBytes > has
    ? { has: sizing.quotaBytes, basis: 'recommended' }
    : { has, basis: 'default' };
}

/** Whether the database exceeds a known quota at once, or even the recommended quota within the horizon. */
function cannotRaiseInTime({ fullest, hardware: { axes, needs } }: PlanParts): boolean {
  const { isQuotaKnown, quotaBytes, recovery } = fullest.quota;
  const exceedsAt = (factor: number, bytes: number): boolean =>
    axes.growth(factor).some((use) => use.databaseBytes() > bytes);
  if (recovery === undefined || fullest.outlook.state === 'full' || needsAtMostRaise(fullest.quota)) return false;
  const largestBytes = Math.max(quotaBytes, needs.order.sizing.quotaBytes);
  return (isQuotaKnown && exceedsAt(1, quotaBytes)) || exceedsAt(axes.horizon, largestBytes);
}

/** For a quota that is only the default. The plan asks for a measurement if a known one may be too small. */
function mayOverflowAtChange({ options, fullest: { quota } }: PlanParts, quotaBytes: number): boolean {
  const isRaiseEnough = quota.recovery === undefined && needsAtMostRaise(quota);
  return options.target !== undefined && isRaiseEnough && quota.planned.high >= quotaBytes;
}

function mayFillUnreadQuota(parts: PlanParts, quotaBytes: number): boolean {
  const highestBytes = quotaFullShare.value * readWorstCase(parts).today;
  return highestBytes >= quotaBytes || isNearQuota(unreadQuota(parts)!.fileBytes, quotaBytes);
}

function findAlertDay({ hardware, forecast }: PlanParts, quotaBytes: number): string | null {
  return findFirstDay((use) => isNearQuota(use.databaseBytes(), quotaBytes), hardware.axes, forecast);
}

function findOverflowDay({ hardware, forecast }: PlanParts, quotaBytes: number): string | null {
  return findFirstDay((use) => use.databaseBytes() > quotaBytes, hardware.axes, forecast);
}

/** The steps are dated for the quota that they start from. If the user's quota is another one, its alert may come first. */
function findDueDay({ fullest, forecast }: PlanParts, quotaBytes: number, alertDay: string | null): string {
  const stepsDay = fullest.quota.recovery?.day;
  if (stepsDay === undefined) return alertDay ?? forecast.today;
  const isAlertFirst = quotaBytes !== fullest.quota.quotaBytes && alertDay !== null && alertDay < stepsDay;
  return isAlertFirst ? alertDay : stepsDay;
}

/** The quota that the high end of the estimate needs. */
function readWorstCase(parts: PlanParts): NonNullable<Row['worstCase']> {
  const { restsOnSizes } = parts.hardware.needs.order;
  return readAmounts(({ cluster, overhead }) => {
    const usage = estimateUsage(cluster, overhead);
    const highestBytes = Math.max(usage.databaseBytes.high, restsOnSizes ? worstDatabaseBytes(cluster, usage) : 0);
    return highestBytes / quotaFullShare.value;
  }, parts);
}
