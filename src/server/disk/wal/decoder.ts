/** Decodes the records of a segment, up to its end or to the first damage. */
import { crc32c } from '../../../common/base/crc32c.ts';
import { DecodeError, Reader } from '../../../common/api/protobuf.ts';
import { CRC_RECORD, CRC_TAG, DATA_TAG, FRAME_HEADER_BYTES, paddingBytes, SECTOR_BYTES, TYPE_TAG } from './format.ts';
import { expectTag, readNumber } from './messages.ts';

/** A record with a correct CRC. crc records are not passed on. */
export interface ReadRecord {
  readonly type: number;
  /** The offset of the record's frame in the WAL segment. */
  readonly offset: number;
  readonly dataStart: number;
  readonly dataEnd: number;
}

export type SegmentEnd =
  | {
      /** The records end at `offset`, with a length of zero or with the end of the file. */
      readonly kind: 'end';
      readonly offset: number;
      readonly crc: number;
      /** The offset of the last crc record. Everything before it has been synced. */
      readonly syncedTo: number;
    }
  | {
      /** The bytes at `offset` are not a valid record. */
      readonly kind: 'bad';
      readonly offset: number;
      /** The running CRC up to the invalid record. */
      readonly crc: number;
      readonly syncedTo: number;
      readonly reason: string;
      /** The end of the frame according to its header. It is beyond the end of the file if the frame is incomplete. */
      readonly frameEnd: number;
      /**
       * The lengths of the frame and its record contradict each other, or one of them is impossible. An interrupted
       * write cannot cause this.
       */
      readonly malformed: boolean;
    };

/**
 * Calls `visit` for each record in order. `visit` returns the reason if a record is invalid.
 *
 * `crc` is the running CRC at the start. Undefined accepts the value that the segment states.
 */
export function readSegment(
  bytes: Uint8Array,
  crc: number | undefined,
  visit: (record: ReadRecord) => string | undefined,
): SegmentEnd {
  let running = crc;
  let offset = 0;
  let syncedTo = 0;
  const bad = (reason: string, frameEnd: number, malformed: boolean): SegmentEnd => ({
    kind: 'bad',
    offset,
    crc: running ?? 0,
    syncedTo,
    reason,
    frameEnd,
    malformed,
  });
  for (;;) {
    if (bytes.length - offset < FRAME_HEADER_BYTES) {
      if (isZero(bytes, offset, bytes.length)) return { kind: 'end', offset, crc: running ?? 0, syncedTo };
      return bad('the frame is incomplete', bytes.length + 1, false);
    }
    const length = frameLength(bytes, offset);
    if (length === 0) return { kind: 'end', offset, crc: running ?? 0, syncedTo };
    if (length < 0) return bad('the frame header is malformed', offset + FRAME_HEADER_BYTES, true);
    const start = offset + FRAME_HEADER_BYTES;
    const end = start + length;
    const frameEnd = end + paddingBytes(length);
    const head = readHead(bytes, start, length);
    if (head.length !== length) {
      // A torn write explains the length mismatch only if the sector with the record's header was never written.
      const trusted = head.end < bytes.length && !endsInEmptySector(bytes, start, head.end, frameEnd);
      const reason = head.length < 0 ? 'the record is malformed' : 'the record and its frame have different lengths';
      return bad(reason, frameEnd, trusted);
    }
    if (frameEnd > bytes.length) return bad('the record is incomplete', frameEnd, false);
    if (!isZero(bytes, end, frameEnd)) return bad('the padding of the record is not zero', frameEnd, false);
    if (head.type === CRC_RECORD) {
      if (head.dataStart !== undefined) return bad('a crc record has data', frameEnd, true);
      if (running !== undefined && running !== head.crc) return bad('the running CRC does not match', frameEnd, false);
      running = head.crc;
      syncedTo = offset;
    } else {
      if (head.dataStart === undefined) return bad('the record has no data', frameEnd, true);
      if (running === undefined) return bad('the segment does not start with a crc record', frameEnd, true);
      const actual = crc32c(bytes, running, head.dataStart, end);
      if (actual !== head.crc) return bad('the CRC of the record is wrong', frameEnd, false);
      const refusal = visit({ type: head.type, offset, dataStart: head.dataStart, dataEnd: end });
      if (refusal !== undefined) return bad(refusal, frameEnd, true);
      running = actual;
    }
    offset = frameEnd;
  }
}

