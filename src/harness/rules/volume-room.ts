/** How much etcdmark may write to a volume that a running etcd uses. etcd exits if a write fails, and cannot restart on a full volume. */
import { SEGMENT_BYTES } from '../../common/api/limits.ts';

export interface SharedVolume {
  /** The free space now, less what other commands are about to write. */
  readonly freeBytes: number;
  /** The free space before the command's first write. */
  readonly startFreeBytes: number;
  /** The number of WALs on the volume. */
  readonly wals: number;
}

/** A command uses at most this share of the room that it finds. Source: assumed; etcd's own clients keep as much. */
export const MAX_ROOM_SHARE = 0.5;

/** The free space if each WAL preallocates its next segment now. Can be negative. Source: etcd, wal/file_pipeline.go. */
export function spareBytes({ freeBytes, wals }: SharedVolume): number {
  return freeBytes - wals * SEGMENT_BYTES;
}

/** How much more the command may write to the volume. Can be negative. */
export function volumeRoomBytes(volume: SharedVolume): number {
  return spareBytes(volume) - (1 - MAX_ROOM_SHARE) * volume.startFreeBytes;
}
