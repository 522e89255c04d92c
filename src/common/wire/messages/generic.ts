/** Compiles codecs from the schema, for all messages that are not on the hot path. */
import {
  ENUMS,
  type FieldRow,
  type Message,
  type MessageInput,
  type MessageName,
  type Scalars,
  type ScalarType,
  SCHEMA,
} from '../../api/index.ts';
import { writeKey } from '../../api/key-value.ts';
import {
  bigVarintSize,
  skipUnknown,
  tagOf,
  varintSize,
  WIRE_BYTES,
  writeBigVarint,
  writeVarint,
} from '../../api/protobuf.ts';
import { type ByteSource, type ByteString, writeBytes } from '../../base/bytes.ts';
import { type BufferReader, NO_BYTES, type RawCodec, readBytes, readKey, readText } from './fields.ts';

interface FieldCodec {
  readonly number: number;
  readonly name: string;
  /** The value of an absent field. */
  initial(): unknown;
  size(value: unknown): number;
  write(value: unknown, into: Buffer, offset: number): number;
  /** Reads one occurrence of the field into `message`. */
  read(reader: BufferReader, tag: number, message: Record<string, unknown>): void;
}

/** Finds the codec of a nested message. It is called on first use, because messages may contain each other. */
type RawCodecOf = (name: MessageName) => RawCodec<MessageName>;

export function compileCodec<M extends MessageName>(name: M, rawCodecOf: RawCodecOf): RawCodec<M> {
  const rows = Object.entries(SCHEMA[name] as Readonly<Record<string, FieldRow>>);
  const oneof = rows.filter(([, [, type]]) => type.endsWith('?')).map(([field]) => field);
  const fields = rows.map(([field, row]) => compileField(name, field, row, oneof, rawCodecOf));
  const ascending = [...fields].sort((a, b) => a.number - b.number);
  const byNumber = new Map(fields.map((field) => [field.number, field]));
  return {
    size(message) {
      const record = message as Readonly<Record<string, unknown>>;
      let size = 0;
      for (const field of fields) {
        const value = record[field.name];
        if (value !== undefined) size += field.size(value);
      }
      return size;
    },
    write(message, into, offset) {
      const record = message as Readonly<Record<string, unknown>>;
      for (const field of ascending) {
        const value = record[field.name];
        if (value !== undefined) offset = field.write(value, into, offset);
      }
      return offset;
    },
    read(reader) {
      const message: Record<string, unknown> = {};
      for (const field of fields) message[field.name] = field.initial();
      while (reader.pos < reader.end) {
        const tag = reader.tag();
        const field = byNumber.get(tag >>> 3);
        if (field === undefined) reader.skip(tag);
        else field.read(reader, tag, message);
      }
      return message as Message<M>;
    },
  };
}

function compileField(
  message: MessageName,
  name: string,
  [number, type]: FieldRow,
  oneof: readonly string[],
  rawCodecOf: RawCodecOf,
): FieldCodec {
  const item = type.replace(/\[\]$|\?$/, '');
  const tag = tagOf(message, name as never);
  const isMessage = item in SCHEMA;
  const kind: Kind<unknown> = isMessage
    ? messageKind(item as MessageName, rawCodecOf)
    : item in ENUMS
      ? ENUM_KIND
      : SCALAR_KINDS[item as ScalarType];
  if (type.endsWith('[]')) {
    return item in ENUMS ? packedField(message, number, name, kind) : repeatedField(message, number, name, tag, kind);
  }
  const members = type.endsWith('?') ? oneof : [];
  return singleField(message, number, name, tag, kind, members, isMessage || members.length > 0);
}

/** An `explicit` field (a message or a oneof member) is written if it is set, any other field only if it is not zero. */
function singleField(
  message: MessageName,
  number: number,
  name: string,
  tag: number,
  kind: Kind<unknown>,
  oneof: readonly string[],
  explicit: boolean,
): FieldCodec {
  const tagSize = varintSize(tag);
  return {
    number,
    name,
    initial: () => (explicit ? undefined : kind.zero),
    size: (value) => (!explicit && kind.isZero(value) ? 0 : tagSize + kind.size(value)),
    write(value, into, offset) {
      if (!explicit && kind.isZero(value)) return offset;
      return kind.write(value, into, writeVarint(tag, into, offset));
    },
    read(reader, found, target) {
      if (found !== tag) return skipUnknown(message, reader, found);
      for (const member of oneof) target[member] = undefined;
      target[name] = kind.read(reader);
    },
  };
}

function repeatedField(
  message: MessageName,
  number: number,
  name: string,
  tag: number,
  kind: Kind<unknown>,
): FieldCodec {
  const tagSize = varintSize(tag);
  return {
    number,
    name,
    initial: () => [],
    size(values) {
      let size = 0;
      for (const value of values as readonly unknown[]) size += tagSize + kind.size(value);
      return size;
    },
    write(values, into, offset) {
      for (const value of values as readonly unknown[])
        offset = kind.write(value, into, writeVarint(tag, into, offset));
      return offset;
    },
    read(reader, found, target) {
      if (found !== tag) return skipUnknown(message, reader, found);
      (target[name] as unknown[]).push(kind.read(reader));
    },
  };
}

