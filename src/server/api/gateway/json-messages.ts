/**
 * Converts between JSON and messages, using the schema.
 *
 * Requests may have field names as in the .proto file or in lowerCamelCase. As in etcd since 3.6, unknown fields and enum values
 * are ignored. Responses have the names of the .proto file, 64-bit integers as strings, bytes as base64, enums by name, and no
 * fields that are zero.
 */
import {
  ENUMS,
  SCHEMA,
  type EnumName,
  type FieldRow,
  type MessageInput,
  type MessageName,
  type Message,
} from '../../../common/api/index.ts';
import { protoNameOf } from '../../../common/api/protobuf.ts';
import { codecs, type Codec } from '../../../common/wire/messages/index.ts';
import { JsonError } from './json-text.ts';

interface InputField {
  readonly name: string;
  readonly item: string;
  readonly repeated: boolean;
  /** The other fields in the same protobuf oneof. */
  readonly alternatives: readonly string[];
}

/** Maximum nesting depth, the same as in the protobuf codecs. */
const MAX_DEPTH = 300;

const inputFieldsByMessage = new Map<MessageName, ReadonlyMap<string, InputField>>();

/** Throws a JsonError that names the invalid field. */
export function messageFromJson<M extends MessageName>(name: M, json: unknown): MessageInput<M> {
  return inputMessage(name, json, 'the request', 0) as MessageInput<M>;
}

function inputMessage(name: MessageName, json: unknown, where: string, depth: number): Record<string, unknown> {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) throw wrong(where, json, 'an object');
  if (depth > MAX_DEPTH) throw new JsonError('the request is nested too deeply');
  const fields = inputFields(name);
  const message: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(json)) {
    const field = fields.get(key);
    if (field === undefined || value === null) continue;
    for (const name of [field.name, ...field.alternatives]) {
      if (name in message) throw new JsonError(`only one of ${key} and ${name} can be set`);
    }
    const converted = field.repeated
      ? inputList(field.item, value, key, depth)
      : inputValue(field.item, value, key, depth);
    if (converted !== undefined) message[field.name] = converted;
  }
  return message;
}

function inputList(item: string, json: unknown, where: string, depth: number): unknown[] {
  if (!Array.isArray(json)) throw wrong(where, json, 'an array');
  return json
    .map((value: unknown, i) => inputValue(item, value, `${where}[${i}]`, depth))
    .filter((value) => value !== undefined);
}

/** Undefined for an unknown enum value. */
function inputValue(item: string, json: unknown, where: string, depth: number): unknown {
  switch (item) {
    case 'key':
      return base64(json, where).toString('latin1');
    case 'bytes':
      return base64(json, where);
    case 'string':
      if (typeof json !== 'string') throw wrong(where, json, 'a string');
      return json;
    case 'bool':
      if (typeof json !== 'boolean') throw wrong(where, json, 'true or false');
      return json;
    case 'uint32':
      return Number(integer(json, where, 0n, 2n ** 32n - 1n));
    case 'int64':
      return saturated(integer(json, where, -(2n ** 63n), 2n ** 63n - 1n));
    case 'uint64':
      return saturated(integer(json, where, 0n, 2n ** 64n - 1n));
    case 'bigInt64':
      return integer(json, where, -(2n ** 63n), 2n ** 63n - 1n);
    case 'bigUint64':
      return integer(json, where, 0n, 2n ** 64n - 1n);
    default:
      return item in ENUMS
        ? enumValue(item as EnumName, json, where)
        : inputMessage(item as MessageName, json, where, depth + 1);
  }
}

const BASE64 = /^(?:[A-Za-z0-9+/]*|[A-Za-z0-9_-]*)={0,2}$/;

function base64(json: unknown, where: string): Buffer {
  // Accept both standard and URL-safe base64. Padding must be complete or absent.
  if (
    typeof json !== 'string' ||
    json.length % 4 === 1 ||
    !BASE64.test(json) ||
    (json.endsWith('=') && json.length % 4 !== 0)
  )
    throw wrong(where, json, 'base64');
  return Buffer.from(json, 'base64');
}

function integer(json: unknown, where: string, min: bigint, max: bigint): bigint {
  const value = typeof json === 'number' || typeof json === 'string' ? wholeNumber(String(json)) : undefined;
  if (value === undefined) throw wrong(where, json, 'an integer');
  if (value < min || value > max) throw wrong(where, json, `an integer from ${min} to ${max}`);
  return value;
}

const NUMBER = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d{1,9}))?$/;
/** The number of decimal digits in the largest unsigned 64-bit integer. */
const MAX_DIGITS = 20;

/** The exact value of a JSON number. Undefined if it is not an integer or has too many digits. */
function wholeNumber(text: string): bigint | undefined {
  const match = NUMBER.exec(text);
  if (match === null) return undefined;
  const [, sign, whole = '', fraction = '', exponent = '0'] = match;
  const digits = `${whole}${fraction}`.replace(/^0+/, '');
  if (digits === '') return 0n;
  const significant = digits.replace(/0+$/, '');
  const zeros = Number(exponent) - fraction.length + digits.length - significant.length;
  if (zeros < 0 || significant.length + zeros > MAX_DIGITS) return undefined;
  return BigInt(`${sign}${significant}${'0'.repeat(zeros)}`);
}

