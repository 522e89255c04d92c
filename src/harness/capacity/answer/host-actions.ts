/** What to do about the host's rows. */
import { definedOf } from '../../../common/base/defined.ts';
import type { Action } from '../../judge/plan/answer.ts';
import { readState } from '../../judge/plan/gauges.ts';
import { lacksEvidence } from '../../judge/plan/host.ts';
import type { HostChoice } from '../../results/plan-answer.ts';
import { findInterimHost, largerHost, withPrice } from '../limits/host-choice.ts';
import type { PlanParts } from '../parts.ts';
import type { HostRows } from './host-rows.ts';
import { earliestDueDay, isLacking, readRow, type Row } from './row.ts';

export function listHostActions(parts: PlanParts, rows: HostRows): Action[] {
  return [...listMeasurements(parts, rows), ...listMoves(parts, [...rows.size, ...rows.disk])];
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
  return (
    lacking.length > 0 && lacking.every(({ gauge, tunedGauge }) => readState([tunedGauge ?? gauge!], uses) === 'fits')
  );
}

function listMoves(parts: PlanParts, rows: readonly Row[]): Action[] {
  const { hardware, host } = parts;
  const lacking = rows.filter(isLacking);
  if (lacking.length === 0) return [];
  const due = { resource: lacking[0]!.resource, day: earliestDueDay(lacking) };
  if (fitsDefragmented(parts, lacking)) return [{ id: 'shrink-file', ...due }];
  const to = withPrice(largerHost(hardware, host, hardware.axes.horizon), hardware);
  const ownPrice = withPrice(host, hardware).pricePerMonth;
  const addedPriceOf = ({ pricePerMonth }: HostChoice): number | undefined =>
    pricePerMonth === undefined || ownPrice === undefined ? undefined : pricePerMonth - ownPrice;
  const smaller = findInterimHost(parts, to);
  const interim = smaller && { ...smaller, ...definedOf({ addedPricePerMonth: addedPriceOf(smaller) }) };
  const covered = rows.find((row) => replacesSetting(parts, smaller ?? to, due.day, row));
  const lacks = rows.filter((row) => isLacking(row) || row === covered).map(({ resource }) => resource);
  const replacesSnapshotCount = covered !== undefined;
  return [{ id: 'larger-host', lacks, to, addedPrice: addedPriceOf(to), interim, replacesSnapshotCount, ...due }];
}

/** Whether a host that arrives on `day` has the memory for the cluster's own snapshot count, before the current host runs out. */
function replacesSetting(parts: PlanParts, { memoryBytes }: HostChoice, day: string, row: Row): boolean {
  if (row.resource !== 'memoryBytes' || row.tunedGauge === undefined) return false;
  const untuned = readRow(row.gauge!, row.basis, parts);
  return day < untuned.dueDay && memoryBytes >= untuned.atHorizon!;
}
