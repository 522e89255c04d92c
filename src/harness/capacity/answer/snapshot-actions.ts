/** When to lower the snapshot count, which saves both memory and disk space. */
import type { Action } from '../../judge/plan/answer.ts';
import { needsShorterWal } from '../../judge/sizing.ts';
import { needsLowerSnapshotCount } from '../limits/host.ts';
import type { PlanParts } from '../parts.ts';
import { readRow, type Row } from './row.ts';
import { allRows, type Rows } from './rows.ts';

/** The lower snapshot count is an action only if a row depends on it, or the size of a purchase does. */
export function listSnapshotActions(parts: PlanParts, rows: Rows, hostActions: readonly Action[]): Action[] {
  const { sizing } = parts.hardware.needs.order;
  if (sizing.replacedSnapshotCount === undefined) return [];
  const isSizedForIt = ({ resource }: Row): boolean =>
    resource === 'memoryBytes' ? needsLowerSnapshotCount(parts) : needsShorterWal(sizing);
  const dependsOnIt = (row: Row): boolean =>
    row.needsOnlySetting ?? ((parts.isOrder || row.state !== 'fits') && isSizedForIt(row));
  const savesMemory = !hostActions.some((action) => action.id === 'larger-host' && action.replacesSnapshotCount);
  const dependent = allRows(rows)
    .filter(({ resource }) => resource === 'sizeBytes' || (resource === 'memoryBytes' && savesMemory))
    .filter(dependsOnIt);
  const resource = dependent.at(-1)?.resource;
  if (resource === undefined) return [];
  const day = dependent.map((row) => findDueDay(parts, row)).sort()[0]!;
  const saves = resource === 'memoryBytes' ? 'memory' : 'disk space';
  return [{ id: 'snapshot-count', needed: sizing.snapshotCount, resource, saves, day }];
}

/** The day on which the row loses its margin with the cluster's own snapshot count. */
function findDueDay(parts: PlanParts, { gauge, basis }: Row): string {
  return parts.isOrder ? parts.forecast.today : readRow(gauge!, basis, parts).dueDay;
}
