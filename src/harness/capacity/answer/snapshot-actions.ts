/** When to lower the snapshot count, which saves both memory and disk space. */
import type { Action } from '../../judge/plan/answer.ts';
import { needsShorterWal } from '../../judge/sizing.ts';
import { needsLowerSnapshotCount } from '../limits/host.ts';
import type { PlanParts } from '../parts.ts';
import { isQuotaRaise } from './quota-actions.ts';
import { readRow, type Row } from './row.ts';
import { allRows, type Rows } from './rows.ts';

type Due = Pick<Action, 'resource' | 'day'>;

/** The lower snapshot count is an action only if a row depends on it, or the size that one of the `others` names does. */
export function listSnapshotActions(parts: PlanParts, rows: Rows, others: readonly Action[]): Action[] {
  const { sizing } = parts.hardware.needs.order;
  if (sizing.replacedSnapshotCount === undefined) return [];
  const reasons = [...findDueForSpace(parts, rows, others), ...findDueForMemory(parts, rows, others)];
  const resource = reasons.at(-1)?.resource;
  if (resource === undefined) return [];
  const day = reasons.map((reason) => reason.day).sort()[0]!;
  const saves = resource === 'memoryBytes' ? 'memory' : 'disk space';
  return [{ id: 'snapshot-count', needed: sizing.snapshotCount, resource, saves, day }];
}

/** If the volume's size is unknown, a raise of the quota names the size that it requires. */
function findDueForSpace(parts: PlanParts, rows: Rows, others: readonly Action[]): Due[] {
  const isSizedForIt = needsShorterWal(parts.hardware.needs.order.sizing);
  const row = allRows(rows).find(({ resource }) => resource === 'sizeBytes');
  if (row) return findDueForRow(parts, row, isSizedForIt);
  return isSizedForIt ? others.filter(isQuotaRaise) : [];
}

function findDueForMemory(parts: PlanParts, rows: Rows, others: readonly Action[]): Due[] {
  const row = allRows(rows).find(({ resource }) => resource === 'memoryBytes');
  const isReplaced = others.some((action) => action.id === 'larger-host' && action.replacesSnapshotCount);
  return row && !isReplaced ? findDueForRow(parts, row, needsLowerSnapshotCount(parts)) : [];
}

/** The setting is due when the row loses its margin with the cluster's own snapshot count. */
function findDueForRow(parts: PlanParts, row: Row, isSizedForIt: boolean): Due[] {
  const { resource, state, needsOnlySetting, gauge, basis } = row;
  if (parts.isOrder) return isSizedForIt ? [{ resource, day: parts.forecast.today }] : [];
  const dependsOnIt = needsOnlySetting ?? (state !== 'fits' && isSizedForIt);
  return dependsOnIt ? [{ resource, day: readRow(gauge!, basis, parts).dueDay }] : [];
}
