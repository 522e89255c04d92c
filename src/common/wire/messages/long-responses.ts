/**
 * Range and Txn responses that are too long to be written at once. The server writes them piece by piece, while it reads the
 * data, into pooled blocks. The length of the message is known only at the end.
 */
import { BLOCK_BYTES, freeParts, type OutgoingPart, ownPart, takeBlock } from '../http2/output-blocks.ts';
import {
  shortTag,
  sizeDelimited,
  sizeVarint,
  writeBytesField,
  writeOpening,
  writeTrue,
  writeVarintField,
} from './fields.ts';
import { headerSize, writeHeader } from './response-header.ts';

/** The maximum size of a field prefix: a one-byte tag and a varint length below 2^32. */
const MAX_OPENING_BYTES = 6;
/** The maximum number of bytes that `BlockWriter.insert` shifts to make room for an insertion. */
const MAX_MOVED_BYTES = 1024;
const NO_BYTES = Buffer.alloc(0);

/** A part of a message, or a placeholder for `gapBytes` of KeyValues that exceed the memory budget, and are read again when they are sent. */
export interface MessagePart extends OutgoingPart {
  readonly gapBytes?: number;
}

/** Returns a placeholder part for `gapBytes` of unbuffered KeyValues, or an empty list if there are none. */
export function gapParts(gapBytes: number): MessagePart[] {
  return gapBytes === 0 ? [] : [{ ...ownPart(NO_BYTES), gapBytes }];
}

/** Writes bytes into a sequence of fixed-size blocks from the output buffer pool. */
export class BlockWriter {
  /** The number of bytes written so far. */
  bytes = 0;
  private parts: OutgoingPart[] = [];
  private block: Buffer | undefined;
  private used = 0;

  /** Writes a copy of the bytes. */
  add(bytes: Uint8Array): void {
    this.bytes += bytes.length;
    for (let taken = 0; taken < bytes.length;) {
      const block = this.blockWith(1);
      const take = Math.min(bytes.length - taken, BLOCK_BYTES - this.used);
      block.set(take === bytes.length ? bytes : bytes.subarray(taken, taken + take), this.used);
      this.used += take;
      taken += take;
    }
  }

  /** Writes a length-delimited field. */
  field(tag: number, bytes: Uint8Array): void {
    const size = sizeDelimited(bytes.length);
    if (this.block !== undefined && this.used + size <= BLOCK_BYTES) {
      this.used = writeBytesField(tag, bytes, this.block, this.used);
      this.bytes += size;
      return;
    }
    this.used = writeOpening(tag, bytes.length, this.blockWith(MAX_OPENING_BYTES), this.used);
    this.bytes += size - bytes.length;
    this.add(bytes);
  }

  /** Inserts bytes at `position`. Returns false if too many bytes would have to move, or if they are in several blocks. */
  insert(position: number, bytes: Uint8Array): boolean {
    const { block, used } = this;
    const at = position - (this.bytes - used);
    if (block === undefined || at < 0 || used - at > MAX_MOVED_BYTES || used + bytes.length > BLOCK_BYTES) return false;
    block.copyWithin(at + bytes.length, at, used);
    block.set(bytes, at);
    this.used += bytes.length;
    this.bytes += bytes.length;
    return true;
  }

  /** Returns the bytes written since the last call. Their blocks now belong to the caller. */
  take(): OutgoingPart[] {
    this.close();
    const { parts } = this;
    this.parts = [];
    return parts;
  }

  /** Drops the bytes written since the last call of `take`. */
  drop(): void {
    freeParts(this.take());
  }

  /** The current block if it has room for `bytes`, or else a new one. */
  private blockWith(bytes: number): Buffer {
    if (this.block !== undefined && this.used + bytes <= BLOCK_BYTES) return this.block;
    this.close();
    return (this.block = takeBlock());
  }

  private close(): void {
    const { block, used } = this;
    if (block !== undefined) this.parts.push({ bytes: block.subarray(0, used), block });
    this.block = undefined;
    this.used = 0;
  }
}

const KVS = shortTag('RangeResponse', 'kvs');
const MORE = shortTag('RangeResponse', 'more');
const COUNT = shortTag('RangeResponse', 'count');

