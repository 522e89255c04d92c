/** What to do about the quota's row. */
import type { Action, Step } from '../../judge/plan/answer.ts';
import type { Remedy } from '../../judge/plan/remedies.ts';
import { isNearQuota } from '../../judge/sizing.ts';
import { hasAssumedSizes, hasPipelines } from '../estimate/job-objects.ts';
import { ownQuotaBytes } from '../order/sizing.ts';
import type { PlanParts } from '../parts.ts';
import { type QuotaRow, unreadQuota } from './quota-row.ts';

/** The parameters that decide how much Tekton and Argo store. */
const PIPELINE_PARAMETERS = ['job-duration', 'tasks', 'keep-finished', 'run-size', 'task-size', 'pod-size'];

export function openPipelineParameters({ workloads, options: { givenParameters = [] } }: PlanParts): string[] {
  const isAssumed = (name: string): boolean =>
    workloads.some(({ planned: { cluster } }) =>
      name.endsWith('-size') ? hasAssumedSizes(cluster) : hasPipelines(cluster),
    );
  return PIPELINE_PARAMETERS.filter((name) => !givenParameters.includes(name) && isAssumed(name));
}

export function isQuotaRaise(action: Action): boolean {
  return action.id === 'free-space' && action.remedy.id === 'raise-quota';
}

export function listQuotaActions(parts: PlanParts, row: QuotaRow): Action[] {
  const { forecast, fullest } = parts;
  const dueToday = (step: Step): Action => ({ ...step, resource: 'quotaBytes', day: forecast.today });
  const unread = unreadQuota(parts);
  const lookUps = unread && row.state !== 'fits' ? [dueToday({ id: 'read-quota', members: unread.names })] : [];
  const measurements = listMeasurements(parts).map(dueToday);
  const changes = [...listFirstSettings(parts, row).map(dueToday), ...listChanges(parts, row)];
  // Steps that are needed at any estimate do not wait for a measurement.
  return fullest.quota.recovery ? [...lookUps, ...changes, ...measurements] : [...lookUps, ...measurements, ...changes];
}

/** A new cluster must get the recommended quota if its database would outgrow the default. */
function listFirstSettings({ cluster, hardware: { axes } }: PlanParts, { has, basis }: QuotaRow): Step[] {
  const outgrowsDefault = axes.ends().some((use) => isNearQuota(use.databaseBytes(), ownQuotaBytes(cluster)));
  return basis === 'recommended' && outgrowsDefault ? [{ id: 'set-quota', needed: has }] : [];
}

/** The steps that free space, and the settings that they assume. */
function listChanges({ hardware, forecast, fullest }: PlanParts, row: QuotaRow): Action[] {
  const { sizing, databaseBytes } = hardware.needs.order;
  const { steps = [], day: stepsDay = forecast.today } = fullest.quota.recovery ?? {};
  const hasStep = (...ids: Remedy['id'][]): boolean => steps.some(({ id }) => ids.includes(id));
  const dueOn = (day: string, remedy: Remedy): Action => ({
    id: 'free-space',
    resource: 'quotaBytes',
    day,
    remedy: { ...remedy, volumeBytes: sizing.volumeBytes, isLater: day !== forecast.today },
  });
  const actions = steps.map((step) => dueOn(stepsDay, step));
  const { autoCompaction, quotaBytes } = sizing;
  if (autoCompaction && !hasStep('auto-compact', 'shorter-retention', 'repair')) {
    const savesBytes = Math.max(0, (autoCompaction.replacedBytes ?? 0) - hardware.needs.databaseBytes.value);
    const id = autoCompaction.replacedBytes === undefined ? 'auto-compact' : 'shorter-retention';
    actions.unshift(dueOn(forecast.today, { id, savesBytes, needed: autoCompaction.retentionS }));
  }
  const needsRaise = quotaBytes > row.has && isNearQuota(databaseBytes.value, row.has);
  if (row.alertDay && needsRaise && !sizing.currentQuotaBytes && !hasStep('raise-quota', 'repair'))
    actions.push(
      dueOn(row.isRaisedEarly ? forecast.today : row.alertDay, {
        id: 'raise-quota',
        needed: quotaBytes,
        savesBytes: 0,
        isMinimum: true,
      }),
    );
  return actions;
}

function listMeasurements(parts: PlanParts): Step[] {
  const { options, workloads, fullest } = parts;
  const parameters = openPipelineParameters(parts);
  // A quota that is too small at any estimate does not show that the raised one is enough.
  const isRaiseInDoubt = fullest.outlook.state === 'full' && !fullest.quota.isMeasured && parameters.length > 0;
  const assumption = isRaiseInDoubt ? workloads[0]!.assumptions[0] : fullest.outlook.assumption;
  if (assumption === undefined) return [];
  const { isMeasured } = fullest.quota;
  return [{ id: 'measure-database', assumption, parameters, isManaged: options.managed !== undefined, isMeasured }];
}
