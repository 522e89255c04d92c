/** The keys of a profile's objects, all under one prefix. */
import { type ByteSource, type ByteString, byteStringFrom, bytesFrom } from '../../common/base/bytes.ts';
import { assert } from '../../common/base/errors.ts';
import type { ObjectKind } from './schema.ts';
import { type Values, mix, createValues } from './value.ts';

/** Verbs as in kube-apiserver's metrics. `revision` reads only the current revision. */
const VERBS = ['create', 'update', 'delete', 'get', 'list', 'revision'] as const;
type Verb = (typeof VERBS)[number];

/** The keys and values of one kind of object. */
export interface ObjectSpace {
  /** The index of this space in `Keyspace.spaces`. */
  readonly number: number;
  readonly name: string;
  readonly kind: ObjectKind;
  readonly values: Values;
  /** The prefix of all keys of the resource, such as `<prefix>/pods/`. */
  readonly resourcePrefix: ByteString;
  /** The request class names used in reports: verb and resource, such as `create pods`. */
  readonly classes: Readonly<Record<Verb, string>>;
  /** Returns the key of an object number. */
  keyOf(object: number): ByteString;
  /** Creates an encoder for these keys, which is faster than `keyOf`. */
  newKey(): ObjectKey;
  /** Returns the object number of a key, or undefined if no object has this key. */
  objectOf(key: ByteString): number | undefined;
}

export interface Keyspace {
  readonly prefix: ByteString;
  /** One space per entry in the profile's `objects`. */
  readonly objects: readonly ObjectSpace[];
  /** `objects` and the spaces with padded keys, indexed by their number. */
  readonly spaces: readonly ObjectSpace[];
  /** `keyBytes` selects the space whose keys are padded to this length, as etcdctl check perf pads them. */
  of(name: string, keyBytes?: number): ObjectSpace;
}

/** The parts of a profile that determine its keys. */
interface KeyspaceProfile {
  readonly objects: Readonly<Record<string, ObjectKind>>;
  readonly sources: readonly {
    readonly name: string;
    readonly object?: string;
    readonly keyBytes?: number | undefined;
  }[];
}

/** Caps the key cache of each object. */
const MAX_CACHED_BYTES = 20_000_000;
/** Assumed: an upper bound for a key that is not padded. */
const TYPICAL_KEY_BYTES = 100;

/** Builds a profile's keyspace. `prefix` has no trailing slash, such as `/etcdmark/registry`. */
export function buildKeyspace(profile: KeyspaceProfile, prefix: ByteString, seed: number): Keyspace {
  const objects = Object.entries(profile.objects).map(([name, kind], number) =>
    objectSpace(number, name, kind, prefix, seed),
  );
  const spaces = [...objects];
  const padded: (ObjectSpace & { readonly keyBytes: number })[] = [];
  for (const source of profile.sources) {
    const { object, keyBytes } = source;
    if (object === undefined || keyBytes === undefined) continue;
    if (padded.some((each) => each.name === object && each.keyBytes === keyBytes)) continue;
    const base = objects.find(({ name }) => name === object);
    if (base === undefined) continue;
    const space = { ...base, number: spaces.length, keyBytes, ...paddedKeys(base, keyBytes) };
    padded.push(space);
    spaces.push(space);
  }
  return {
    prefix,
    objects,
    spaces,
    of: (name, keyBytes) => {
      const among = keyBytes === undefined ? objects : padded.filter((space) => space.keyBytes === keyBytes);
      const found = among.find((space) => space.name === name);
      assert(found !== undefined, `the profile has no object "${name}"`);
      return found;
    },
  };
}

/** Builds a keyspace for estimates. Its values have their real sizes but hold zeros, because generating their text is slow. */
export function buildBlankKeyspace({ objects, sources }: KeyspaceProfile, prefix: ByteString, seed: number): Keyspace {
  const blank = Object.entries(objects).map(([name, kind]) => [name, { ...kind, entropy: 0 }] as const);
  return buildKeyspace({ objects: Object.fromEntries(blank), sources }, prefix, seed);
}

function objectSpace(number: number, name: string, kind: ObjectKind, prefix: ByteString, seed: number): ObjectSpace {
  const own = mix(seed, hashText(name));
  const resourcePrefix = `${prefix}/${kind.resource}/`;
  // The key prefix of each namespace. It includes the object name, to separate objects that share a resource type.
  const namespacePrefixes = new Map<number, Uint8Array>();
  const namespacePrefix = (namespace: number): Uint8Array => {
    const known = namespacePrefixes.get(namespace);
    if (known !== undefined) return known;
    const opening = bytesFrom(`${resourcePrefix}namespace-${namespace}/${name}-`);
    namespacePrefixes.set(namespace, opening);
    return opening;
  };
  const withoutNamespace = bytesFrom(`${resourcePrefix}${name}-`);
  const { keySize } = kind;
  const format: KeyFormat = {
    prefixOf: (object) =>
      kind.namespaces === 0 ? withoutNamespace : namespacePrefix(mix(own, object) % kind.namespaces),
    minBytes: keySize ?? 0,
    // The suffix is similar in length to that of a pod created by a ReplicaSet.
    suffixOf: keySize === undefined ? (object) => mix(own ^ 0x2545f491, object) : undefined,
  };
  const makeKey = keyText(format);
  // Cache the keys of objects that are used repeatedly.
  const keys: ByteString[] = [];
  const cachedKeys = Math.min(kind.count, MAX_CACHED_BYTES / Math.max(TYPICAL_KEY_BYTES, keySize ?? 0));
  const keyOf = (object: number): ByteString =>
    object < cachedKeys ? (keys[object] ??= makeKey(object)) : makeKey(object);
  return {
    number,
    name,
    kind,
    values: createValues(kind, own),
    resourcePrefix,
    // Build these once, because a string built per request would also be hashed per request.
    classes: Object.fromEntries(VERBS.map((verb) => [verb, `${verb} ${kind.resource}`])) as Record<Verb, string>,
    keyOf,
    newKey: () => new ObjectKey(format),
    objectOf: (key) => parseObjectNumber(key, keySize === undefined ? /-(\d+)-[^-]*$/ : /-(\d+)$/, keyOf),
  };
}