/** Encodes the header field of a RangeResponse. Append the KeyValues and `encodeRangeEnd` to complete the message. */
export function encodeRangeHeader(prefix: Buffer, revision: number, raftTerm: number): Buffer {
  const part = Buffer.allocUnsafe(headerSize(prefix, revision, raftTerm));
  writeHeader(prefix, revision, raftTerm, part, 0);
  return part;
}

/** Writes one encoded KeyValue of a RangeResponse. */
export function writeRangeKv(kv: Uint8Array, into: BlockWriter): void {
  into.field(KVS, kv);
}

/** The bytes that `writeRangeKv` writes. */
export function rangeKvSize(kv: Uint8Array): number {
  return sizeDelimited(kv.length);
}

export function rangeKvsSize(kvs: readonly Uint8Array[]): number {
  return kvs.reduce((sum, kv) => sum + rangeKvSize(kv), 0);
}

/**
 * Encodes a batch of KeyValues for a RangeResponse. Only the last KeyValue in a batch can be large, so it is returned
 * as a separate array instead of being copied.
 */
export function encodeRangeKvs(kvs: readonly Uint8Array[]): Uint8Array[] {
  const last = kvs.at(-1);
  if (last === undefined) return [];
  const head = Buffer.allocUnsafe(rangeKvsSize(kvs) - last.length);
  let offset = 0;
  for (const kv of kvs.slice(0, -1)) offset = writeBytesField(KVS, kv, head, offset);
  writeOpening(KVS, last.length, head, offset);
  return [head, last];
}

/** Encodes the trailing fields of a RangeResponse: `more` and `count`. */
export function encodeRangeEnd(more: boolean, count: number): Buffer {
  const part = Buffer.allocUnsafe((more ? 2 : 0) + (count === 0 ? 0 : sizeVarint(count)));
  const offset = more ? writeTrue(MORE, part, 0) : 0;
  if (count !== 0) writeVarintField(COUNT, count, part, offset);
  return part;
}

const CHUNK = shortTag('RangeStreamResponse', 'rangeResponse');

/** Encodes the tag and length prefix that wrap a RangeResponse of `chunkBytes` in a RangeStreamResponse. */
export function encodeChunkOpening(chunkBytes: number): Buffer {
  const part = Buffer.allocUnsafe(sizeDelimited(chunkBytes) - chunkBytes);
  writeOpening(CHUNK, chunkBytes, part, 0);
  return part;
}

const SUCCEEDED = shortTag('TxnResponse', 'succeeded');
const RESPONSES = shortTag('TxnResponse', 'responses');
const RESPONSE_RANGE = shortTag('ResponseOp', 'responseRange');
const RESPONSE_TXN = shortTag('ResponseOp', 'responseTxn');

const NO_PREFIX = Buffer.alloc(0);
const HAS_SUCCEEDED = Buffer.alloc(2);
writeTrue(SUCCEEDED, HAS_SUCCEEDED, 0);

/**
 * The protobuf tags and length prefixes that precede one operation's response in a TxnResponse. The lengths are known
 * only when that response is complete.
 */
interface Opening {
  readonly tag: number;
  /** The offset in `written` at which to insert the tags and lengths. */
  readonly position: number;
  /** The length of the message when the operation's response began. */
  readonly bytesBefore: number;
  bytes: Buffer;
}

/** A placeholder for unbuffered KeyValues that belong at an offset in `written`. */
interface Gap {
  readonly position: number;
  readonly gapBytes: number;
}

/** Writes a TxnResponse piece by piece. Call the methods in the order of the operations. */
export class TxnResponseParts {
  private readonly header: Buffer;
  private readonly nestedHeader: Buffer;
  private readonly rangeHeader: Buffer;
  /** The bytes encoded so far, without the length prefixes and placeholders that are pending in `insertions`. */
  private readonly written = new BlockWriter();
  /** The length prefixes and placeholders that must still be spliced into `written`, sorted by position. */
  private readonly insertions: (Opening | Gap)[] = [];
  private insertedBytes = 0;
  /** A stack with the length prefix of each nested response that is still being written. */
  private readonly open: Opening[] = [];
  private readonly admit: (kv: Uint8Array) => boolean;
  /** The size of the current range's KeyValues that were not buffered. */
  private gapBytes = 0;
  /** The `succeeded` flag of the transaction and of each nested transaction, in the order in which they began. */
  readonly outcomes: boolean[] = [];

