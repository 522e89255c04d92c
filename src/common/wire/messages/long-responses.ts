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

/** A tag of one byte and a length below 2^32. */
const MAX_OPENING_BYTES = 6;
/** `insert` moves at most this many bytes. */
const MAX_MOVED_BYTES = 1024;

/** Writes bytes into a sequence of blocks from the pool. */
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

/** The header of a RangeResponse. Followed by its KeyValues and its end, it is a complete message. */
export function encodeRangeHeader(prefix: Buffer, revision: number, raftTerm: number): Buffer {
  const part = Buffer.allocUnsafe(headerSize(prefix, revision, raftTerm));
  writeHeader(prefix, revision, raftTerm, part, 0);
  return part;
}

/** Writes one encoded KeyValue of a RangeResponse. */
export function writeRangeKv(kv: Uint8Array, into: BlockWriter): void {
  into.field(KVS, kv);
}

/** Writes encoded KeyValues of a RangeResponse. */
export function writeRangeKvs(kvs: readonly Uint8Array[], into: BlockWriter): void {
  for (const kv of kvs) writeRangeKv(kv, into);
}

/** The end of a RangeResponse. */
export function encodeRangeEnd(more: boolean, count: number): Buffer {
  const part = Buffer.allocUnsafe((more ? 2 : 0) + (count === 0 ? 0 : sizeVarint(count)));
  const offset = more ? writeTrue(MORE, part, 0) : 0;
  if (count !== 0) writeVarintField(COUNT, count, part, offset);
  return part;
}

const CHUNK = shortTag('RangeStreamResponse', 'rangeResponse');

/** The start of a RangeStreamResponse whose RangeResponse has `chunkBytes`. */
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
const NO_BYTES = Buffer.alloc(0);
const HAS_SUCCEEDED = Buffer.alloc(2);
writeTrue(SUCCEEDED, HAS_SUCCEEDED, 0);

/** The tags and lengths before the response of one operation. They are known only when that response is complete. */
interface Opening {
  readonly tag: number;
  /** The position in `written` where they belong. */
  readonly position: number;
  /** The length of the message when the operation's response began. */
  readonly bytesBefore: number;
  bytes: Buffer;
}

/** Writes a TxnResponse piece by piece. Call the methods in the order of the operations. */
export class TxnResponseParts {
  private readonly header: Buffer;
  private readonly nestedHeader: Buffer;
  private readonly rangeHeader: Buffer;
  /** The message without the openings in `openings`. */
  private readonly written = new BlockWriter();
  /** The openings that are not in `written`, in the order of their positions. */
  private readonly openings: Opening[] = [];
  private openingBytes = 0;
  /** The openings of responses that are not complete yet. */
  private readonly open: Opening[] = [];
  private hasBegun = false;

  /** As in etcd, the header of a nested range has only the revision, and that of a nested transaction is empty. */
  constructor(prefix: Buffer, revision: number, raftTerm: number) {
    this.header = encodeRangeHeader(prefix, revision, raftTerm);
    this.nestedHeader = encodeRangeHeader(NO_PREFIX, 0, 0);
    this.rangeHeader = encodeRangeHeader(NO_PREFIX, revision, 0);
  }

  /** The length of the message so far. */
  get bytes(): number {
    return this.written.bytes + this.openingBytes;
  }

  beginTxn(succeeded: boolean): void {
    if (this.hasBegun) this.begin(RESPONSE_TXN);
    this.written.add(this.hasBegun ? this.nestedHeader : this.header);
    this.hasBegun = true;
    if (succeeded) this.written.add(HAS_SUCCEEDED);
  }

  beginRange(): void {
    this.begin(RESPONSE_RANGE);
    this.written.add(this.rangeHeader);
  }

  addKvs(kvs: readonly Uint8Array[]): void {
    writeRangeKvs(kvs, this.written);
  }

  endRange({ more, count }: { readonly more: boolean; readonly count: number }): void {
    this.written.add(encodeRangeEnd(more, count));
    this.end();
  }

  endTxn(): void {
    if (this.open.length > 0) this.end();
  }

  /** The complete message, after the last `endTxn`. Its blocks now belong to the caller. */
  whole(): OutgoingPart[] {
    const parts: OutgoingPart[] = [];
    let position = 0;
    let next = 0;
    for (const part of this.written.take()) {
      let { bytes } = part;
      for (; next < this.openings.length && this.openings[next]!.position < position + bytes.length; next++) {
        const opening = this.openings[next]!;
        const before = opening.position - position;
        if (before > 0) parts.push(ownPart(bytes.subarray(0, before)));
        parts.push(ownPart(opening.bytes));
        bytes = bytes.subarray(before);
        position = opening.position;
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
    this.openings.push(opening);
  }

  private end(): void {
    const opening = this.open.pop()!;
    const length = this.bytes - opening.bytesBefore;
    const inner = sizeDelimited(length);
    const bytes = Buffer.allocUnsafe(sizeDelimited(inner) - length);
    writeOpening(opening.tag, length, bytes, writeOpening(RESPONSES, inner, bytes, 0));
    // Before a short response, the opening is inserted directly. A million parts of a few bytes each would be slow to send.
    if (this.openings.at(-1) === opening && this.written.insert(opening.position, bytes)) {
      this.openings.pop();
      return;
    }
    opening.bytes = bytes;
    this.openingBytes += bytes.length;
  }
}
