/** The size and free space of a filesystem. */
// Avoids execa, because the server imports this file and loading execa would slow its startup.
import { spawnSync } from 'node:child_process';
import { statfsSync, type StatsFs } from 'node:fs';

export interface VolumeSpace {
  /** Zero if the filesystem does not report its size. */
  readonly totalBytes: number;
  /** Includes the blocks that are reserved for root. */
  readonly freeBytes: number;
  readonly availableBytes: number;
}

/** The default block size of ext4, XFS and Btrfs. A larger `bsize` may be only the preferred I/O size. */
const USUAL_BLOCK_BYTES = 4096;

export function readVolumeSpace(
  path: string,
  { blocks, bfree, bavail, bsize }: StatsFs = statfsSync(path),
): VolumeSpace {
  const isAmbiguous = process.platform === 'linux' && bsize > USUAL_BLOCK_BYTES;
  const unitBytes = (isAmbiguous ? readFragmentBytes(path) : undefined) ?? bsize;
  return { totalBytes: blocks * unitBytes, freeBytes: bfree * unitBytes, availableBytes: bavail * unitBytes };
}

/** Linux counts blocks in units of `f_frsize`, which Node.js 20 does not expose. Source: statvfs(3). */
function readFragmentBytes(path: string): number | undefined {
  return Number(spawnSync('stat', ['-f', '-c', '%S', '--', path], { encoding: 'utf8' }).stdout) || undefined;
}
