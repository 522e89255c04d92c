/**
 * Resolves the block device stack under a filesystem: partitions, LVM, LUKS, multipath, RAID, loop devices and virtual
 * disks. Uses only sysfs and does not require root.
 *
 * Source: kernel Documentation/ABI (sysfs-block, sysfs-block-dm), Documentation/admin-guide/md.rst.
 */
import { basename } from 'node:path';
import type { Tree } from './tree.ts';

type LayerKind = 'partition' | 'lvm' | 'crypt' | 'multipath' | 'dm' | 'md' | 'loop' | 'disk';

export interface BlockDevice {
  /** The name in the kernel, such as `nvme0n1p2` or `dm-0`. */
  readonly name: string;
  readonly kind: LayerKind;
  /** A display name: the LVM or LUKS device name, the RAID level, or a loop device's backing file. */
  readonly label?: string;
  readonly below: readonly BlockDevice[];
}

/** Disk properties from sysfs. Properties that the kernel does not report are undefined. */
export interface DiskProperties {
  readonly name: string;
  readonly model: string | undefined;
  readonly vendor: string | undefined;
  readonly rotational: boolean | undefined;
  readonly scheduler: string | undefined;
  readonly writeCache: string | undefined;
  readonly fua: boolean | undefined;
  /** Whether the device has a volatile write cache. `writeCache` can be overridden, and says only whether the kernel flushes it. */
  readonly hasVolatileCache: boolean;
  readonly sizeBytes: number | undefined;
  /** `nvme`, `virtio`, `xen`, `scsi`, `mmc` or undefined. */
  readonly transport: string | undefined;
}

/** Deeper stacks mean that the tree has a cycle. */
const MAX_DEPTH = 12;

export function deviceByNumber(tree: Tree, major: number, minor: number): BlockDevice | undefined {
  const target = tree.link(`/sys/dev/block/${major}:${minor}`);
  return target === undefined ? undefined : device(tree, basename(target), 0);
}

/** Resolves a mount source such as /dev/sda1 or /dev/mapper/vg-lv, for filesystems whose mounts have no device number. */
export function deviceBySource(tree: Tree, source: string): BlockDevice | undefined {
  if (!source.startsWith('/dev/')) return undefined;
  const name = basename(tree.link(source) ?? source);
  return tree.link(`/sys/class/block/${name}`) === undefined ? undefined : device(tree, name, 0);
}

function device(tree: Tree, name: string, depth: number): BlockDevice {
  const directory = `/sys/class/block/${name}`;
  const slaves = depth >= MAX_DEPTH ? [] : tree.names(`${directory}/slaves`);
  const below = slaves.map((slave) => device(tree, slave, depth + 1));
  if (readTrimmed(tree, `${directory}/partition`) !== undefined) {
    const parent = basename((tree.link(directory) ?? '').split('/').slice(0, -1).join('/'));
    return { name, kind: 'partition', below: parent === '' ? [] : [device(tree, parent, depth + 1)] };
  }
  const uuid = readTrimmed(tree, `${directory}/dm/uuid`);
  if (uuid !== undefined || name.startsWith('dm-')) {
    const label = readTrimmed(tree, `${directory}/dm/name`);
    return { name, kind: mapperKind(uuid ?? ''), ...(label === undefined ? {} : { label }), below };
  }
  const level = readTrimmed(tree, `${directory}/md/level`);
  if (level !== undefined) return { name, kind: 'md', label: level, below };
  const backing = readTrimmed(tree, `${directory}/loop/backing_file`);
  if (/^loop\d/.test(name)) return { name, kind: 'loop', ...(backing === undefined ? {} : { label: backing }), below };
  return { name, kind: 'disk', below };
}

/** The UUID prefix identifies the tool that created a device-mapper device. */
function mapperKind(uuid: string): LayerKind {
  if (uuid.startsWith('LVM-')) return 'lvm';
  if (uuid.startsWith('CRYPT-')) return 'crypt';
  if (uuid.startsWith('mpath-')) return 'multipath';
  return 'dm';
}

/** The disks at the bottom of the stack, without duplicates. */
export function disksUnder(top: BlockDevice): BlockDevice[] {
  const disks = top.below.length === 0 ? [top] : top.below.flatMap(disksUnder);
  return [...new Map(disks.map((disk) => [disk.name, disk])).values()];
}

/** The disk writes that a small write takes: the data, plus each parity block or copy. Source: md(4); RAID 10 has two copies by default. */
const RAID_COPIES: Readonly<Record<string, number>> = { raid4: 2, raid5: 2, raid6: 3, raid10: 2 };

