/**
 * Converts the backend's content to the buckets of an etcd database. The entries are the same, except for a few
 * metadata entries that only etcd's file has.
 */
import { BUCKETS, type Bucket } from '../../../common/base/backend.ts';
import { bytesFrom, type ByteString } from '../../../common/base/bytes.ts';
import { REVISION_KEY_BYTES, writeRevisionKey } from '../../../common/api/revision-key.ts';
import type { BoltEntry } from '../../../common/bolt/reader.ts';
import { REVISION_BUCKET } from '../../../common/bolt/revisions.ts';
import type { BoltContent } from '../../../common/bolt/writer.ts';
import { clusterVersionOf, DOWNGRADE_KEY, DOWNGRADED_VERSION, ETCD_CLUSTER_VERSION } from '../../config/version.ts';

/** The database content to back up. Every method returns the same data each time it is called. */
export interface BackupSource {
  readonly consistentIndex: number;
  readonly consistentTerm: number;
  /** The entries of a bucket other than `key`, in key order. Excludes the metadata in FILE_ENTRIES. */
  entries(bucket: Bucket): Iterable<readonly [ByteString, Uint8Array]>;
  revisions(): Iterable<{
    readonly main: number;
    readonly sub: number;
    readonly tombstone: boolean;
    readonly kv: Uint8Array;
  }>;
}

/** The buckets of an etcd database with this content, sorted by name. */
export function etcdBuckets(source: BackupSource): BoltContent[] {
  const small = BUCKETS.map((name) => ({ name, entries: () => smallBucket(source, name) }));
  const revisions = { name: REVISION_BUCKET, entries: () => revisionEntries(source) };
  return [...small, revisions].sort((a, b) => (a.name < b.name ? -1 : 1));
}

function* revisionEntries(source: BackupSource): Generator<BoltEntry, void, void> {
  const key = new Uint8Array(REVISION_KEY_BYTES + 1);
  const putKey = key.subarray(0, REVISION_KEY_BYTES);
  for (const { main, sub, tombstone, kv } of source.revisions()) {
    writeRevisionKey(main, sub, tombstone, key, 0);
    yield { key: tombstone ? key : putKey, value: kv };
  }
}

function smallBucket(source: BackupSource, bucket: Bucket): BoltEntry[] {
  const entries = new Map(source.entries(bucket));
  if (bucket === 'meta') {
    entries.set('consistent_index', bigEndian(source.consistentIndex));
    entries.set('term', bigEndian(source.consistentTerm));
    // etcd 3.5 databases have no `storageVersion`.
    if (versionOf(source) !== DOWNGRADED_VERSION) entries.set('storageVersion', bytesFrom(ETCD_CLUSTER_VERSION));
    entries.set('confState', bytesFrom(confState(source)));
  } else if (bucket === 'cluster') {
    entries.set('clusterVersion', bytesFrom(versionOf(source)));
  }
  return [...entries].sort(([a], [b]) => (a < b ? -1 : 1)).map(([key, value]) => ({ key: bytesFrom(key), value }));
}

function versionOf(source: BackupSource): string {
  return clusterVersionOf(new Map(source.entries('cluster')).get(DOWNGRADE_KEY));
}

/** The entries of `meta` and `cluster` that a backup has in addition to the backend's. An import leaves them out. */
export const FILE_ENTRIES: Readonly<Partial<Record<ByteString, readonly ByteString[]>>> = {
  meta: ['consistent_index', 'term', 'storageVersion', 'confState'],
  cluster: ['clusterVersion'],
};

/** raftpb.ConfState as JSON. The IDs are above 2^53, so they are never parsed. */
function confState(source: BackupSource): string {
  const members = [...source.entries('members')].map(([, json]) => new TextDecoder().decode(json));
  const idsOf = (isLearner: boolean): string =>
    members
      .filter((json) => json.includes('"isLearner":true') === isLearner)
      .map((json) => /"id":(\d+)/.exec(json)![1]!)
      .join();
  const learners = idsOf(true);
  return `{"voters":[${idsOf(false)}],${learners === '' ? '' : `"learners":[${learners}],`}"auto_leave":false}`;
}

function bigEndian(value: number): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(value));
  return bytes;
}
