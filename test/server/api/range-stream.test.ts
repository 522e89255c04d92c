/** test/conformance/range-stream.long.test.ts compares the chunks and errors with etcd 3.7. */
import { describe, expect, it, vi } from 'vitest';
import { GrpcCode, type MessageInput } from '../../../src/common/api/index.ts';
import { codecs } from '../../../src/common/wire/messages/index.ts';
import { ALL, keyAt, KEYS, memberWithManyKeys } from '../support/many-keys.ts';

function setUp() {
  const parts = memberWithManyKeys();
  const open = (request: MessageInput<'RangeRequest'>) =>
    parts.client.raw('rangeStream', codecs.RangeRequest.encode(request));
  return { ...parts, open, settle: () => parts.cluster.clock.advance(100) };
}

/** Opens a stream of 6 MB that the client does not read. */
function stalled() {
  const parts = setUp();
  const value = new Uint8Array(100_000);
  for (let i = 0; i < 60; i++) parts.done(parts.client.unary('put', { key: keyAt(i), value }));
  const { mvccRanges } = parts.member.parts.metrics;
  const before = mvccRanges.value;
  const stream = parts.open(ALL);
  stream.pause();
  parts.settle();
  return { ...parts, stream, chunksRead: () => mvccRanges.value - before };
}

describe('RangeStream', () => {
  it('doubles the number of keys with each chunk, and sends the header and count with the last chunk', () => {
    const { open, settle, member } = setUp();
    const stream = open({ ...ALL, limit: 1_000 });
    settle();
    const chunks = stream.answers.map((bytes) => codecs.RangeStreamResponse.decode(bytes).rangeResponse!);
    expect(stream.end).toBe('ok');
    expect(chunks.map(({ kvs }) => kvs.length)).toEqual([10, 20, 40, 80, 160, 320, 370]);
    expect(chunks.flatMap(({ kvs }) => kvs.map(({ key }) => key))).toEqual(
      Array.from({ length: 1_000 }, (_, i) => keyAt(i)),
    );
    expect(chunks.filter(({ header, more, count }) => header !== undefined || more || count > 0)).toMatchObject([
      { header: { revision: member.store.currentRevision }, more: true, count: KEYS },
    ]);
  });

  it('pauses while the client is not reading, and resumes afterwards', () => {
    const { stream, chunksRead, settle } = stalled();
    expect(chunksRead()).toBeLessThan(4);
    stream.resume();
    settle();
    expect([stream.end, stream.answers.length]).toEqual(['ok', chunksRead()]);
    expect(chunksRead()).toBeGreaterThan(6);
  });

  it('lets a compaction proceed while the client is not reading, and then fails with OUT_OF_RANGE', () => {
    const { stream, client, done, member, settle } = stalled();
    const { header } = done(client.unary('deleteRange', ALL));
    done(client.unary('compact', { revision: header!.revision, physical: true }));
    expect(member.store.compactor.isRunning).toBe(false);
    stream.resume();
    settle();
    expect(stream.code()).toBe(GrpcCode.OUT_OF_RANGE);
  });

  it('reads nothing more after it is cancelled', () => {
    const { stream, chunksRead, settle } = stalled();
    const before = chunksRead();
    stream.cancel();
    settle();
    expect(chunksRead()).toBe(before);
  });

  it('is refused by a learner, even if it is serializable', () => {
    const { open, settle, member } = setUp();
    vi.spyOn(member, 'isLearner', 'get').mockReturnValue(true);
    const stream = open({ ...ALL, serializable: true });
    settle();
    expect(stream.end).toContain('learner');
  });
});
