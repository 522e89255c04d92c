/** For --require-mount: a volume that failed to mount must not be qualified by the disk below it. */
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { UsageError } from '../../common/base/errors.ts';
import { type Tree, volumeFacts } from '../host/index.ts';
import { probedDirectory } from './scratch.ts';

/** Installers give these a partition, which etcd would share with logs and images. */
const SHARED = ['/', '/var', '/var/lib', '/usr', '/home', '/opt', '/tmp'];

/** etcd's directory may be the mount point, or lie directly in it. It need not exist yet. */
export function assertOwnMount(tree: Tree, path: string): void {
  const real = probedDirectory(path);
  const allowed = existsSync(path) ? [real, dirname(real)] : existsSync(dirname(resolve(path))) ? [real] : [];
  const [{ mount, device }, root] = [volumeFacts(tree, real), volumeFacts(tree, '/')];
  if (mount === undefined)
    throw new UsageError('--require-mount: this system does not list its mounts: remove the option');
  const { mountPoint } = mount;
  const isOnRoot = device !== undefined && device.name === root.device?.name;
  if (!isOnRoot && !SHARED.includes(mountPoint) && allowed.includes(mountPoint)) return;
  const where = isOnRoot ? 'the root filesystem' : mountPoint;
  throw new UsageError(
    `${path} is on ${where}, not on a mount of its own: mount the volume there first (--require-mount)`,
  );
}
