/** Dates the steps that free space and the raise of the quota. They keep their tested order. */
import { isQuotaRead } from '../../../../rules/current-database.ts';
import type { Action } from '../../../../rules/planning/answer.ts';
import { lacksMargin, type Setup } from '../../../../rules/planning/check.ts';
import { quotaRule } from '../../../../rules/planning/quota.ts';
import { largerQuota, type Remedy } from '../../../../rules/planning/remedies.ts';
import { alertThresholdBytes } from '../../../../rules/sizing.ts';
import type { Sizing } from '../../../../results/run/index.ts';
import type { Choice } from '../choose-setup.ts';
import type { Timeline } from '../demand.ts';
import type { Cluster } from '../../../../measure/capacity/estimate/cluster.ts';
import { monthsUntil } from '../../../../measure/capacity/estimate/growth.ts';
import type { Subject } from '../subject.ts';

export function listSpaceSteps(timeline: Timeline, current: Setup, { target, sizing }: Choice): Action[] {
  const { subject } = timeline;
  const { forecast, fullest, today, isNew } = subject;
  const { present } = today.cluster;
  const { steps = [], months = 0 } = fullest.space.due ?? {};
  const hasStep = (...ids: Remedy['id'][]): boolean => steps.some(({ id }) => ids.includes(id));
  // The history stops growing at once, so it dates nothing else.
  const compacted = sizing.autoCompaction && months === 0 ? { ...current, remedies: [] } : current;
  const alertDay = timeline.firstDay([quotaRule], compacted, lacksMargin);
  // Without a known quota, the remedies are for the recommended one, which the raise precedes.
  const stepsDay =
    months > 0 && current.quota.bytes === present?.quotaBytes && alertDay ? alertDay : forecast.dayAfter(months);
  const raiseDay = [alertDay ?? [], hasStep('raise-quota') ? stepsDay : []].flat().sort()[0];
  const dueOn = (day: string, remedy: Remedy): Action => ({
    id: 'free-space',
    resource: 'quotaBytes',
    day,
    remedy: { ...remedy, volumeBytes: sizing.volumeBytes, isLater: day !== forecast.today },
  });
  const needed = target.quota.bytes;
  const taken = steps.filter(({ id }) => id !== 'raise-quota' || needed > current.quota.bytes);
  const actions = [...taken, ...listLargerTiers(subject, sizing, stepsDay)].map((step) =>
    step.id === 'raise-quota' ? dueOn(raiseDay!, { ...step, needed }) : dueOn(stepsDay, step),
  );
  if (hasStep('repair')) return actions;
  if (sizing.autoCompaction && !hasStep('auto-compact', 'shorter-retention'))
    actions.unshift(
      dueOn(forecast.today, { id: 'auto-compact', savesBytes: 0, needed: sizing.autoCompaction.retentionS }),
    );
  if (needed <= current.quota.bytes || hasStep('raise-quota')) return actions;
  if (isNew)
    return alertDay ? [...actions, { id: 'set-quota', needed, resource: 'quotaBytes', day: forecast.today }] : actions;
  const isMinimum = !isQuotaRead(present);
  // Other members have this quota already, or the file proves that the quota is not the assumed one.
  const isUndecided =
    (isMinimum && needed <= (present?.largestQuotaBytes ?? present?.quotaBytes ?? 0) && !alertDay) ||
    (current.quota.atMostBytes === Infinity && (today.cluster.fileBytes ?? 0) > current.quota.bytes);
  // An alarm's own step shows whether the assumed quota is enough.
  if (isUndecided || (isMinimum && steps.some(({ id, disarms }) => disarms ?? id === 'disarm'))) return actions;
  return [...actions, dueOn(raiseDay ?? forecast.today, { id: 'raise-quota', needed, savesBytes: 0, isMinimum })];
}

/** The day on which the database of `cluster` reaches the alert of the sizing's quota. Null if that is beyond the horizon. */
export function lastsUntil({ fullest, horizon, forecast }: Subject, cluster: Cluster, sizing: Sizing): string | null {
  const bytes = alertThresholdBytes(sizing);
  const months = (cluster.fileBytes ?? 0) >= bytes ? 0 : monthsUntil(cluster, fullest.overhead, horizon, bytes);
  return forecast.distantDay(months, horizon.months);
}

/** A managed service's larger tier is an alternative to the steps, if it lasts beyond the month in which they are due. */
function listLargerTiers(subject: Subject, sizing: Sizing, dueDay: string): Remedy[] {
  const { cluster, space } = subject.fullest;
  const { managed } = subject.options;
  if (!managed || (space.due?.steps ?? []).every(({ id }) => id === 'ask-provider')) return [];
  return largerQuota(sizing.quotaBytes, sizing, managed)
    .map((tier) => ({ ...tier, lastsUntil: lastsUntil(subject, cluster, { ...sizing, quotaBytes: tier.needed! }) }))
    .filter(({ lastsUntil: day }) => day === null || day.slice(0, 7) > dueDay.slice(0, 7));
}
