/** Creates a log, or reads an existing one and repairs what a crash left behind. */
import { SEGMENT_BYTES } from '../../../common/api/limits.ts';
import type { Disk, DiskFile } from '../../../common/base/disk.ts';
import { OperationError } from '../../../common/base/errors.ts';
import type { Entry, HardState } from '../../raft/types.ts';
import { readSegment, findSyncPoint, isZero, type SegmentEnd } from './decoder.ts';
import { RecordEncoder } from './encoder.ts';
import { LogDamageError, LogIncompleteError, listSegments, readWhole, removePrepared } from './files.ts';
import {
  formatSegmentName,
  type SegmentName,
  FRAME_HEADER_BYTES,
  SECTOR_BYTES,
  METADATA_RECORD,
  SNAPSHOT_RECORD,
} from './format.ts';
import { type LoggedSnapshot, type LogMetadata, encodeMetadata, encodeSnapshotRecord } from './messages.ts';
import { Replay, type LogStart } from './replay.ts';

/** Where the next record goes. */
interface LogTail {
  readonly segment: SegmentName;
  readonly offset: number;
  readonly crc: number;
  /** Everything before this offset in the segment has been synced. */
  readonly syncedTo: number;
}

/** The content of a log after it was read. */
export interface RecoveredLog {
  readonly directory: string;
  readonly metadata: LogMetadata;
  readonly hardState: HardState;
  /** The snapshot that the entries follow, or { 0, 0 } for the beginning of the log. */
  readonly snapshot: LoggedSnapshot;
  /** All entries after `snapshot`, in order. Those after `hardState.commit` may not be committed. */
  readonly entries: Entry[];
  readonly segments: readonly SegmentName[];
  readonly tail: LogTail;
  /** The path of the copy of a segment whose torn tail was cut off, or would be cut off by `recoverLog`. */
  readonly tornSegment: string | undefined;
}

const BEGINNING: LogStart = { index: 0, term: 0 };

/** Whether `directory` contains a log. */
export function hasLog(disk: Disk, directory: string): boolean {
  return disk.stat(directory) !== undefined && listSegments(disk, directory).length > 0;
}

/**
 * Reads a log without changing it. Starts at the newest of `snapshots` (in any order) that the log has recorded and
 * whose index is committed, or else at the beginning of the log.
 *
 * Throws LogDamageError, LogIncompleteError, DiskError.
 */
export function readLog(disk: Disk, directory: string, snapshots: readonly LogStart[] = []): RecoveredLog {
  const segments = listSegments(disk, directory);
  if (segments.length === 0) throw new LogIncompleteError(directory, 'it has no segments');
  const starts = [...snapshots].sort((a, b) => b.index - a.index);
  if (!starts.some((start) => start.index === 0)) starts.push(BEGINNING);
  for (const start of starts) {
    const recovered = readFrom(disk, directory, segments, start);
    if (recovered) return recovered;
  }
  const oldest = segments[0]!.firstIndex;
  const tried = starts.map((start) => start.index).join(', ');
  throw new LogIncompleteError(
    directory,
    `it starts at index ${oldest} and contains none of the available snapshots (tried index ${tried})`,
  );
}

/**
 * Reads a log like `readLog` and prepares it for appending: cuts off a torn tail and keeps a copy of the segment with
 * the ending `.broken`, extends the last segment with zeros to its full size, and removes segments that were only
 * prepared.
 *
 * Records that may not have been synced are written again. After a failed sync, the operating system may treat such
 * data as written, and a later sync would not write them.
 */
export function recoverLog(
  disk: Disk,
  directory: string,
  snapshots: readonly LogStart[] = [],
  segmentBytes: number = SEGMENT_BYTES,
): RecoveredLog {
  const recovered = readLog(disk, directory, snapshots);
  removePrepared(disk, directory);
  const path = `${directory}/${formatSegmentName(recovered.tail.segment)}`;
  const copy = recovered.tornSegment === undefined ? undefined : cutTornTail(disk, directory, recovered.tail);
  const file = disk.open(path, 'read-write');
  try {
    if (file.sizeBytes() < segmentBytes) file.preallocate(segmentBytes);
    writeAgain(file, recovered.tail.syncedTo, recovered.tail.offset);
    file.sync();
  } finally {
    file.close();
  }
  return { ...recovered, tornSegment: copy };
}

