/**
 * Reproducible random numbers: xoshiro128** seeded by splitmix32.
 *
 * Source: Blackman and Vigna, "Scrambled linear pseudorandom number generators" (2021).
 */

/** A stream of random numbers. The same seed gives the same stream on every machine. */
export interface Random {
  /** A whole number in [0, 2^32). */
  uint32(): number;
  /** Fills the array with the next values of `uint32`, in a fraction of the time. */
  fill(words: Uint32Array): void;
  /** A number in [0, 1) with 53 random bits. */
  float(): number;
  /** A whole number in [0, bound), for 0 < bound ≤ 2^53. */
  below(bound: number): number;
  /** Returns an independent generator. Give each consumer its own, so that changing one does not affect the others. */
  fork(): Random;
}

export function seededRandom(seed: number): Random {
  let mix = seed >>> 0;
  const next = (): number => {
    mix = (mix + 0x9e3779b9) | 0;
    let t = mix ^ (mix >>> 16);
    t = Math.imul(t, 0x21f0aaad);
    t ^= t >>> 15;
    t = Math.imul(t, 0x735a2d97);
    return (t ^ (t >>> 15)) >>> 0;
  };
  // Mixes in the bits of the seed above 2^32.
  mix = (mix ^ Math.imul(Math.floor(seed / 4294967296) | 0, 0x9e3779b9)) >>> 0;
  return xoshiro(next(), next(), next(), next());
}

function xoshiro(a: number, b: number, c: number, d: number): Random {
  const uint32 = (): number => {
    const scrambled = Math.imul(rotate(Math.imul(b, 5), 7), 9) >>> 0;
    const shifted = b << 9;
    c ^= a;
    d ^= b;
    b ^= c;
    a ^= d;
    c ^= shifted;
    d = rotate(d, 11);
    return scrambled;
  };
  // The same step on local variables, which stay in registers.
  const fill = (words: Uint32Array): void => {
    let w = a | 0;
    let x = b | 0;
    let y = c | 0;
    let z = d | 0;
    for (let i = 0; i < words.length; i++) {
      words[i] = Math.imul(rotate(Math.imul(x, 5), 7), 9);
      const shifted = x << 9;
      y ^= w;
      z ^= x;
      x ^= y;
      w ^= z;
      y ^= shifted;
      z = rotate(z, 11);
    }
    [a, b, c, d] = [w, x, y, z];
  };
  const float = (): number => ((uint32() >>> 5) * 67108864 + (uint32() >>> 6)) / 9007199254740992;
  return {
    uint32,
    fill,
    float,
    below: (bound) => Math.floor(float() * bound),
    fork: () => xoshiro(uint32(), uint32(), uint32(), uint32() | 1),
  };
}

function rotate(value: number, bits: number): number {
  return (value << bits) | (value >>> (32 - bits));
}
