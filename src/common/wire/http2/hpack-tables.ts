/** HPACK's two tables of header fields. Source: RFC 7541 sections 2.3 and 4, appendix A. */

/** Entry i has the HPACK index i + 1. */

export const STATIC_TABLE: readonly (readonly [name: string, value: string])[] = [
  [':authority', ''],
  [':method', 'GET'],
  [':method', 'POST'],
  [':path', '/'],
  [':path', '/index.html'],
  [':scheme', 'http'],
  [':scheme', 'https'],
  [':status', '200'],
  [':status', '204'],
  [':status', '206'],
  [':status', '304'],
  [':status', '400'],
  [':status', '404'],
  [':status', '500'],
  ['accept-charset', ''],
  ['accept-encoding', 'gzip, deflate'],
  ['accept-language', ''],
  ['accept-ranges', ''],
  ['accept', ''],
  ['access-control-allow-origin', ''],
  ['age', ''],
  ['allow', ''],
  ['authorization', ''],
  ['cache-control', ''],
  ['content-disposition', ''],
  ['content-encoding', ''],
  ['content-language', ''],
  ['content-length', ''],
  ['content-location', ''],
  ['content-range', ''],
  ['content-type', ''],
  ['cookie', ''],
  ['date', ''],
  ['etag', ''],
  ['expect', ''],
  ['expires', ''],
  ['from', ''],
  ['host', ''],
  ['if-match', ''],
  ['if-modified-since', ''],
  ['if-none-match', ''],
  ['if-range', ''],
  ['if-unmodified-since', ''],
  ['last-modified', ''],
  ['link', ''],
  ['location', ''],
  ['max-forwards', ''],
  ['proxy-authenticate', ''],
  ['proxy-authorization', ''],
  ['range', ''],
  ['referer', ''],
  ['refresh', ''],
  ['retry-after', ''],
  ['server', ''],
  ['set-cookie', ''],
  ['strict-transport-security', ''],
  ['transfer-encoding', ''],
  ['user-agent', ''],
  ['vary', ''],
  ['via', ''],
  ['www-authenticate', ''],
];

export const STATIC_COUNT = STATIC_TABLE.length;

const BY_FIELD = new Map<string, number>();
const BY_NAME = new Map<string, number>();
STATIC_TABLE.forEach(([name, value], i) => {
  BY_FIELD.set(`${name}\0${value}`, i + 1);
  BY_NAME.getOrInsert(name, i + 1);
});

/** The index of the field with this name and value, or 0. */
export function staticFieldIndex(name: string, value: string): number {
  return BY_FIELD.get(`${name}\0${value}`) ?? 0;
}

/** The lowest index with this name, or 0. */
export function staticNameIndex(name: string): number {
  return BY_NAME.get(name) ?? 0;
}

/** The size of a field is that of its name and value plus this (RFC 7541 section 4.1). */
const FIELD_OVERHEAD_BYTES = 32;

export function fieldSize(name: string, value: string): number {
  return name.length + value.length + FIELD_OVERHEAD_BYTES;
}

/** The fields sent before on the connection, newest first. Old fields are removed to keep the size below a limit. */
export class DynamicTable {
  /** A ring buffer of fields. */
  private names: string[] = [];
  private values: string[] = [];
  private newest = 0;
  private limitBytes: number;
  count = 0;
  sizeBytes = 0;
  /** Incremented on every insert or resize, which invalidates cached encoded and decoded header blocks. */
  version = 0;

  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
    this.grow();
  }

  get maxBytes(): number {
    return this.limitBytes;
  }

  /** Index 0 is the newest field. */
  name(index: number): string {
    return this.names[(this.newest + index) & (this.names.length - 1)]!;
  }

  value(index: number): string {
    return this.values[(this.newest + index) & (this.values.length - 1)]!;
  }

  resize(limitBytes: number): void {
    this.limitBytes = limitBytes;
    this.version++;
    this.evictDownTo(limitBytes);
  }

  /** A field that is larger than the whole table empties the table and is not added. */
  insert(name: string, value: string): void {
    const size = fieldSize(name, value);
    this.version++;
    this.evictDownTo(this.limitBytes - size);
    if (size > this.limitBytes) return;
    if (this.count === this.names.length) this.grow();
    this.newest = (this.newest - 1) & (this.names.length - 1);
    this.names[this.newest] = name;
    this.values[this.newest] = value;
    this.sizeBytes += size;
    this.count++;
  }

  /** The index of the field with this name and value, or -1. */
  find(name: string, value: string): number {
    for (let i = 0; i < this.count; i++) if (this.value(i) === value && this.name(i) === name) return i;
    return -1;
  }

  findName(name: string): number {
    for (let i = 0; i < this.count; i++) if (this.name(i) === name) return i;
    return -1;
  }

  private evictDownTo(limitBytes: number): void {
    while (this.count > 0 && this.sizeBytes > limitBytes) {
      this.count--;
      const oldest = (this.newest + this.count) & (this.names.length - 1);
      this.sizeBytes -= fieldSize(this.names[oldest]!, this.values[oldest]!);
      this.names[oldest] = '';
      this.values[oldest] = '';
    }
  }

  /**
   * Doubles the ring buffer, whose length is a power of two. Growth is bounded, because each field counts at least 32
   * bytes toward the table's size limit.
   */
  private grow(): void {
    const capacity = Math.max(8, this.names.length * 2);
    const names = new Array<string>(capacity).fill('');
    const values = new Array<string>(capacity).fill('');
    for (let i = 0; i < this.count; i++) {
      names[i] = this.name(i);
      values[i] = this.value(i);
    }
    this.names = names;
    this.values = values;
    this.newest = 0;
  }
}
