/** The actions that a plan's rows need, in order of date. */
import type { Action } from '../../judge/plan/answer.ts';
import { needsShorterWal } from '../../judge/sizing.ts';
import { needsLowerSnapshotCount } from '../limits/host.ts';
import type { PlanParts } from '../parts.ts';
import { listHostActions } from './host-actions.ts';
import { listOtherActions } from './other-rows.ts';
import { listQuotaActions } from './quota-actions.ts';
import type { Row } from './row.ts';
import { allRows, type Rows } from './rows.ts';
import { listVolumeActions } from './volume-actions.ts';

export function listActions(parts: PlanParts, rows: Rows): Action[] {
  const { quota, volume, host, others } = rows;
  const actions = [
    ...listQuotaActions(parts, quota),
    ...(volume ? listVolumeActions(parts, volume) : []),
    ...listSnapshotActions(parts, rows),
    ...(host ? listHostActions(parts, host) : []),
    ...listOtherActions(others),
  ];
  return actions.sort((a, b) => a.day.localeCompare(b.day) || Number(addsSpace(b)) - Number(addsSpace(a)));
}

/** A defragmentation and a larger quota need the space, so it comes first. */
function addsSpace({ id, resource }: Action): boolean {
  return resource === 'sizeBytes' && (id === 'upgrade-volume' || id === 'change-volume' || id === 'faster-volume');
}

/** The lower snapshot count is an action only if a row depends on it, or the size of a purchase does. */
function listSnapshotActions(parts: PlanParts, rows: Rows): Action[] {
  const { sizing } = parts.hardware.needs.order;
  if (sizing.replacedSnapshotCount === undefined) return [];
  const isSizedForIt = ({ resource }: Row): boolean =>
    resource === 'memoryBytes' ? needsLowerSnapshotCount(parts) : needsShorterWal(sizing);
  const dependsOnIt = (row: Row): boolean =>
    row.needsOnlySetting ?? ((parts.isOrder || row.state !== 'fits') && isSizedForIt(row));
  const dependent = allRows(rows)
    .filter(({ resource }) => resource === 'memoryBytes' || resource === 'sizeBytes')
    .filter(dependsOnIt);
  const resource = dependent.at(-1)?.resource;
  if (resource === undefined) return [];
  const day = dependent.map((row) => (row.needsOnlySetting ? row.dueDay : parts.forecast.today)).sort()[0]!;
  const saves = resource === 'memoryBytes' ? 'memory' : 'disk space';
  return [{ id: 'snapshot-count', needed: sizing.snapshotCount, resource, saves, day }];
}