  /**
   * `admit` decides whether to buffer each KeyValue. A rejected KeyValue still counts toward the message length. After
   * its first rejection, `admit` must reject all later KeyValues.
   */
  constructor(prefix: Buffer, revision: number, raftTerm: number, admit: (kv: Uint8Array) => boolean) {
    this.admit = admit;
    this.header = encodeRangeHeader(prefix, revision, raftTerm);
    // As in etcd, the header of a nested range has only the revision, and that of a nested transaction is empty.
    this.nestedHeader = encodeRangeHeader(NO_PREFIX, 0, 0);
    this.rangeHeader = encodeRangeHeader(NO_PREFIX, revision, 0);
  }

  /** The length of the message so far. */
  get bytes(): number {
    return this.written.bytes + this.insertedBytes + this.gapBytes;
  }

  beginTxn(succeeded: boolean): void {
    const isNested = this.outcomes.length > 0;
    if (isNested) this.begin(RESPONSE_TXN);
    this.written.add(isNested ? this.nestedHeader : this.header);
    this.outcomes.push(succeeded);
    if (succeeded) this.written.add(HAS_SUCCEEDED);
  }

  beginRange(): void {
    this.begin(RESPONSE_RANGE);
    this.written.add(this.rangeHeader);
  }

  addKvs(kvs: readonly Uint8Array[]): void {
    for (const kv of kvs) {
      if (this.admit(kv)) writeRangeKv(kv, this.written);
      else this.gapBytes += rangeKvSize(kv);
    }
  }

  endRange({ more, count }: { readonly more: boolean; readonly count: number }): void {
    if (this.gapBytes > 0) this.insertions.push({ position: this.written.bytes, gapBytes: this.gapBytes });
    this.insertedBytes += this.gapBytes;
    this.gapBytes = 0;
    this.written.add(encodeRangeEnd(more, count));
    this.end();
  }

  endTxn(): void {
    if (this.open.length > 0) this.end();
  }

  /** The complete message, after the last `endTxn`. Its blocks now belong to the caller. */
  whole(): MessagePart[] {
    const parts: MessagePart[] = [];
    let position = 0;
    let next = 0;
    for (const part of this.written.take()) {
      let { bytes } = part;
      for (; next < this.insertions.length && this.insertions[next]!.position < position + bytes.length; next++) {
        const insertion = this.insertions[next]!;
        const before = insertion.position - position;
        if (before > 0) parts.push(ownPart(bytes.subarray(0, before)));
        if ('gapBytes' in insertion) parts.push(...gapParts(insertion.gapBytes));
        else parts.push(ownPart(insertion.bytes));
        bytes = bytes.subarray(before);
        position = insertion.position;
      }
      parts.push({ bytes, block: part.block });
      position += bytes.length;
    }
    return parts;
  }

  /** Drops the message. */
  drop(): void {
    this.written.drop();
  }

  private begin(tag: number): void {
    const opening = { tag, position: this.written.bytes, bytesBefore: this.bytes, bytes: NO_BYTES };
    this.open.push(opening);
    this.insertions.push(opening);
  }

  private end(): void {
    const opening = this.open.pop()!;
    const length = this.bytes - opening.bytesBefore;
    const inner = sizeDelimited(length);
    const bytes = Buffer.allocUnsafe(sizeDelimited(inner) - length);
    writeOpening(opening.tag, length, bytes, writeOpening(RESPONSES, inner, bytes, 0));
    // For a short response, insert the length prefix in place. A million tiny parts would be slow to send.
    if (this.insertions.at(-1) === opening && this.written.insert(opening.position, bytes)) {
      this.insertions.pop();
      return;
    }
    opening.bytes = bytes;
    this.insertedBytes += bytes.length;
  }
}
