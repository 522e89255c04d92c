/**
 * Protobuf's wire format: varints, a reader of fields, and the tags that the schema gives to fields.
 *
 * Numbers must be whole and within ±2^53, bigints within 64 bits, signed or unsigned. A negative number takes ten bytes.
 * Nothing here allocates. Source: protobuf.dev, "Encoding".
 */
import { ENUMS, type FieldRow, type MessageName, SCHEMA, type Schema } from './schema.ts';

/** Bytes that are not a valid message: too short, a varint over 64 bits, a wrong wire type, or text that is not UTF-8. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError';
}

const TWO_32 = 4294967296;
const scratch = new DataView(new ArrayBuffer(8));

/** The size of `value` in bytes when encoded as a varint. */
export function varintSize(value: number): number {
  if (value < 0) return 10;
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  if (value < 0x200000) return 3;
  if (value < 0x10000000) return 4;
  if (value < 0x800000000) return 5;
  if (value < 0x40000000000) return 6;
  if (value < 0x2000000000000) return 7;
  return 8;
}

/** Writes `value` at `offset` and returns the offset after it. */
export function writeVarint(value: number, into: Uint8Array, offset: number): number {
  if (value < 0) return writeHalves(value | 0, Math.floor(value / TWO_32) | 0, into, offset);
  while (value >= TWO_32) {
    const low = value & 0x7f;
    into[offset++] = low | 0x80;
    value = (value - low) / 128;
  }
  value >>>= 0;
  while (value > 0x7f) {
    into[offset++] = (value & 0x7f) | 0x80;
    value >>>= 7;
  }
  into[offset++] = value;
  return offset;
}

export function bigVarintSize(value: bigint): number {
  if (value >= 0n && value < 0x10000000000000n) return varintSize(Number(value));
  scratch.setBigUint64(0, value);
  const high = scratch.getUint32(0);
  if (high < 0x1000000) return 8;
  return high >>> 31 === 0 ? 9 : 10;
}

export function writeBigVarint(value: bigint, into: Uint8Array, offset: number): number {
  if (value >= 0n && value < 0x10000000000000n) return writeVarint(Number(value), into, offset);
  scratch.setBigUint64(0, value);
  return writeHalves(scratch.getInt32(4), scratch.getInt32(0), into, offset);
}

function writeHalves(low: number, high: number, into: Uint8Array, offset: number): number {
  while (high !== 0) {
    into[offset++] = (low & 0x7f) | 0x80;
    low = (low >>> 7) | (high << 25);
    high >>>= 7;
  }
  return writeVarint(low >>> 0, into, offset);
}

/**
 * Combines two 32-bit halves into a signed 64-bit integer: exact within ±(2^53 - 1), ±2^53 beyond (see `Scalars` in
 * `schema.ts`).
 */
function int64FromHalves(low: number, high: number): number {
  const value = (high | 0) * TWO_32 + (low >>> 0);
  if (value > 9007199254740991) return 9007199254740992;
  return value < -9007199254740991 ? -9007199254740992 : value;
}

/** Like `int64FromHalves`, but unsigned. */
function uint64FromHalves(low: number, high: number): number {
  const value = (high >>> 0) * TWO_32 + (low >>> 0);
  return value > 9007199254740991 ? 9007199254740992 : value;
}

function bigInt64FromHalves(low: number, high: number): bigint {
  if (high === 0 && low === 0) return 0n;
  scratch.setInt32(0, high);
  scratch.setInt32(4, low);
  return scratch.getBigInt64(0);
}

function bigUint64FromHalves(low: number, high: number): bigint {
  if (high === 0 && low === 0) return 0n;
  scratch.setInt32(0, high);
  scratch.setInt32(4, low);
  return scratch.getBigUint64(0);
}

export const WIRE_VARINT = 0;
const WIRE_FIXED64 = 1;
export const WIRE_BYTES = 2;
const WIRE_START_GROUP = 3;
const WIRE_END_GROUP = 4;
export const WIRE_FIXED32 = 5;

/** The nesting limit for protobuf groups, which the reader skips. etcd uses no groups, so deep nesting is malicious. */
const MAX_GROUP_DEPTH = 32;