/** Reads the WAL from the snapshot position `start`. Undefined if the WAL does not contain that position. */
function readFrom(
  disk: Disk,
  directory: string,
  segments: readonly SegmentName[],
  start: LogStart,
): RecoveredLog | undefined {
  const first = segments.findLastIndex((segment) => segment.firstIndex <= start.index);
  if (first < 0) return undefined;
  const replay = new Replay(start);
  // The CRC of the first segment starts at zero. If earlier segments have been removed, the value that the segment
  // states is accepted.
  let crc = segments[first]!.sequence === 0 ? 0 : undefined;
  let offset = 0;
  let syncedTo = 0;
  let torn = false;
  for (let i = first; i < segments.length; i++) {
    const name = formatSegmentName(segments[i]!);
    const bytes = readWhole(disk, `${directory}/${name}`);
    replay.beginSegment();
    const end = readSegment(bytes, crc, (record) => replay.accept(bytes, record));
    const tail = classifyTail(bytes, end);
    if (tail.kind === 'damaged') throw new LogDamageError(name, end.offset, tail.reason);
    torn = tail.kind === 'torn';
    if (torn && i < segments.length - 1) {
      throw new LogDamageError(name, end.offset, 'the records end early, but a later segment exists');
    }
    if (!replay.hasHead) throw new LogDamageError(name, end.offset, 'the segment has no metadata record');
    crc = end.crc;
    offset = end.offset;
    syncedTo = end.syncedTo;
  }
  const { metadata, hardState, snapshot, entries, lastIndex } = replay;
  if (!snapshot || !metadata || start.index > hardState.commit) return undefined;
  if (hardState.commit > lastIndex) {
    throw new LogIncompleteError(directory, `index ${hardState.commit} is committed but the log ends at ${lastIndex}`);
  }
  const segment = segments.at(-1)!;
  return {
    directory,
    metadata,
    hardState,
    snapshot,
    entries,
    segments,
    tail: { segment, offset, crc: crc ?? 0, syncedTo },
    tornSegment: torn ? `${directory}/${formatSegmentName(segment)}` : undefined,
  };
}

/** A clean end, a torn tail or damage (see format.ts). */
type TailCondition = { readonly kind: 'clean' | 'torn' } | { readonly kind: 'damaged'; readonly reason: string };

/** Classifies the end of the last segment. `bytes` is its whole content. */
function classifyTail(bytes: Uint8Array, end: SegmentEnd): TailCondition {
  if (end.kind === 'end' && isZero(bytes, end.offset, bytes.length)) return { kind: 'clean' };
  const syncPoint = findSyncPoint(bytes, end.offset);
  if (syncPoint !== undefined) {
    const what = end.kind === 'bad' ? end.reason : 'the records end';
    return { kind: 'damaged', reason: `${what}, but the record at byte ${syncPoint} shows that this part was synced` };
  }
  if (end.kind === 'end') {
    // The length is zero, but data follow. Either the sector with the length was never written, or the length was
    // overwritten.
    const sectorEnd = (Math.floor(end.offset / SECTOR_BYTES) + 1) * SECTOR_BYTES;
    if (isZero(bytes, end.offset, sectorEnd)) return { kind: 'torn' };
    return { kind: 'damaged', reason: 'a record length of 0 is followed by data' };
  }
  if (!end.malformed && isIncomplete(bytes, end.offset, end.frameEnd)) return { kind: 'torn' };
  return { kind: 'damaged', reason: end.reason };
}

