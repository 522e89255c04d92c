/** Applies the maintenance formulas to a modeled database and a planned volume. */
import { MIB } from '../../../../../common/base/byte-units.ts';
import { definedOf } from '../../../../../common/base/defined.ts';
import type { Speed } from '../../../../../common/disk-models/index.ts';
import { PAGE_BYTES } from '../../../../rules/disk/writes.ts';
import { ASSUMED_DISK, MAINTENANCE_ERROR, maintenanceSeconds, type Operation } from '../../../../rules/maintenance.ts';
import type { DiskSpeed, MaintainedDatabase, Maintenance } from '../../../../results/run/maintenance.ts';
import { sum } from '../../../../base/stats/index.ts';
import { type Cluster, keptCount } from '../../../../rules/estimate/cluster.ts';
import type { SizedDisk } from '../disks/disks.ts';
import { estimate, measured, type Read, readValue } from '../../../../rules/estimate/estimate.ts';
import { withoutSlack } from '../../../../rules/estimate/file-parts.ts';
import { modelDatabaseSize, type Overhead } from '../../../../rules/estimate/needs.ts';

const MODEL_ERROR = measured('maintenance model', 1, 'back-test on etcd 3.6.16', MAINTENANCE_ERROR);

export type ModeledDatabase = (read: Read) => MaintainedDatabase;

/** Free pages count only if they were measured. New data reuses them. */
export function modelDatabase(cluster: Cluster, overhead: Overhead): ModeledDatabase {
  const file = modelDatabaseSize(cluster, overhead);
  const needed = modelDatabaseSize(withoutSlack(cluster), overhead);
  const { inUseBytes } = cluster.measured ?? {};
  return (read) => ({
    fileBytes: file(read),
    keys: Math.round(sum(cluster.kinds, (kind) => keptCount(kind, read))),
    ...(inUseBytes !== undefined && {
      inUseBytes: Math.min(file(read), Math.max(inUseBytes, needed(read) / read(overhead.file))),
    }),
  });
}

/** The sustained speed of a volume, within the limits of its instance. */
export function volumeSpeed({ sized, volume, confidence }: SizedDisk, instance: Partial<Speed> = {}): DiskSpeed {
  if (!Number.isFinite(sized.mibPerS)) return ASSUMED_DISK;
  const capped = (bytesPerS: number): number => Math.min(bytesPerS, (instance.mibPerS ?? Infinity) * MIB);
  const { readBytesPerS, pagewiseBytesPerS, mayBeBurst } = volume ?? {};
  // A probe's write IOPS say nothing about reads.
  const iops = confidence === 'measured' ? Infinity : Math.min(sized.iops, instance.iops ?? Infinity);
  return {
    writeBytesPerS: capped(sized.mibPerS * MIB),
    ...definedOf({
      readBytesPerS: readBytesPerS && capped(readBytesPerS),
      pagewiseBytesPerS: Number.isFinite(iops) ? iops * PAGE_BYTES : pagewiseBytesPerS,
      mayBeBurst,
    }),
  };
}

export function planMaintenance(database: ModeledDatabase, disk: DiskSpeed): Maintenance {
  const time = (operation: Operation): Maintenance[Operation] =>
    estimate((read) => read(MODEL_ERROR) * maintenanceSeconds(database(read), disk)[operation]);
  return {
    restartS: time('restartS'),
    defragmentS: time('defragmentS'),
    catchUpS: time('catchUpS'),
    restoreS: time('restoreS'),
    database: database(readValue),
    disk,
  };
}

/** Adds the three times that released plans have outside `maintenance`. */
export function maintenanceFields(
  maintenance: Maintenance,
): Pick<Maintenance, Exclude<Operation, 'restartS'>> & { maintenance: Maintenance } {
  const { defragmentS, restoreS, catchUpS } = maintenance;
  return { defragmentS, restoreS, catchUpS, maintenance };
}
