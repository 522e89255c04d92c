/** The hardware that a plan's limits are for: what the user has, or else what the plan recommends. */
import { GIB } from '../../../common/base/byte-units.ts';
import { parseVolumeName, type PriceList } from '../../../common/disk-models/index.ts';
import { currentVolume, recommendedDisk } from '../../judge/plan/chosen.ts';
import type { ComputedNeeds, JudgedDiskOption } from '../../judge/plan/computed.ts';
import { readState } from '../../judge/plan/gauges.ts';
import { capacityGauges, volumeGauges, type VolumeGauges } from '../../judge/plan/volume.ts';
import type { SizedDisk } from '../order/disks.ts';
import { maxBy } from '../order/covering.ts';
import { type Axes, findGrowth } from './reach.ts';

export interface Hardware {
  readonly needs: ComputedNeeds;
  /** The volume of each of `needs.disks`. */
  readonly volumes: readonly SizedDisk[];
  readonly axes: Axes;
  /** Only the stored plan needs these, so its searches skip them. */
  readonly iopsSteps: () => Pick<ComputedNeeds['order'], 'steps' | 'byIops'>;
  readonly members: number;
  readonly prices: PriceList;
}

export interface PlannedDisk {
  readonly offer: JudgedDiskOption;
  readonly volume: SizedDisk;
  readonly gauges: VolumeGauges;
}

/** A size counts if it is known, or if the plan tells the user to provision it. Otherwise, it is Infinity. */
export function volumeBytes(volume: SizedDisk, isCurrent: boolean): number {
  const isProvisioned = !isCurrent && volume.confidence !== 'measured' && parseVolumeName(volume.name).type;
  const hasSize = volume.given?.sizeGiB ?? volume.volume?.sizeBytes ?? isProvisioned;
  return hasSize ? volume.sized.sizeGiB * GIB : Infinity;
}

export function gaugesOf(volume: SizedDisk, isCurrent: boolean): VolumeGauges {
  return volumeGauges(volume, volumeBytes(volume, isCurrent));
}

/** Only the first of the disks can be the current volume. */
export function listDisks({ needs, volumes }: Hardware): PlannedDisk[] {
  return needs.disks.map((offer, i) => {
    const volume = volumes[i]!;
    return { offer, volume, gauges: gaugesOf(volume, needs.order.present !== undefined && i === 0) };
  });
}

/** The disk that the rows are for. If no disk qualifies, this is the one that carries the most. Undefined for a managed cluster. */
export function plannedDisk(hardware: Hardware): PlannedDisk | undefined {
  const disks = listDisks(hardware);
  const offer = currentVolume(hardware.needs) ?? recommendedDisk(hardware.needs);
  if (offer !== undefined) return disks.find((disk) => disk.offer === offer);
  return disks.length > 1 ? maxBy(disks, (disk) => carriedGrowth(hardware, disk) ?? 0) : disks[0];
}

/** How far the cluster can grow until the disk loses its margin. Null if there is no limit. */
export function carriedGrowth({ axes }: Hardware, { volume, gauges }: PlannedDisk): number | null {
  const limiting = capacityGauges(volume, gauges);
  return findGrowth(axes, (use) => readState(limiting, [use]) !== 'fits').size;
}

export function hostResources({ order, machineMemoryBytes }: ComputedNeeds): Record<'cpus' | 'memoryBytes', number> {
  const { cpus = order.cpus, memoryBytes = machineMemoryBytes } = order.machine?.instance ?? {};
  return { cpus, memoryBytes };
}
