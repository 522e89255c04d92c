/**
 * The Huffman code of HPACK's strings. The decoder reads four bits per step from a table. The code is canonical: codes of the
 * same length are consecutive in symbol order, so the lengths define it. Source: RFC 7541 appendix B.
 */

/** The symbol that marks the end of a string. It is only used as padding. */
export const EOS = 256;

// prettier-ignore
const CODE_LENGTHS = [
  13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 28,
  6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10,
  13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6,
  15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28,
  20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24,
  22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23,
  26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27,
  20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26,
  30,
];

/** The code of a symbol is in the low `HUFFMAN_LENGTHS[symbol]` bits of `HUFFMAN_CODES[symbol]`. */
export const HUFFMAN_LENGTHS = Uint8Array.from(CODE_LENGTHS);
export const HUFFMAN_CODES = assignCodes(HUFFMAN_LENGTHS);

function assignCodes(lengths: Uint8Array): Uint32Array {
  const codes = new Uint32Array(lengths.length);
  let code = 0;
  let previousLength = 0;
  const bySymbol = [...lengths.keys()].sort((a, b) => lengths[a]! - lengths[b]! || a - b);
  for (const symbol of bySymbol) {
    const length = lengths[symbol]!;
    code *= 2 ** (length - previousLength);
    codes[symbol] = code++;
    previousLength = length;
  }
  return codes;
}

/** A decoder table entry has the next state in its low 16 bits, a symbol in the next 8, and these flags. */
const EMITS = 1 << 24;
const FAILS = 1 << 25;

const { steps: STEPS, mayEnd: MAY_END } = buildDecoder();

/**
 * Decodes `source[start, end)` into `into`, which must be at least 8/5 as long as the input. Returns the number of
 * bytes written, or -1 if the input contains EOS or has invalid padding (anything but up to seven 1 bits).
 */
export function huffmanDecode(source: Uint8Array, start: number, end: number, into: Uint8Array): number {
  let state = 0;
  let written = 0;
  for (let i = start; i < end; i++) {
    const byte = source[i]!;
    let step = STEPS[(state << 4) | (byte >> 4)]!;
    if (step & FAILS) return -1;
    if (step & EMITS) into[written++] = (step >> 16) & 0xff;
    step = STEPS[((step & 0xffff) << 4) | (byte & 15)]!;
    if (step & FAILS) return -1;
    if (step & EMITS) into[written++] = (step >> 16) & 0xff;
    state = step & 0xffff;
  }
  return MAY_END[state] === 1 ? written : -1;
}

/** The encoded size of `text` in bytes. `text` has one byte per character. */
export function huffmanLength(text: string): number {
  let bits = 0;
  for (let i = 0; i < text.length; i++) bits += HUFFMAN_LENGTHS[text.charCodeAt(i)]!;
  return (bits + 7) >> 3;
}

/** Encodes `text` at `offset` and returns the offset after it. */
export function huffmanEncode(text: string, into: Uint8Array, offset: number): number {
  let pending = 0;
  let pendingBits = 0;
  for (let i = 0; i < text.length; i++) {
    const symbol = text.charCodeAt(i);
    const code = HUFFMAN_CODES[symbol]!;
    // A code has up to 30 bits and up to 7 are pending, more than 32 together. So the code is shifted out in pieces.
    for (let left = HUFFMAN_LENGTHS[symbol]!; left > 0;) {
      const take = Math.min(left, 8 - pendingBits);
      left -= take;
      pending = (pending << take) | ((code >>> left) & ((1 << take) - 1));
      pendingBits += take;
      if (pendingBits === 8) {
        into[offset++] = pending;
        pending = 0;
        pendingBits = 0;
      }
    }
  }
  if (pendingBits > 0) into[offset++] = (pending << (8 - pendingBits)) | (0xff >> pendingBits);
  return offset;
}

/**
 * Builds the decoder's state machine. Each state is an inner node of the Huffman tree. Each transition consumes four
 * bits and emits at most one symbol.
 */
function buildDecoder(): { steps: Uint32Array; mayEnd: Uint8Array } {
  // children[2 * node + bit] is another node, or -1 - symbol.
  const children: number[] = [0, 0];
  for (let symbol = 0; symbol <= EOS; symbol++) {
    let node = 0;
    for (let bit = HUFFMAN_LENGTHS[symbol]! - 1; bit >= 0; bit--) {
      const slot = 2 * node + ((HUFFMAN_CODES[symbol]! >>> bit) & 1);
      if (bit === 0) children[slot] = -1 - symbol;
      else if (children[slot] === 0) {
        node = children.length / 2;
        children[slot] = node;
        children.push(0, 0);
      } else node = children[slot]!;
    }
  }
  const nodes = children.length / 2;
  const steps = new Uint32Array(nodes * 16);
  for (let node = 0; node < nodes; node++) {
    for (let nibble = 0; nibble < 16; nibble++) steps[(node << 4) | nibble] = walk(children, node, nibble);
  }
  // Valid padding is a prefix of the EOS code: up to seven 1 bits.
  const mayEnd = new Uint8Array(nodes);
  for (let node = 0, ones = 0; ones <= 7; ones++) {
    mayEnd[node] = 1;
    node = children[2 * node + 1]!;
  }
  return { steps, mayEnd };
}

function walk(children: readonly number[], node: number, nibble: number): number {
  let emitted = 0;
  for (let bit = 3; bit >= 0; bit--) {
    const next = children[2 * node + ((nibble >> bit) & 1)]!;
    if (next >= 0) {
      node = next;
      continue;
    }
    const symbol = -1 - next;
    if (symbol === EOS) return FAILS;
    emitted = EMITS | (symbol << 16);
    node = 0;
  }
  return emitted | node;
}
