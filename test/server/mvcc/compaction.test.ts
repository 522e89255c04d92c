import { beforeEach, describe, expect, it } from 'vitest';
import { crc32c } from '../../../src/common/base/crc32c.ts';
import { keyOf } from '../../../src/common/api/key-value.ts';
import { encodeRevision } from '../../../src/common/api/revision-key.ts';
import { deleteRequest, rangeRequest } from './requests.ts';
import { TestStore } from './test-store.ts';

let testStore: TestStore;

beforeEach(() => {
  testStore = new TestStore();
});

describe('compaction', () => {
  it.each([
    [true, ['y', 'z']],
    [false, ['z']],
  ])('keeps a tombstone at the compact revision only if configured to (option: %s)', (keeps, expectedKeys) => {
    testStore.reopen({ keepsTombstoneAtCompactRevision: keeps });
    testStore.put('x');
    testStore.put('y');
    testStore.apply({ deleteRange: deleteRequest({ key: 'x' }) });
    testStore.apply({ deleteRange: deleteRequest({ key: 'y' }) });
    testStore.put('z');
    testStore.apply({ compaction: { revision: 5, physical: false } });
    while (testStore.store.compactor.isRunning) testStore.store.compactStep(1);
    const keys: string[] = [];
    testStore.backend.scanRevisions(0, 0, (_main, _sub, _tombstone, kv) => {
      keys.push(keyOf(kv));
    });
    expect(keys).toEqual(expectedKeys);
    expect(testStore.backend.get('meta', 'finishedCompactRev')).toEqual(encodeRevision(5));
  });

  it('resumes an interrupted compaction', () => {
    for (let i = 0; i < 20; i++) testStore.put('a', String(i));
    testStore.apply({ compaction: { revision: 15, physical: false } });
    testStore.store.compactStep(2);
    testStore.store.compactStep(2);
    testStore.reopen();
    expect(testStore.store.compactRevision).toBe(15);
    expect(testStore.store.compactor.isRunning).toBe(true);
    expect(() => testStore.store.range(rangeRequest({ key: 'a', revision: 14 }))).toThrow(
      'required revision has been compacted',
    );
    while (testStore.store.compactor.isRunning) testStore.store.compactStep(2);
    let left = 0;
    testStore.backend.scanRevisions(0, 0, () => {
      left++;
    });
    expect(left).toBe(7);
    expect(testStore.reopen().compactor.isRunning).toBe(false);
  });

  it('accepts a first compaction at revision 0, and rejects a second as already compacted', () => {
    expect(testStore.apply({ compaction: { revision: 0, physical: false } }).error).toBeUndefined();
    expect(testStore.apply({ compaction: { revision: 0, physical: false } }).error?.name).toBe('compacted');
  });
});

describe('HashKV', () => {
  it('is the same before, during and after a compaction', () => {
    for (let i = 0; i < 30; i++) testStore.put(`k${i % 7}`, String(i));
    testStore.apply({ deleteRange: deleteRequest({ key: 'k1', rangeEnd: 'k3' }) });
    testStore.put('k1', 'again');
    const hashOf = (revision: number): number => {
      const work = testStore.store.hashKV(revision);
      while (!work.step(3)) continue;
      return work.hash;
    };
    testStore.apply({ compaction: { revision: 20, physical: false } });
    const before = [20, 25, 0].map(hashOf);
    for (let steps = 0; testStore.store.compactor.isRunning; steps++) {
      expect([20, 25, 0].map(hashOf)).toEqual(before);
      testStore.store.compactStep(4);
    }
    expect([20, 25, 0].map(hashOf)).toEqual(before);
    expect(new Set(before).size).toBe(3);
    expect(() => testStore.store.hashKV(19)).toThrow('compacted');
    expect(() => testStore.store.hashKV(99)).toThrow('future');
    // A negative revision is neither: it has nothing but the bucket's name.
    expect(hashOf(-1)).toBe(crc32c(new TextEncoder().encode('key')));
    const limited = testStore.store.hashKV(0);
    expect(limited.step(100, 1)).toBe(false);
    while (!limited.step(100, 1)) continue;
    expect(limited.hash).toBe(before[2]);
    const overtaken = testStore.store.hashKV(0);
    testStore.apply({ compaction: { revision: 25, physical: false } });
    expect(() => overtaken.step(1)).toThrow('compacted');
  });

  it('includes the revisions kept by a compaction even if all keys are deleted at the hashed revision', () => {
    testStore.put('a', 'kept');
    testStore.put('b', 'superseded');
    testStore.put('b', 'kept, too');
    testStore.apply({ compaction: { revision: 4, physical: false } });
    testStore.apply({ deleteRange: deleteRequest({ key: 'a', rangeEnd: 'z' }) });
    testStore.put('c');
    const work = testStore.store.hashKV(5);
    work.step(100);
    // The same by hand: key and value of every entry but b's first.
    let expected = crc32c(new TextEncoder().encode('key'));
    testStore.store.backend.scanRevisions(0, 0, (main, sub, tombstone, kv) => {
      if (main === 3 || main > 5) return undefined;
      const key = new Uint8Array(tombstone ? 18 : 17);
      const view = new DataView(key.buffer);
      view.setUint32(4, main);
      key[8] = '_'.charCodeAt(0);
      view.setUint32(13, sub);
      if (tombstone) key[17] = 't'.charCodeAt(0);
      expected = crc32c(kv, crc32c(key, expected));
      return undefined;
    });
    expect(work.hash).toBe(expected);
  });
});
