import { expect, it } from 'vitest';
import { BoltDamage } from '../../../../src/common/bolt/reader.ts';
import { writeBolt } from '../../../../src/common/bolt/writer.ts';
import { scanBackup, type Scan } from '../../../../src/harness/measure/backup/inspect.ts';
import { alarm, inMemory, UNUSABLE, withRecords, type StoredRecord } from './edited.ts';

const { signal } = new AbortController();
const scan = (...records: StoredRecord[]): Promise<Scan> =>
  scanBackup(inMemory(withRecords(...records)), { signal, withoutChecksum: undefined });

it.each<readonly [string, StoredRecord]>([
  ...UNUSABLE,
  ['the cluster version is corrupt', ['cluster', 'clusterVersion', '3.6.1']],
  ['a member record is corrupt', ['members', '8e', '{"id":142,"name"*"a"}']],
  ['a user record is corrupt', ['authUsers', 'rood', '\x0a\x04root']],
  ['an alarm record is corrupt', alarm(1, 3)],
  ['the backup was taken during a CORRUPT alarm; use an earlier backup', alarm(1, 2)],
])('rejects a backup because %s (%#)', async (reason, record) => {
  await expect(scan(record)).rejects.toEqual(new BoltDamage(reason));
});

it.each<StoredRecord>([
  ['cluster', 'clusterVersion', '3.0.0'],
  ['cluster', 'clusterVersion', '3.10.0'],
  ['cluster', 'downgrade', '{"target-version":"","enabled":false}'],
  ['cluster', 'downgrade', '{"target-version":"3.5.0","enabled":true}'],
  ['meta', 'storageVersion', ''],
  ['members', 'ffffffffffffffff', '{"id":18446744073709551615,"peerURLs":["http://a:2380"],"isLearner":true}'],
  ['members_removed', '8e', 'removed'],
  // Before 3.7, etcd accepts names that are not UTF-8.
  ['authUsers', '\xff', '\x0a\x01\xff\x1a\x01\xfe'],
  ['authRoles', '\xfe', '\x0a\x01\xfe'],
  // Field 9 stands for an addition in a later etcd.
  ['lease', '\0\0\0\0\0\0\0\x01', '\x08\x01\x10\x05\x48\x01'],
])('accepts an intact record in the bucket %s (%#)', async (...record) => {
  await expect(scan(record)).resolves.toMatchObject({ revision: 125, isChecksumVerified: true });
});

it('rejects a role name that etcd 3.7 cannot decode', async () => {
  const scanned = scan(['cluster', 'clusterVersion', '3.7.0'], ['authUsers', 'a', '\x0a\x01a\x1a\x01\xfe']);
  await expect(scanned).rejects.toThrow('a user record is corrupt');
});

it('requires the root role for root while authentication is enabled', async () => {
  const withRole = (role: string): Promise<Scan> =>
    scan(['auth', 'authEnabled', '\x01'], ['authUsers', 'root', `\x0a\x04root\x1a\x04${role}`]);
  await expect(withRole('root')).resolves.toMatchObject({ hasAuth: true });
  await expect(withRole('rood')).rejects.toThrow('the root user or its root role is missing');
});

it('rejects a database without a meta bucket', async () => {
  const pages = writeBolt([{ name: 'key', entries: () => [] }]).pages();
  const file = inMemory(Buffer.concat(Array.from(pages, (page) => Buffer.from(page))));
  await expect(scanBackup(file, { signal, withoutChecksum: undefined })).rejects.toThrow('no meta bucket');
});

it('reports the NOSPACE alarms of several members once', async () => {
  expect((await scan(alarm(1, 1), alarm(2, 1))).alarms).toEqual(['NOSPACE']);
});
