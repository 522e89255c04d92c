/**
 * HPACK decoding. Every block must be decoded, even that of a rejected request, because it changes the table. So the decoder
 * only notes fields that are too large or invalid. It throws if the compression itself is broken.
 *
 * Source: RFC 7541 section 6; RFC 9113 sections 8.2.1 (field validity) and 10.5.1 (limits).
 */
import { DynamicTable, fieldSize, STATIC_COUNT, STATIC_TABLE } from './hpack-tables.ts';
import { huffmanDecode } from './huffman.ts';
import { ConnectionError, ErrorCode } from './protocol.ts';

/** RFC 9110's token characters without upper case. A colon at the start marks a pseudo-header field. */
const NAME = /^:?[!#$%&'*+\-.^_`|~0-9a-z]+$/;
const FORBIDDEN_IN_VALUE = /[\0\r\n]|^[ \t]|[ \t]$/;

type FieldSink = (name: string, value: string) => void;

export class HpackDecoder {
  readonly table: DynamicTable;
  private readonly maxTableBytes: number;
  private readonly maxListBytes: number;
  private scratch = Buffer.allocUnsafe(256);
  private source: Buffer = this.scratch;
  private position = 0;
  private end = 0;

  /** The last block had a field that HTTP/2 does not allow. */
  malformed = false;
  /** True if the last header block exceeded the header list size limit. Fields beyond the limit were dropped. */
  tooLarge = false;

  constructor(maxTableBytes: number, maxListBytes: number) {
    this.maxTableBytes = maxTableBytes;
    this.maxListBytes = maxListBytes;
    this.table = new DynamicTable(maxTableBytes);
  }

  /** The dynamic table's version, which changes whenever an index may refer to a different field. */
  get version(): number {
    return this.table.version;
  }

  /** Passes the fields of a complete block to `sink`, in order. Throws ConnectionError (CompressionError). */
  decode(block: Buffer, start: number, end: number, sink: FieldSink): void {
    this.source = block;
    this.position = start;
    this.end = end;
    this.malformed = false;
    this.tooLarge = false;
    let listBytes = 0;
    let fields = 0;
    while (this.position < this.end) {
      const first = block[this.position]!;
      if ((first & 0xe0) === 0x20) {
        if (fields > 0) throw compressionError('table size update after a field');
        this.resizeTable(this.integer(5));
        continue;
      }
      fields++;
      const indexed = (first & 0x80) !== 0;
      const inserts = !indexed && (first & 0x40) !== 0;
      const index = this.integer(indexed ? 7 : inserts ? 6 : 4);
      if (indexed && index === 0) throw compressionError('index 0');
      const name = index === 0 ? this.newName() : this.nameAt(index);
      const value = indexed ? this.valueAt(index) : this.newValue();
      if (inserts) this.table.insert(name, value);
      listBytes += fieldSize(name, value);
      if (listBytes > this.maxListBytes) this.tooLarge = true;
      else sink(name, value);
    }
  }

  private resizeTable(bytes: number): void {
    if (bytes > this.maxTableBytes) throw compressionError(`table size ${bytes} is above ${this.maxTableBytes}`);
    this.table.resize(bytes);
  }

  private nameAt(index: number): string {
    if (index <= STATIC_COUNT) return STATIC_TABLE[index - 1]![0];
    this.checkDynamic(index);
    return this.table.name(index - STATIC_COUNT - 1);
  }

  private valueAt(index: number): string {
    if (index <= STATIC_COUNT) return STATIC_TABLE[index - 1]![1];
    this.checkDynamic(index);
    return this.table.value(index - STATIC_COUNT - 1);
  }

  private checkDynamic(index: number): void {
    if (index - STATIC_COUNT > this.table.count) throw compressionError(`index ${index} is not in the table`);
  }

  private newName(): string {
    const name = this.string();
    if (!NAME.test(name)) this.malformed = true;
    return name;
  }

  private newValue(): string {
    const value = this.string();
    if (FORBIDDEN_IN_VALUE.test(value)) this.malformed = true;
    return value;
  }

  private integer(prefixBits: number): number {
    const mask = (1 << prefixBits) - 1;
    let value = this.source[this.position++]! & mask;
    if (value < mask) return value;
    // Four more bytes are enough for 2^28, far above every limit. A longer integer is an attack.
    for (let shift = 0; shift < 28; shift += 7) {
      if (this.position >= this.end) throw compressionError('integer is incomplete');
      const byte = this.source[this.position++]!;
      value += (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw compressionError('integer has more than 28 bits');
  }

  private string(): string {
    if (this.position >= this.end) throw compressionError('string is incomplete');
    const huffman = (this.source[this.position]! & 0x80) !== 0;
    const length = this.integer(7);
    const start = this.position;
    const end = start + length;
    if (end > this.end) throw compressionError('string is longer than its block');
    this.position = end;
    if (!huffman) return this.source.toString('latin1', start, end);
    if (this.scratch.length * 5 < length * 8) this.scratch = Buffer.allocUnsafe(length * 2);
    const decoded = huffmanDecode(this.source, start, end, this.scratch);
    if (decoded < 0) throw compressionError('string has invalid Huffman code');
    return this.scratch.toString('latin1', 0, decoded);
  }
}

function compressionError(what: string): ConnectionError {
  return new ConnectionError(ErrorCode.CompressionError, `HPACK: ${what}`);
}
