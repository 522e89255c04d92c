/** The actions that a plan's rows need, in order of date. */
import type { Action } from '../../judge/plan/answer.ts';
import { isNearQuota } from '../../judge/sizing.ts';
import type { PlanParts } from '../parts.ts';
import { listHostActions } from './host-actions.ts';
import { listOtherActions } from './other-rows.ts';
import { listQuotaActions } from './quota-actions.ts';
import type { Row } from './row.ts';
import type { Rows } from './rows.ts';
import { listSnapshotActions } from './snapshot-actions.ts';
import { listVolumeActions } from './volume-actions.ts';

export function listActions(parts: PlanParts, rows: Rows): Action[] {
  const { quota, volume, host, others } = rows;
  const changes = [...listQuotaActions(parts, quota), ...(volume ? listVolumeActions(parts, volume) : [])];
  const hostActions = host ? listHostActions(parts, host) : [];
  const settings = listSnapshotActions(parts, rows, [...changes, ...hostActions]);
  // Smaller lists can make larger hosts unnecessary.
  const actions = [...changes, ...settings, ...listOtherActions(others), ...hostActions];
  const firstSteps = parts.isOrder ? actions.filter(canChangeOrder) : listFirstChanges(parts, rows, actions);
  const rankOf = (action: Action): number =>
    firstSteps.includes(action) ? firstSteps.indexOf(action) : actions.length;
  return actions.sort((a, b) => a.day.localeCompare(b.day) || rankOf(a) - rankOf(b));
}

/** A volume that the other steps need precedes them, except for the compaction that stops the database's growth meanwhile. */
function listFirstChanges(parts: PlanParts, rows: Rows, actions: readonly Action[]): Action[] {
  const volume = actions.find((action) => addsSpace(action) || (isVolumeUpgrade(action) && isStarved(parts, rows)));
  if (volume === undefined) return [];
  // kube-apiserver cannot compact while etcd rejects writes.
  if (parts.fullest.quota.hasAlarm) return [volume];
  return [...actions.filter((action) => limitsHistory(action) && action.day === volume.day), volume];
}

function limitsHistory(action: Action): boolean {
  return action.id === 'free-space' && ['auto-compact', 'shorter-retention'].includes(action.remedy.id);
}

function canChangeOrder({ id }: Action): boolean {
  return ['probe', 'measure-database', 'measure-contents', 'measure-control-plane', 'smaller-lists'].includes(id);
}

/** A defragmentation and a larger quota need the space, so it comes first. */
function addsSpace(action: Action): boolean {
  return action.resource === 'sizeBytes' && (isVolumeUpgrade(action) || action.id === 'faster-volume');
}

function isVolumeUpgrade({ id }: Action): boolean {
  return id === 'upgrade-volume' || id === 'change-volume';
}

/** A restart or a defragmentation takes minutes on a volume that is too slow today. */
function isStarved(parts: PlanParts, { quota, volume }: Rows): boolean {
  const isShortToday = ({ state, day }: Row): boolean => state === 'short' && day === parts.forecast.today;
  return !isFilling(parts, quota.has) && (volume?.rows ?? []).some(isShortToday);
}

/** Such a database cannot wait for a faster volume. */
function isFilling({ fullest, hardware }: PlanParts, quotaBytes: number): boolean {
  const { hasAlarm, isMeasured, todayBytes } = fullest.quota;
  const isUncompacted = hardware.needs.order.sizing.autoCompaction !== undefined;
  return hasAlarm || isUncompacted || (isMeasured && isNearQuota(todayBytes, quotaBytes));
}
