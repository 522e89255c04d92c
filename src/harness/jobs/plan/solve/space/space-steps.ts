/** Dates the steps that free space and the raise of the quota. They keep their tested order. */
import type { Action } from '../../rules/answer.ts';
import { lacksMargin, type Setup } from '../../rules/check.ts';
import { MANAGED_SERVICES } from '../../rules/managed.ts';
import { quotaRule } from '../../rules/quota.ts';
import type { Remedy } from '../../rules/remedies.ts';
import { alertThresholdBytes, neededVolumeBytes } from '../../../../rules/sizing.ts';
import type { Sizing } from '../../../../results/run/index.ts';
import type { Choice } from '../choose-setup.ts';
import type { Timeline } from '../demand.ts';
import type { Cluster } from '../../../../rules/estimate/cluster.ts';
import { monthsUntil } from '../../../../rules/estimate/growth.ts';
import type { Subject } from '../subject.ts';

export function listSpaceSteps(timeline: Timeline, current: Setup, { target, sizing, due }: Choice): Action[] {
  const { subject } = timeline;
  const { today } = subject.forecast;
  const { steps } = target.remedies!;
  const dueDay = due?.day ?? today;
  const actions = [...steps, ...listLargerTiers(subject, steps, sizing, dueDay)].map((step): Action => {
    const day = step.id === 'auto-compact' ? today : dueDay;
    const remedy = { ...step, volumeBytes: neededVolumeBytes(sizing), isLater: day !== today };
    return { id: 'free-space', resource: 'quotaBytes', day, remedy };
  });
  const needed = target.quota.bytes;
  const withDefault = { ...target, quota: current.quota };
  return subject.isNew && needed > current.quota.bytes && timeline.checks([quotaRule], withDefault).some(lacksMargin)
    ? [...actions, { id: 'set-quota', needed, resource: 'quotaBytes', day: today }]
    : actions;
}

/** The day on which the database of `cluster` reaches the alert of the sizing's quota. Null if that is beyond the horizon. */
export function lastsUntil({ workloads, horizon, forecast }: Subject, cluster: Cluster, sizing: Sizing): string | null {
  const bytes = alertThresholdBytes(sizing);
  const months = (cluster.fileBytes ?? 0) >= bytes ? 0 : monthsUntil(cluster, workloads[0]!.overhead, horizon, bytes);
  return forecast.distantDay(months, horizon.months);
}

/** A managed service's larger tier is an alternative to the steps, if it lasts beyond the month in which they are due. */
function listLargerTiers(subject: Subject, steps: readonly Remedy[], sizing: Sizing, dueDay: string): Remedy[] {
  const { managed } = subject.options;
  const needed = managed && MANAGED_SERVICES[managed].largestQuotaBytes;
  if (!needed || needed <= sizing.quotaBytes) return [];
  if (steps.every(({ id }) => id === 'ask-provider' || id === 'auto-compact')) return [];
  const day = lastsUntil(subject, subject.workloads[0]!.cluster, { ...sizing, quotaBytes: needed });
  const helps = day === null || day.slice(0, 7) > dueDay.slice(0, 7);
  return helps ? [{ id: 'larger-tier', needed, savesBytes: 0, lastsUntil: day }] : [];
}
