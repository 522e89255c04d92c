/** The actions that a plan's rows need, in order of date. */
import type { Action } from '../../judge/plan/answer.ts';
import type { PlanParts } from '../parts.ts';
import { listHostActions } from './host-actions.ts';
import { listOtherActions } from './other-rows.ts';
import { listQuotaActions } from './quota-actions.ts';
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
  const comesFirst = parts.isOrder ? canChangeOrder : addsSpace;
  return actions.sort((a, b) => a.day.localeCompare(b.day) || Number(comesFirst(b)) - Number(comesFirst(a)));
}

function canChangeOrder({ id }: Action): boolean {
  return id === 'probe' || id === 'measure-database' || id === 'measure-control-plane' || id === 'smaller-lists';
}

/** A defragmentation and a larger quota need the space, so it comes first. */
function addsSpace({ id, resource }: Action): boolean {
  return resource === 'sizeBytes' && (id === 'upgrade-volume' || id === 'change-volume' || id === 'faster-volume');
}
