/** Disk activity: the kernel's disk counters and per-process writes. */
import { constants } from 'node:fs';
import { disksUnder } from './block-devices.ts';
import { findMount, findMountDevice, findOpenFileMount, type Mount, readMounts } from './mounts.ts';
import { listPids, readDescriptors } from './running-etcds.ts';
import { numberAfter, type Tree } from './tree.ts';

export interface DiskCounters {
  readonly reads: number;
  readonly readBytes: number;
  readonly writes: number;
  readonly writtenBytes: number;
  readonly busyMs: number;
  /** Undefined before Linux 5.5. The kernel can merge concurrent flushes. */
  readonly flushes: number | undefined;
}

/**
 * The sums over the named disks, from /proc/diskstats; undefined if none of them is listed. A multipath NVMe disk is counted
 * through its paths, because only they count flushes.
 *
 * Source: kernel Documentation/admin-guide/iostats.rst.
 */
export function diskCounters(tree: Tree, names: readonly string[]): DiskCounters | undefined {
  const all = (tree.text('/proc/diskstats') ?? '').split('\n').map((line) => line.trim().split(/\s+/));
  const rows = names
    .filter((name) => multipathDiskOf(name) === undefined)
    .flatMap((name) => {
      const paths = all.filter((fields) => multipathDiskOf(fields[2] ?? '') === name);
      return paths.length > 0 ? paths : all.filter((fields) => fields[2] === name);
    });
  if (rows.length === 0) return undefined;
  const sum = (field: number): number => rows.reduce((total, fields) => total + Number(fields[field] ?? 0), 0);
  return {
    reads: sum(3),
    readBytes: sum(5) * 512,
    writes: sum(7),
    writtenBytes: sum(9) * 512,
    busyMs: sum(12),
    flushes: rows.every((fields) => fields.length >= 20) ? sum(18) : undefined,
  };
}

/** Returns `nvme0n1` for its path `nvme0c2n1`, and undefined for a device that is not a path. Source: kernel drivers/nvme/host/core.c. */
function multipathDiskOf(name: string): string | undefined {
  return /^(nvme\d+)c\d+(n\d+)$/.exec(name)?.slice(1).join('');
}

export function countersBetween(before?: DiskCounters, after?: DiskCounters): DiskCounters | undefined {
  if (before === undefined || after === undefined) return undefined;
  return {
    reads: after.reads - before.reads,
    readBytes: after.readBytes - before.readBytes,
    writes: after.writes - before.writes,
    writtenBytes: after.writtenBytes - before.writtenBytes,
    busyMs: after.busyMs - before.busyMs,
    flushes: before.flushes === undefined || after.flushes === undefined ? undefined : after.flushes - before.flushes,
  };
}

export interface Writer {
  readonly command: string;
  readonly pid: number;
  readonly writtenBytes: number;
}

type WriteCounts = ReadonlyMap<number, Writer>;

/** How much each process has written, from /proc/PID/io. Without root only processes of the same user are visible. */
export function processWrites(tree: Tree): WriteCounts {
  const writers = new Map<number, Writer>();
  for (const pid of listPids(tree)) {
    const writtenBytes = numberAfter('write_bytes', tree.text(`/proc/${pid}/io`));
    if (writtenBytes === undefined) continue;
    const command = tree.text(`/proc/${pid}/comm`)?.trim() ?? '';
    writers.set(pid, { command, pid, writtenBytes });
  }
  return writers;
}

export const MAX_LISTED_WRITERS = 10;

/** The processes that wrote at least `minBytes` between the two samples, largest first, excluding the PID `own`. */
export function otherWriters(before: WriteCounts, after: WriteCounts, own: number, minBytes = 65_536): Writer[] {
  return [...after.values()]
    .map((writer) => ({
      ...writer,
      writtenBytes: writer.writtenBytes - (before.get(writer.pid)?.writtenBytes ?? 0),
    }))
    .filter((writer) => writer.pid !== own && writer.writtenBytes >= minBytes)
    .sort((a, b) => b.writtenBytes - a.writtenBytes);
}

/** Returns a test of whether a process has a writable file or a directory open on the disk under `path`. */
export function usesDiskOf(tree: Tree, path: string): (pid: number) => boolean {
  const mounts = readMounts(tree, 'self');
  const identify = (mount: Mount | undefined): string[] => {
    if (mount === undefined) return [];
    const device = findMountDevice(tree, mounts, mount);
    return device ? disksUnder(device).map(({ name }) => name) : [`${mount.major}:${mount.minor}`];
  };
  const here = identify(findMount(mounts, path));
  return (pid) =>
    readDescriptors(tree, pid)
      .filter(({ name, link }) => link.startsWith('/') && mayWriteThrough(tree, pid, name))
      .slice(-MAX_DESCRIPTORS)
      .some(({ name }) => identify(findOpenFileMount(tree, pid, name)).some((disk) => here.includes(disk)));
}

/** Bounds the time spent on a process with very many open files. */
const MAX_DESCRIPTORS = 32;

/** A process that extracts small files has each open only briefly, but keeps their directory open. Source: proc_pid_fdinfo(5). */
function mayWriteThrough(tree: Tree, pid: number, descriptor: string): boolean {
  const flags = parseInt(/^flags:\s+(\d+)/m.exec(tree.text(`/proc/${pid}/fdinfo/${descriptor}`) ?? '')?.[1] ?? '0', 8);
  return (flags & (constants.O_WRONLY | constants.O_RDWR | constants.O_DIRECTORY)) !== 0;
}
