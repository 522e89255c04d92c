/** `npm run bench -- backpressure` measures the memory of a real process. */
import { createHash } from 'node:crypto';
import { describe, expect, it, vi } from 'vitest';
import { GrpcCode, type MessageInput } from '../../../src/common/api/index.ts';
import { codecs } from '../../../src/common/wire/messages/index.ts';
import { ALL, keyAt, memberWithManyKeys } from '../support/many-keys.ts';
import { MemberClient } from '../support/member-client.ts';

const BUDGET_BYTES = 128 * 1024 * 1024;
const FRAME_BYTES = 16_384;

type Read = readonly [method: 'range' | 'rangeStream' | 'txn', request: Buffer];
type RangeInput = MessageInput<'RangeRequest'>;
const range = (request: RangeInput): Read => ['range', codecs.RangeRequest.encode(request)];
const stream = (request: RangeInput): Read => ['rangeStream', codecs.RangeRequest.encode(request)];
const txn = (request: MessageInput<'TxnRequest'>): Read => ['txn', codecs.TxnRequest.encode(request)];
const gets = (...ranges: RangeInput[]) => ranges.map((requestRange) => ({ requestRange }));
const digests = (messages: Buffer[]) => messages.map((bytes) => createHash('sha1').update(bytes).digest('hex'));
const LARGE = { key: keyAt(0) };
const NEVER = [{ ...LARGE, target: 3, value: Buffer.from('other') }];

/** A member with 2 MB in ten values, followed by many small ones. */
function setUp() {
  const parts = memberWithManyKeys();
  const { cluster, done } = parts;
  const client = new MemberClient(cluster.services(0), cluster.clock, { streamWindowBytes: 65_535 });
  for (let i = 0; i < 10; i++)
    done(client.unary('put', { key: keyAt(i), value: Buffer.alloc(200_000, `value ${9 - i}`) }));
  const { queued } = cluster.services(0).grpc;
  const settle = () => cluster.clock.advance(100);
  const open = ([method, request]: Read, by = client) => {
    const call = by.raw(method, request);
    call.halfClose();
    return call;
  };
  const stall = (request: Read) => {
    const call = open(request);
    call.pause();
    return call;
  };
  const read = (request: Read, by = client) => {
    const call = open(request, by);
    settle();
    expect(call.end).toBe('ok');
    return digests(call.answers);
  };
  const deleteAndCompact = () => {
    const { header } = done(client.unary('deleteRange', ALL));
    return client.unary('compact', { revision: header!.revision, physical: true });
  };
  return { ...parts, queued, settle, stall, read, deleteAndCompact };
}

const READS = Object.entries({
  'a range': range(ALL),
  'one large value': range(LARGE),
  'a range with a limit': range({ ...ALL, limit: 700 }),
  'a keys-only range': range({ ...ALL, keysOnly: true }),
  'a range at an old revision': range({ ...ALL, revision: 20 }),
  'a sorted range': range({ ...ALL, sortTarget: 4, sortOrder: 2, limit: 900 }),
  'a filtered range': range({ ...ALL, minModRevision: 5, keysOnly: true }),
  'a RangeStream response': stream(ALL),
  'a RangeStream response with a limit and a sort target': stream({ ...ALL, limit: 7, sortTarget: 4 }),
  'a single-chunk transaction': txn({ success: gets(LARGE) }),
  'a nested transaction': txn({
    success: [
      ...gets({ key: keyAt(50) }, { ...ALL, limit: 3 }, { key: 'missing' }, { ...ALL, countOnly: true }),
      { requestTxn: { compare: NEVER, success: gets(LARGE), failure: gets({ ...ALL, revision: 20 }) } },
      ...gets(ALL, { key: keyAt(60) }),
    ],
  }),
});

describe.each([0, 500_000])('with %i bytes of the response memory budget left', (leftBytes) => {
  it.each(READS)('sends %s under backpressure, unaffected by later writes', (_what, request) => {
    const { read, stall, settle, queued, done, client, deleteAndCompact } = setUp();
    const expected = read(request);
    queued.bytes = BUDGET_BYTES - leftBytes;
    const call = stall(request);
    settle();
    expect(queued.bytes - BUDGET_BYTES).toBeLessThanOrEqual(FRAME_BYTES + (leftBytes > 0 ? 200_000 : 0));
    done(client.unary('deleteRange', ALL));
    call.resume();
    settle();
    expect([call.end, digests(call.answers)]).toEqual(['ok', expected]);
    expect(done(deleteAndCompact())).toBeDefined();
  });
});

it.each([range(ALL), stream(ALL), txn({ success: gets(ALL) })])(
  'bounds the memory of 300 %s calls whose clients do not read, and still serves other clients',
  (...request) => {
    const { cluster, read, stall, settle, queued } = setUp();
    const expected = read(request);
    const calls = Array.from({ length: 300 }, () => stall(request));
    settle();
    expect(queued.bytes).toBeGreaterThan(BUDGET_BYTES / 2);
    expect(queued.bytes).toBeLessThan(BUDGET_BYTES + 300 * FRAME_BYTES);
    expect(read(request)).toEqual(expected);
    expect(read(request, new MemberClient(cluster.services(0), cluster.clock))).toEqual(expected);
    cluster.clock.advance(10_000);
    const last = calls.pop()!;
    last.resume();
    for (const call of calls) call.cancel();
    settle();
    expect([last.end, digests(last.answers), queued.bytes]).toEqual(['ok', expected, 0]);
  },
);

describe('a response under backpressure', () => {
  function paced() {
    const parts = setUp();
    const expected = parts.read(range(ALL));
    parts.queued.bytes = BUDGET_BYTES;
    const call = parts.stall(range(ALL));
    parts.settle();
    return { ...parts, call, expected };
  }

  it('survives a compaction if its client resumes reading', () => {
    const { call, expected, deleteAndCompact, settle, done } = paced();
    const compaction = deleteAndCompact();
    settle();
    expect(compaction.answer).toBeUndefined();
    call.resume();
    expect(done(compaction)).toBeDefined();
    expect(digests(call.answers)).toEqual(expected);
  });

  it('delays a compaction by at most 4 s if its client stops reading, and then ends with an error', () => {
    const { call, deleteAndCompact, settle, cluster } = paced();
    const compaction = deleteAndCompact();
    cluster.clock.advance(4000);
    expect(compaction.answer).toBeDefined();
    call.resume();
    settle();
    expect([call.code(), call.answers]).toEqual([GrpcCode.OUT_OF_RANGE, []]);
  });

  it('does not delay a compaction after it is cancelled', () => {
    const { call, deleteAndCompact, done } = paced();
    call.cancel();
    expect(done(deleteAndCompact())).toBeDefined();
  });

  it.each([false, true])(
    'completes after a raft snapshot is installed, unless its revision is compacted (compacted: %s)',
    (isCompacted) => {
      const { call, expected, member, settle } = paced();
      const leader = setUp();
      if (isCompacted) leader.done(leader.deleteAndCompact());
      vi.spyOn(member, 'store', 'get').mockReturnValue(leader.member.store);
      call.resume();
      settle();
      expect([call.code(), digests(call.answers)]).toEqual(
        isCompacted ? [GrpcCode.OUT_OF_RANGE, []] : [GrpcCode.OK, expected],
      );
    },
  );
});
