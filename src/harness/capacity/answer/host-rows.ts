/** The rows of the host: its memory, its vCPUs, and the limits that an instance sets on its volumes. */
import type { Speed } from '../../../common/disk-models/index.ts';
import { isAtLeast } from '../../judge/plan/answer.ts';
import { type Gauge, readState, type Use } from '../../judge/plan/gauges.ts';
import { cpuGauge, memoryGauge, type Sharing, untunedMemoryNeed } from '../../judge/plan/host.ts';
import type { Answer } from '../../results/plan-answer.ts';
import type { PlannedDisk } from '../limits/hardware.ts';
import { newHost } from '../limits/host-choice.ts';
import type { PlanParts } from '../parts.ts';
import { beforeSetting, constantRow, readRow, type Row } from './row.ts';
import { readMemoryRow } from './unseen-objects.ts';

export interface HostRows {
  /** Memory and vCPUs. Empty if the user neither has a host nor needs an order. */
  readonly size: readonly Row[];
  /** The instance's disk limits, if they are below the volume's or do not fit. */
  readonly disk: readonly Row[];
  /** The host to order for etcd and the rest of the control plane. */
  readonly shared: Answer['sharedHost'];
}

export function readHostRows(parts: PlanParts, disk: PlannedDisk): HostRows {
  const shared = chooseSharedHost(parts);
  return { size: readSizeRows(parts, shared), disk: readInstanceRows(parts, disk), shared };
}

/** Undefined if the user has a host, or if the size of the control plane is unknown. */
function chooseSharedHost({ hardware, host, question }: PlanParts): Answer['sharedHost'] {
  if (host.isGiven || host.controlPlane === undefined || question.nodes === undefined) return undefined;
  return newHost(hardware, host, hardware.axes.horizon, host);
}

function readSizeRows(parts: PlanParts, shared: Answer['sharedHost']): Row[] {
  const { hardware, host, isOrder } = parts;
  if (!host.isGiven && !isOrder) return [];
  const basis = host.isGiven ? 'current' : 'recommended';
  const memory = shared ? memoryGauge(shared.memoryBytes, host.controlPlane) : host.gauges.memory;
  const cpu = shared ? cpuGauge(shared.cpus, host.controlPlane) : host.gauges.cpu;
  const memoryRow = readMemoryRow(memory, basis, parts);
  // Beyond a published sizing, its last row is only a lower bound.
  const unlessUnknown = (need: number | null, factor: number): number | null =>
    readState([memory], hardware.axes.growth(factor)) === 'unknown' ? null : need;
  const today = unlessUnknown(memoryRow.today, 1);
  const atHorizon = unlessUnknown(memoryRow.atHorizon, hardware.axes.horizon);
  return [withOwnSnapshotCount({ ...memoryRow, today, atHorizon }, parts), readCpuRow(cpu, basis, parts)];
}

/** The need leaves out lists that cannot finish, so it cannot show that a host is large enough for them. */
function readCpuRow(gauge: Gauge, basis: Row['basis'], parts: PlanParts): Row {
  const row = readRow(gauge, basis, parts);
  const omitsLists = parts.workloads.some(({ planned }) => planned.cluster.slowLists?.length);
  return row.state === 'fits' && omitsLists ? constantRow({ ...row, state: 'unknown' }, null, parts) : row;
}

/** The memory is sized for the recommended snapshot count, which a new cluster has from the start. */
function withOwnSnapshotCount(row: Row, parts: PlanParts): Row {
  const { isGiven, sharing, memoryBytes } = parts.host;
  if (!isGiven) return row;
  const untuned = beforeSetting(row, (use) => untunedMemoryNeed(use, sharing, memoryBytes), parts);
  return untuned.state === 'fits' ? readMemoryRow(untuned.gauge!, untuned.basis, parts) : untuned;
}

/** Today's uses before the steps that shrink the database. Empty unless such steps are due at once. */
function unshrunkUses({ workloads, hardware }: PlanParts): readonly Use[] {
  const shrinksNow = workloads.some(
    ({ planned: { space } }) => space.due?.growth === 1 && space.due.steps.some(({ savesBytes }) => savesBytes > 0),
  );
  return shrinksNow ? hardware.axes.withoutSteps((cluster) => cluster) : [];
}

/** The memory that a host of `hostBytes` needs until those steps are done. Zero if there are none. */
export function unshrunkMemoryNeed(parts: PlanParts, sharing: Sharing | undefined, hostBytes: number): number {
  return Math.max(0, ...unshrunkUses(parts).map((use) => untunedMemoryNeed(use, sharing, hostBytes)));
}

/**
 * The memory's actions are for the database after its steps, but the user's host must hold all of it until then. Any other row is returned
 * unchanged.
 */
export function beforeShrinking(row: Row, parts: PlanParts): Row {
  if (row.resource !== 'memoryBytes' || row.basis !== 'current' || row.today === null) return row;
  const today = unshrunkMemoryNeed(parts, parts.host.sharing, row.has!);
  const isShortWith = (uses: readonly Use[]): boolean => readState([row.gauge!], uses) === 'short';
  const isShort = isShortWith(unshrunkUses(parts));
  // A published sizing can set the need, which then stays the same although the minimum changes.
  if (today <= row.today && (!isShort || isShortWith(parts.hardware.axes.growth(1)))) return row;
  const shown = { ...row, today, todayAfterSteps: row.today };
  if (today <= row.has!) return shown;
  const state = isShort ? 'short' : 'tight';
  const due = { dueDay: parts.forecast.today, needsOnlySetting: undefined };
  return isAtLeast(state, row.state) ? { ...shown, ...due, state, day: due.dueDay } : { ...shown, ...due };
}

function readInstanceRows(parts: PlanParts, { offer }: PlannedDisk): Row[] {
  const gauges = parts.host.isGiven ? parts.host.gauges.disk : [];
  const rows = gauges.map((gauge) => readRow(gauge, 'instance', parts));
  return rows.filter(({ resource, has, state }) => {
    const key = resource as keyof Speed;
    return state !== 'fits' || has! < (offer.withCredits?.[key] ?? offer[key] ?? Infinity);
  });
}
