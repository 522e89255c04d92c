/** What to do about the host's rows. */
import type { Action } from '../../judge/plan/answer.ts';
import { lacksEvidence } from '../../judge/plan/host.ts';
import type { HostChoice } from '../../results/plan-answer.ts';
import { largerHost, withPrice } from '../limits/host-choice.ts';
import { findFirstDay } from '../limits/reach.ts';
import type { PlanParts } from '../parts.ts';
import type { HostRows } from './host-rows.ts';
import { earliestDueDay, fitWithSettings, isLacking, readRow, type Row } from './row.ts';
import { listContentsActions } from './unseen-objects.ts';

export function listHostActions(parts: PlanParts, rows: HostRows): Action[] {
  const moves = listMoves(parts, [...rows.size, ...rows.disk]);
  const memory = rows.size.find(({ resource }) => resource === 'memoryBytes');
  const move = moves.find((action) => action.id === 'larger-host');
  const contents = memory ? listContentsActions(parts, memory, move) : [];
  return [...listMeasurements(parts, rows), ...contents, ...moves];
}

function listMeasurements({ hardware: { axes }, host, forecast }: PlanParts, rows: HostRows): Action[] {
  const sharing = rows.shared ? host.controlPlane : host.sharing;
  if (rows.size.length === 0 || sharing === undefined) return [];
  const isBeyondSizing = axes.growth(axes.horizon).some((use) => lacksEvidence(use, sharing));
  return isBeyondSizing ? [{ id: 'measure-control-plane', resource: 'memoryBytes', day: forecast.today }] : [];
}

/** Whether the rows would fit without the free space in the database file. */
export function fitsDefragmented({ hardware: { axes } }: PlanParts, lacking: readonly Row[]): boolean {
  return lacking.length > 0 && fitWithSettings(lacking, axes.defragmented(axes.horizon));
}

function listMoves(parts: PlanParts, rows: readonly Row[]): Action[] {
  const { hardware, host } = parts;
  const lacking = rows.filter(isLacking);
  if (lacking.length === 0) return [];
  const due = { resource: lacking[0]!.resource, day: earliestDueDay(lacking) };
  if (fitsDefragmented(parts, lacking)) return [{ id: 'shrink-file', ...due }];
  const to = withPrice(largerHost(hardware, host, hardware.axes.horizon), hardware);
  const ownPrice = withPrice(host, hardware).pricePerMonth;
  const addedPrice = to.pricePerMonth === undefined || ownPrice === undefined ? undefined : to.pricePerMonth - ownPrice;
  const covered = rows.find((row) => replacesSetting(parts, to, due.day, row));
  const lacks = rows.filter((row) => isLacking(row) || row === covered).map(({ resource }) => resource);
  const replacesSnapshotCount = covered !== undefined;
  return [{ id: 'larger-host', lacks, to, addedPrice, replacesSnapshotCount, ...due }];
}

/** Whether the hosts arrive before the current one runs out of memory with the cluster's own snapshot count, and last without the setting. */
function replacesSetting(parts: PlanParts, host: HostChoice, day: string, row: Row): boolean {
  const { gauge, tunedGauge, basis, resource } = row;
  if (resource !== 'memoryBytes' || tunedGauge === undefined) return false;
  const endDay = findFirstDay((use) => gauge!.need!(use) > host.memoryBytes, parts.hardware.axes, parts.forecast);
  return day < readRow(gauge!, basis, parts).dueDay && endDay === null;
}
