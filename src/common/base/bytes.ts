/**
 * Byte strings. etcd orders its keys by their bytes. This project stores keys as `ByteString`s, because V8 stores them with
 * one byte per character, hashes them as Map keys, and `<` orders them as etcd does. Values are Uint8Arrays.
 */

/** A string in which every character code is one byte (0 to 255). */
export type ByteString = string;

/** Bytes that are generated on demand. Every `writeTo` call must produce the same bytes. */
export interface ByteSource {
  readonly length: number;
  writeTo(into: Uint8Array, offset: number): void;
}

/** Returns the offset after the written bytes. */
export function writeBytes(bytes: Uint8Array | ByteSource, into: Uint8Array, offset: number): number {
  if (bytes instanceof Uint8Array) into.set(bytes, offset);
  else bytes.writeTo(into, offset);
  return offset + bytes.length;
}

export function byteStringOf(bytes: ByteString | ByteSource): ByteString {
  if (typeof bytes === 'string') return bytes;
  const written = new Uint8Array(bytes.length);
  bytes.writeTo(written, 0);
  return byteStringFrom(written);
}

const CHUNK = 4096;

/** The bytes `[start, end)` as a ByteString. */
export function byteStringFrom(bytes: Uint8Array, start = 0, end = bytes.length): ByteString {
  if (end - start <= CHUNK) return String.fromCharCode.apply(null, bytes.subarray(start, end) as unknown as number[]);
  let text = '';
  for (let i = start; i < end; i += CHUNK) text += byteStringFrom(bytes, i, Math.min(i + CHUNK, end));
  return text;
}

export function bytesFrom(text: ByteString): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

/** Negative, zero or positive, like memcmp. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const shared = Math.min(a.length, b.length);
  for (let i = 0; i < shared; i++) {
    const difference = a[i]! - b[i]!;
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && compareBytes(a, b) === 0;
}

/**
 * Returns the range end for a prefix query: the first key after all keys that start with `prefix`. If there is no such
 * key, returns `\0`, which etcd treats as unbounded.
 */
export function prefixEnd(prefix: ByteString): ByteString {
  for (let i = prefix.length - 1; i >= 0; i--) {
    const code = prefix.charCodeAt(i);
    if (code < 0xff) return prefix.slice(0, i) + String.fromCharCode(code + 1);
  }
  return '\0';
}
