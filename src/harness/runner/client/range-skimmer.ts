/** Reads the answer to a list as it arrives, and keeps one object at a time. A page of 10,000 pods has 100 MB. */
import { SCHEMA } from '../../../common/api/index.ts';
import { keyOf } from '../../../common/api/key-value.ts';
import type { Reply } from '../../workload/index.ts';
import { digest, NO_REPLY } from './messages.ts';

/** A gRPC message starts with a compression flag and its length. */
const PREFIX_BYTES = 5;
const KVS = SCHEMA.RangeResponse.kvs[0];
const WITH_LENGTH = 2;
const MOST_VARINT_BYTES = 10;

export class RangeSkimmer {
  /** Undefined until the prefix has arrived. */
  messageBytes: number | undefined;
  /** What has arrived so far. */
  reply: Reply = NO_REPLY;
  private readBytes = 0;
  /** Starts with a field that is not complete. */
  private buffer = Buffer.alloc(0);
  private filled = 0;
  private at = 0;

  get isComplete(): boolean {
    return this.readBytes === this.messageBytes && this.filled === 0;
  }

  /** Takes the next bytes of the stream. Throws if they are not one RangeResponse. */
  push(bytes: Buffer): void {
    if (this.filled + bytes.length > this.buffer.length) {
      const larger = Buffer.allocUnsafe(2 * (this.filled + bytes.length));
      this.buffer.copy(larger, 0, 0, this.filled);
      this.buffer = larger;
    }
    this.filled += bytes.copy(this.buffer, this.filled);
    if (this.messageBytes === undefined) {
      if (this.filled < PREFIX_BYTES) return;
      if (this.buffer[0] !== 0) throw new Error('it is compressed');
      this.messageBytes = this.buffer.readUInt32BE(1);
      this.drop(PREFIX_BYTES);
    }
    if (this.readBytes + this.filled > this.messageBytes) throw new Error('it has more than one message');
    this.readFields();
  }

  private readFields(): void {
    let end = 0;
    let lastObject: [start: number, end: number] | undefined;
    for (this.at = 0; ; this.at = end) {
      const tag = this.varint();
      const value = this.varint();
      const fieldEnd = this.at + ((tag & 7) === WITH_LENGTH ? value : 0);
      if (Number.isNaN(value) || fieldEnd > this.filled) break;
      if (tag >>> 3 === KVS) lastObject = [this.at, fieldEnd];
      end = fieldEnd;
    }
    if (end === 0) return;
    const [before, part] = [this.reply, digest('range', this.buffer, 0, end)];
    this.reply = {
      ...before,
      revision: before.revision || part.revision,
      modRevision: before.kvs === 0 ? part.modRevision : before.modRevision,
      kvs: before.kvs + part.kvs,
      more: before.more || part.more,
      lastKey: lastObject === undefined ? before.lastKey : keyOf(this.buffer.subarray(...lastObject)),
    };
    this.readBytes += end;
    this.drop(end);
  }

  /** NaN if its end has not arrived. */
  private varint(): number {
    for (let value = 0, i = 0; this.at < this.filled && i < MOST_VARINT_BYTES; i++) {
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