/** Whether a part of the frame never reached the disk: it is beyond the end of the file, or a whole sector is zero. */
function isIncomplete(bytes: Uint8Array, offset: number, frameEnd: number): boolean {
  if (frameEnd > bytes.length) return true;
  for (let start = offset + FRAME_HEADER_BYTES; start < frameEnd;) {
    const sectorEnd = (Math.floor(start / SECTOR_BYTES) + 1) * SECTOR_BYTES;
    if (isZero(bytes, start, Math.min(sectorEnd, frameEnd))) return true;
    start = sectorEnd;
  }
  return false;
}

const CHUNK_BYTES = 1 << 20;

/** Copies the segment, then cuts off its torn tail. Returns the path of the copy. */
function cutTornTail(disk: Disk, directory: string, tail: LogTail): string {
  const path = `${directory}/${formatSegmentName(tail.segment)}`;
  const copy = keepCopy(disk, directory, path);
  const file = disk.open(path, 'read-write');
  try {
    // Truncate now, or the torn bytes would remain after the next record.
    file.truncate(tail.offset);
    file.sync();
  } finally {
    file.close();
  }
  return copy;
}

/** Reads [from, to) of a file and writes it again. */
function writeAgain(file: DiskFile, from: number, to: number): void {
  const chunk = new Uint8Array(Math.min(CHUNK_BYTES, to - from));
  for (let at = from; at < to; at += chunk.length) {
    const part = chunk.subarray(0, Math.min(chunk.length, to - at));
    file.read(part, at);
    file.write(part, at);
  }
}

function keepCopy(disk: Disk, directory: string, path: string): string {
  const bytes = readWhole(disk, path);
  let copy = `${path}.broken`;
  for (let n = 1; disk.stat(copy) !== undefined; n++) copy = `${path}.${n}.broken`;
  const file = disk.open(copy, 'create');
  try {
    for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
      const end = Math.min(at + CHUNK_BYTES, bytes.length);
      // The unwritten part of a segment needs no space in the copy.
      if (end === bytes.length || !isZero(bytes, at, end)) file.write(bytes.subarray(at, end), at);
    }
    file.sync();
  } finally {
    file.close();
  }
  disk.syncDirectory(directory);
  return copy;
}

/**
 * Creates an empty log in `directory`, which must be empty or missing, and returns it like `recoverLog`. The log is
 * written under another name and renamed when it is complete, so that a crash leaves a whole log or none. Throws
 * OperationError, DiskError.
 */
export function createLog(
  disk: Disk,
  directory: string,
  metadata: LogMetadata,
  segmentBytes: number = SEGMENT_BYTES,
): RecoveredLog {
  if (disk.stat(directory) !== undefined && disk.list(directory).length > 0) {
    throw new OperationError(`cannot create a write-ahead log in ${directory}: the directory is not empty`);
  }
  const draft = `${directory}.tmp`;
  disk.makeDirectory(draft);
  for (const leftover of disk.list(draft)) disk.remove(`${draft}/${leftover}`);
  const encoder = new RecordEncoder((capacity) => new Uint8Array(capacity), 256, 0);
  encoder.crcRecord();
  encoder.record(METADATA_RECORD, encodeMetadata(metadata));
  encoder.record(SNAPSHOT_RECORD, encodeSnapshotRecord({ index: 0, term: 0, confState: { voters: [], learners: [] } }));
  const segment: SegmentName = { sequence: 0, firstIndex: 0 };
  const file = disk.open(`${draft}/${formatSegmentName(segment)}`, 'create');
  try {
    file.preallocate(segmentBytes);
    file.write(encoder.buffer.subarray(0, encoder.length), 0);
    file.sync();
  } finally {
    file.close();
  }
  disk.syncDirectory(draft);
  disk.rename(draft, directory);
  disk.syncDirectory(directory.slice(0, Math.max(1, directory.lastIndexOf('/'))));
  return {
    directory,
    metadata,
    hardState: { term: 0, vote: 0n, commit: 0 },
    snapshot: { index: 0, term: 0, confState: undefined },
    entries: [],
    segments: [segment],
    tail: { segment, offset: encoder.length, crc: encoder.crc, syncedTo: 0 },
    tornSegment: undefined,
  };
}
