/** Builds the file that bbolt creates on a kernel with another page size. Source: DB.init in bbolt 1.4.3. */

const PAGE_HEADER_BYTES = 16;
const PAGE_FLAGS = { leaf: 0x02, meta: 0x04, freelist: 0x10 };
const PAGES = ['meta', 'meta', 'freelist', 'leaf'] as const;
const MAGIC = 0xed0cdaed;
const VERSION = 2;
/** The offsets of the fields of a meta page that are not zero. */
const META = { magic: 0, version: 4, pageSize: 8, root: 16, freelist: 32, pages: 40, txid: 48, checksum: 56 };

function fnv1a64(bytes: Uint8Array): bigint {
  return bytes.reduce((hash, byte) => BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n), 0xcbf29ce484222325n);
}

/** The result is for a little-endian host. */
export function emptyBboltFile(pageBytes: number): Buffer {
  const file = Buffer.alloc(PAGES.length * pageBytes);
  for (const [id, kind] of PAGES.entries()) {
    const page = file.subarray(id * pageBytes);
    page.writeBigUInt64LE(BigInt(id));
    page.writeUInt16LE(PAGE_FLAGS[kind], 8);
    if (kind !== 'meta') continue;
    const meta = page.subarray(PAGE_HEADER_BYTES);
    meta.writeUInt32LE(MAGIC, META.magic);
    meta.writeUInt32LE(VERSION, META.version);
    meta.writeUInt32LE(pageBytes, META.pageSize);
    meta.writeBigUInt64LE(BigInt(PAGES.indexOf('leaf')), META.root);
    meta.writeBigUInt64LE(BigInt(PAGES.indexOf('freelist')), META.freelist);
    meta.writeBigUInt64LE(BigInt(PAGES.length), META.pages);
    meta.writeBigUInt64LE(BigInt(id), META.txid);
    meta.writeBigUInt64LE(fnv1a64(meta.subarray(0, META.checksum)), META.checksum);
  }
  return file;
}
