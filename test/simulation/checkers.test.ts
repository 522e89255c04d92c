/** Tests of the checkers for leaders, watches and leases: what they must accept, and what they must report. */
import { describe, expect, it } from 'vitest';
import { EventType, type Event } from '../../src/common/api/index.ts';
import { ENTRY_NORMAL } from '../../src/server/raft/types.ts';
import {
  codecs,
  raftRequestSize,
  writeRaftRequest,
  type RaftRequestKind,
} from '../../src/common/wire/messages/index.ts';
import { AgreedStore } from './agreed-store.ts';
import { LeaseChecker } from './lease-checker.ts';
import { Ledger } from './ledger.ts';
import { WatchChecker } from './watch-checker.ts';

function apply(agreed: AgreedStore, kind: RaftRequestKind, encoded: Uint8Array): void {
  const data = Buffer.alloc(raftRequestSize(1, '', 0, kind, encoded));
  writeRaftRequest(1, '', 0, kind, encoded, data, 0);
  agreed.applyEntry({ type: ENTRY_NORMAL, term: 1, index: 1, data });
}

/** Revision 2: a and b; 3: a again; 4: a deleted; 5: c under lease 7; 6: the lease ended. */
function agreedStore(): AgreedStore {
  const agreed = new AgreedStore();
  const put = (key: string, value: string) => ({ requestPut: { key, value: Buffer.from(value) } });
  apply(agreed, 'txn', codecs.TxnRequest.encode({ success: [put('a', '1'), put('b', '2')] }));
  apply(agreed, 'put', codecs.PutRequest.encode({ key: 'a', value: Buffer.from('3') }));
  apply(agreed, 'deleteRange', codecs.DeleteRangeRequest.encode({ key: 'a' }));
  apply(agreed, 'leaseGrant', codecs.LeaseGrantRequest.encode({ id: 7n, ttl: 1 }));
  apply(agreed, 'put', codecs.PutRequest.encode({ key: 'c', value: Buffer.from('4'), lease: 7n }));
  apply(agreed, 'leaseRevoke', codecs.LeaseRevokeRequest.encode({ id: 7n }));
  return agreed;
}

/** The events that a correct watch of all keys gets for a revision. */
function eventsAt(agreed: AgreedStore, revision: number): Event[] {
  return agreed.eventsAt(revision).map(({ key, kv }) => ({
    type: kv === undefined ? EventType.DELETE : EventType.PUT,
    kv:
      kv === undefined
        ? { key, createRevision: 0, modRevision: revision, version: 0, value: new Uint8Array(0), lease: 0n }
        : { ...kv, value: Buffer.from(kv.value) },
    prevKv: undefined,
  }));
}

describe('the Raft safety checker', () => {
  const entry = { type: ENTRY_NORMAL, index: 1, term: 3, data: new Uint8Array(0) } as const;

  it('reports a leader that lacks a committed entry', () => {
    const ledger = new Ledger();
    ledger.elect('a', 3, 1, [3]);
    ledger.apply(1n, entry);
    expect(() => ledger.elect('b', 4, 1, [2])).toThrow('leader completeness: b, leader of term 4, lacks');
  });

  it('does not require the leader of an earlier term, reported late, to have entries of a later term', () => {
    const ledger = new Ledger();
    ledger.elect('a', 3, 1, [3]);
    ledger.apply(1n, entry);
    ledger.elect('b', 2, 1, [2]);
  });
});

describe('the reference model of the key-value store', () => {
  it('records the events of every revision and the history of every key', () => {
    const agreed = agreedStore();
    expect(agreed.revision).toBe(6);
    expect(agreed.eventsAt(2).map(({ key }) => key)).toEqual(['a', 'b']);
    expect(agreed.valueAt('a', 3)).toMatchObject({ value: '3', createRevision: 2, modRevision: 3, version: 2 });
    expect(agreed.valueAt('a', 4)).toBeUndefined();
    expect(agreed.valueAt('c', 5)?.lease).toBe(7n);
    expect(agreed.state().map(({ key }) => key)).toEqual(['b']);
  });

  it('is unchanged by a put with an unknown lease or a compaction at a future revision', () => {
    const agreed = agreedStore();
    apply(agreed, 'put', codecs.PutRequest.encode({ key: 'd', value: Buffer.from('5'), lease: 9n }));
    apply(agreed, 'compaction', codecs.CompactionRequest.encode({ revision: 7 }));
    expect([agreed.revision, agreed.compactRevision]).toEqual([6, -1]);
  });
});

