/**
 * Parses a list response incrementally, buffering one object at a time, because a page of 10,000 pods is 100 MB.
 * RangeStream chunks are parsed as one RangeResponse, because concatenated protobuf messages merge.
 */
import { SCHEMA } from '../../../../common/api/index.ts';
import { keyOf } from '../../../../common/api/key-value.ts';
import { Reader } from '../../../../common/api/protobuf.ts';
import type { Reply } from '../../../workload/index.ts';
import { decodeReply, NO_REPLY } from './messages.ts';
import type { ListMethod } from './types.ts';

/** A gRPC message starts with a compression flag and its length. */
export const PREFIX_BYTES = 5;
const KVS = SCHEMA.RangeResponse.kvs[0];
const LENGTH_DELIMITED = 2;
const CHUNK_TAG = (SCHEMA.RangeStreamResponse.rangeResponse[0] << 3) | LENGTH_DELIMITED;
const MAX_VARINT_BYTES = 10;

export class RangeSkimmer {
  /** The total size of all messages whose prefix has arrived, including the prefixes. */
  announcedBytes = 0;
  /** The reply decoded so far. */
  reply: Reply = NO_REPLY;
  private readonly isStream: boolean;
  /** The bytes before a RangeResponse: the prefix, and in a stream also a tag and a length. */
  private header: number[] = [];
  /** Remaining bytes of the current RangeResponse, and of any unknown fields after it. */
  private responseBytes = 0;
  private ignoredBytes = 0;
  /** Unparsed bytes, starting at an incomplete field. */
  private buffer = Buffer.alloc(0);
  private filled = 0;
  private at = 0;

  constructor(method: ListMethod = 'Range') {
    this.isStream = method === 'RangeStream';
  }

  /** A stream is incomplete without its header, which comes with the last chunk. */
  get isComplete(): boolean {
    const isBetweenMessages = this.header.length + this.responseBytes + this.ignoredBytes + this.filled === 0;
    return isBetweenMessages && (this.isStream ? this.reply.revision > 0 : this.announcedBytes > 0);
  }

  /** Consumes the next bytes of the response. Throws if they are not valid for the method. */
  push(bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      if (this.responseBytes > 0) {
        const part = bytes.subarray(at, at + this.responseBytes);
        this.responseBytes -= part.length;
        at += part.length;
        this.append(part);
        this.readFields();
      } else if (this.ignoredBytes > 0) {
        this.ignoredBytes--;
        at++;
      } else {
        this.header.push(bytes[at++]!);
        this.readHeader();
      }
    }
  }

  private readHeader(): void {
    if (!this.isStream && this.announcedBytes > 0) throw new Error('expected one message, got several');
    if (this.header[0] !== 0) throw new Error('the message is compressed');
    if (this.header.length < PREFIX_BYTES) return;
    const opening = Buffer.from(this.header);
    const messageBytes = opening.readUInt32BE(1);
    if (this.isStream && messageBytes > 0) {
      const chunkBytes = chunkLength(opening.subarray(PREFIX_BYTES));
      if (chunkBytes === undefined) return;
      this.responseBytes = chunkBytes;
      this.ignoredBytes = PREFIX_BYTES + messageBytes - opening.length - chunkBytes;
      if (chunkBytes < 0 || this.ignoredBytes < 0) throw new Error('a chunk does not fit in its message');
    } else {
      this.responseBytes = messageBytes;
    }
    this.announcedBytes += PREFIX_BYTES + messageBytes;
    this.header = [];
  }

  private append(bytes: Buffer): void {
    if (this.filled + bytes.length > this.buffer.length) {
      const larger = Buffer.allocUnsafe(2 * (this.filled + bytes.length));
      this.buffer.copy(larger, 0, 0, this.filled);
      this.buffer = larger;
    }
    this.filled += bytes.copy(this.buffer, this.filled);
  }

  private readFields(): void {
    let end = 0;
    let lastObject: [start: number, end: number] | undefined;
    for (this.at = 0; ; this.at = end) {
      const tag = this.varint();
      const value = this.varint();
      const fieldEnd = this.at + ((tag & 7) === LENGTH_DELIMITED ? value : 0);
      if (Number.isNaN(value) || fieldEnd > this.filled) break;
      if (tag >>> 3 === KVS) lastObject = [this.at, fieldEnd];
      end = fieldEnd;
    }
    if (end === 0) return;
    const before = this.reply;
    const part = decodeReply('range', this.buffer, 0, end);
    this.reply = {
      ...before,
      revision: before.revision || part.revision,
      modRevision: before.kvs === 0 ? part.modRevision : before.modRevision,
      kvs: before.kvs + part.kvs,
      more: before.more || part.more,
      lastKey: lastObject === undefined ? before.lastKey : keyOf(this.buffer.subarray(...lastObject)),
    };
    this.drop(end);
  }

  /** Reads a varint. Returns NaN if it is incomplete. */
  private varint(): number {
    for (let value = 0, i = 0; this.at < this.filled && i < MAX_VARINT_BYTES; i++) {
      const byte = this.buffer[this.at++]!;
      value += (byte & 0x7f) * 128 ** i;
      if (byte < 0x80) return value;
    }
    return NaN;
  }

  private drop(bytes: number): void {
    this.buffer.copyWithin(0, bytes, this.filled);
    this.filled -= bytes;
  }
}

/** Reads the tag and length that open a RangeStreamResponse. Returns undefined if they are not complete yet. */
function chunkLength(bytes: Buffer): number | undefined {
  if (bytes.length < 2) return undefined;
  if (bytes[0] !== CHUNK_TAG || bytes.length > 1 + MAX_VARINT_BYTES)
    throw new Error('the message is not a RangeStreamResponse');
  return bytes.at(-1)! < 0x80 ? new Reader(bytes, 1, bytes.length).int64() : undefined;
}