function keyText(format: KeyFormat): (object: number) => ByteString {
  const key = new ObjectKey(format);
  // Reuse one buffer for all keys, because allocation would otherwise dominate.
  let bytes = new Uint8Array(0);
  return (object) => {
    key.of(object);
    if (key.length > bytes.length) bytes = new Uint8Array(2 * key.length);
    key.writeTo(bytes, 0);
    return byteStringFrom(bytes, 0, key.length);
  };
}

function paddedKeys(
  { name, resourcePrefix }: ObjectSpace,
  keyBytes: number,
): Pick<ObjectSpace, 'keyOf' | 'newKey' | 'objectOf'> {
  const opening = bytesFrom(`${resourcePrefix}${name}-`);
  const format: KeyFormat = { prefixOf: () => opening, minBytes: keyBytes, suffixOf: undefined };
  const keyOf = keyText(format);
  return { keyOf, newKey: () => new ObjectKey(format), objectOf: (key) => parseObjectNumber(key, /-(\d+)$/, keyOf) };
}

/** Parses the object number from a key. Returns undefined unless that object has exactly this key. */
function parseObjectNumber(key: ByteString, number: RegExp, keyOf: (object: number) => ByteString): number | undefined {
  const digits = number.exec(key)?.[1];
  const object = Number(digits);
  return digits !== undefined && keyOf(object) === key ? object : undefined;
}

/** FNV-1a, 32 bits. */
export function hashText(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return hash >>> 0;
}

/** A key consists of a prefix, the object number, and optionally a hyphen and a seven-character suffix. */
interface KeyFormat {
  prefixOf(object: number): Uint8Array;
  /** The object number is padded with zeros until the key has this length, without its suffix. */
  readonly minBytes: number;
  /** Returns the suffix as a 32-bit number, which is written in base 36. */
  readonly suffixOf: ((object: number) => number) | undefined;
}

/** The digits of a 32-bit number in base 36. */
const SUFFIX_DIGITS = 7;
const DIGITS = bytesFrom('0123456789abcdefghijklmnopqrstuvwxyz');
const HYPHEN = 0x2d;
const MAX_INT32 = 0x7fffffff;

/**
 * Encodes keys directly into requests. Building a string and then copying it character by character would take longer
 * than the rest of the request.
 */
export class ObjectKey implements ByteSource {
  length = 0;
  private readonly format: KeyFormat;
  private object = 0;
  private digits = 0;
  private prefixBytes: Uint8Array = NO_BYTES;

  constructor(format: KeyFormat) {
    this.format = format;
  }

  /** Selects the object whose key is encoded. */
  of(object: number): void {
    const { format } = this;
    this.object = object;
    this.prefixBytes = format.prefixOf(object);
    this.digits = Math.max(format.minBytes - this.prefixBytes.length, decimalDigits(object));
    this.length = this.prefixBytes.length + this.digits + (format.suffixOf === undefined ? 0 : 1 + SUFFIX_DIGITS);
  }

  writeTo(into: Uint8Array, offset: number): void {
    const { suffixOf } = this.format;
    into.set(this.prefixBytes, offset);
    const at = offset + this.prefixBytes.length;
    writeDecimal(this.object, into, at, this.digits);
    if (suffixOf === undefined) return;
    into[at + this.digits] = HYPHEN;
    writeSuffix(suffixOf(this.object), into, at + this.digits + 1);
  }
}

const NO_BYTES = new Uint8Array(0);

function decimalDigits(value: number): number {
  let digits = 1;
  for (let bound = 10; value >= bound; bound *= 10) digits++;
  return digits;
}

// Dividing 32-bit integers by a constant is several times as fast as dividing other numbers.

function writeDecimal(value: number, into: Uint8Array, offset: number, digits: number): void {
  let at = offset + digits;
  for (; value > MAX_INT32; value = Math.floor(value / 10)) into[--at] = DIGITS[value % 10]!;
  let rest = value | 0;
  while (at > offset) {
    const tenth = (rest / 10) | 0;
    into[--at] = DIGITS[rest - 10 * tenth]!;
    rest = tenth;
  }
}

function writeSuffix(value: number, into: Uint8Array, offset: number): void {
  const high = Math.floor(value / 46_656);
  writeBase36(high, into, offset, SUFFIX_DIGITS - 3);
  writeBase36(value - 46_656 * high, into, offset + SUFFIX_DIGITS - 3, 3);
}

function writeBase36(value: number, into: Uint8Array, offset: number, digits: number): void {
  let rest = value | 0;
  for (let at = offset + digits; at > offset;) {
    const next = (rest / 36) | 0;
    into[--at] = DIGITS[rest - 36 * next]!;
    rest = next;
  }
}
