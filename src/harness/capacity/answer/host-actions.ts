/** What to do about the host's rows. */
import { instancePricePerMonth } from '../../../common/disk-models/index.ts';
import type { Action } from '../../judge/plan/answer.ts';
import { lacksEvidence } from '../../judge/plan/host.ts';
import { needsShorterWal } from '../../judge/sizing.ts';
import type { Host } from '../../results/plan-limits.ts';
import { largerHost, needsLowerSnapshotCount } from '../limits/host.ts';
import type { PlanParts } from '../parts.ts';
import type { HostRows } from './host-rows.ts';
import { earliestDueDay, isLacking, type Row } from './row.ts';

export function listHostActions(parts: PlanParts, rows: HostRows): Action[] {
  const lacking = [...rows.size, ...rows.disk].filter(isLacking);
  return [...listSettings(parts, rows), ...listMeasurements(parts, rows), ...listMoves(parts, lacking)];
}

/** The lower snapshot count is an action only if a row depends on it. */
function listSettings(parts: PlanParts, rows: HostRows): Action[] {
  const { sizing } = parts.hardware.needs.order;
  if (sizing.replacedSnapshotCount === undefined) return [];
  const step = { id: 'snapshot-count', needed: sizing.snapshotCount, day: parts.forecast.today } as const;
  if (rows.size.length > 0 && needsLowerSnapshotCount(parts))
    return [{ ...step, resource: 'memoryBytes', saves: 'memory' }];
  return needsShorterWal(sizing) ? [{ ...step, resource: 'sizeBytes', saves: 'disk space' }] : [];
}

function listMeasurements({ hardware: { axes }, host, forecast }: PlanParts, rows: HostRows): Action[] {
  const sharing = rows.shared ? host.controlPlane : host.sharing;
  if (rows.size.length === 0 || sharing === undefined) return [];
  const isBeyondSizing = axes.growth(axes.horizon).some((use) => lacksEvidence(use, sharing));
  return isBeyondSizing ? [{ id: 'measure-control-plane', resource: 'memoryBytes', day: forecast.today }] : [];
}

/** Whether the rows would fit without the free space in the database file. */
export function fitsDefragmented({ hardware: { axes } }: PlanParts, lacking: readonly Row[]): boolean {
  const uses = axes.defragmented(axes.horizon);
  return lacking.length > 0 && lacking.every(({ gauge }) => uses.every((use) => gauge!.state(use) === 'fits'));
}

function listMoves(parts: PlanParts, lacking: readonly Row[]): Action[] {
  const { hardware, host } = parts;
  if (lacking.length === 0) return [];
  const due = { resource: lacking[0]!.resource, day: earliestDueDay(lacking) };
  if (fitsDefragmented(parts, lacking)) return [{ id: 'shrink-file', ...due }];
  const to = largerHost(hardware, host, hardware.axes.horizon);
  const lacks = lacking.map(({ resource }) => resource);
  return [{ id: 'larger-host', lacks, to, addedPrice: addedPrice(parts, to), ...due }];
}

/** For all members. Undefined if either price is unknown. */
function addedPrice({ hardware, host }: PlanParts, next: NonNullable<Host['next']>): number | undefined {
  const priceOf = ({ type = '', cpus }: Pick<Host, 'type' | 'cpus'>): number | null =>
    instancePricePerMonth({ name: type, cpus }, hardware.prices);
  const nextPrice = priceOf(next);
  const currentPrice = priceOf(host);
  return nextPrice === null || currentPrice === null ? undefined : hardware.members * (nextPrice - currentPrice);
}
