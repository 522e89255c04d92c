/**
 * The layout of a bbolt file, in which etcd keeps its database and its backups. All integers are little-endian.
 *
 *     page     u64 number, u16 type, u16 elements, u32 overflow page count; then the elements
 *     leaf     u32 flags (1: the value is a bucket), u32 position, u32 key size, u32 value size; key and value follow
 *              each other
 *     branch   u32 position, u32 key size, u64 child page; the key is at most the first key of the child
 *     bucket   u64 root page, u64 sequence. If the root is 0, the bucket's only leaf page follows in the same value
 *     meta     pages 0 and 1: u32 magic, u32 version, u32 page size, u32 flags, root bucket, u64 page of the free list,
 *              u64 page count, u64 transaction, u64 FNV-1a of the bytes before it
 *
 * Positions are relative to the start of their element. The valid meta page with the higher transaction ID is current.
 *
 * Source: bbolt v1.4 internal/common (page.go, meta.go, bucket.go).
 */

export const PAGE_HEADER_BYTES = 16;
export const ELEMENT_BYTES = 16;
export const BUCKET_BYTES = 16;
export const META_BYTES = 64;
/** The number of meta pages at the start of the file. Data pages follow them. */
export const META_PAGES = 2;

export const PAGE_BRANCH = 0x01;
export const PAGE_LEAF = 0x02;
export const PAGE_META = 0x04;
export const PAGE_FREE_LIST = 0x10;

export const MAGIC = 0xed0cdaed;
export const VERSION = 2;
export const BUCKET_FLAG = 1;
/** The free list's page number in a file that stores no free list. etcd never stores one. */
export const NO_FREE_LIST = 0xffffffffffffffffn;

const FNV_OFFSET = 0xcbf29ce484222325n;
const FNV_PRIME = 0x100000001b3n;

/** The checksum in a meta page, over all of its fields before the checksum. */
export function metaChecksum(meta: Uint8Array): bigint {
  let hash = FNV_OFFSET;
  for (const byte of meta.subarray(0, META_BYTES - 8)) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * FNV_PRIME);
  return hash;
}
