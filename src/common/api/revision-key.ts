/**
 * A revision in etcd's encoding, as in the keys of the `key` bucket and in `meta`: main and sub in eight bytes each,
 * big-endian, with `_` between them.
 */

export const REVISION_KEY_BYTES = 17;
const TWO_32 = 2 ** 32;
const SEPARATOR = 0x5f;
/** The byte appended to a revision key to mark a tombstone. */
const TOMBSTONE_MARK = 0x74;

/** Writes 17 bytes, or 18 for a tombstone, at `offset` and returns the offset after them. */
export function writeRevisionKey(
  main: number,
  sub: number,
  tombstone: boolean,
  into: Uint8Array,
  offset: number,
): number {
  let at = writeUint64(main, into, offset);
  into[at++] = SEPARATOR;
  at = writeUint64(sub, into, at);
  if (tombstone) into[at++] = TOMBSTONE_MARK;
  return at;
}

/** The main revision of an encoded revision. */
export function mainOf(bytes: Uint8Array): number {
  return readUint64(bytes, 0);
}

/** Decodes a key of the `key` bucket. Returns undefined if the bytes encode neither a revision nor a tombstone. */
export function readRevisionKey(bytes: Uint8Array): { main: number; sub: number; isTombstone: boolean } | undefined {
  const isTombstone = bytes.length === REVISION_KEY_BYTES + 1 && bytes[REVISION_KEY_BYTES] === TOMBSTONE_MARK;
  if ((bytes.length !== REVISION_KEY_BYTES && !isTombstone) || bytes[8] !== SEPARATOR) return undefined;
  const [main, sub] = [readUint64(bytes, 0), readUint64(bytes, 9)];
  return Number.isSafeInteger(main) && Number.isSafeInteger(sub) ? { main, sub, isTombstone } : undefined;
}

export function encodeRevision(main: number): Uint8Array {
  const bytes = new Uint8Array(REVISION_KEY_BYTES);
  writeRevisionKey(main, 0, false, bytes, 0);
  return bytes;
}

function readUint64(bytes: Uint8Array, offset: number): number {
  let value = 0;
  for (let i = offset; i < offset + 8; i++) value = value * 256 + bytes[i]!;
  return value;
}

function writeUint64(value: number, into: Uint8Array, offset: number): number {
  let high = Math.floor(value / TWO_32);
  let low = value >>> 0;
  for (let i = 3; i >= 0; i--, high >>>= 8) into[offset + i] = high & 0xff;
  for (let i = 7; i >= 4; i--, low >>>= 8) into[offset + i] = low & 0xff;
  return offset + 8;
}