describe('the watch checker', () => {
  const watched = { key: '\0', rangeEnd: '\0', prevKv: false, filters: [] };
  const setUp = (start = 1): { agreed: AgreedStore; checker: WatchChecker; events: (r: number) => Event[] } => {
    const agreed = agreedStore();
    const checker = new WatchChecker(watched, agreed, start);
    checker.created(agreed.revision);
    return { agreed, checker, events: (revision) => eventsAt(agreed, revision) };
  };

  it('accepts a correct watch with several responses and a resumption', () => {
    const { checker, events } = setUp();
    checker.deliver(3, [...events(2), ...events(3)]);
    checker.created(6);
    checker.deliver(6, [...events(4), ...events(5)]);
    checker.deliver(6, events(6));
    checker.progress(6);
    expect(checker.missingUpTo(6)).toBe(0);
  });

  it('accepts a watch that skips events removed by a compaction', () => {
    const { agreed, checker, events } = setUp(2);
    apply(agreed, 'compaction', codecs.CompactionRequest.encode({ revision: 5 }));
    checker.compacted(5);
    checker.deliver(6, [...events(5), ...events(6)]);
  });

  it.each<[why: string, guarantee: string, run: (world: ReturnType<typeof setUp>) => void]>([
    [
      'an event that arrives twice',
      'unique',
      ({ checker, events }) => [2, 2].forEach((r) => checker.deliver(2, events(r))),
    ],
    ['events out of order', 'resumable', ({ checker, events }) => checker.deliver(6, [...events(3), ...events(2)])],
    ['a gap', 'resumable', ({ checker, events }) => [2, 4].forEach((r) => checker.deliver(r, events(r)))],
    ['an incomplete revision', 'atomic', ({ checker, events }) => checker.deliver(2, events(2).slice(0, 1))],
    ['a progress notification before an event', 'bookmarkable', ({ checker }) => checker.progress(2)],
    ['a revision that does not exist', 'correct', ({ checker }) => checker.progress(7)],
    ['an event after the revision in the header', 'ordered', ({ checker, events }) => checker.deliver(1, events(2))],
    ['a cancellation without a compaction', 'resumable', ({ checker }) => checker.compacted(3)],
    [
      'a wrong value',
      'correct',
      ({ checker, events }) => {
        const [first, second] = events(2);
        checker.deliver(2, [{ ...first!, kv: { ...first!.kv!, value: Buffer.from('x') } }, second!]);
      },
    ],
  ])('reports a violated watch guarantee for %s', (_why, guarantee, run) => {
    const world = setUp();
    expect(() => run(world)).toThrow(guarantee);
  });

  it('requires the previous value only if it is not compacted', () => {
    const agreed = agreedStore();
    const checker = new WatchChecker({ ...watched, prevKv: true }, agreed, 3);
    expect(() => checker.deliver(3, eventsAt(agreed, 3))).toThrow('without the previous value');
    apply(agreed, 'compaction', codecs.CompactionRequest.encode({ revision: 3 }));
    checker.deliver(3, eventsAt(agreed, 3));
  });
});

describe('the lease checker', () => {
  const timing = { electionMs: 100, scanMs: 500 };

  it('reports a lease that expires too early', () => {
    const checker = new LeaseChecker({ slowest: 1, fastest: 1 }, timing);
    checker.granted(1n, 1, 0);
    checker.renewed(1n, 500);
    expect(() => checker.revoked(1n, 1400)).toThrow('lease 1 ended 900.0 ms');
    checker.granted(2n, 1, 0);
    checker.revoked(2n, 1000);
    expect(checker.expired).toBe(2);
  });

  it('reports a renewal that is acknowledged after the lease has expired', () => {
    const checker = new LeaseChecker({ slowest: 1, fastest: 1 }, timing);
    checker.granted(1n, 1, 0);
    checker.revoked(1n, 1000);
    expect(() => checker.renewed(1n, 600)).toThrow('lease 1 ended');
  });

  it('allows for clock drift, and ignores leases that their holder revokes', () => {
    const checker = new LeaseChecker({ slowest: 1, fastest: 1.25 }, timing);
    checker.granted(1n, 1, 0);
    checker.revoked(1n, 800);
    checker.granted(2n, 1, 0);
    checker.released(2n);
    checker.revoked(2n, 1);
    checker.granted(3n, 1, 0);
    expect(() => checker.reportedDead(3n, 700)).toThrow('reported dead');
    expect(checker.longestMs(2)).toBe(2600);
  });
});