/** A repeated enum is written in packed form, as proto3 does, and read in both forms. */
function packedField(message: MessageName, number: number, name: string, kind: Kind<unknown>): FieldCodec {
  const tag = (number << 3) | WIRE_BYTES;
  const loose = number << 3;
  const bodySize = (values: readonly unknown[]): number => {
    let size = 0;
    for (const value of values) size += kind.size(value);
    return size;
  };
  return {
    number,
    name,
    initial: () => [],
    size(values) {
      const body = bodySize(values as readonly unknown[]);
      return body === 0 ? 0 : varintSize(tag) + varintSize(body) + body;
    },
    write(values, into, offset) {
      const body = bodySize(values as readonly unknown[]);
      if (body === 0) return offset;
      offset = writeVarint(body, into, writeVarint(tag, into, offset));
      for (const value of values as readonly unknown[]) offset = kind.write(value, into, offset);
      return offset;
    },
    read(reader, found, target) {
      const values = target[name] as unknown[];
      if (found === loose) {
        values.push(kind.read(reader));
      } else if (found === tag) {
        const outer = reader.open();
        while (reader.pos < reader.end) values.push(kind.read(reader));
        reader.close(outer);
      } else {
        skipUnknown(message, reader, found);
      }
    },
  };
}

function messageKind(name: MessageName, rawCodecOf: RawCodecOf): Kind<unknown> {
  let known: RawCodec<MessageName> | undefined;
  const codec = (): RawCodec<MessageName> => (known ??= rawCodecOf(name));
  const bodySize = (value: unknown): number =>
    value instanceof Uint8Array ? value.length : codec().size(value as MessageInput<MessageName>);
  return {
    zero: undefined,
    isZero: (value) => value === undefined,
    size(value) {
      const body = bodySize(value);
      return varintSize(body) + body;
    },
    write(value, into, offset) {
      offset = writeVarint(bodySize(value), into, offset);
      if (!(value instanceof Uint8Array)) return codec().write(value as MessageInput<MessageName>, into, offset);
      into.set(value, offset);
      return offset + value.length;
    },
    read(reader) {
      const outer = reader.open();
      const message = codec().read(reader);
      reader.close(outer);
      return message;
    },
  };
}

export interface Kind<T> {
  readonly zero: T;
  isZero(value: T): boolean;
  size(value: T): number;
  write(value: T, into: Buffer, offset: number): number;
  read(reader: BufferReader): T;
}

const key: Kind<ByteString> = {
  zero: '',
  isZero: (value) => value === '',
  size: (value) => varintSize(value.length) + value.length,
  write: (value: ByteString | ByteSource, into, offset) =>
    writeKey(value, into, writeVarint(value.length, into, offset)),
  read: readKey,
};

const bytes: Kind<Uint8Array> = {
  zero: NO_BYTES,
  isZero: (value) => value.length === 0,
  size: (value) => varintSize(value.length) + value.length,
  write: (value: Uint8Array | ByteSource, into, offset) =>
    writeBytes(value, into, writeVarint(value.length, into, offset)),
  read: readBytes,
};

const string: Kind<string> = {
  zero: '',
  isZero: (value) => value === '',
  size(value) {
    const length = Buffer.byteLength(value);
    return varintSize(length) + length;
  },
  write(value, into, offset) {
    offset = writeVarint(Buffer.byteLength(value), into, offset);
    return offset + into.write(value, offset);
  },
  read: readText,
};

const bool: Kind<boolean> = {
  zero: false,
  isZero: (value) => !value,
  size: () => 1,
  write(value, into, offset) {
    into[offset] = value ? 1 : 0;
    return offset + 1;
  },
  read: (reader) => reader.bool(),
};

const number = (read: (reader: BufferReader) => number): Kind<number> => ({
  zero: 0,
  isZero: (value) => value === 0,
  size: varintSize,
  write: writeVarint,
  read,
});

const big = (read: (reader: BufferReader) => bigint): Kind<bigint> => ({
  zero: 0n,
  isZero: (value) => value === 0n,
  size: bigVarintSize,
  write: writeBigVarint,
  read,
});

const SCALAR_KINDS: { readonly [T in keyof Scalars]: Kind<Scalars[T]> } = {
  key,
  bytes,
  string,
  bool,
  uint32: number((reader) => reader.uint32()),
  int64: number((reader) => reader.int64()),
  uint64: number((reader) => reader.uint64()),
  bigInt64: big((reader) => reader.bigInt64()),
  bigUint64: big((reader) => reader.bigUint64()),
};

/** All enums share this codec, because an enum field is a plain number. */
const ENUM_KIND = number((reader) => reader.int32());
