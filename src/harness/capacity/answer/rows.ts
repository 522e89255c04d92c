/** Judges a plan: one row per resource of a member. Every verdict in the stored plan follows from these rows. */
import { isAtLeast } from '../../judge/plan/answer.ts';
import { RESOURCES } from '../../results/plan-terms.ts';
import { plannedDisk } from '../limits/hardware.ts';
import type { PlanParts } from '../parts.ts';
import { beforeShrinking, type HostRows, readHostRows } from './host-rows.ts';
import { type OtherRow, readOtherRows } from './other-rows.ts';
import { type QuotaRow, readQuotaRow } from './quota-row.ts';
import type { Row } from './row.ts';
import { readVolumeRows, type VolumeRows } from './volume-rows.ts';

/** A managed cluster has neither a volume nor a host. Another one has no volume if the user did not describe it. */
export interface Rows {
  readonly quota: QuotaRow;
  readonly volume: VolumeRows | undefined;
  readonly host: HostRows | undefined;
  readonly others: readonly OtherRow[];
}

export function readRows(parts: PlanParts): Rows {
  const disk = plannedDisk(parts.hardware);
  return {
    quota: readQuotaRow(parts),
    volume: disk && parts.judgesDisk ? readVolumeRows(parts, disk) : undefined,
    host: disk && readHostRows(parts, disk),
    others: readOtherRows(parts),
  };
}

export function allRows({ quota, volume, host, others }: Rows): Row[] {
  return [quota, volume?.rows, host?.disk, host?.size, others.map(({ row }) => row)].flatMap((rows) => rows ?? []);
}

/** The answer has one row per resource. The volume and the instance both limit the speed, and the worse limit is shown. */
export function shownRows(parts: PlanParts, rows: Rows): Row[] {
  const { fullest } = parts;
  const all = allRows(rows).map((row) => beforeShrinking(row, parts));
  const isShown = (row: Row): boolean => {
    const rival = all.find((other) => other !== row && other.resource === row.resource);
    if (row.basis !== 'instance') return rival === undefined || !isAtLeast(rival.state, row.state);
    return rival === undefined ? row.state !== 'fits' : isAtLeast(row.state, rival.state);
  };
  // The owner of a full database has hardware, and needs no order.
  const isEmergency = fullest.outlook.state === 'full' && fullest.quota.isMeasured;
  return all
    .filter(isShown)
    .filter(({ basis, state }) => !isEmergency || basis !== 'recommended' || state !== 'fits')
    .sort((a, b) => RESOURCES.indexOf(a.resource) - RESOURCES.indexOf(b.resource));
}
