/** What a workload's database does to its quota over time, and when its steps are due. */
import type { ComputedPlan } from '../../judge/plan/computed.ts';
import { outlookState, type QuotaEvidence, type Recovery, restsOnAssumption } from '../../judge/plan/quota.ts';
import { largerQuota, type Remedy } from '../../judge/plan/remedies.ts';
import { alertThresholdBytes } from '../../judge/sizing.ts';
import { scaleAll } from '../estimate/cluster.ts';
import { currentState } from '../estimate/current-state.ts';
import type { Forecast } from './forecast.ts';
import { databaseSize } from '../estimate/needs.ts';
import type { SizedWorkload } from '../order/sized-workload.ts';

/** Unexplained data may grow with a --what-if, so its high estimate must also fit after growing by `laterGrowth`. */
export function collectQuotaEvidence(
  workload: SizedWorkload,
  forecast: Forecast,
  todayBytes: number,
  laterGrowth: number,
): QuotaEvidence {
  const { cluster, overhead, space, sizing, assumedSizes } = workload;
  const { alarms, compaction } = currentState(cluster);
  const planned = databaseSize(cluster, overhead);
  const { high } =
    cluster.unexplained && laterGrowth > 1 ? databaseSize(scaleAll(cluster, laterGrowth), overhead) : planned;
  return {
    quotaBytes: space.quotaBytes,
    isQuotaKnown: Boolean(sizing.currentQuotaBytes),
    todayBytes,
    planned: { ...planned, high },
    today: forecast.today,
    recovery: scheduleSteps(workload, forecast),
    hasAlarm: alarms.value.length > 0,
    fillsInS: compaction.origin === 'assumed' ? undefined : sizing.autoCompaction?.fillsInS,
    restsOnSizes: assumedSizes.restsOnSizes ?? false,
    isMeasured: sizing.isMeasured,
  };
}

/** The stored outlook, which gets its verdict from the quota's row. `assumption` names the inputs that affect the size most. */
export function describeOutlook(
  { cluster, space }: SizedWorkload,
  forecast: Forecast,
  evidence: QuotaEvidence,
  assumption: string,
): Omit<ComputedPlan['outlook'], 'verdict'> {
  const { quotaBytes, recovery } = evidence;
  const state = outlookState(evidence);
  const outlook = {
    state,
    quotaBytes,
    steps: [],
    ...recovery,
    ...(state !== 'full' && restsOnAssumption(evidence) && { assumption }),
  };
  if (!recovery?.steps.some(({ savesBytes }) => savesBytes > 0)) return outlook;
  const untilDue = forecast.byMonth(cluster).filter(({ month }) => month < recovery.day.slice(0, 7));
  return { ...outlook, byMonth: [...untilDue, ...forecast.byMonth(space.after).slice(untilDue.length)] };
}

/** When the database triggers the alert of its quota, and when it fills it, if nothing is done. */
export function forecastQuota({ space }: SizedWorkload, forecast: Forecast): ComputedPlan['outlook']['forecast'] {
  return { alert: forecast.reachesUnchanged(space.limitBytes), full: forecast.reachesUnchanged(space.quotaBytes) };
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
