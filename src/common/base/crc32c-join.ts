/**
 * Joins two CRC-32C checksums without reading their bytes again. A CRC is a remainder of polynomials over GF(2), so appending n bytes
 * multiplies it by x^(8n). Polynomials are reflected: the highest bit is the coefficient of x^0.
 */
import { POLYNOMIAL } from './crc32c.ts';

const ONE = 1 << 31;
const X_TO_THE_8 = ONE >>> 8;
const POWERS = buildPowers();

/** The checksum of two byte strings in a row, from the checksum of each. `secondBytes` must be below 2^32. */
export function joinCrc32c(first: number, second: number, secondBytes: number): number {
  let shifted = first;
  for (let table = 0, rest = secondBytes; rest > 0; table += 256, rest >>>= 8)
    shifted = multiply(shifted, POWERS[table + (rest & 0xff)]!);
  return (shifted ^ second) >>> 0;
}

function multiply(a: number, b: number): number {
  let product = 0;
  for (let i = 0; i < 32; i++) {
    product ^= b & ((a << i) >> 31);
    b = (b >>> 1) ^ (POLYNOMIAL & -(b & 1));
  }
  return product;
}

/** Four tables of 256 entries, one after the other. Entry n of table k is x^(8 * n * 256^k). */
function buildPowers(): Int32Array {
  const powers = new Int32Array(4 * 256);
  for (let table = 0, base = X_TO_THE_8; table < powers.length; table += 256) {
    powers[table] = ONE;
    for (let n = 1; n < 256; n++) powers[table + n] = multiply(powers[table + n - 1]!, base);
    base = multiply(powers[table + 255]!, base);
  }
  return powers;
}
