/**
 * Sizes, writes and reads single fields and nested messages, for the hand-written codecs. Their tags take one byte, because all
 * of their field numbers are below 16 (except one in Compare).
 */
import { isUtf8 } from 'node:buffer';
import { DecodeError, type Message, type MessageInput, type MessageName, type Schema } from '../../api/index.ts';
import { writeKey } from '../../api/key-value.ts';
import { bigVarintSize, type Reader, tagOf, varintSize, writeBigVarint, writeVarint } from '../../api/protobuf.ts';
import { type ByteSource, type ByteString, writeBytes } from '../../base/bytes.ts';
import { assert } from '../../base/errors.ts';

/** A protobuf reader over a Buffer, which decodes text much faster than a plain Uint8Array. */
export type BufferReader = Reader<Buffer>;

/** A low-level codec that other codecs can nest. It allocates no buffer and writes no length prefix. */
export interface RawCodec<M extends MessageName> {
  readonly size: (message: MessageInput<M>) => number;
  readonly write: (message: MessageInput<M>, into: Buffer, offset: number) => number;
  /** Reads up to `reader.end`. */
  readonly read: (reader: BufferReader) => Message<M>;
}

/** The value of an absent `bytes` field. */
export const NO_BYTES: Uint8Array = Buffer.alloc(0);

/** The tag of a field, which must take one byte. */
export function shortTag<M extends MessageName>(message: M, field: keyof Schema[M] & string): number {
  const tag = tagOf(message, field);
  assert(tag < 0x80, `the tag of ${message}.${field} takes more than one byte`);
  return tag;
}

/** The size of a length-delimited field with `length` bytes, including a tag of one byte. */
export function sizeDelimited(length: number): number {
  return 1 + varintSize(length) + length;
}

export function sizeVarint(value: number): number {
  return 1 + varintSize(value);
}

export function sizeBigVarint(value: bigint): number {
  return 1 + bigVarintSize(value);
}

/** Writes the tag and length of a length-delimited field. Write its content after them. */
export function writeOpening(tag: number, length: number, into: Buffer, offset: number): number {
  into[offset] = tag;
  return writeVarint(length, into, offset + 1);
}

export function writeVarintField(tag: number, value: number, into: Buffer, offset: number): number {
  into[offset] = tag;
  return writeVarint(value, into, offset + 1);
}

export function writeBigVarintField(tag: number, value: bigint, into: Buffer, offset: number): number {
  into[offset] = tag;
  return writeBigVarint(value, into, offset + 1);
}

export function writeTrue(tag: number, into: Buffer, offset: number): number {
  into[offset] = tag;
  into[offset + 1] = 1;
  return offset + 2;
}

export function writeBytesField(tag: number, bytes: Uint8Array | ByteSource, into: Buffer, offset: number): number {
  return writeBytes(bytes, into, writeOpening(tag, bytes.length, into, offset));
}

export function writeKeyField(tag: number, key: ByteString | ByteSource, into: Buffer, offset: number): number {
  return writeKey(key, into, writeOpening(tag, key.length, into, offset));
}

export function readKey(reader: BufferReader): ByteString {
  const length = reader.length();
  return reader.bytes.toString('latin1', reader.pos, (reader.pos += length));
}

/** Returns a view of the reader's bytes. */
export function readBytes(reader: BufferReader): Uint8Array {
  const length = reader.length();
  return reader.bytes.subarray(reader.pos, (reader.pos += length));
}

export function readText(reader: BufferReader): string {
  const length = reader.length();
  const start = reader.pos;
  const text = reader.bytes.toString('utf8', start, (reader.pos += length));
  // Node decodes invalid UTF-8 as U+FFFD. Valid text can contain that character too, so check the bytes to be sure.
  if (text.includes('\ufffd') && !isUtf8(reader.bytes.subarray(start, reader.pos))) {
    throw new DecodeError('text is not UTF-8');
  }
  return text;
}

/** Returns a Buffer view of `bytes`, without copying. */
export function bufferOver(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** A nested message as an object or as its encoded bytes. */
type Nested<M extends MessageName> = MessageInput<M> | Uint8Array;

/** The size of the field, or 0 if it is absent. */
export function sizeNested<M extends MessageName>(codec: RawCodec<M>, nested: Nested<M> | undefined): number {
  return nested === undefined ? 0 : sizeDelimited(bodySize(codec, nested));
}

export function writeNested<M extends MessageName>(
  codec: RawCodec<M>,
  tag: number,
  nested: Nested<M> | undefined,
  into: Buffer,
  offset: number,
): number {
  if (nested === undefined) return offset;
  offset = writeOpening(tag, bodySize(codec, nested), into, offset);
  if (!(nested instanceof Uint8Array)) return codec.write(nested, into, offset);
  into.set(nested, offset);
  return offset + nested.length;
}

export function sizeList<M extends MessageName>(codec: RawCodec<M>, list: readonly Nested<M>[] | undefined): number {
  let size = 0;
  if (list !== undefined) for (const nested of list) size += sizeDelimited(bodySize(codec, nested));
  return size;
}

export function writeList<M extends MessageName>(
  codec: RawCodec<M>,
  tag: number,
  list: readonly Nested<M>[] | undefined,
  into: Buffer,
  offset: number,
): number {
  if (list !== undefined) for (const nested of list) offset = writeNested(codec, tag, nested, into, offset);
  return offset;
}

function bodySize<M extends MessageName>(codec: RawCodec<M>, nested: Nested<M>): number {
  return nested instanceof Uint8Array ? nested.length : codec.size(nested);
}
