import { describe, expect, it } from 'vitest';
import { AssertionError } from '../../../src/common/base/errors.ts';
import { AlarmType, apiError } from '../../../src/common/api/index.ts';
import { encodeKeyValue } from '../../../src/common/api/key-value.ts';
import { LeaderRequests } from '../../../src/server/member/forwarding.ts';
import { contradicted, CorruptionCheck } from '../../../src/server/member/corruption-check.ts';
import type { Member } from '../../../src/server/member/member.ts';
import { codecs } from '../../../src/common/wire/messages/index.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { MemoryCluster } from '../../support/memory-cluster.ts';

describe('comparing the KV hashes of members', () => {
  const answer = (id: bigint, hash: number, compactRevision = 5) => ({ id, hash, compactRevision });

  it('returns the members whose hash differs from the majority, or member ID 0 if there is no majority', () => {
    expect(contradicted([answer(1n, 7), answer(2n, 7), answer(3n, 7)])).toEqual([]);
    expect(contradicted([answer(1n, 7), answer(2n, 8), answer(3n, 7)])).toEqual([2n]);
    expect(contradicted([answer(1n, 7), answer(2n, 8)])).toEqual([0n]);
  });

  it('does not compare hashes with different compact revisions', () => {
    expect(contradicted([answer(1n, 7), answer(2n, 8, 4), answer(3n, 7)])).toEqual([]);
  });
});

describe('the corruption check', () => {
  it('raises CORRUPT for the one member whose data differs', () => {
    const cluster = new MemoryCluster(3);
    const leader = cluster.elect();
    leader.member.propose('put', codecs.PutRequest.encode({ key: 'a', value: Buffer.from('1') }), {
      applied: () => undefined,
      failed: () => undefined,
    });
    cluster.clock.advance(500);
    let found: readonly bigint[] | undefined;
    leader.checkCorruption((corrupt) => (found = corrupt));
    cluster.clock.advance(500);
    expect(found).toEqual([]);

    const index = [0, 1, 2].find((i) => cluster.services(i) !== leader)!;
    const value = encodeKeyValue({
      key: 'a',
      value: Buffer.from('2'),
      createRevision: 2,
      modRevision: 2,
      version: 1,
      lease: 0n,
    });
    cluster.backend(index).deleteRevision(2, 0);
    cluster.backend(index).putRevision(2, 0, false, value);
    leader.checkCorruption((corrupt) => (found = corrupt));
    cluster.clock.advance(500);
    const corrupted = cluster.services(index).member.parts.id;
    expect(found).toEqual([corrupted]);
    for (const i of [0, 1, 2]) {
      expect(
        cluster
          .services(i)
          .member.store.alarms.list(AlarmType.CORRUPT)
          .map(({ memberId }) => memberId),
      ).toEqual([corrupted]);
    }
  });
});

describe('the hash at a revision', () => {
  const heldWhere = (hashKV: () => never) => {
    const member = { store: { hashKV }, parts: { clock: new ManualClock() } } as unknown as Member;
    const check = new CorruptionCheck(member, new LeaderRequests(member), 0);
    let held: unknown = 'no answer';
    check.hash(5, (told) => (held = told));
    return held;
  };

  it('is undefined if the revision is compacted or not applied yet', () => {
    const refuse = (): never => {
      throw apiError('compacted');
    };
    expect(heldWhere(refuse)).toBeUndefined();
  });

  it('throws an assertion error from the store instead of returning undefined', () => {
    const fail = (): never => {
      throw new AssertionError('a row without a revision');
    };
    expect(() => heldWhere(fail)).toThrow('a row without a revision');
  });
});
