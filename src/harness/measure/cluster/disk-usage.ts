/** Estimates the disk space of a member that etcdmark starts. */
import { KEPT_SEGMENTS, SEGMENT_BYTES } from '../../../common/api/limits.ts';

/** The active WAL segment and the preallocated next one. */
const RESERVED_SEGMENTS = 2;

/** One member's disk usage: the WAL, including preallocated segments, and the database. */
export function memberDiskBytes(writtenBytes: number): number {
  const logBytes = Math.min(writtenBytes, KEPT_SEGMENTS * SEGMENT_BYTES);
  return RESERVED_SEGMENTS * SEGMENT_BYTES + logBytes + writtenBytes;
}
