/** Puts dates on a workload's steps, and asks the judge for its outlook. */
import type { ComputedPlan } from '../../judge/plan/computed.ts';
import { decideOutlook, type Recovery } from '../../judge/plan/outlook.ts';
import { largerQuota, type Remedy } from '../../judge/plan/remedies.ts';
import { alertThresholdBytes } from '../../judge/sizing.ts';
import { currentState } from '../estimate/current-state.ts';
import type { Forecast } from './forecast.ts';
import { databaseSize } from '../estimate/needs.ts';
import type { SizedWorkload } from '../order/sized-workload.ts';

export function computeOutlook(
  workload: SizedWorkload,
  forecast: Forecast,
  todayBytes: number,
  assumptions: readonly string[],
): ComputedPlan['outlook'] {
  const { cluster, overhead, space, sizing, assumedSizes } = workload;
  const { quotaBytes, limitBytes, after } = space;
  const { alarms, compaction } = currentState(cluster);
  const recovery = scheduleSteps(workload, forecast);
  const decided = decideOutlook({
    quotaBytes,
    isQuotaKnown: Boolean(sizing.currentQuotaBytes),
    todayBytes,
    planned: databaseSize(cluster, overhead),
    today: forecast.today,
    recovery,
    hasAlarm: alarms.value.length > 0,
    fillsInS: compaction.origin === 'assumed' ? undefined : sizing.autoCompaction?.fillsInS,
    restsOnSizes: assumedSizes.restsOnSizes ?? false,
    isMeasured: sizing.isMeasured,
    assumption: assumptions.slice(0, 2).join(' and the ') || 'write rate',
  });
  const outlook = {
    ...decided,
    forecast: { alert: forecast.reachesUnchanged(limitBytes), full: forecast.reachesUnchanged(quotaBytes) },
  };
  if (!recovery?.steps.some(({ savesBytes }) => savesBytes > 0)) return outlook;
  const untilDue = forecast.byMonth(cluster).filter(({ month }) => month < recovery.day.slice(0, 7));
  return { ...outlook, byMonth: [...untilDue, ...forecast.byMonth(after).slice(untilDue.length)] };
}

function scheduleSteps(workload: SizedWorkload, forecast: Forecast): Recovery | undefined {
  const { due, after } = workload.space;
  if (due === undefined) return undefined;
  const { growth, steps, ...sizes } = due;
  const day = forecast.dueDay(growth);
  const onlyHasFreePages = steps.every(({ id }) => id === 'ask-provider');
  return {
    day,
    steps: [...steps, ...(onlyHasFreePages ? [] : listLargerTiers(workload, forecast, day))],
    ...sizes,
    lastsUntil: forecast.staysBelowUntil(after, alertThresholdBytes(workload.sizing)),
  };
}

/** A managed service's larger tier is an alternative to the steps, if it lasts beyond the month in which they are due. */
function listLargerTiers({ cluster, sizing }: SizedWorkload, forecast: Forecast, dueDay: string): Remedy[] {
  const { managed } = cluster.present ?? {};
  return largerQuota(sizing.quotaBytes, sizing, managed)
    .map((tier) => ({
      ...tier,
      lastsUntil: forecast.staysBelowUntil(cluster, alertThresholdBytes({ ...sizing, quotaBytes: tier.needed! })),
    }))
    .filter(({ lastsUntil }) => lastsUntil === null || lastsUntil.slice(0, 7) > dueDay.slice(0, 7));
}
