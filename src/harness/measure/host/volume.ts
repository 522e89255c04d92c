/** What Linux reports about the volume under a path, and about host settings that affect etcd. */
import { mapDefined } from '../../../common/base/defined.ts';
import {
  type BlockDevice,
  describeLayer,
  diskProperties,
  type DiskProperties,
  disksUnder,
  flattenLayers,
} from './block-devices.ts';
import { type IoLimit, ioLimits } from './cgroup-limits.ts';
import { findMountDevice, type Mount, findMount, readMounts, parseMounts } from './mounts.ts';
import { type RecordedTree, recordingTree, type Tree } from './tree.ts';
import { classifyDisk, classifyFilesystem, type VolumeClass } from './volume-class.ts';

export interface VolumeFacts {
  readonly mount: Mount | undefined;
  /** The mounted device with all devices below it; undefined for filesystems without a device. */
  readonly device: BlockDevice | undefined;
  /** Descriptions of the layers, from the mounted device down to the disks. */
  readonly stack: readonly string[];
  readonly disks: readonly DiskProperties[];
  /** The names of the disks with a volatile write cache that the kernel was told not to flush. */
  readonly unflushedDisks: readonly string[];
  readonly class: VolumeClass;
  readonly limits: readonly IoLimit[];
  readonly host: HostSettings;
}

/** `path` must be absolute, with its symbolic links resolved. */
export function volumeFacts(tree: Tree, path: string): VolumeFacts {
  const mounts = readMounts(tree, 'self');
  const mount = findMount(mounts, path);
  const device = mount === undefined ? undefined : findMountDevice(tree, mounts, mount);
  const disks = device === undefined ? [] : disksUnder(device).map(({ name }) => diskProperties(tree, name));
  const layers = device === undefined ? [] : flattenLayers(device);
  return {
    mount,
    device,
    stack: layers.map(describeLayer),
    disks,
    unflushedDisks: disks
      .filter((disk) => disk.hasVolatileCache && disk.writeCache === 'write through')
      .map(({ name }) => name),
    class: volumeClass(tree, mount, device, disks),
    limits: ioLimits(
      tree,
      layers.flatMap(({ name }) => tree.text(`/sys/class/block/${name}/dev`)?.trim() ?? []),
    ),
    host: hostSettings(tree),
  };
}

function volumeClass(
  tree: Tree,
  mount: Mount | undefined,
  device: BlockDevice | undefined,
  disks: readonly DiskProperties[],
): VolumeClass {
  const byFilesystem = mount === undefined ? undefined : classifyFilesystem(mount.filesystem);
  if (byFilesystem !== undefined) return byFilesystem;
  const loop = device === undefined ? undefined : flattenLayers(device).find((layer) => layer.kind === 'loop');
  if (loop !== undefined)
    return { name: 'loop', storage: 'layered', note: loop.label ?? 'a file on another filesystem' };
  const identity = hostIdentity(tree);
  const classes = disks.map((disk) => classifyDisk(disk, identity));
  const [first] = classes;
  if (first === undefined) return { name: 'unknown', storage: 'unknown' };
  // A RAID of different disk types has no single class.
  return classes.every((diskClass) => diskClass.name === first.name) ? first : { name: 'mixed', storage: 'layered' };
}

/** Host settings that can slow a member down, regardless of its disk. */

interface HostSettings {
  readonly swapBytes: number;
  readonly swappiness: number | undefined;
  /** `always`, `madvise` or `never`. */
  readonly transparentHugePages: string | undefined;
  /** Undefined if the kernel does not control the frequency, as in most virtual machines. */
  readonly cpuGovernor: string | undefined;
}

function hostSettings(tree: Tree): HostSettings {
  const swaps = (tree.text('/proc/swaps') ?? '').split('\n').slice(1);
  const swappiness = tree.text('/proc/sys/vm/swappiness')?.trim();
  const hugePages = /\[(\w+)\]/.exec(tree.text('/sys/kernel/mm/transparent_hugepage/enabled') ?? '')?.[1];
  const governor = tree.text('/sys/devices/system/cpu/cpu0/cpufreq/scaling_governor')?.trim();
  return {
    swapBytes: swaps.reduce((sum, line) => sum + (Number(line.trim().split(/\s+/)[2] ?? 0) || 0) * 1024, 0),
    swappiness: swappiness === undefined ? undefined : Number(swappiness),
    transparentHugePages: hugePages,
    cpuGovernor: governor,
  };
}

const ASSET_TAG_FILE = '/sys/class/dmi/id/chassis_asset_tag';
/** Distinguishes Azure from other Hyper-V hosts. Source: cloud-init's Azure data source. */
const AZURE_ASSET_TAG = '7783-7084-3265-9085-8269-3286-77';

/** The vendor and product names that identify a cloud or hypervisor. */
function hostIdentity(tree: Tree): string {
  const files = ['/sys/class/dmi/id/sys_vendor', '/sys/class/dmi/id/product_name', '/sys/hypervisor/uuid'];
  const isAzure = tree.text(ASSET_TAG_FILE)?.trim() === AZURE_ASSET_TAG;
  return files
    .map((path) => tree.text(path)?.trim() ?? '')
    .concat(isAzure ? 'Azure' : [])
    .join('\n')
    .trim();
}

/**
 * Records everything that `volumeFacts` reads for a path, for a test fixture. Other mounts, other disks and asset tags are omitted, because
 * they are private.
 */
export function recordFacts(tree: Tree, path: string): RecordedTree {
  const recording = recordingTree(tree);
  volumeFacts(recording.tree, path);
  const files = mapDefined(recording.files, (text, file) => {
    if (file === '/proc/self/mountinfo') return ownMounts(text, path);
    if (file === '/proc/self/cgroup') return ioControllers(text);
    if (file === ASSET_TAG_FILE && text.trim() !== AZURE_ASSET_TAG) return undefined;
    return text;
  });
  return {
    origin: 'recorded',
    machine: hostIdentity(tree).replaceAll('\n', ' ') || 'unnamed',
    path,
    files,
    links: recording.links,
  };
}

function ownMounts(mountinfo: string, path: string): string {
  const own = findMount(parseMounts(mountinfo), path);
  return mountinfo
    .split('\n')
    .filter((line) => parseMounts(line)[0]?.mountPoint === own?.mountPoint && own !== undefined)
    .join('\n');
}

function ioControllers(cgroups: string): string {
  return cgroups
    .split('\n')
    .filter((line) => /^0::|^\d+:([^:]*,)?blkio[,:]/.test(line))
    .join('\n');
}
