/** Finds the volumes of an etcd on this host. */
import { statSync } from 'node:fs';
import { readVolumeSpace } from '../../../common/platform/volume-space.ts';
import type { Installation } from './installation.ts';
import { attempt } from './tree.ts';

/** The volume under a member's database or WAL. */
export interface EtcdVolume {
  readonly holds: 'database' | 'wal';
  /** The directory as etcd sees it. */
  readonly directory: string;
  /** The same directory, as this process reaches it. */
  readonly path: string;
  readonly device: number;
  readonly freeBytes: number;
}

/** Leaves out a volume that cannot be read, or that does not report its size. */
export function readEtcdVolumes({ pid, dataDirectory, walDirectory }: Installation): EtcdVolume[] {
  const read = (holds: EtcdVolume['holds'], directory: string | undefined, below: string): EtcdVolume | [] => {
    if (directory?.startsWith('/') !== true) return [];
    // Only root and etcd's own user can enter the mount namespace of the process, or the data directory.
    const paths = [`/proc/${pid}/root${directory}${below}`, directory + below, directory];
    const path = paths.find((one) => attempt(() => statSync(one)) !== undefined);
    const volume = path && attempt(() => ({ path, device: statSync(path).dev, freeBytes: readFreeBytes(path) }));
    return volume && volume.freeBytes < Infinity ? { holds, directory, ...volume } : [];
  };
  const wal = walDirectory === undefined ? read('wal', dataDirectory, '/member/wal') : read('wal', walDirectory, '');
  return [read('database', dataDirectory, '/member/snap'), wal].flat();
}

export function readFreeBytes(directory: string): number {
  const { totalBytes, availableBytes } = readVolumeSpace(directory);
  // Some virtual filesystems do not report their size.
  return totalBytes === 0 ? Infinity : availableBytes;
}
