/**
 * HPACK encoding. A field marked `index` is added to the dynamic table and costs one byte from then on. Other fields do
 * not change the table, so it soon stabilizes and encoded blocks can be reused (`PreparedBlock`).
 *
 * Source: RFC 7541 sections 4.2, 5 and 6.
 */
import { DynamicTable, fieldSize, STATIC_COUNT, staticFieldIndex, staticNameIndex } from './hpack-tables.ts';
import { huffmanEncode, huffmanLength } from './huffman.ts';

export interface HeaderField {
  readonly name: string;
  readonly value: string;
  /** Whether to add the field to the dynamic table. Use it for constant fields, not for changing or secret ones. */
  readonly index: boolean;
}

const INDEXED = 0x80;
const LITERAL_INDEXED = 0x40;
const TABLE_SIZE = 0x20;
const LITERAL = 0x00;
const HUFFMAN = 0x80;
/** The maximum size of the dynamic table, which is ample for the few constant fields that are indexed. */
const TABLE_LIMIT_BYTES = 4096;

export class HpackEncoder {
  private readonly table = new DynamicTable(TABLE_LIMIT_BYTES);
  private block = Buffer.allocUnsafe(512);
  private length = 0;
  /**
   * The smallest and the latest dynamic table size since the previous header block, or -1 if the size is unchanged. The
   * next block must signal both to the peer.
   */
  private smallestResize = -1;
  private lastResize = -1;

  /** The dynamic table's version. An encoded header block can be reused until the version changes. */
  get version(): number {
    return this.table.version;
  }

  /** The peer's SETTINGS_HEADER_TABLE_SIZE. */
  setTableLimit(bytes: number): void {
    const limit = Math.min(bytes, TABLE_LIMIT_BYTES);
    if (limit === this.table.maxBytes && this.lastResize < 0) return;
    this.table.resize(limit);
    this.smallestResize = this.smallestResize < 0 ? limit : Math.min(this.smallestResize, limit);
    this.lastResize = limit;
  }

  /** True if the next header block must start with a table size update, so that cached blocks cannot be used. */
  get hasPendingResize(): boolean {
    return this.lastResize >= 0;
  }

  /** Encodes a header block. The result is valid until the next call. */
  encode(fields: readonly HeaderField[]): Buffer {
    this.length = 0;
    this.announceResize();
    for (const field of fields) this.field(field);
    return this.block.subarray(0, this.length);
  }

  private announceResize(): void {
    if (this.lastResize < 0) return;
    this.integer(TABLE_SIZE, 5, this.smallestResize);
    if (this.lastResize !== this.smallestResize) this.integer(TABLE_SIZE, 5, this.lastResize);
    this.smallestResize = -1;
    this.lastResize = -1;
  }

  private field(field: HeaderField): void {
    const { name, value } = field;
    const known = staticFieldIndex(name, value) || this.dynamicIndex(this.table.find(name, value));
    if (known > 0) {
      this.integer(INDEXED, 7, known);
      return;
    }
    const nameIndex = staticNameIndex(name) || this.dynamicIndex(this.table.findName(name));
    // Never evict table entries: by the time the table is full, it already holds the frequently sent fields.
    const inserts = field.index && this.table.sizeBytes + fieldSize(name, value) <= this.table.maxBytes;
    if (inserts) this.integer(LITERAL_INDEXED, 6, nameIndex);
    else this.integer(LITERAL, 4, nameIndex);
    if (nameIndex === 0) this.string(name);
    this.string(value);
    if (inserts) this.table.insert(name, value);
  }

  private dynamicIndex(position: number): number {
    return position < 0 ? 0 : position + STATIC_COUNT + 1;
  }

  private integer(flags: number, prefixBits: number, value: number): void {
    this.reserve(6);
    const mask = (1 << prefixBits) - 1;
    if (value < mask) {
      this.block[this.length++] = flags | value;
      return;
    }
    this.block[this.length++] = flags | mask;
    let rest = value - mask;
    for (; rest >= 0x80; rest >>>= 7) this.block[this.length++] = (rest & 0x7f) | 0x80;
    this.block[this.length++] = rest;
  }

  private string(text: string): void {
    const huffmanBytes = huffmanLength(text);
    if (huffmanBytes < text.length) {
      this.integer(HUFFMAN, 7, huffmanBytes);
      this.reserve(huffmanBytes);
      this.length = huffmanEncode(text, this.block, this.length);
    } else {
      this.integer(0, 7, text.length);
      this.reserve(text.length);
      this.length += this.block.write(text, this.length, 'latin1');
    }
  }

  private reserve(bytes: number): void {
    if (this.length + bytes <= this.block.length) return;
    const larger = Buffer.allocUnsafe(Math.max(this.block.length * 2, this.length + bytes));
    this.block.copy(larger, 0, 0, this.length);
    this.block = larger;
  }
}

/** A header block that one connection sends often. It is encoded again only after the dynamic table has changed. */

export class PreparedBlock {
  readonly fields: readonly HeaderField[];
  private bytes: Buffer | undefined;
  private version = -1;

  constructor(fields: readonly HeaderField[]) {
    this.fields = fields;
  }

  /** The encoded block, valid until the encoder is used again. */
  encoded(encoder: HpackEncoder): Buffer {
    if (this.bytes !== undefined && this.version === encoder.version && !encoder.hasPendingResize) return this.bytes;
    const versionBefore = encoder.version;
    const announcesResize = encoder.hasPendingResize;
    const block = encoder.encode(this.fields);
    // Do not cache a header block that resizes the dynamic table or adds to it: such a block may be sent only once.
    if (encoder.version !== versionBefore || announcesResize) return block;
    this.bytes = Buffer.from(block);
    this.version = versionBefore;
    return this.bytes;
  }
}
