/** The quota's row. The outlook decides whether the database fits; this compares it with the quota that the user has. */
import type { Action } from '../../judge/plan/answer.ts';
import type { Remedy } from '../../judge/plan/remedies.ts';
import {
  alertThresholdBytes,
  configuredQuota,
  type CurrentDatabase,
  isNearQuota,
  maxDatabaseBytes,
} from '../../judge/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import type { AnswerRow } from '../../results/plan-answer.ts';
import type { State } from '../../results/plan-terms.ts';
import { checkAssumedSizes, worstDatabaseBytes } from '../estimate/assumed-size.ts';
import { scaleAll } from '../estimate/cluster.ts';
import { hasAssumedSizes, hasPipelines } from '../estimate/job-objects.ts';
import { databaseSize, estimateUsage } from '../estimate/needs.ts';
import { runsOutOn } from '../limits/host.ts';
import type { WorkloadUse } from '../limits/reach.ts';
import type { AnswerContext, Part } from './context.ts';
import { highest, type Meter } from './meter.ts';

const { quotaFullShare, quotaMax } = DEFAULT_THRESHOLDS;

const OUTLOOK_STATES = { fits: 'fits', uncertain: 'unknown', outgrows: 'tight', full: 'short' } as const;

/** The parameters that decide how much Tekton and Argo store. */
const PIPELINE_PARAMETERS = ['job-duration', 'tasks', 'keep-finished', 'run-size', 'task-size', 'pod-size'];

export function openPipelineParameters({ workloads, givenParameters }: AnswerContext): string[] {
  const isAssumed = (name: string): boolean =>
    workloads.some(({ cluster }) => (name.endsWith('-size') ? hasAssumedSizes(cluster) : hasPipelines(cluster)));
  return PIPELINE_PARAMETERS.filter((name) => !givenParameters.includes(name) && isAssumed(name));
}

export interface QuotaPart extends Part {
  /** The row is tight only until a free raise of the quota, which does not keep the plan from passing. */
  readonly isCondition: boolean;
}

export function answerQuota(context: AnswerContext): QuotaPart {
  const { plan, hardware, forecast } = context;
  const [{ outlook }, { axes }] = [plan, hardware];
  const { sizing, restsOnSizes } = hardware.needs.order;
  const quota = currentQuota(context);
  const need = highest(axes, (use) => use.databaseBytes() / quotaFullShare.value);
  const outgrownDay = runsOutOn((use) => isNearQuota(use.databaseBytes(), quota.has), axes, forecast);
  const overflowDay = findOverflowDay(context, quota.has);
  const worstCase = highest(axes, ({ cluster, overhead }) => {
    const usage = estimateUsage(cluster, overhead);
    return (
      Math.max(usage.databaseBytes.high, restsOnSizes ? worstDatabaseBytes(cluster, usage) : 0) / quotaFullShare.value
    );
  });
  const unread = unreadQuota(context);
  const mayNeedMore =
    unread !== undefined &&
    (outgrownDay !== null ||
      quotaFullShare.value * worstCase(1) >= quota.has ||
      isNearQuota(unread.fileBytes, quota.has));
  const outlookState = outgrownDay && outlook.state === 'fits' ? 'tight' : OUTLOOK_STATES[outlook.state];
  const state = overflowDay ? 'short' : mayNeedMore && outlook.verdict === 'pass' ? 'unknown' : outlookState;
  const stepsDay = 'day' in outlook ? outlook.day : undefined;
  // The outlook compares the database with a larger quota unless the current one is known.
  const days = quota.has === outlook.quotaBytes ? [stepsDay ?? outgrownDay] : [stepsDay, outgrownDay];
  const dueDay = (state === 'unknown' ? undefined : days.flatMap((one) => one ?? []).sort()[0]) ?? forecast.today;
  const day = state === 'fits' ? null : (overflowDay ?? dueDay);
  // An alarm, or history that nothing compacts, is a problem at any estimated size.
  const hasAmounts = stepsDay === undefined || outgrownDay !== null;
  const row: AnswerRow = {
    resource: 'quotaBytes',
    state,
    ...quota,
    today: hasAmounts && (day !== forecast.today || state === 'unknown' || outgrownDay === day) ? need(1) : null,
    atHorizon: hasAmounts ? need(axes.horizon) : null,
    ...(state === 'unknown' && { worstCase: { today: worstCase(1), atHorizon: worstCase(axes.horizon) } }),
    day,
  };
  const isCondition = state === 'tight' && outlook.verdict === 'pass';
  const meter = quotaMeter(
    context,
    isCondition || (quota.basis !== 'current' && !unread && outgrownDay) ? sizing.quotaBytes : quota.has,
  );
  return {
    findings: [{ row, dueDay, meter }],
    actions: [
      ...(unread && state !== 'fits'
        ? [{ id: 'read-quota', resource: 'quotaBytes', day: forecast.today, members: unread.names } as const]
        : []),
      ...listQuotaActions(context, quota.has, outgrownDay),
    ],
    isCondition,
  };
}

/** Set if the quota comes from only some of the members. Any other member could stop the cluster sooner. */
export function unreadQuota({ workloads }: AnswerContext): CurrentDatabase['unread'] {
  const { quotaBytes, unread } = workloads[0]!.cluster.present ?? {};
  return quotaBytes === undefined ? undefined : unread;
}

