/** Finds the volumes of an etcd on this host. */
import { statSync } from 'node:fs';
import { readVolumeSpace } from '../../../common/platform/volume-space.ts';
import type { Installation } from './installation.ts';
import { findMount, type Mount, readMounts } from './mounts.ts';
import { attempt, type Tree } from './tree.ts';

/** The volume under a member's database or WAL. */
export interface EtcdVolume {
  readonly holds: 'database' | 'wal';
  /** The directory as etcd sees it, or else the volume's mount point. */
  readonly directory: string;
  /** A path by which this process reaches the volume. */
  readonly path: string;
  readonly device: number;
  readonly freeBytes: number;
}

/** Leaves out a volume that cannot be read. */
export function readEtcdVolumes(tree: Tree, { pid, dataDirectory, walDirectory }: Installation): EtcdVolume[] {
  const read = (holds: EtcdVolume['holds'], below: string, own?: string): EtcdVolume | [] => {
    const directory = own ?? dataDirectory;
    // Only root and etcd's own user can enter the mount namespace of the process.
    const inside = directory?.startsWith('/') ? readVolume(`/proc/${pid}/root${directory}${below}`) : undefined;
    if (inside) return { holds, directory: directory!, ...inside };
    const device = own?.startsWith('/') ? findMount(readMounts(tree, pid!), own) : findDatabaseDevice(tree, pid!);
    const mounts = readMounts(tree, 'self');
    const [outside] = mounts
      .filter(({ major, minor }) => major === device?.major && minor === device.minor)
      .filter((mount) => findMount(mounts, mount.mountPoint) === mount)
      .flatMap(({ mountPoint }) => readVolume(mountPoint) ?? []);
    return outside ? { holds, directory: outside.path, ...outside } : [];
  };
  const wal = walDirectory === undefined ? read('wal', '/member/wal') : read('wal', '', walDirectory);
  return [read('database', '/member/snap'), wal].flat();
}

function readVolume(path: string): Omit<EtcdVolume, 'holds' | 'directory'> | undefined {
  return attempt(() => ({ path, device: statSync(path).dev, freeBytes: readFreeBytes(path) }));
}

/** etcd holds a lock on its database, and every user can list the locks. Source: bbolt, and proc_locks(5). */
function findDatabaseDevice(tree: Tree, pid: number): Pick<Mount, 'major' | 'minor'> | undefined {
  const lock = new RegExp(`^\\d+: FLOCK +ADVISORY +WRITE +${pid} (\\w+):(\\w+):`, 'm').exec(
    tree.text('/proc/locks') ?? '',
  );
  return lock ? { major: parseInt(lock[1]!, 16), minor: parseInt(lock[2]!, 16) } : undefined;
}

export function readFreeBytes(directory: string): number {
  const { totalBytes, availableBytes } = readVolumeSpace(directory);
  // Some virtual filesystems do not report their size.
  return totalBytes === 0 ? Infinity : availableBytes;
}
