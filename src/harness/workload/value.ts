/**
 * The values that generators write. A value starts with a stamp, from which a watcher computes the delivery time, and the
 * audit computes what the value must be:
 *
 *   0  "k8s\0"                     as the protobuf values of kube-apiserver start
 *   4  float64 LE                  when it should have been sent: CLOCK_MONOTONIC of the generator's host, in ms
 *  12  uint32 LE                   number of the object within its kind
 *  16  uint32 LE                   sequence number of the operation within its source
 *  20  uint8 source, uint8 step    index of the source, index of the write within the operation
 *  22  uint16 LE                   earlier writes of this object; each of them makes the value `growth` bytes longer
 *
 * The rest is a slice of a text: words that repeat, as field names and labels do, mixed with random bytes according to the
 * entropy of the kind. All versions of an object share these bytes, as in real updates.
 */
import type { ByteSource } from '../../common/base/bytes.ts';
import { type Random, seededRandom } from '../../common/base/random.ts';
import { STAMP_BYTES, type ObjectKind } from './schema.ts';

const MAGIC = 0x0073386b;
/** Minimum size of the filler text. For small values, it fits in the L1 cache. */
const MIN_TEXT_BYTES = 16 * 1024;
/** The number of positions in the text at which bodies start. */
const BODY_STARTS = 64;
/** Number of cached body views when value sizes vary. */
const MAX_VIEWS = 1_024;
/** The 0.99 quantile of the standard normal distribution. */
const Z99 = 2.326;
const MAX_WRITES = 0xffff;

export interface Stamp {
  readonly intendedMs: number;
  readonly object: number;
  readonly sequence: number;
  readonly source: number;
  readonly step: number;
  /** Number of earlier writes to the object. */
  readonly writes: number;
}

export interface Values {
  /** Creates the value with this stamp. */
  make(stamp: Stamp): ByteSource;
  /** Turns `value` into the value with this stamp. */
  renew(value: StampedValue, stamp: Stamp): void;
  /** The length of the value after this many earlier writes. */
  sizeOf(object: number, writes: number): number;
  /** Whether `value` is exactly the value that belongs to its stamp. */
  isIntact(value: Uint8Array): boolean;
}

type MeasuredSize = Extract<ObjectKind['size'], { min: number }>;

type ValueKind = Pick<ObjectKind, 'size' | 'entropy' | 'growth'>;

export function createValues(kind: ValueKind, seed: number): Values {
  const largest = largestSize(kind);
  const text = repeatingText(Math.max(MIN_TEXT_BYTES, 2 * largest), kind.entropy, seededRandom(seed));
  const isFixed = typeof kind.size === 'number' && kind.growth === 0;
  const sizeOf = (object: number, writes: number): number =>
    isFixed ? largest : Math.min(largest, Math.round(baseSize(kind, object, seed) + kind.growth * writes));
  // Cache the views, because creating one costs more than copying a small body.
  const views = isFixed ? BODY_STARTS : MAX_VIEWS;
  const bodies = new Array<Uint8Array | undefined>(views).fill(undefined);
  const bodyOf = (object: number, size: number): Uint8Array => {
    const known = bodies[object % views];
    if (known !== undefined && known.length === size - STAMP_BYTES) return known;
    const start = mix(seed ^ 0x5bd1e995, object % BODY_STARTS) % (text.length - largest);
    return (bodies[object % views] = text.subarray(start + STAMP_BYTES, start + size));
  };
  const renew = (value: StampedValue, stamp: Stamp): void => {
    const { object, writes } = stamp;
    value.set(stamp, bodyOf(object, sizeOf(object, Math.min(MAX_WRITES, writes))));
  };
  return {
    sizeOf,
    make: (stamp) => {
      const value = new StampedValue();
      renew(value, stamp);
      return value;
    },
    renew,
    isIntact: (value) => {
      const stamp = readStamp(value);
      if (stamp === undefined || value.length !== sizeOf(stamp.object, stamp.writes)) return false;
      const body = bodyOf(stamp.object, value.length);
      for (let i = 0; i < body.length; i++) if (body[i] !== value[STAMP_BYTES + i]) return false;
      return true;
    },
  };
}

const scratch = new DataView(new ArrayBuffer(STAMP_BYTES));
const scratchBytes = new Uint8Array(scratch.buffer);
const NO_STAMP: Stamp = { intendedMs: 0, object: 0, sequence: 0, source: 0, step: 0, writes: 0 };
const NO_BODY = new Uint8Array(0);

/** A value that is encoded directly into the request, because it is often larger than the rest of the request. */
export class StampedValue implements ByteSource {
  length = STAMP_BYTES;
  private stamp: Stamp = NO_STAMP;
  private body: Uint8Array = NO_BODY;

  set(stamp: Stamp, body: Uint8Array): void {
    this.length = STAMP_BYTES + body.length;
    this.stamp = stamp;
    this.body = body;
  }

  writeTo(into: Uint8Array, offset: number): void {
    const { stamp } = this;
    scratch.setFloat64(0, stamp.intendedMs, true);
    writeUint32(MAGIC, into, offset);
    writeUint32(scratch.getUint32(0, true), into, offset + 4);
    writeUint32(scratch.getUint32(4, true), into, offset + 8);
    writeUint32(stamp.object, into, offset + 12);
    writeUint32(stamp.sequence, into, offset + 16);
    into[offset + 20] = stamp.source;
    into[offset + 21] = stamp.step;
    const writes = Math.min(MAX_WRITES, stamp.writes);
    into[offset + 22] = writes;
    into[offset + 23] = writes >>> 8;
    into.set(this.body, offset + STAMP_BYTES);
  }
}

