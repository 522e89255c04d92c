/** The filesystems that a process has mounted, and their devices. */
import { resolve } from 'node:path/posix';
import { type BlockDevice, deviceByNumber, deviceBySource } from './block-devices.ts';
import { numberAfter, type Tree } from './tree.ts';

/** One line of /proc/PID/mountinfo. Source: proc_pid_mountinfo(5). */
export interface Mount {
  readonly major: number;
  readonly minor: number;
  /** The mounted directory of the filesystem; not `/` for bind mounts and subvolumes. */
  readonly root: string;
  readonly mountPoint: string;
  /** The options of the mount and of the filesystem, without duplicates. */
  readonly options: readonly string[];
  readonly filesystem: string;
  readonly source: string;
}

/** Any user can read the mount table of any process. */
export function readMounts(tree: Tree, pid: number | 'self'): Mount[] {
  return parseMounts(tree.text(`/proc/${pid}/mountinfo`) ?? '');
}

/** The mount through which a process has opened a file. Source: proc_pid_fdinfo(5). */
export function findOpenFileMount(tree: Tree, pid: number, descriptor: string): Mount | undefined {
  const id = numberAfter('mnt_id', tree.text(`/proc/${pid}/fdinfo/${descriptor}`));
  const lines = (tree.text(`/proc/${pid}/mountinfo`) ?? '').split('\n');
  return parseMounts(lines.find((line) => line.startsWith(`${id} `)) ?? '')[0];
}

export function parseMounts(mountinfo: string): Mount[] {
  return mountinfo.split('\n').flatMap((line) => {
    const fields = line.split(' ');
    // A single hyphen ends the optional fields.
    const separator = fields.indexOf('-', 6);
    const [major, minor] = (fields[2] ?? '').split(':').map(Number);
    if (separator === -1 || major === undefined || minor === undefined) return [];
    const own = (fields[5] ?? '').split(',');
    const shared = (fields[separator + 3] ?? '').split(',');
    return [
      {
        major,
        minor,
        root: unescape(fields[3] ?? ''),
        mountPoint: unescape(fields[4] ?? ''),
        options: [...new Set([...own, ...shared])].filter((option) => option !== ''),
        filesystem: fields[separator + 1] ?? '',
        source: unescape(fields[separator + 2] ?? ''),
      },
    ];
  });
}

/** Finds the mount that contains `path`. If several share a mount point, the last one hides the others. */
export function findMount(mounts: readonly Mount[], path: string): Mount | undefined {
  let best: Mount | undefined;
  for (const mount of mounts) {
    if (isWithin(path, mount.mountPoint) && (best === undefined || mount.mountPoint.length >= best.mountPoint.length))
      best = mount;
  }
  return best;
}

export function isWithin(path: string, directory: string): boolean {
  return directory === '/' || path === directory || path.startsWith(`${directory}/`);
}

/** Lists the mount points that this host is configured to have. Source: fstab(5). */
export function mountPointsInFstab(tree: Tree): string[] {
  return (tree.text('/etc/fstab') ?? '').split('\n').flatMap((line) => {
    const [source = '', target = ''] = line.trim().split(/\s+/);
    return source.startsWith('#') || !target.startsWith('/') ? [] : resolve(unescape(target));
  });
}

/** `mounts` is the mount table of this process. */
export function findMountDevice(tree: Tree, mounts: readonly Mount[], mount: Mount): BlockDevice | undefined {
  if (mount.major !== 0) return deviceByNumber(tree, mount.major, mount.minor);
  // btrfs and bcachefs use virtual device numbers, so find the device by the source of the mount.
  if (mount.source.startsWith('/dev/')) return deviceBySource(tree, mount.source);
  const upper = mount.options.find((option) => option.startsWith('upperdir='))?.slice('upperdir='.length);
  if (mount.filesystem !== 'overlay' || upper === undefined) return undefined;
  const below = findMount(mounts, upper);
  // Inside a container, the upper directory is a path of the host. If it seems to be on the overlay itself, ignore it.
  return below === undefined || below.filesystem === 'overlay' ? undefined : findMountDevice(tree, mounts, below);
}

/** Spaces, tabs, newlines and backslashes are written in octal. */
function unescape(text: string): string {
  return text.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)));
}
