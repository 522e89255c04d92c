/**
 * `etcd-3.6.db.gz` is a backup that etcdctl 3.6.16 took of etcd 3.6.16. It has 120 pods, a key with a lease, a deleted key, a
 * value of 9,000 bytes, two users and a role. `etcdutl snapshot status` reports hash 29781332, revision 125 and 122 keys.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeKeyValue } from '../../../src/common/api/key-value.ts';
import { bytesFrom, byteStringFrom } from '../../../src/common/base/bytes.ts';
import { crc32c } from '../../../src/common/base/crc32c.ts';
import { metaChecksum } from '../../../src/common/bolt/format.ts';
import { BoltDamage, readBolt } from '../../../src/common/bolt/reader.ts';
import { storedRevisions } from '../../../src/common/bolt/revisions.ts';

const BACKUP = new Uint8Array(gunzipSync(readFileSync(join(import.meta.dirname, 'etcd-3.6.db.gz'))));
const PAGE = 4096;

describe('readBolt', () => {
  it('reads every bucket of an etcd snapshot file', () => {
    expect(hashOf(BACKUP)).toBe(29781332);
    const bolt = readBolt(fileOf(BACKUP));
    expect(bolt.sizeBytes).toBe(61440);
    expect(bolt.buckets).toEqual(
      ['alarm', 'auth', 'authRoles', 'authUsers', 'cluster', 'key', 'lease', 'members', 'members_removed', 'meta'], //
    );
    expect([...bolt.entries('authUsers')].map(({ key }) => byteStringFrom(key))).toEqual(['al', 'root']);
    expect([...bolt.entries('missing')]).toEqual([]);
  });

  it('reads the revisions of all keys', () => {
    const revisions = [...storedRevisions(readBolt(fileOf(BACKUP)))].map(({ main, isTombstone, kv }) => {
      const { key, value, lease } = decodeKeyValue(kv);
      return { main, isTombstone, key, bytes: value.length, hasLease: lease !== 0n };
    });
    expect(revisions).toHaveLength(124);
    expect(revisions.slice(-4)).toEqual([
      { main: 122, isTombstone: false, key: 'leased', bytes: 1, hasLease: true },
      { main: 123, isTombstone: false, key: 'gone', bytes: 1, hasLease: false },
      { main: 124, isTombstone: true, key: 'gone', bytes: 0, hasLease: false },
      { main: 125, isTombstone: false, key: 'big', bytes: 9000, hasLease: false },
    ]);
  });

  it('uses the second meta page if the first is damaged', () => {
    const damaged = BACKUP.slice();
    damaged.fill(0xff, 0, 100);
    expect(hashOf(damaged)).toBe(29781332);
  });

  it.each([
    ['an empty file', new Uint8Array(0), 'the file is empty'],
    ['a short file', BACKUP.subarray(0, 60), 'this is not a readable etcd database: it has only 60 bytes'],
    ['a text file', new Uint8Array(9000).fill(65), 'this is not a readable etcd database: it does not start like one'],
    ['half a file', BACKUP.subarray(0, 30000), 'the file is cut off: it has 30000 bytes instead of 61440'],
  ])('throws BoltDamage when it reads %s', (_name, bytes, message) => {
    expect(() => readBolt(fileOf(bytes))).toThrow(new BoltDamage(message));
  });

  it('rejects a branch page that points to itself', () => {
    const branch = pageOfType(1);
    const damaged = BACKUP.slice();
    viewOf(damaged).setBigUint64(branch * PAGE + 16 + 8, BigInt(branch), true);
    expect(() => hashOf(damaged)).toThrow(`page ${branch} is damaged: it is used twice`);
  });

  it('refuses two buckets that share their pages', () => {
    const damaged = BACKUP.slice();
    // Both buckets are in the root page. Their values begin with the number of their root page.
    const [key, meta] = ['key', 'meta'].map((name) => bucketValueAt(damaged, name));
    damaged.copyWithin(meta!, key!, key! + 8);
    expect(() => hashOf(damaged)).toThrow('it is used twice');
  });

  it('rejects a database whose freelist contains a page that is in use', () => {
    const damaged = BACKUP.slice();
    const end = damaged.length - 32;
    const withFreeList = new Uint8Array(end + PAGE);
    withFreeList.set(damaged.subarray(0, end));
    const view = viewOf(withFreeList);
    const number = end / PAGE;
    for (const meta of [16, PAGE + 16]) {
      view.setBigUint64(meta + 32, BigInt(number), true);
      view.setBigUint64(meta + 40, BigInt(number + 1), true);
      view.setBigUint64(meta + 56, metaChecksum(withFreeList.subarray(meta, meta + 64)), true);
    }
    view.setBigUint64(end, BigInt(number), true);
    view.setUint16(end + 8, 0x10, true);
    view.setUint16(end + 10, 1, true);
    const branch = pageOfType(1);
    view.setBigUint64(end + 16, BigInt(branch), true);
    expect(() => hashOf(withFreeList)).toThrow(`page ${branch} is damaged: it is used twice`);
  });

  it('throws no error other than BoltDamage for a randomly corrupted file', async () => {
    const change = fc.tuple(fc.nat(BACKUP.length - 33), fc.nat(255));
    await fc.assert(
      fc.property(fc.array(change, { minLength: 1, maxLength: 3 }), (changes) => {
        const damaged = BACKUP.slice();
        for (const [at, byte] of changes) damaged[at] = byte;
        try {
          hashOf(damaged);
        } catch (error) {
          expect(error).toBeInstanceOf(BoltDamage);
        }
      }),
      { numRuns: 300 },
    );
  });
});

/** The hash that `snapshot status` shows. Reads everything. */
function hashOf(bytes: Uint8Array): number {
  let crc = 0;
  for (const { name, entries } of readBolt(fileOf(bytes)).all()) {
    crc = crc32c(bytesFrom(name), crc);
    for (const { key, value } of entries) crc = crc32c(value, crc32c(key, crc));
  }
  return crc;
}

function fileOf(bytes: Uint8Array): Parameters<typeof readBolt>[0] {
  return {
    sizeBytes: () => bytes.length,
    read: (into, position) => {
      const part = bytes.subarray(position, position + into.length);
      into.set(part);
      return part.length;
    },
  };
}

function pageOfType(type: number): number {
  for (let page = 2; page * PAGE < BACKUP.length - PAGE; page++) {
    if (viewOf(BACKUP).getUint16(page * PAGE + 8, true) === type) return page;
  }
  throw new Error(`no page has type ${type}`);
}

/** Where the value of a bucket begins in the root page. */
function bucketValueAt(bytes: Uint8Array, name: string): number {
  const view = viewOf(bytes);
  const metas = [16, PAGE + 16].sort((a, b) =>
    Number(view.getBigUint64(b + 48, true) - view.getBigUint64(a + 48, true)),
  );
  const root = Number(view.getBigUint64(metas[0]! + 16, true)) * PAGE;
  for (let at = root + 16; ; at += 16) {
    const key = at + view.getUint32(at + 4, true);
    const end = key + view.getUint32(at + 8, true);
    if (byteStringFrom(bytes, key, end) === name) return end;
  }
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
