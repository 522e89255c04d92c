/** The bucket `key`, in which etcd keeps every version of every key that is not compacted. */
import { readRevisionKey } from '../api/revision-key.ts';
import { BoltDamage, type BoltReader } from './reader.ts';

export const REVISION_BUCKET = 'key';

export interface StoredRevision {
  readonly main: number;
  readonly sub: number;
  /** The key was deleted. */
  readonly isTombstone: boolean;
  /** The encoded KeyValue (`decodeKeyValue` in `api/key-value.ts`). Valid only until the next revision is read. */
  readonly kv: Uint8Array;
}

/** All revisions in order. Throws BoltDamage. */
export function* storedRevisions(bolt: BoltReader): Generator<StoredRevision, void, void> {
  for (const { key, value } of bolt.entries(REVISION_BUCKET)) yield storedRevision(key, value);
}

/** Decodes an entry of etcd's `key` bucket. Throws BoltDamage. */
export function storedRevision(key: Uint8Array, value: Uint8Array): StoredRevision {
  const revision = readRevisionKey(key);
  if (revision === undefined)
    throw new BoltDamage(`bucket key has a key of ${key.length} bytes that is not a revision`);
  return { ...revision, kv: value };
}
