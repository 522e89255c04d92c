/** What every Backend must do when a backup is made of it. */
import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import type { Backend } from '../../../../src/common/base/backend.ts';
import { byteStringFrom, bytesFrom } from '../../../../src/common/base/bytes.ts';
import { readBolt } from '../../../../src/common/bolt/reader.ts';
import { storedRevisions } from '../../../../src/common/bolt/revisions.ts';
import { closed, fill, onFreshBackends, revisionsOf, type Place } from './contract.ts';

const MEMBER = '{"id":9372538179322589801,"peerURLs":["http://10.0.0.1:2380"],"name":"m1"}';
const LEARNER = '{"id":10501334649042878790,"peerURLs":["http://10.0.0.2:2380"],"isLearner":true}';

export function describeBackups(makePlace: () => Promise<Place>): void {
  const withBackend = onFreshBackends(makePlace);

  it('makes a backup of everything that was committed, and of nothing later', () =>
    withBackend(async (backend) => {
      fill(backend, 2, 300, 1000);
      backend.putRevision(301, 0, true, bytesFrom('gone'));
      backend.put('lease', '\0\0\0\0\0\0\0\x07', bytesFrom('lease'));
      backend.put('members', '8211f1d0f64f3269', bytesFrom(MEMBER));
      backend.put('members', '91bc3c398fb3c146', bytesFrom(LEARNER));
      backend.deleteRevision(2, 0);
      backend.commit(70, 3);
      const expected = revisionsOf(backend);
      const made = backupOf(backend);
      fill(backend, 302, 310);
      const bytes = await made;
      const bolt = readBolt({
        sizeBytes: () => bytes.length,
        read: (into, at) => bytes.copy(into, 0, at, at + into.length),
      });
      const revisions = [...storedRevisions(bolt)].map(({ main, sub, isTombstone, kv }) => [
        main,
        sub,
        isTombstone,
        byteStringFrom(kv),
      ]);
      expect(revisions).toEqual(expected);
      const small = [...bolt.all()].map(({ name, entries }) => [
        name,
        name === 'key'
          ? [...entries].length
          : [...entries].map(({ key, value }) => [key, value].map((b) => byteStringFrom(b))),
      ]);
      expect(Object.fromEntries(small)).toEqual({
        alarm: [],
        auth: [],
        authRoles: [],
        authUsers: [],
        cluster: [['clusterVersion', '3.6.0']],
        key: 299,
        lease: [['\0\0\0\0\0\0\0\x07', 'lease']],
        members: [
          ['8211f1d0f64f3269', MEMBER],
          ['91bc3c398fb3c146', LEARNER],
        ],
        members_removed: [],
        meta: [
          ['confState', '{"voters":[9372538179322589801],"learners":[10501334649042878790],"auto_leave":false}'],
          ['consistent_index', '\0\0\0\0\0\0\0\x46'],
          ['storageVersion', '3.6.0'],
          ['term', '\0\0\0\0\0\0\0\x03'],
        ],
      });
      await closed(backend);
    }));

  it('can close an unfinished backup', () =>
    withBackend(async (backend) => {
      fill(backend, 2, 2000, 1000);
      backend.commit(1, 1);
      backend.backup().close();
      const backup = backend.backup();
      await new Promise<void>((resolve) => backup.next(() => resolve()));
      backup.close();
      await closed(backend);
    }));

  it('makes a backup during defragmentation', () =>
    withBackend(async (backend) => {
      fill(backend, 2, 500, 1000);
      backend.commit(1, 1);
      const defragmented = new Promise((resolve) => backend.defragment(resolve));
      fill(backend, 501, 510);
      backend.commit(2, 1);
      const bytes = await backupOf(backend);
      await defragmented;
      expect(bytes.includes('v510')).toBe(true);
      await closed(backend);
    }));
}

/** The backup without its checksum, which must be right. */
async function backupOf(backend: Backend): Promise<Buffer> {
  const backup = backend.backup();
  const blocks: Uint8Array[] = [];
  for (;;) {
    const block = await new Promise<Uint8Array | undefined>((resolve, reject) =>
      backup.next((error, next) => (error === undefined ? resolve(next?.bytes) : reject(error))),
    );
    if (block === undefined) break;
    blocks.push(block);
  }
  backup.close();
  const checksum = blocks.pop()!;
  const bytes = Buffer.concat(blocks);
  expect(Buffer.from(checksum)).toEqual(createHash('sha256').update(bytes).digest());
  return bytes;
}
