/** Converts an encoded message to JSON while it arrives, so that a long response is never in memory as a whole. */
import { DecodeError, SCHEMA, type FieldRow, type MessageName } from '../../../common/api/index.ts';
import { protoNameOf, Reader, WIRE_BYTES } from '../../../common/api/protobuf.ts';
import { jsonFromEncoded } from './json-messages.ts';

/** The longest protobuf field header: a tag and a 64-bit varint. */
const MAX_FIELD_HEAD_BYTES = 15;
/** Base64 encodes groups of three bytes. */
const BASE64_GROUP_BYTES = 3;

/** A message or a byte string whose end has not arrived yet. */
interface OpenValue {
  /** Undefined for a byte string. */
  readonly message: MessageName | undefined;
  /** The byte offset at which this value ends, from the start of the top-level message. */
  readonly endOffset: number;
  lastField?: Field;
}

interface Field {
  readonly name: string;
  readonly type: string;
  readonly isList: boolean;
}

/** The items of a list must be adjacent in the message, as every protobuf encoder writes them. */
export class JsonTranscoder {
  readonly #open: OpenValue[];
  #pending: Buffer = Buffer.alloc(0);
  /** The offset of `#pending` in the whole message. */
  #offset = 0;
  #text = '{';

  constructor(message: MessageName) {
    this.#open = [{ message, endOffset: Infinity }];
  }

  /** Takes the next bytes of the message, and returns the next part of the JSON text. */
  push(bytes: Uint8Array): string {
    this.#pending = Buffer.concat([this.#pending, bytes]);
    while (this.#convertNext(MAX_FIELD_HEAD_BYTES));
    const text = this.#text;
    this.#text = '';
    return text;
  }

  /** Returns the rest of the text. Throws DecodeError if the message is incomplete. */
  end(): string {
    while (this.#convertNext(1));
    if (this.#open.length > 1 || this.#pending.length > 0) throw new DecodeError('the response is incomplete');
    this.#close();
    return this.#text;
  }

  /** Returns false if more bytes are needed. */
  #convertNext(minBytes: number): boolean {
    const value = this.#open.at(-1)!;
    const leftBytes = value.endOffset - this.#offset;
    const pendingBytes = this.#pending.length;
    if (leftBytes === 0) {
      this.#close();
      return true;
    }
    if (value.message !== undefined) return pendingBytes >= minBytes && this.#convertField(value, value.message);
    const bytes = leftBytes <= pendingBytes ? leftBytes : pendingBytes - (pendingBytes % BASE64_GROUP_BYTES);
    this.#text += this.#take(bytes).toString('base64');
    return bytes > 0;
  }

  #convertField(parent: OpenValue, message: MessageName): boolean {
    const reader = new Reader(this.#pending);
    const tag = reader.tag();
    const varint = reader.uint64();
    const bodyBytes = (tag & 7) === WIRE_BYTES ? varint : 0;
    const field = findField(message, tag >>> 3);
    if (reader.pos + bodyBytes <= this.#pending.length) {
      const json = jsonFromEncoded(message, this.#take(reader.pos + bodyBytes))[field.name];
      if (json === undefined) return true;
      this.#startField(parent, field);
      this.#text += field.isList ? JSON.stringify(json).slice(1, -1) : JSON.stringify(json);
      return true;
    }
    const isMessage = field.type in SCHEMA;
    if (!isMessage && field.type !== 'bytes' && field.type !== 'key') return false;
    this.#take(reader.pos);
    this.#startField(parent, field);
    this.#text += isMessage ? '{' : '"';
    const endOffset = this.#offset + bodyBytes;
    this.#open.push({ message: isMessage ? (field.type as MessageName) : undefined, endOffset });
    return true;
  }

  #startField(parent: OpenValue, field: Field): void {
    const { lastField } = parent;
    if (lastField?.name === field.name) this.#text += ',';
    else {
      if (lastField !== undefined) this.#text += lastField.isList ? '],' : ',';
      this.#text += `"${field.name}":${field.isList ? '[' : ''}`;
    }
    parent.lastField = field;
  }

  #close(): void {
    const { message, lastField } = this.#open.pop()!;
    if (message === undefined) this.#text += '"';
    else this.#text += lastField?.isList ? ']}' : '}';
  }

  #take(bytes: number): Buffer {
    const taken = this.#pending.subarray(0, bytes);
    this.#pending = this.#pending.subarray(bytes);
    this.#offset += bytes;
    return taken;
  }
}

const fieldsByMessage = new Map<MessageName, ReadonlyMap<number, Field>>();

function findField(message: MessageName, number: number): Field {
  if (!fieldsByMessage.has(message)) {
    const rows = Object.entries(SCHEMA[message] as Readonly<Record<string, FieldRow>>);
    const fields = rows.map(([name, row]): [number, Field] => [
      row[0],
      { name: protoNameOf(name, row), type: row[1].replace(/\[\]$|\?$/, ''), isList: row[1].endsWith('[]') },
    ]);
    fieldsByMessage.set(message, new Map(fields));
  }
  const field = fieldsByMessage.get(message)!.get(number);
  if (field === undefined) throw new DecodeError(`${message} has no field ${number}`);
  return field;
}
