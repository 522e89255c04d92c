/** How much a member can take: the room below its quota and, if it runs on this host, on its volumes. */
import { SEGMENT_BYTES } from '../../../../common/api/limits.ts';
import { isNearQuota } from '../../../rules/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import { MAX_ROOM_SHARE, spareBytes, volumeRoomBytes } from '../../../rules/volume-room.ts';
import type { WriteSizes } from './cost.ts';
import type { MemberSize, MemberVolume } from './member-size.ts';

/** Determines the space that is needed besides the estimates of the writes. */
export interface Reserve extends WriteSizes {
  /** The tombstones of the keys that the cleanup will delete. */
  readonly cleanupBytes: number;
}

/**
 * The file must stay below this share of the quota even if no free page can be reused, as with large values in a
 * fragmented file. Source: assumed.
 */
const MAX_FILE_SHARE = 0.95;
/** Each commit copies the last leaf, so two old copies of about three revisions can be waiting for reuse. Source: bbolt. */
const LEAF_COPIES = 6;
/** The space that is left holds this many portions, so as many runs can write before they see each other. Source: assumed. */
const PORTIONS = 8;

/** How much a member's database can grow. Can be negative. */
export function roomBytes(size: MemberSize, { cleanupBytes, largestWriteBytes }: Reserve): number {
  const onVolumesBytes = Math.min(...(size.volumes ?? []).map(roomPerCopyBytes)) - cleanupBytes;
  return Math.min(quotaRoomBytes(size, cleanupBytes), onVolumesBytes) - LEAF_COPIES * largestWriteBytes;
}

/** How much can be written to a member in total, if the writes reuse its free pages. */
export function totalRoomBytes(size: MemberSize, reserve: Reserve): number {
  const fitsOneWrite = roomBytes(size, reserve) >= reserve.largestWriteBytes;
  return fitsOneWrite ? roomBytes({ ...size, fileBytes: size.inUseBytes }, reserve) : 0;
}

/** The member if each WAL on its volumes takes a new segment with the next write, which cannot be foreseen. */
export function withNewSegments(size: MemberSize): MemberSize {
  const volumes = size.volumes?.map((one) => ({ ...one, freeBytes: one.freeBytes - one.wals * SEGMENT_BYTES }));
  return volumes ? { ...size, volumes } : size;
}

/** How much a run may write to a member before a reading shows it. */
export function portionBytes({ quotaBytes, fileBytes, volumes = [] }: MemberSize): number {
  const belowQuotaBytes = quotaBytes < 0 ? Infinity : MAX_FILE_SHARE * quotaBytes - fileBytes;
  const leftBytes = Math.min(belowQuotaBytes, ...volumes.map((volume) => spareBytes(volume) / volume.copies));
  return Math.max(0, leftBytes) / PORTIONS;
}

/** The volume that has less room than the member's quota, if any. */
export function findLimitingVolume(size: MemberSize): MemberVolume | undefined {
  const [tightest] = (size.volumes ?? []).toSorted((a, b) => roomPerCopyBytes(a) - roomPerCopyBytes(b));
  return tightest && roomPerCopyBytes(tightest) < quotaRoomBytes(size, 0) ? tightest : undefined;
}

function roomPerCopyBytes(volume: MemberVolume): number {
  return volumeRoomBytes(volume) / volume.copies;
}

function quotaRoomBytes({ quotaBytes, fileBytes, inUseBytes, start }: MemberSize, cleanupBytes: number): number {
  if (quotaBytes < 0) return Infinity;
  if (isNearQuota(fileBytes, quotaBytes)) return 0;
  const limitBytes = (share: number, startBytes: number | undefined): number =>
    startBytes === undefined ? share * quotaBytes : startBytes + MAX_ROOM_SHARE * (share * quotaBytes - startBytes);
  const dataRoomBytes = limitBytes(DEFAULT_THRESHOLDS.quotaFullShare.value, start?.inUseBytes) - inUseBytes;
  return Math.min(dataRoomBytes - cleanupBytes, limitBytes(MAX_FILE_SHARE, start?.fileBytes) - fileBytes);
}