/** How many times the disks' counters together count a write: once for a stripe, and once per leg for a mirror. */
export function countCopies({ kind, label = '', below }: BlockDevice): number {
  const each = below.map(countCopies);
  // sysfs does not show the level of an LVM RAID, so it counts as a mirror of its images.
  const images = below.filter((layer) => /_[rm]image_\d+$/.test(layer.label ?? '')).length;
  const own = kind === 'md' ? (label === 'raid1' ? below.length : RAID_COPIES[label]) : images;
  return (own || 1) * Math.max(1, ...each);
}

/** A parity RAID reads the old data and parity before it overwrites them. */
export function hasParity({ kind, label = '', below }: BlockDevice): boolean {
  return (kind === 'md' && /^raid[456]$/.test(label)) || below.some(hasParity);
}

/** All layers from top to bottom, without duplicates. */
export function flattenLayers(top: BlockDevice): BlockDevice[] {
  const found = new Map<string, BlockDevice>();
  for (let level: readonly BlockDevice[] = [top]; level.length > 0; level = level.flatMap((device) => device.below)) {
    for (const one of level) found.set(one.name, one);
  }
  return [...found.values()];
}

/** Formats a layer, such as `dm-0 (lvm vg-etcd)`. */
export function describeLayer({ name, kind, label }: BlockDevice): string {
  if (kind === 'disk') return name;
  return `${name} (${label === undefined ? kind : `${kind} ${label}`})`;
}

export function diskProperties(tree: Tree, name: string): DiskProperties {
  const directory = `/sys/class/block/${name}`;
  const read = (path: string): string | undefined => readTrimmed(tree, `${directory}/${path}`);
  const flag = (path: string): boolean | undefined => {
    const text = read(path);
    return text === undefined ? undefined : text === '1';
  };
  const sectors = Number(read('size'));
  return {
    name,
    model: read('device/model') ?? read('device/name'),
    vendor: read('device/vendor'),
    rotational: flag('queue/rotational'),
    scheduler: /\[([^\]]+)\]/.exec(read('queue/scheduler') ?? '')?.[1] ?? read('queue/scheduler'),
    writeCache: read('queue/write_cache'),
    fua: flag('queue/fua'),
    hasVolatileCache: detectVolatileCache(tree, name),
    // The kernel always counts in units of 512 bytes here.
    sizeBytes: Number.isFinite(sectors) ? sectors * 512 : undefined,
    transport: detectTransport(name, read('device/modalias') ?? read('device/uevent') ?? ''),
  };
}

/** The index of the flush count in a disk's `stat` file. Source: kernel Documentation/block/stat.rst. */
const FLUSHES_FIELD = 15;

/**
 * Asks the driver first, because a drive whose cache was switched off after boot has also counted flushes.
 *
 * Source: kernel drivers/scsi/sd.c and drivers/block/virtio_blk.c (`cache_type`); drivers/nvme/host/core.c, which enables FUA only
 * for a drive with a volatile cache.
 */
function detectVolatileCache(tree: Tree, name: string): boolean {
  const directory = `/sys/class/block/${name}`;
  const read = (path: string): string | undefined => readTrimmed(tree, `${directory}/${path}`);
  const [scsiAddress] = tree.names(`${directory}/device/scsi_disk`);
  const cacheType = read(scsiAddress === undefined ? 'cache_type' : `device/scsi_disk/${scsiAddress}/cache_type`);
  if (cacheType !== undefined) return cacheType.startsWith('write back');
  return (
    read('queue/write_cache') === 'write back' ||
    (name.startsWith('nvme') && read('queue/fua') === '1') ||
    // A loop device's cache is that of its backing file.
    read('loop/backing_file') !== undefined ||
    Number(read('stat')?.split(/\s+/)[FLUSHES_FIELD]) > 0
  );
}

function detectTransport(name: string, identity: string): string | undefined {
  if (name.startsWith('nvme')) return 'nvme';
  if (/virtio/.test(identity) || name.startsWith('vd')) return 'virtio';
  if (/xen/.test(identity) || name.startsWith('xvd')) return 'xen';
  if (name.startsWith('mmcblk')) return 'mmc';
  if (/^(rbd|drbd|nbd|zram|ram)\d/.test(name)) return name.replace(/\d.*$/, '');
  return name.startsWith('sd') ? 'scsi' : undefined;
}

function readTrimmed(tree: Tree, path: string): string | undefined {
  const text = tree.text(path)?.trim();
  return text === undefined || text === '' ? undefined : text;
}
