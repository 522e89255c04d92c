/** Estimates how much a write adds to etcd's database. Source: bbolt's node.go, and etcd's mvcc/kvstore_txn.go. */
import type { Call, LoadRequest } from './model.ts';

/** The usual page size. The budget allows for larger pages. */
export const PAGE_BYTES = 4_096;
const PAGE_HEADER_BYTES = 16;
/** An element's header plus its key, which is a 17-byte revision. A branch page has one element per leaf. */
const ELEMENT_BYTES = 16 + 17;
/** etcd's fill percent for the key bucket. */
export const FILL_SHARE = 0.9;
const MIN_KEYS_PER_LEAF = 2;
/** The tags, lengths, revisions, version and lease of a KeyValue. */
const KEY_VALUE_BYTES = 24;

/** A revision's share of its leaf, if its neighbors have the same size. */
function revisionBytes(payloadBytes: number): number {
  const bytes = ELEMENT_BYTES + payloadBytes;
  const perLeaf = Math.max(MIN_KEYS_PER_LEAF, Math.floor((FILL_SHARE * PAGE_BYTES - PAGE_HEADER_BYTES) / bytes));
  const pages = Math.ceil((PAGE_HEADER_BYTES + perLeaf * bytes) / PAGE_BYTES);
  return Math.ceil((pages * PAGE_BYTES + ELEMENT_BYTES) / perLeaf);
}

/** Assumed: a lease's record takes at most as much space as a revision without a key and a value. */
export const LEASE_BYTES = revisionBytes(KEY_VALUE_BYTES);

/** Deleting a key adds a revision too. */
export function tombstoneBytes(keyBytes: number): number {
  return revisionBytes(keyBytes + 4);
}

/** Includes the tombstone, because the cleanup must fit too. */
export function putBytes(keyBytes: number, valueBytes: number): number {
  return revisionBytes(KEY_VALUE_BYTES + keyBytes + valueBytes) + tombstoneBytes(keyBytes);
}

/** A deletion counts as 0, because its tombstone was counted with the put. */
export function requestBytes(call: Call | LoadRequest): number {
  if (call.method === 'put') return putBytes(call.request.key?.length ?? 0, call.request.value?.length ?? 0);
  if (call.method === 'leaseGrant') return LEASE_BYTES;
  if (call.method !== 'txn') return 0;
  let bytes = 0;
  for (const op of call.request.success ?? []) {
    const put = op instanceof Uint8Array ? op : op.requestPut;
    if (put instanceof Uint8Array) bytes += putBytes(0, put.length);
    else if (put !== undefined) bytes += putBytes(put.key?.length ?? 0, put.value?.length ?? 0);
  }
  return bytes;
}
