import type { DeleteRangeRequest, DeleteRangeResponse } from '../../api/index.ts';
import { skipUnknown } from '../../api/protobuf.ts';
import {
  type RawCodec,
  readKey,
  shortTag,
  sizeDelimited,
  sizeList,
  sizeNested,
  sizeVarint,
  writeBytesField,
  writeKeyField,
  writeList,
  writeNested,
  writeTrue,
  writeVarintField,
} from './fields.ts';
import { keyValueCodec } from './key-value.ts';
import { headerSize, responseHeaderCodec, writeHeader } from './response-header.ts';

const KEY = shortTag('DeleteRangeRequest', 'key');
const RANGE_END = shortTag('DeleteRangeRequest', 'rangeEnd');
const PREV_KV = shortTag('DeleteRangeRequest', 'prevKv');

export const deleteRangeRequestCodec: RawCodec<'DeleteRangeRequest'> = {
  size: (range) =>
    (range.key ? sizeDelimited(range.key.length) : 0) +
    (range.rangeEnd ? sizeDelimited(range.rangeEnd.length) : 0) +
    (range.prevKv ? 2 : 0),
  write(range, into, offset) {
    if (range.key) offset = writeKeyField(KEY, range.key, into, offset);
    if (range.rangeEnd) offset = writeKeyField(RANGE_END, range.rangeEnd, into, offset);
    return range.prevKv ? writeTrue(PREV_KV, into, offset) : offset;
  },
  read(reader) {
    const range: DeleteRangeRequest = { key: '', rangeEnd: '', prevKv: false };
    while (reader.pos < reader.end) {
      const tag = reader.tag();
      if (tag === KEY) range.key = readKey(reader);
      else if (tag === RANGE_END) range.rangeEnd = readKey(reader);
      else if (tag === PREV_KV) range.prevKv = reader.bool();
      else skipUnknown('DeleteRangeRequest', reader, tag);
    }
    return range;
  },
};

const HEADER = shortTag('DeleteRangeResponse', 'header');
const DELETED = shortTag('DeleteRangeResponse', 'deleted');
const PREV_KVS = shortTag('DeleteRangeResponse', 'prevKvs');

export const deleteRangeResponseCodec: RawCodec<'DeleteRangeResponse'> = {
  size: (range) =>
    sizeNested(responseHeaderCodec, range.header) +
    (range.deleted ? sizeVarint(range.deleted) : 0) +
    sizeList(keyValueCodec, range.prevKvs),
  write(range, into, offset) {
    offset = writeNested(responseHeaderCodec, HEADER, range.header, into, offset);
    if (range.deleted) offset = writeVarintField(DELETED, range.deleted, into, offset);
    return writeList(keyValueCodec, PREV_KVS, range.prevKvs, into, offset);
  },
  read(reader) {
    const range: DeleteRangeResponse = { header: undefined, deleted: 0, prevKvs: [] };
    while (reader.pos < reader.end) {
      const tag = reader.tag();
      if (tag === HEADER) {
        const outer = reader.open();
        range.header = responseHeaderCodec.read(reader);
        reader.close(outer);
      } else if (tag === DELETED) {
        range.deleted = reader.int64();
      } else if (tag === PREV_KVS) {
        const outer = reader.open();
        range.prevKvs.push(keyValueCodec.read(reader));
        reader.close(outer);
      } else {
        skipUnknown('DeleteRangeResponse', reader, tag);
      }
    }
    return range;
  },
};

/** The number of bytes that `writeDeleteRangeResponse` writes for these arguments. `prevKvs` are encoded KeyValues. */
export function deleteRangeResponseSize(
  prefix: Buffer,
  revision: number,
  raftTerm: number,
  deleted: number,
  prevKvs: readonly Uint8Array[],
): number {
  let size = headerSize(prefix, revision, raftTerm) + (deleted === 0 ? 0 : sizeVarint(deleted));
  for (const kv of prevKvs) size += sizeDelimited(kv.length);
  return size;
}

/** Writes a DeleteRangeResponse without creating an object, and returns the offset after it. */
export function writeDeleteRangeResponse(
  prefix: Buffer,
  revision: number,
  raftTerm: number,
  deleted: number,
  prevKvs: readonly Uint8Array[],
  into: Buffer,
  offset: number,
): number {
  offset = writeHeader(prefix, revision, raftTerm, into, offset);
  if (deleted !== 0) offset = writeVarintField(DELETED, deleted, into, offset);
  for (const kv of prevKvs) offset = writeBytesField(PREV_KVS, kv, into, offset);
  return offset;
}
