import { describe, expect, it, vi } from 'vitest';
import { ALL, keyAt, KEYS, memberWithManyKeys, texts } from '../support/many-keys.ts';
import type { MessageInput } from '../../../src/common/api/index.ts';
import type { PendingCall } from '../support/member-client.ts';

const OUT_OF_RANGE = 11;

describe('a range of many keys', () => {
  it('returns all keys in order, and their number', () => {
    const { client, done, member } = memberWithManyKeys();
    const { kvs, more, count, header } = done(client.unary('range', ALL));
    expect(kvs.map(({ key }) => key)).toEqual(Array.from({ length: KEYS }, (_, i) => keyAt(i)));
    expect([more, count, header!.revision]).toEqual([false, KEYS, member.store.currentRevision]);
    const limited = done(client.unary('range', { ...ALL, limit: KEYS - 1, sortOrder: 2 }));
    expect([limited.kvs.length, limited.kvs[0]!.key, limited.more]).toEqual([KEYS - 1, keyAt(KEYS - 1), true]);
  });

  it('returns a consistent revision while the keys are deleted and compacted', () => {
    const { client, done, member } = memberWithManyKeys();
    const revision = member.store.currentRevision;
    // All are sent together, so the range has started when the others are applied.
    const range = client.unary('range', { ...ALL, serializable: true });
    const deletion = client.unary('deleteRange', ALL);
    const compaction = client.unary('compact', { revision: revision + 1, physical: true });
    const { kvs, count, header } = done(range);
    expect([kvs.length, count, header!.revision, texts(kvs)]).toEqual([KEYS, KEYS, revision, ['old']]);
    expect(done(deletion).deleted).toBe(KEYS);
    done(compaction);
    expect(member.store.compactor.isRunning).toBe(false);
    const late = client.unary('range', { ...ALL, revision });
    expect(() => done(late)).toThrow();
    expect(late.failure!.code).toBe(OUT_OF_RANGE);
  });

  it('does not delay compactions after it is cancelled', () => {
    const { cluster, client, done, member } = memberWithManyKeys();
    client.unary('range', { ...ALL, serializable: true }).cancel();
    done(client.unary('compact', { revision: member.store.currentRevision, physical: true }));
    cluster.clock.advance(1000);
    expect(member.store.compactor.isRunning).toBe(false);
  });
});

const RANGES = 6;

type Txn = MessageInput<'TxnRequest'>;
type Cluster = ReturnType<typeof memberWithManyKeys>['cluster'];

const all = { requestRange: ALL };
const compare = [{ ...ALL, target: 3, value: Buffer.from('old') }];
const linearizable: Txn = { compare, success: Array.from({ length: RANGES }, () => all) };
const serializable: Txn = {
  compare,
  success: Array.from({ length: RANGES }, () => ({ requestRange: { ...ALL, serializable: true } })),
};
// etcd writes nested transactions to the log.
const logged: Txn = { success: [{ requestTxn: linearizable }] };

const CASES: [what: string, request: Txn][] = [
  ['with serializable reads', serializable],
  ['with linearizable reads', linearizable],
  ['applied through the raft log', logged],
];

/** Makes every turn of the event loop and every look at the clock take a millisecond. */
function letTimePass({ clock }: Cluster): void {
  let passedMs = 0;
  const nowMs = clock.nowMs.bind(clock);
  vi.spyOn(clock, 'nowMs').mockImplementation(() => nowMs() + passedMs++);
  vi.spyOn(clock, 'soon').mockImplementation((callback) => void clock.after(1, callback));
}

/** The number of turns in which `second` has its answer and `first` does not. */
function turnsBetween({ clock }: Cluster, first: PendingCall<unknown>, second: PendingCall<unknown>): number {
  let turns = 0;
  for (let i = 0; i < 1000 && first.answer === undefined; i++) {
    if (second.answer !== undefined) turns++;
    clock.advance(1);
  }
  return turns;
}

describe.each(CASES)('a transaction that reads many keys, %s', (_what, request) => {
  it('does not block other requests, and reads from a single revision', () => {
    const { cluster, client, done, member } = memberWithManyKeys();
    const revision = member.store.currentRevision;
    letTimePass(cluster);
    const txn = client.unary('txn', request);
    const deletion = client.unary('deleteRange', ALL);
    const compaction = client.unary('compact', { revision: revision + 1, physical: true });
    expect(turnsBetween(cluster, txn, deletion)).toBeGreaterThan(3);
    const answer = done(txn);
    const { succeeded, responses } = answer.responses[0]?.responseTxn ?? answer;
    expect([answer.header!.revision, answer.succeeded, succeeded, responses.length]).toEqual([
      revision,
      true,
      true,
      RANGES,
    ]);
    for (const { responseRange } of responses) {
      const { header, kvs, count, more } = responseRange!;
      expect([header!.revision, kvs.length, count, more, texts(kvs)]).toEqual([revision, KEYS, KEYS, false, ['old']]);
      expect([kvs[0]!.key, kvs.at(-1)!.key]).toEqual([keyAt(0), keyAt(KEYS - 1)]);
    }
    expect(done(deletion).deleted).toBe(KEYS);
    done(compaction);
    expect(member.store.compactor.isRunning).toBe(false);
  });

  it('does not delay compactions after it is cancelled', () => {
    const { cluster, client, done, member } = memberWithManyKeys();
    letTimePass(cluster);
    const call = client.unary('txn', request);
    cluster.clock.advance(8);
    expect([call.answer, call.failure]).toEqual([undefined, undefined]);
    call.cancel();
    done(client.unary('compact', { revision: member.store.currentRevision, physical: true }));
    cluster.clock.advance(1000);
    expect(member.store.compactor.isRunning).toBe(false);
  });

  it('fails with OUT_OF_RANGE if it reads a compacted revision after evaluating many comparisons', () => {
    const { cluster, client, done, member } = memberWithManyKeys();
    const { currentRevision: revision } = member.store;
    done(client.unary('put', { key: 'x' }));
    done(client.unary('compact', { revision: revision + 1, physical: true }));
    letTimePass(cluster);
    const gone = { requestRange: { ...ALL, revision } };
    const many = Array.from({ length: 60 }, () => ({ ...ALL, target: 1, result: 1 }));
    const nested = { requestTxn: { compare: many, success: [gone] } };
    const late = client.unary(
      'txn',
      request === logged ? { success: [nested] } : { ...request, compare: many, success: [gone] },
    );
    expect(() => done(late)).toThrow();
    expect(late.failure!.code).toBe(OUT_OF_RANGE);
  });
});