/** Writes a little-endian uint32 by hand, to avoid creating a DataView per request. */
function writeUint32(value: number, into: Uint8Array, offset: number): void {
  into[offset] = value;
  into[offset + 1] = value >>> 8;
  into[offset + 2] = value >>> 16;
  into[offset + 3] = value >>> 24;
}

/** The stamp of a value; undefined if no generator wrote the value. */
export function readStamp(value: Uint8Array): Stamp | undefined {
  if (value.length < STAMP_BYTES) return undefined;
  scratchBytes.set(value.subarray(0, STAMP_BYTES));
  if (scratch.getUint32(0, true) !== MAGIC) return undefined;
  return {
    intendedMs: scratch.getFloat64(4, true),
    object: scratch.getUint32(12, true),
    sequence: scratch.getUint32(16, true),
    source: scratch.getUint8(20),
    step: scratch.getUint8(21),
    writes: scratch.getUint16(22, true),
  };
}

export function largestSize(kind: ValueKind): number {
  // With `growth` a fixed size can double.
  return typeof kind.size === 'number' ? kind.size * (kind.growth > 0 ? 2 : 1) : kind.size.max;
}

/** The size of an object's first value: fixed, or log-normal with the given median and p99. */
function baseSize(kind: ValueKind, object: number, seed: number): number {
  if (typeof kind.size === 'number') return kind.size;
  if ('min' in kind.size) return measuredSize(kind.size, object);
  const { p50, p99, max } = kind.size;
  const u1 = (mix(seed, object) + 1) / 4294967297;
  const u2 = mix(seed ^ 0x9e3779b9, object) / 4294967296;
  const normal = Math.sqrt(-2 * Math.log(u1)) * Math.cos(2 * Math.PI * u2);
  const size = p50 * Math.exp((Math.log(p99 / p50) / Z99) * normal);
  return Math.round(Math.min(max, Math.max(STAMP_BYTES, size)));
}

/**
 * Interpolates an object's size. Any run of consecutive objects spreads evenly over the distribution, so even a few
 * objects match the measured percentiles.
 */
function measuredSize(size: MeasuredSize, object: number): number {
  const share = (0.5 + object * GOLDEN_RATIO) % 1;
  const points = [size.min, size.p10, size.p25, size.p50, size.p75, size.p90, size.p99, size.max];
  const at = SHARES.findIndex((threshold) => threshold > share);
  const low = points[at - 1]!;
  const high = points[at]!;
  const position = (share - SHARES[at - 1]!) / (SHARES[at]! - SHARES[at - 1]!);
  return Math.max(STAMP_BYTES, Math.round(low * (high / low) ** position));
}

const SHARES = [0, 0.1, 0.25, 0.5, 0.75, 0.9, 0.99, 1];
const GOLDEN_RATIO = 0.618033988749895;

const WORDS = [
  'metadata', 'namespace', 'labels', 'app.kubernetes.io/name', 'annotations', 'kubectl.kubernetes.io/last-applied',
  'spec', 'containers', 'image', 'registry.example.com/team/service', 'resources', 'limits', 'requests', 'memory', 'cpu',
  'env', 'valueFrom', 'configMapKeyRef', 'volumeMounts', 'mountPath', '/var/run/secrets/kubernetes.io/serviceaccount',
  'readinessProbe', 'httpGet', 'periodSeconds', 'tolerations', 'node.kubernetes.io/not-ready', 'NoExecute', 'status',
  'conditions', 'lastTransitionTime', 'PodScheduled', 'ContainersReady', 'True', 'managedFields', 'kube-controller-manager',
]; // prettier-ignore
const RANDOM_RUN_BYTES = 16;

/** Random bytes come in runs, like UIDs and hashes. With an entropy of 0 the text consists of zeros. */
function repeatingText(length: number, entropy: number, random: Random): Uint8Array {
  const text = new Uint8Array(length);
  if (entropy === 0) return text;
  let at = 0;
  let randomBytes = 0;
  while (at < length) {
    if (randomBytes < entropy * at) {
      const end = Math.min(length, at + RANDOM_RUN_BYTES);
      randomBytes += end - at;
      while (at < end) text[at++] = random.uint32() & 0xff;
    } else {
      const word = WORDS[random.below(WORDS.length)]!;
      for (let i = 0; i < word.length && at < length; i++) text[at++] = word.charCodeAt(i);
      // A protobuf tag and length, as before the next field.
      if (at < length) text[at++] = 0x0a;
      if (at < length) text[at++] = word.length;
    }
  }
  return text;
}

/** Hashes two 32-bit numbers to one. */
export function mix(seed: number, value: number): number {
  let t = Math.imul(value ^ (value >>> 16), 0x21f0aaad) ^ Math.imul(seed, 0x9e3779b9);
  t = Math.imul(t ^ (t >>> 15), 0x735a2d97);
  t = Math.imul(t ^ (t >>> 13), 0x85ebca6b);
  return (t ^ (t >>> 16)) >>> 0;
}