/** Clamps a value to ±2^53, as in `src/common/api/schema.ts`. */
function saturated(value: bigint): number {
  if (value > 9007199254740991n) return 9007199254740992;
  return value < -9007199254740991n ? -9007199254740992 : Number(value);
}

function enumValue(name: EnumName, json: unknown, where: string): number | undefined {
  if (typeof json === 'string') {
    const values: Readonly<Record<string, number>> = ENUMS[name];
    return Object.hasOwn(values, json) ? values[json] : undefined;
  }
  if (typeof json === 'number' && Number.isInteger(json) && Math.abs(json) < 2 ** 31) {
    return json;
  }
  throw wrong(where, json, `one of ${Object.keys(ENUMS[name]).join(', ')}`);
}

function wrong(where: string, json: unknown, wanted: string): JsonError {
  const text = JSON.stringify(json) ?? 'nothing';
  return new JsonError(`${where} must be ${wanted}, not ${text.length > 40 ? `${text.slice(0, 40)}...` : text}`);
}

function inputFields(name: MessageName): ReadonlyMap<string, InputField> {
  let fields = inputFieldsByMessage.get(name);
  if (fields === undefined) {
    const rows = Object.entries(SCHEMA[name] as Readonly<Record<string, FieldRow>>);
    const members = rows.filter(([, [, type]]) => type.endsWith('?')).map(([field]) => field);
    const byName = new Map<string, InputField>();
    for (const [field, row] of rows) {
      const input = {
        name: field,
        item: row[1].replace(/\[\]$|\?$/, ''),
        repeated: row[1].endsWith('[]'),
        alternatives: row[1].endsWith('?') ? members.filter((member) => member !== field) : [],
      };
      const protoName = protoNameOf(field, row);
      byName.set(protoName, input);
      byName.set(
        protoName.replace(/_([a-zA-Z])/g, (_, letter: string) => letter.toUpperCase()),
        input,
      );
    }
    fields = byName;
    inputFieldsByMessage.set(name, fields);
  }
  return fields;
}

interface OutputField {
  readonly name: string;
  readonly protoName: string;
  readonly item: string;
  /** Whether the field is written even if it has the zero value. */
  readonly explicit: boolean;
}

const outputFieldsByMessage = new Map<MessageName, readonly OutputField[]>();

export function jsonFromMessage<M extends MessageName>(name: M, message: Message<M>): Record<string, unknown> {
  return outputMessage(name, message);
}

export function jsonFromEncoded(name: MessageName, bytes: Uint8Array): Record<string, unknown> {
  return jsonFromMessage(name, (codecs[name] as unknown as Codec<MessageName>).decode(bytes));
}

function outputMessage(name: MessageName, message: Record<string, unknown>): Record<string, unknown> {
  const json: Record<string, unknown> = {};
  for (const { name: field, protoName, item, explicit } of outputFields(name)) {
    const value = message[field];
    if (value === undefined) continue;
    if (Array.isArray(value)) {
      if (value.length > 0) json[protoName] = value.map((one: unknown) => outputValue(item, one));
    } else if (explicit || !isZero(value)) {
      json[protoName] = outputValue(item, value);
    }
  }
  return json;
}

function isZero(value: unknown): boolean {
  return !value || (value instanceof Uint8Array && value.length === 0);
}

function outputValue(item: string, value: unknown): unknown {
  switch (item) {
    case 'key':
      return Buffer.from(value as string, 'latin1').toString('base64');
    case 'bytes': {
      const bytes = value as Uint8Array;
      return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64');
    }
    case 'string':
    case 'bool':
    case 'uint32':
      return value;
    case 'int64':
    case 'uint64':
    case 'bigInt64':
    case 'bigUint64':
      return String(value);
    default:
      return item in ENUMS
        ? enumName(item as EnumName, value as number)
        : outputMessage(item as MessageName, value as Record<string, unknown>);
  }
}

/** The name, or the number if it is unknown. */
function enumName(name: EnumName, value: number): string | number {
  return Object.entries(ENUMS[name]).find(([, number]) => number === value)?.[0] ?? value;
}

function outputFields(name: MessageName): readonly OutputField[] {
  let fields = outputFieldsByMessage.get(name);
  if (fields === undefined) {
    fields = Object.entries(SCHEMA[name] as Readonly<Record<string, FieldRow>>).map(([field, row]) => {
      const item = row[1].replace(/\[\]$|\?$/, '');
      return {
        name: field,
        protoName: protoNameOf(field, row),
        item,
        explicit: item in SCHEMA || row[1].endsWith('?'),
      };
    });
    outputFieldsByMessage.set(name, fields);
  }
  return fields;
}
