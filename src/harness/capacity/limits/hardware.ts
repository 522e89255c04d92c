/** The hardware that a plan's limits are for: what the user has, or else what the plan recommends. */
import { GIB } from '../../../common/base/byte-units.ts';
import { parseVolumeName, type PriceList } from '../../../common/disk-models/index.ts';
import { currentVolume, recommendedDisk } from '../../judge/plan/chosen.ts';
import type { ComputedNeeds, JudgedDiskOption } from '../../judge/plan/computed.ts';
import { diskGauge, type Gauge } from '../../judge/plan/gauges.ts';
import type { Limit, NextStep, Reach } from '../../results/plan-limits.ts';
import type { SizedDisk } from '../order/disks.ts';
import { maxBy } from '../order/covering.ts';
import { type Axes, findGrowth } from './reach.ts';

export interface Hardware {
  readonly needs: ComputedNeeds;
  /** The volume of each of `needs.disks`. */
  readonly volumes: readonly SizedDisk[];
  readonly axes: Axes;
  readonly members: number;
  readonly prices: PriceList;
}

export interface Resource {
  readonly fields: Pick<Limit, 'resource' | 'hardware' | 'disk' | 'quotaBytes' | 'memoryBytes' | 'cpus'>;
  readonly gauge: Gauge;
  /** `share` is today's use. */
  readonly nextStep: (reach: Reach, share?: number) => NextStep;
  /** Replaces the date that growth alone gives. */
  readonly day?: string | null;
}

/** A size counts if it is known, or if the plan tells the user to provision it. Otherwise, it is Infinity. */
export function volumeBytes(volume: SizedDisk, isCurrent: boolean): number {
  const isProvisioned = !isCurrent && volume.confidence !== 'measured' && parseVolumeName(volume.name).type;
  const hasSize = volume.given?.sizeGiB ?? volume.volume?.sizeBytes ?? isProvisioned;
  return hasSize ? volume.sized.sizeGiB * GIB : Infinity;
}

export function volumeGauge(volume: SizedDisk, isCurrent: boolean): Gauge {
  return diskGauge(volume, volumeBytes(volume, isCurrent));
}

/** If no disk qualifies, this is the one that carries the most. Undefined for a managed cluster. */
export function limitedDisk(
  hardware: Hardware,
): { offer: JudgedDiskOption; volume: SizedDisk; gauge: Gauge } | undefined {
  const { needs, volumes } = hardware;
  const offer =
    currentVolume(needs) ??
    recommendedDisk(needs) ??
    (needs.disks.length > 1 ? maxBy(needs.disks, (each) => carriedGrowth(hardware, each) ?? 0) : needs.disks[0]);
  if (offer === undefined) return undefined;
  return { offer, volume: volumes[needs.disks.indexOf(offer)]!, gauge: offerGauge(hardware, offer) };
}

/** Only the first of the disks can be the current volume. */
export function offerGauge({ needs, volumes }: Hardware, offer: ComputedNeeds['disks'][number]): Gauge {
  const i = needs.disks.indexOf(offer);
  return volumeGauge(volumes[i]!, needs.order.present !== undefined && i === 0);
}

/** How far the cluster can grow until the disk loses its margin. Null if there is no limit. */
export function carriedGrowth(hardware: Hardware, offer: JudgedDiskOption): number | null {
  return findGrowth(hardware.axes, offerGauge(hardware, offer).findLack).size;
}

export function hostResources({ order, machineMemoryBytes }: ComputedNeeds): Record<'cpus' | 'memoryBytes', number> {
  const { cpus = order.cpus, memoryBytes = machineMemoryBytes } = order.machine?.instance ?? {};
  return { cpus, memoryBytes };
}