/** The offset of the first well-formed crc record at or after `from`. */
export function findSyncPoint(bytes: Uint8Array, from: number): number | undefined {
  for (let at = (from + 7) & ~7; at + 16 <= bytes.length; at += 8) {
    if (bytes[at + 8] !== TYPE_TAG || bytes[at + 9] !== CRC_RECORD || bytes[at + 10] !== CRC_TAG) continue;
    const length = frameLength(bytes, at);
    // The CRC takes one to five bytes.
    if (length < 4 || length > 8) continue;
    const head = readHead(bytes, at + FRAME_HEADER_BYTES, length);
    if (head.length !== length || head.dataStart !== undefined) continue;
    const end = at + FRAME_HEADER_BYTES + length;
    if (isZero(bytes, end, end + paddingBytes(length))) return at;
  }
  return undefined;
}

/** The record length in a frame header, or −1 if the header is invalid. */
function frameLength(bytes: Uint8Array, at: number): number {
  const low = bytes[at]! + bytes[at + 1]! * 0x100 + bytes[at + 2]! * 0x10000 + bytes[at + 3]! * 0x1000000;
  const padding = low === 0 ? 0 : paddingBytes(low);
  const top = padding === 0 ? 0 : 0x80 | padding;
  const zeros = bytes[at + 4]! | bytes[at + 5]! | bytes[at + 6]!;
  return zeros === 0 && bytes[at + 7] === top ? low : -1;
}

interface RecordHead {
  readonly type: number;
  readonly crc: number;
  /** Undefined for a record without data. */
  readonly dataStart: number | undefined;
  /** The offset after the record's header fields, or after as much of them as could be decoded. */
  readonly end: number;
  /** The length of the whole record according to its fields, or −1 if they are invalid. */
  readonly length: number;
}

/** The fields of a record before its data. */
function readHead(bytes: Uint8Array, start: number, length: number): RecordHead {
  const limit = Math.min(start + length, bytes.length);
  const fields = new Reader(bytes, start, limit);
  let type = 0;
  let crc = 0;
  try {
    expectTag(fields, TYPE_TAG, 'the type');
    type = readNumber(fields, 'the type');
    expectTag(fields, CRC_TAG, 'the crc');
    crc = readNumber(fields, 'the crc');
    if (crc > 0xffffffff) throw new DecodeError('the crc is above 2^32 - 1');
    if (fields.pos === start + length) return { type, crc, dataStart: undefined, end: fields.pos, length };
    expectTag(fields, DATA_TAG, 'the data');
    const dataLength = readNumber(fields, 'the length');
    return { type, crc, dataStart: fields.pos, end: fields.pos, length: fields.pos + dataLength - start };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    // Decoding stopped at the start of an incomplete varint, which can be up to ten bytes long.
    return { type, crc, dataStart: undefined, end: Math.min(fields.pos + 10, limit), length: -1 };
  }
}

/** Whether [start, end) ends in a sector where the frame is all zeros. If so, its last fields may be unwritten. */
function endsInEmptySector(bytes: Uint8Array, start: number, end: number, frameEnd: number): boolean {
  const sector = Math.floor((end - 1) / SECTOR_BYTES) * SECTOR_BYTES;
  return sector >= start && isZero(bytes, sector, Math.min(sector + SECTOR_BYTES, frameEnd));
}

/** Whether all bytes of [start, end) that exist are zero. */
export function isZero(bytes: Uint8Array, start: number, end: number): boolean {
  const stop = Math.min(end, bytes.length);
  let at = start;
  for (; at < stop && (at & 7) !== 0; at++) if (bytes[at] !== 0) return false;
  const words = (stop - at) >>> 2;
  if (words > 16 && (bytes.byteOffset & 3) === 0) {
    const view = new Int32Array(bytes.buffer, bytes.byteOffset + at, words);
    for (let i = 0; i < words; i++) if (view[i] !== 0) return false;
    at += words * 4;
  }
  for (; at < stop; at++) if (bytes[at] !== 0) return false;
  return true;
}
