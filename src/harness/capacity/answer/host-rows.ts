/** The rows of the host: its memory, its vCPUs, and the limits that an instance sets on its volumes. */
import { findInstanceTypes, instancePricePerMonth, type Speed } from '../../../common/disk-models/index.ts';
import { readState } from '../../judge/plan/gauges.ts';
import { cpuGauge, memoryGauge } from '../../judge/plan/host.ts';
import { instanceSize } from '../../judge/plan/instance.ts';
import type { Answer } from '../../results/plan-answer.ts';
import type { PlannedDisk } from '../limits/hardware.ts';
import { neededHost } from '../limits/host.ts';
import type { PlanParts } from '../parts.ts';
import { readRow, type Row } from './row.ts';

export interface HostRows {
  /** Memory and vCPUs. Empty if the user neither has a host nor needs an order. */
  readonly size: readonly Row[];
  /** The instance's disk limits, if they are below the volume's or do not fit. */
  readonly disk: readonly Row[];
  /** The host to order for etcd and the rest of the control plane. */
  readonly shared: Answer['sharedHost'];
}

export function readHostRows(parts: PlanParts, disk: PlannedDisk): HostRows {
  const shared = chooseSharedHost(parts, disk);
  return { size: readSizeRows(parts, shared), disk: readInstanceRows(parts, disk), shared };
}

/** Undefined if the user has a host, or if the size of the control plane is unknown. */
function chooseSharedHost({ hardware, host, question }: PlanParts, { volume }: PlannedDisk): Answer['sharedHost'] {
  if (host.isGiven || host.controlPlane === undefined || question.nodes === undefined) return undefined;
  const { axes, needs } = hardware;
  const { machine, sustained } = needs.order;
  const needed = neededHost(axes.growth(axes.horizon), host.controlPlane);
  const size = {
    cpus: Math.max(host.cpus, instanceSize(needed.cpus)),
    memoryBytes: Math.max(host.memoryBytes, instanceSize(needed.memoryBytes)),
  };
  const [found] = machine?.instance ? findInstanceTypes(machine.provider, { ...sustained!, ...size }, volume.name) : [];
  if (found === undefined) return size;
  const { name: type, cpus, memoryBytes } = found;
  const price = instancePricePerMonth(found, hardware.prices);
  return { cpus, memoryBytes, type, ...(price !== null && { pricePerMonth: hardware.members * price }) };
}

function readSizeRows(parts: PlanParts, shared: Answer['sharedHost']): Row[] {
  const { hardware, host } = parts;
  const { present, disk, sizing } = hardware.needs.order;
  // A user who has a volume or a database, but names no host, is not asked to buy one.
  const isNew = present === undefined && disk !== null && !sizing.isMeasured;
  if (!host.isGiven && !isNew) return [];
  const basis = host.isGiven ? 'current' : 'recommended';
  const memory = shared ? memoryGauge(shared.memoryBytes, host.controlPlane) : host.gauges.memory;
  const cpu = shared ? cpuGauge(shared.cpus, host.controlPlane) : host.gauges.cpu;
  const memoryRow = readRow(memory, basis, parts);
  // Beyond a published sizing, its last row is only a lower bound.
  const unlessUnknown = (need: number | null, factor: number): number | null =>
    readState([memory], hardware.axes.growth(factor)) === 'unknown' ? null : need;
  const today = unlessUnknown(memoryRow.today, 1);
  const atHorizon = unlessUnknown(memoryRow.atHorizon, hardware.axes.horizon);
  return [{ ...memoryRow, today, atHorizon }, readRow(cpu, basis, parts)];
}

function readInstanceRows(parts: PlanParts, { offer }: PlannedDisk): Row[] {
  const gauges = parts.host.isGiven ? parts.host.gauges.disk : [];
  const rows = gauges.map((gauge) => readRow(gauge, 'instance', parts));
  return rows.filter(({ resource, has, state }) => {
    const key = resource as keyof Speed;
    return state !== 'fits' || has! < (offer.withCredits?.[key] ?? offer[key] ?? Infinity);
  });
}