/**
 * The nesting limit for messages. Only transactions are recursive, and each adds two levels (TxnRequest and RequestOp).
 * etcd allows 128 operations per transaction, including nested operations, so a valid request has at most 256 levels.
 */
const MAX_DEPTH = 300;

/** The size of a 64-bit varint, at seven bits per byte. */
const MAX_VARINT_BYTES = 10;

/**
 * Reads the fields of a protobuf message in `bytes[pos, end)`. A read that would go past `end` throws DecodeError. To read a
 * nested message, call `open`, which moves `end` to the end of that message, and then `close`, which restores it.
 */
export class Reader<B extends Uint8Array = Uint8Array> {
  bytes: B;
  pos: number;
  end: number;
  #depth = 0;
  #low = 0;
  #high = 0;

  constructor(bytes: B, start = 0, end = bytes.length) {
    checkBounds(bytes, start, end);
    this.bytes = bytes;
    this.pos = start;
    this.end = end;
  }

  /** Points the reader at another message, so that the reader can be reused. */
  reset(bytes: B, start = 0, end = bytes.length): void {
    checkBounds(bytes, start, end);
    this.bytes = bytes;
    this.pos = start;
    this.end = end;
    this.#depth = 0;
  }

  /** The next field's tag: `number << 3 | wireType`. */
  tag(): number {
    const first = this.pos < this.end ? this.bytes[this.pos]! : 0x80;
    if (first < 0x80) {
      this.pos++;
      if (first < 8) throw new DecodeError('field number is 0');
      return first;
    }
    this.#varint();
    if (this.#high !== 0) throw new DecodeError('field number is above 2^29 - 1');
    const tag = this.#low >>> 0;
    if (tag < 8) throw new DecodeError('field number is 0');
    return tag;
  }

  /** Reads the length prefix of a `bytes`, `string` or message field. Throws if the value would extend past `end`. */
  length(): number {
    const first = this.pos < this.end ? this.bytes[this.pos]! : 0x80;
    let length = first;
    if (first < 0x80) {
      this.pos++;
    } else {
      this.#varint();
      if (this.#high !== 0) throw new DecodeError('field is longer than the message');
      length = this.#low >>> 0;
    }
    if (length > this.end - this.pos) throw new DecodeError('field is longer than the message');
    return length;
  }

  /** Enters a nested message. Pass the result to `close`. */
  open(): number {
    const length = this.length();
    if (++this.#depth > MAX_DEPTH) throw new DecodeError('messages are nested too deeply');
    const outer = this.end;
    this.end = this.pos + length;
    return outer;
  }

  close(outer: number): void {
    this.#depth--;
    this.end = outer;
  }

  int64(): number {
    const first = this.pos < this.end ? this.bytes[this.pos]! : 0x80;
    if (first < 0x80) {
      this.pos++;
      return first;
    }
    this.#varint();
    return int64FromHalves(this.#low, this.#high);
  }

  uint64(): number {
    this.#varint();
    return uint64FromHalves(this.#low, this.#high);
  }

  /** An enum's value: the lower 32 bits, as other implementations read it. */
  int32(): number {
    this.#varint();
    return this.#low | 0;
  }

  uint32(): number {
    this.#varint();
    return this.#low >>> 0;
  }

  bool(): boolean {
    this.#varint();
    return (this.#low | this.#high) !== 0;
  }

  bigInt64(): bigint {
    this.#varint();
    return bigInt64FromHalves(this.#low, this.#high);
  }

  bigUint64(): bigint {
    this.#varint();
    return bigUint64FromHalves(this.#low, this.#high);
  }

  /** Skips the value of an unknown field, which may be a group. */
  skip(tag: number, depth = 0): void {
    switch (tag & 7) {
      case WIRE_VARINT:
        return this.#skipVarint();
      case WIRE_FIXED64:
        return this.#advance(8);
      case WIRE_BYTES:
        return this.#advance(this.length());
      case WIRE_FIXED32:
        return this.#advance(4);
      case WIRE_START_GROUP:
        return this.#skipGroup(tag >>> 3, depth);
      default:
        throw new DecodeError(`a field cannot start with wire type ${tag & 7}`);
    }
  }

  #skipGroup(number: number, depth: number): void {
    if (depth >= MAX_GROUP_DEPTH) throw new DecodeError('groups are nested too deeply');
    for (;;) {
      const tag = this.tag();
      if ((tag & 7) === WIRE_END_GROUP) {
        if (tag >>> 3 !== number) throw new DecodeError('group ends without a start');
        return;
      }
      this.skip(tag, depth + 1);
    }
  }

  #advance(count: number): void {
    if (count > this.end - this.pos) throw new DecodeError('message is too short');
    this.pos += count;
  }

  #skipVarint(): void {
    const { bytes, end, pos } = this;
    for (let i = 0; i < MAX_VARINT_BYTES; i++) {
      if (pos + i >= end) throw new DecodeError('message is too short');
      if (bytes[pos + i]! >= 0x80) continue;
      if (i === MAX_VARINT_BYTES - 1 && bytes[pos + i]! > 1) break;
      this.pos = pos + i + 1;
      return;
    }
    throw new DecodeError('varint has more than 64 bits');
  }

  /** Reads a varint into `#low` and `#high`. */
  #varint(): void {
    const { bytes, end } = this;
    let pos = this.pos;
    if (pos < end && bytes[pos]! < 0x80) {
      this.#low = bytes[pos]!;
      this.#high = 0;
      this.pos = pos + 1;
      return;
    }
    let low = 0;
    let high = 0;
    for (let shift = 0; shift < 70; shift += 7) {
      if (pos >= end) throw new DecodeError('message is too short');
      const byte = bytes[pos++]!;
      const bits = byte & 0x7f;
      if (shift < 28) {
        low |= bits << shift;
      } else if (shift === 28) {
        low |= bits << 28;
        high = bits >>> 4;
      } else {
        if (shift === 63 && bits > 1) break;
        high |= bits << (shift - 32);
      }
      if (byte < 0x80) {
        this.pos = pos;
        this.#low = low;
        this.#high = high;
        return;
      }
    }
    throw new DecodeError('varint has more than 64 bits');
  }
}

function checkBounds(bytes: Uint8Array, start: number, end: number): void {
  if (!(start >= 0 && start <= end && end <= bytes.length))
    throw new RangeError(`bytes ${start} to ${end} are out of range`);
}

/** The wire type of one value of `type`. */
export function wireTypeOf(type: string): number {
  switch (type) {
    case 'key':
    case 'bytes':
    case 'string':
      return WIRE_BYTES;
    case 'bool':
    case 'uint32':
    case 'int64':
    case 'uint64':
    case 'bigInt64':
    case 'bigUint64':
      return WIRE_VARINT;
    default:
      return type in ENUMS ? WIRE_VARINT : WIRE_BYTES;
  }
}

/** The tag before each value of a field: field number and wire type. Repeated scalars get the unpacked tag. */
export function tagOf<M extends MessageName>(message: M, field: keyof Schema[M] & string): number {
  const [number, type] = (SCHEMA[message] as Readonly<Record<string, FieldRow>>)[field]!;
  return ((number << 3) | wireTypeOf(type.replace(/\[\]$|\?$/, ''))) >>> 0;
}

const numbersOf = new Map<MessageName, ReadonlySet<number>>();

/** Skips a field that is not in the schema of `message`. Like etcd, throws if a known field has the wrong wire type. */
export function skipUnknown(message: MessageName, reader: Reader, tag: number): void {
  const numbers = numbersOf.getOrInsertComputed(
    message,
    () => new Set(Object.values(SCHEMA[message] as Readonly<Record<string, FieldRow>>).map(([number]) => number)),
  );
  if (numbers.has(tag >>> 3)) throw new DecodeError(`${message} field ${tag >>> 3} has wire type ${tag & 7}`);
  reader.skip(tag);
}

/** A field's name in the .proto file. The JSON gateway uses the same name. */
export function protoNameOf(field: string, row: FieldRow): string {
  return row[2] ?? field.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
