/** The size and free space of a filesystem. */
import { statfsSync, type StatsFs } from 'node:fs';

export interface VolumeSpace {
  /** Zero if the filesystem does not report its size. */
  readonly totalBytes: number;
  /** Includes the blocks that are reserved for root. */
  readonly freeBytes: number;
  readonly availableBytes: number;
}

/** Blocks are counted in units of `frsize`. `bsize` is only the preferred I/O size. Source: statvfs(3). */
export function readVolumeSpace(
  path: string,
  { blocks, bfree, bavail, frsize }: StatsFs = statfsSync(path),
): VolumeSpace {
  return { totalBytes: blocks * frsize, freeBytes: bfree * frsize, availableBytes: bavail * frsize };
}
