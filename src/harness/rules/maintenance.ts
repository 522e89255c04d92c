/**
 * Estimates how long maintenance takes a member out of service. Every command uses these formulas, and no verdict depends on them.
 *
 * Each time is a fixed part, the transfer to or from the disk, and CPU time. Source of the constants without their own:
 * test/bench/maintenance.mjs on etcd 3.6.16.
 */
import { MIB } from '../../common/base/byte-units.ts';
import { SEGMENT_BYTES } from '../../common/api/limits.ts';
import { definedOf } from '../../common/base/defined.ts';
import type { Probe } from '../results/run/index.ts';
import type { DiskSpeed, MaintainedDatabase, Maintenance, MaintenanceBasis } from '../results/run/maintenance.ts';
import { canBurst } from './disk/credits.ts';

export type Operation = Exclude<keyof Maintenance, keyof MaintenanceBasis>;

/** The speed of an unknown disk. Source: the baseline of AWS gp3. */
export const ASSUMED_DISK: DiskSpeed = { writeBytesPerS: 125 * MIB, isAssumed: true };
/** Assumed: the speed of a snapshot transfer, 3 Gbit/s. */
export const TRANSFER_BYTES_PER_S = 375e6;
/** The factor by which a real time may be longer or shorter. */
export const MAINTENANCE_ERROR = 1.5;
/** Source: kubeadm's startup probe for etcd, which allows 24 failures at intervals of 10 s. */
export const STARTUP_DEADLINE_S = 240;

/** etcd reads its five WAL files at startup. The last is half full on average. */
const STARTUP_WAL_BYTES = 4.5 * SEGMENT_BYTES;
const FIXED_S = { start: 0.5, join: 1.5, sync: 0.1 };
/** Others measured 2 to 3.7 s/GB for a defragmentation (etcd-io/etcd#20952, gardener/etcd-backup-restore#1052). */
const CPU_S_PER_BYTE = { index: 1.5e-9, defragment: 3e-9, restore: 4e-9 };
/** Assumed: a smaller object takes as much CPU time as one of this size. */
const MIN_OBJECT_BYTES = 1000;

export function maintenanceSeconds(
  { fileBytes, inUseBytes = fileBytes, keys = 0 }: MaintainedDatabase,
  { writeBytesPerS, readBytesPerS = writeBytesPerS }: DiskSpeed,
): Record<Operation, number> {
  const scannedBytes = Math.max(inUseBytes, keys * MIN_OBJECT_BYTES);
  const indexS = scannedBytes * CPU_S_PER_BYTE.index;
  // Only a defragmentation skips the free pages.
  return {
    restartS: FIXED_S.start + (fileBytes + STARTUP_WAL_BYTES) / readBytesPerS + indexS,
    defragmentS: FIXED_S.sync + inUseBytes / writeBytesPerS + scannedBytes * CPU_S_PER_BYTE.defragment,
    catchUpS: FIXED_S.join + fileBytes / TRANSFER_BYTES_PER_S + fileBytes / writeBytesPerS + indexS,
    restoreS: FIXED_S.sync + fileBytes / writeBytesPerS + fileBytes * CPU_S_PER_BYTE.restore,
  };
}

/** The same kind of objects in a file of this size without free pages. */
export function filledTo(
  { fileBytes, inUseBytes = fileBytes, keys = 0 }: MaintainedDatabase,
  bytes: number,
): MaintainedDatabase {
  return { fileBytes: bytes, keys: (keys * bytes) / Math.max(1, inUseBytes) };
}

export function probedSpeed(probe: Pick<Probe, 'traits' | 'volume' | 'namedVolume'>): DiskSpeed {
  const { traits } = probe;
  if (!traits?.bytesPerS) return ASSUMED_DISK;
  const { bytesPerS, coldRead } = traits;
  return {
    writeBytesPerS: bytesPerS,
    ...definedOf({ readBytesPerS: coldRead?.bytesPerS, pagewiseBytesPerS: coldRead?.pagewiseBytesPerS }),
    ...([traits, coldRead].some((speed) => speed?.mayBeBurst) && canBurst(probe) && { mayBeBurst: true }),
  };
}

export interface SlowRestart {
  readonly fileBytes: number;
  readonly restartS: number;
  /** The read throughput that meets the deadline, even at the high end of the estimate. Undefined if none does. */
  readonly neededMibPerS: number | undefined;
}

/** Finds a restart that exceeds the startup deadline. An assumed speed is no evidence of one. */
export function findSlowRestart({ database, disk }: MaintenanceBasis, isKubernetes: boolean): SlowRestart | undefined {
  const { restartS } = maintenanceSeconds(database, disk);
  if (!isKubernetes || disk.isAssumed || restartS <= STARTUP_DEADLINE_S) return undefined;
  const { fileBytes } = database;
  const readS =
    STARTUP_DEADLINE_S / MAINTENANCE_ERROR - maintenanceSeconds(database, { writeBytesPerS: Infinity }).restartS;
  const neededMibPerS = readS > 0 ? Math.ceil((fileBytes + STARTUP_WAL_BYTES) / readS / MIB) : undefined;
  return { fileBytes, restartS, neededMibPerS };
}

/** A compaction reads every page in use, and bbolt turns readahead off, so evicted pages return one at a time. */
export function evictedCompactionS({ database, disk }: MaintenanceBasis): number | undefined {
  return disk.pagewiseBytesPerS && (database.inUseBytes ?? database.fileBytes) / disk.pagewiseBytesPerS;
}
