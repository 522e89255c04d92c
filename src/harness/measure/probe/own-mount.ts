/** Implements --require-mount, so that the disk underneath an unmounted volume is not qualified by mistake. */
import { readlinkSync, realpathSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { errorCode, UsageError } from '../../../common/base/errors.ts';
import { type Tree, volumeFacts } from '../host/index.ts';
import { isWithin, type Mount, findMount, mountPointsInFstab, readMounts } from '../host/mounts.ts';
import { attempt } from '../host/tree.ts';

/** Mount points that often have their own partition, but that etcd would share with logs and images. */
const SHARED_MOUNT_POINTS = ['/', '/var', '/var/lib', '/usr', '/home', '/opt', '/tmp'];
/** Volumes are mounted below this directory, and cloud images mount a temporary disk on it. */
const MOUNT_PARENT = '/mnt';

/** etcd's directory may be the mount point, or lie directly in it. It need not exist yet. */
export function assertOwnMount(tree: Tree, path: string): void {
  const fault = findMountProblem(tree, realPath(resolve(path)));
  if (fault !== undefined) throw new UsageError(`${path} ${fault} (--require-mount)`);
}

function findMountProblem(tree: Tree, directory: string): string | undefined {
  const mounts = readMounts(tree, 'self');
  const [{ mount, device }, root] = [volumeFacts(tree, directory), volumeFacts(tree, '/')];
  if (mount === undefined)
    throw new UsageError('--require-mount: this system does not list its mounts: remove the option');
  const { mountPoint } = mount;
  // Do not resolve links on mounted filesystems, because a network filesystem may hang.
  const missing = mountPointsInFstab(tree)
    .filter((listed) => !mounts.some((mount) => mount.mountPoint === listed))
    .map(realPath)
    .find((listed) => isWithin(directory, listed) && !isWithin(mountPoint, listed));
  if (missing !== undefined) return `belongs on ${missing}, which is in /etc/fstab but not mounted: mount it first`;
  const isOnRoot = device !== undefined && device.name === root.device?.name;
  const isPlaced = directory === mountPoint || (dirname(directory) === mountPoint && mountPoint !== MOUNT_PARENT);
  if (isOnRoot || SHARED_MOUNT_POINTS.includes(mountPoint) || !isPlaced) {
    return `is on ${isOnRoot ? 'the root filesystem' : mountPoint}, not on a dedicated mount: mount the volume there first`;
  }
  // In a container, the root has no device to compare with, and every host directory appears as a mount.
  if (root.device !== undefined) return undefined;
  const instead = 'mount the volume on the host, and pass its mount point to the container';
  if (!isWholeVolume(mount))
    return `is on the subdirectory ${mount.root} of ${mount.source}, not on a whole volume: ${instead}`;
  return isHostRoot(mounts, mount) ? `is on the root filesystem of the host: ${instead}` : undefined;
}

function isWholeVolume({ root, options }: Mount): boolean {
  return root === '/' || options.includes(`subvol=${root}`);
}

/** Docker and the kubelet keep a container's /etc/hosts below /var/lib of the host. */
function isHostRoot(mounts: readonly Mount[], { major, minor }: Mount): boolean {
  const hosts = findMount(mounts, '/etc/hosts');
  return hosts?.root.includes('/var/lib/') === true && hosts.major === major && hosts.minor === minor;
}

/** Resolves symbolic links, even if the last components of the path do not exist yet. */
function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch (error) {
    if (errorCode(error) !== 'ENOENT') return path;
    const parent = realPath(dirname(path));
    const linked = attempt(() => readlinkSync(path));
    return linked === undefined ? join(parent, basename(path)) : realPath(resolve(parent, linked));
  }
}
