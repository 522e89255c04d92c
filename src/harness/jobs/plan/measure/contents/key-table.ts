/** A hash table with two numbers per key, for millions of keys. It stores 64-bit hashes, because the keys would take ten times the memory. */
import type { ByteString } from '../../../../../common/base/bytes.ts';

/** A slot holds both halves of the hash, and the two numbers. */
const SLOT_WORDS = 4;
/** The table is sharded, so that growing it copies only one part at a time. */
const PARTS = 64;
const INITIAL_SLOTS = 64;
const MAX_LOAD_FACTOR = 0.8;
const GROWTH = 1.5;

export class KeyTable {
  readonly #parts = Array.from({ length: PARTS }, () => ({
    words: new Uint32Array(SLOT_WORDS * INITIAL_SLOTS),
    keys: 0,
  }));

  /** A writable view of the key's numbers, valid until the next call. A new key starts with zeros. */
  numbersOf(key: ByteString): Uint32Array {
    let place = 0x811c9dc5;
    let check = 0x9e3779b9;
    for (let i = 0; i < key.length; i++) {
      place = mixHash(place ^ key.charCodeAt(i), 0x85ebca6b);
      check = mixHash(check ^ key.charCodeAt(i), 0xc2b2ae35);
    }
    // An empty slot has a check of zero.
    [place, check] = [mixHash(place, 0x21f0aaad) >>> 0, check >>> 0 || 1];
    const part = this.#parts[check % PARTS]!;
    if (SLOT_WORDS * part.keys >= MAX_LOAD_FACTOR * part.words.length) part.words = growTable(part.words);
    const { words } = part;
    const at = findSlot(words, place, check);
    if (words[at + 1] === 0) part.keys++;
    [words[at], words[at + 1]] = [place, check];
    return words.subarray(at + 2, at + SLOT_WORDS);
  }
}

function mixHash(hash: number, factor: number): number {
  const product = Math.imul(hash, factor);
  return product ^ (product >>> 15);
}

/** Finds the slot with this hash, or else the first empty slot. */
function findSlot(words: Uint32Array, place: number, check: number): number {
  let at = SLOT_WORDS * (place % (words.length / SLOT_WORDS));
  while (words[at + 1] !== 0 && (words[at] !== place || words[at + 1] !== check)) at = (at + SLOT_WORDS) % words.length;
  return at;
}

function growTable(words: Uint32Array): Uint32Array<ArrayBuffer> {
  const larger = new Uint32Array(SLOT_WORDS * Math.ceil((GROWTH * words.length) / SLOT_WORDS));
  for (let from = 0; from < words.length; from += SLOT_WORDS) {
    if (words[from + 1] === 0) continue;
    const to = findSlot(larger, words[from]!, words[from + 1]!);
    for (let i = 0; i < SLOT_WORDS; i++) larger[to + i] = words[from + i]!;
  }
  return larger;
}
