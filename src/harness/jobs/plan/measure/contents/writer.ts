/**
 * Identifies the writer of a Kubernetes object: the manager of its newest `managedFields` entry. No other part of the value is exposed.
 *
 * Source: k8s.io/apimachinery, generated.proto of pkg/runtime and pkg/apis/meta/v1. Custom resources are stored as JSON.
 */
import * as z from 'zod';
import { Reader } from '../../../../../common/api/protobuf.ts';
import { byteStringFrom } from '../../../../../common/base/bytes.ts';

const PREFIXES = { protobuf: 'k8s\0', json: '{', encrypted: 'k8s:enc:', cbor: '\xd9\xd9\xf7' };
/** kube-apiserver sorts JSON keys, so these appear near the start. */
const JSON_HEAD = { bytes: 200, pattern: /^\{.*"(?:apiVersion|managedFields)":/s };
const FIELDS = { raw: 2, metadata: 1, managedFields: 17, manager: 1, time: 4, seconds: 1 };
const LENGTH_DELIMITED = 2;
/** The manager names that kube-apiserver accepts. */
const MANAGER = /^\P{C}{1,128}$/u;

const ManagedSchema = z.object({
  metadata: z.object({ managedFields: z.array(z.object({ manager: z.string(), time: z.string() }).partial()) }),
});

interface Entry {
  readonly manager: string;
  readonly atS: number;
}

function startsWith(value: Uint8Array, prefix: string): boolean {
  return value.length >= prefix.length && byteStringFrom(value, 0, prefix.length) === prefix;
}

export function isEncrypted(value: Uint8Array): boolean {
  return startsWith(value, PREFIXES.encrypted);
}

/** Whether kube-apiserver wrote this value. */
export function isKubernetesObject(value: Uint8Array): boolean {
  const head = byteStringFrom(value, 0, Math.min(value.length, JSON_HEAD.bytes));
  const { protobuf, encrypted, cbor } = PREFIXES;
  return [protobuf, encrypted, cbor].some((prefix) => head.startsWith(prefix)) || JSON_HEAD.pattern.test(head);
}

/** The most recent managers. Timestamps have one-second resolution, so there can be several. Empty if unknown. */
function lastWriters(value: Uint8Array): string[] {
  const entries = parseManagedFields(value).filter(({ atS }) => atS > 0);
  const newestS = entries.reduce((newest, { atS }) => Math.max(newest, atS), 0);
  const newest = entries.flatMap(({ manager, atS }) => (atS === newestS && MANAGER.test(manager) ? manager : []));
  return [...new Set(newest)];
}

function parseManagedFields(value: Uint8Array): Entry[] {
  try {
    if (startsWith(value, PREFIXES.protobuf)) return protobufEntries(value.subarray(PREFIXES.protobuf.length));
    if (!startsWith(value, PREFIXES.json)) return [];
    const { managedFields } = ManagedSchema.parse(JSON.parse(new TextDecoder().decode(value))).metadata;
    return managedFields.map(({ manager = '', time = '' }) => ({ manager, atS: Date.parse(time) / 1000 }));
  } catch {
    // Values can be arbitrary bytes, and the error message could leak them.
    return [];
  }
}

function protobufEntries(envelope: Uint8Array): Entry[] {
  const entries = [FIELDS.raw, FIELDS.metadata, FIELDS.managedFields].reduce(
    (messages, field) => messages.flatMap((message) => readFields(message, field)),
    [envelope],
  );
  return entries.map((entry) => {
    const [manager] = readFields(entry, FIELDS.manager);
    const time = new Reader(readFields(entry, FIELDS.time)[0] ?? new Uint8Array(0));
    const hasSeconds = time.pos < time.end && time.tag() === FIELDS.seconds << 3;
    return { manager: new TextDecoder().decode(manager), atS: hasSeconds ? time.int64() : 0 };
  });
}

function readFields(message: Uint8Array, field: number): Uint8Array[] {
  const found: Uint8Array[] = [];
  for (const reader = new Reader(message); reader.pos < reader.end;) {
    const tag = reader.tag();
    if (tag !== ((field << 3) | LENGTH_DELIMITED)) reader.skip(tag);
    else {
      const length = reader.length();
      found.push(message.subarray(reader.pos, (reader.pos += length)));
    }
  }
  return found;
}

/** Finds the main writer of a set of values. */
export class Writers {
  values = 0;
  readonly #weights = new Map<string, number>();
  #unknown = 0;

  add(value: Uint8Array, weight: number): void {
    this.values++;
    const names = lastWriters(value);
    if (names.length === 0) this.#unknown += weight;
    for (const name of names) this.#weights.set(name, (this.#weights.get(name) ?? 0) + weight);
  }

  /** The top writer. Undefined on a tie, or if more values have no known writer. */
  main(): string | undefined {
    const [first, second] = [...this.#weights].sort((a, b) => b[1] - a[1]);
    return first !== undefined && first[1] > Math.max(this.#unknown, second?.[1] ?? 0) ? first[0] : undefined;
  }
}
