/** Backups with changed records and a valid checksum, as a member with a damaged file sends them. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { readBolt } from '../../../../src/common/bolt/reader.ts';
import { writeBolt } from '../../../../src/common/bolt/writer.ts';

/** Described in test/common/bolt/reader.test.ts. */
export const BACKUP = gunzipSync(readFileSync(join(import.meta.dirname, '../../../common/bolt/etcd-3.6.db.gz')));

/** Keys and values are Latin-1. */
export type StoredRecord = readonly [bucket: string, key: string, value: string];

export function inMemory(bytes: Buffer): Parameters<typeof readBolt>[0] {
  return { sizeBytes: () => bytes.length, read: (into, at) => bytes.subarray(at).copy(into) };
}

export function signed(database: Buffer): Buffer {
  return Buffer.concat([database, createHash('sha256').update(database).digest()]);
}

/** Adds the records to BACKUP, or replaces those with the same key. */
export function withRecords(...records: readonly StoredRecord[]): Buffer {
  const bolt = readBolt(inMemory(BACKUP));
  const buckets = bolt.buckets.map((name) => {
    const values = new Map(
      bolt.entries(name).map(({ key, value }) => [Buffer.from(key).toString('latin1'), Buffer.from(value)]),
    );
    for (const [bucket, key, value] of records) if (bucket === name) values.set(key, Buffer.from(value, 'latin1'));
    const entries = [...values.keys()]
      .sort()
      .map((key) => ({ key: Buffer.from(key, 'latin1'), value: values.get(key)! }));
    return { name, entries: () => entries };
  });
  return signed(Buffer.concat(Array.from(writeBolt(buckets).pages(), (page) => Buffer.from(page))));
}

export const alarm = (member: number, type: number): StoredRecord => [
  'alarm',
  String.fromCharCode(8, member, 16, type),
  '',
];

/** etcd 3.6 does not become healthy after a restore with any of these. */
export const UNUSABLE: readonly (readonly [reason: string, record: StoredRecord])[] = [
  ['the cluster version is corrupt', ['cluster', 'clusterVersion', '3/6.0']],
  ['the cluster version is corrupt', ['cluster', 'clusterVersion', '7.6.0']],
  ['the downgrade record is corrupt', ['cluster', 'downgrade', '{"enabled":true,"target-version":"3.5"}']],
  ['the storage version is corrupt', ['meta', 'storageVersion', '3.2.0']],
  ['the compacted revision is corrupt', ['meta', 'finishedCompactRev', '\0'.repeat(17)]],
  ['a lease record is corrupt', ['lease', '\0\0\0\0\0\0\0\x01', '\x08\x01\x17\x90\x1c']],
  ['a user record is corrupt', ['authUsers', 'root', '\x0f\x04root']],
  ['a role record is corrupt', ['authRoles', 'reader', '\x0a\x07reader']],
  ['the authentication revision is corrupt', ['auth', 'authRevision', '\x01']],
  ['a member record is corrupt', ['members', '8g', '{}']],
  ['the record of a removed member is corrupt', ['members_removed', '8g', 'removed']],
  ['an alarm record is corrupt', ['alarm', '\x08\x01\x17\x01', '']],
  ['the entry for revision 200 is corrupt', ['key', `${'\0'.repeat(7)}\xc8_${'\0'.repeat(8)}`, '\x0a\x05a']],
];