function currentQuota(context: AnswerContext): Pick<AnswerRow, 'basis'> & { readonly has: number } {
  const { outlook, current, file, presentQuotaBytes } = context.plan;
  const { sizing } = context.hardware.needs.order;
  const unread = unreadQuota(context);
  // A database that is too large for a quota that was read is judged by that quota.
  if (unread && outlook.verdict === 'pass') return { has: unread.assumedBytes, basis: 'assumed' };
  const isKnown = Boolean(sizing.currentQuotaBytes) || current!.alarms.value.includes('NOSPACE');
  const has = isKnown ? outlook.quotaBytes : (configuredQuota(presentQuotaBytes) ?? current!.quotaBytes.value);
  if (isKnown) return { has, basis: sizing.currentQuotaBytes && !unread ? 'current' : 'assumed' };
  // A larger file proves that the quota is not the default.
  if (sizing.isMeasured && file!.fileBytes > has) return { has: outlook.quotaBytes, basis: 'assumed' };
  return { has, basis: has === current!.quotaBytes.value ? 'default' : 'current' };
}

/** When the database exceeds `hasBytes`. Null if it never does, or if a larger quota can be set in time. */
function findOverflowDay(
  { plan: { outlook }, hardware: { axes, needs }, forecast }: AnswerContext,
  hasBytes: number,
): string | null {
  if (outlook.state !== 'outgrows' || outlook.verdict === 'pass') return null;
  const { currentQuotaBytes, quotaBytes } = needs.order.sizing;
  const exceeds = (bytes: number) => (use: WorkloadUse) => use.databaseBytes() > bytes;
  const isShort =
    (currentQuotaBytes && axes.growth(1).some(exceeds(outlook.quotaBytes))) ||
    axes.growth(axes.horizon).some(exceeds(Math.max(outlook.quotaBytes, quotaBytes)));
  return isShort ? runsOutOn(exceeds(hasBytes), axes, forecast) : null;
}

/** The outlook's rules for another number of jobs, whose use at the horizon is given. */
function quotaMeter({ hardware: { axes, needs } }: AnswerContext, quotaBytes: number): Meter {
  const { sizing } = needs.order;
  const fullBytes = sizing.currentQuotaBytes ? quotaBytes : Math.max(quotaBytes, quotaMax.value);
  const state = (use: WorkloadUse): State => {
    const { cluster, overhead } = use;
    if (use.databaseBytes() >= alertThresholdBytes({ ...sizing, quotaBytes })) return 'tight';
    const mayBeFull = databaseSize(scaleAll(cluster, 1 / axes.horizon), overhead).high >= fullBytes;
    const { restsOnSizes } = checkAssumedSizes(cluster, estimateUsage(cluster, overhead), maxDatabaseBytes(sizing));
    return mayBeFull || restsOnSizes ? 'unknown' : 'fits';
  };
  return { resource: 'quotaBytes', has: quotaBytes, basis: 'current', need: () => null, state };
}

/** The outlook's steps, and the settings that it assumed. */
function listQuotaActions(context: AnswerContext, hasBytes: number, outgrownDay: string | null): Action[] {
  const { plan, hardware, forecast } = context;
  const [{ outlook }, { sizing, databaseBytes }] = [plan, hardware.needs.order];
  const steps: readonly Remedy[] = outlook.steps;
  const lacksStep = (...ids: Remedy['id'][]): boolean => !steps.some(({ id }) => ids.includes(id));
  const at = (day: string, remedy: Remedy): Action => ({
    id: 'free-space',
    resource: 'quotaBytes',
    day,
    remedy: { ...remedy, volumeBytes: sizing.volumeBytes, isLater: day !== forecast.today },
  });
  const actions = steps.map((step) => at('day' in outlook ? outlook.day : forecast.today, step));
  const { autoCompaction, quotaBytes } = sizing;
  if (autoCompaction && lacksStep('auto-compact', 'shorter-retention', 'repair')) {
    const savesBytes = Math.max(0, (autoCompaction.replacedBytes ?? 0) - hardware.needs.databaseBytes.value);
    const id = autoCompaction.replacedBytes === undefined ? 'auto-compact' : 'shorter-retention';
    actions.unshift(at(forecast.today, { id, savesBytes, needed: autoCompaction.retentionS }));
  }
  const needsRaise = outgrownDay && quotaBytes > hasBytes && isNearQuota(databaseBytes.value, hasBytes);
  if (needsRaise && !sizing.currentQuotaBytes && lacksStep('raise-quota', 'repair'))
    actions.push(at(outgrownDay, { id: 'raise-quota', needed: quotaBytes, savesBytes: 0, isMinimum: true }));
  const parameters = openPipelineParameters(context);
  // A quota that is too small at any estimate does not show that the raised one is enough.
  const isOpen = outlook.state === 'full' && !sizing.isMeasured && parameters.length > 0;
  const assumption = 'assumption' in outlook ? outlook.assumption : isOpen ? plan.mainAssumption : undefined;
  if (assumption === undefined) return actions;
  const measure = { assumption, parameters, isManaged: plan.managed !== undefined };
  const measurement = { id: 'measure-database', resource: 'quotaBytes', day: forecast.today, ...measure } as const;
  return outlook.state === 'uncertain' ? [measurement, ...actions] : [...actions, measurement];
}
