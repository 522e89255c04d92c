/** Describes a key's value in 32 bits, so that the descriptions of millions of keys fit into a `KeyTable`. */
import { isEncrypted } from './writer.ts';

/**
 * The lowest bit is set if the value is encrypted. The other bits hold its length plus one, which tells an empty value from
 * `NO_VALUE`.
 */
export type PackedValue = number;

/** The key was deleted, or never written. A `KeyTable` starts each key with this number. */
export const NO_VALUE: PackedValue = 0;

export function packValue(value: Uint8Array | undefined): PackedValue {
  return value === undefined ? NO_VALUE : 2 * (value.length + 1) + Number(isEncrypted(value));
}

export function unpackValueBytes(packed: PackedValue): number {
  return packed === NO_VALUE ? 0 : (packed >>> 1) - 1;
}

export function unpackIsEncrypted(packed: PackedValue): boolean {
  return (packed & 1) === 1;
}
