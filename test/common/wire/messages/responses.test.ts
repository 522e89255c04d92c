import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { KeyValue } from '../../../../src/common/api/index.ts';
import {
  codecs,
  deleteRangeResponseSize,
  encodeHeader,
  encodeHeaderPrefix,
  encodeWatchEvents,
  putResponseSize,
  rangeResponseSize,
  watchEventsSize,
  writeDeleteRangeResponse,
  writePutResponse,
  writeRangeResponse,
  writeWatchEvents,
} from '../../../../src/common/wire/messages/index.ts';
import { arbitraryMessage } from './reference.ts';

const id = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });
const header = fc.record({ clusterId: id, memberId: id, revision: fc.maxSafeNat(), raftTerm: fc.maxSafeNat() });
const kv = arbitraryMessage('KeyValue') as unknown as fc.Arbitrary<KeyValue>;
const kvs = fc.array(kv, { maxLength: 4 });
const encoded = (list: readonly KeyValue[]): Buffer[] => list.map((one) => codecs.KeyValue.encode(one));

/** Writes into the middle of a larger buffer and checks that exactly `size` bytes are written. */
function written(size: number, write: (into: Buffer, offset: number) => number): Buffer {
  const into = Buffer.alloc(size + 20, 0xaa);
  expect(write(into, 10)).toBe(10 + size);
  expect([into[9], into[10 + size]]).toEqual([0xaa, 0xaa]);
  return into.subarray(10, 10 + size);
}

describe('the specialized response encoders', () => {
  it('encode a PutResponse like the generic protobuf codec', async () => {
    await fc.assert(
      fc.property(header, fc.option(kv, { nil: undefined }), (h, prevKv) => {
        const prefix = encodeHeaderPrefix(h.clusterId, h.memberId);
        const bytes = prevKv && codecs.KeyValue.encode(prevKv);
        const response = written(putResponseSize(prefix, h.revision, h.raftTerm, bytes), (into, offset) =>
          writePutResponse(prefix, h.revision, h.raftTerm, bytes, into, offset),
        );
        expect(response).toEqual(codecs.PutResponse.encode({ header: h, prevKv }));
      }),
    );
  });

  it('encode a RangeResponse like the generic protobuf codec', async () => {
    await fc.assert(
      fc.property(header, kvs, fc.boolean(), fc.maxSafeNat(), (h, list, more, count) => {
        const prefix = encodeHeaderPrefix(h.clusterId, h.memberId);
        const size = rangeResponseSize(prefix, h.revision, h.raftTerm, encoded(list), more, count);
        const response = written(size, (into, offset) =>
          writeRangeResponse(prefix, h.revision, h.raftTerm, encoded(list), more, count, into, offset),
        );
        expect(response).toEqual(codecs.RangeResponse.encode({ header: h, kvs: list, more, count }));
      }),
    );
  });

  it('encode a DeleteRangeResponse like the generic protobuf codec', async () => {
    await fc.assert(
      fc.property(header, kvs, fc.maxSafeNat(), (h, list, deleted) => {
        const prefix = encodeHeaderPrefix(h.clusterId, h.memberId);
        const size = deleteRangeResponseSize(prefix, h.revision, h.raftTerm, deleted, encoded(list));
        const response = written(size, (into, offset) =>
          writeDeleteRangeResponse(prefix, h.revision, h.raftTerm, deleted, encoded(list), into, offset),
        );
        expect(response).toEqual(codecs.DeleteRangeResponse.encode({ header: h, deleted, prevKvs: list }));
      }),
    );
  });

  it('encode a WatchResponse like the generic protobuf codec', async () => {
    const watchId = fc.bigInt({ min: -1n, max: 2n ** 63n - 1n });
    await fc.assert(
      fc.property(header, kvs, fc.boolean(), watchId, (h, list, fragment, id) => {
        const prefix = encodeHeaderPrefix(h.clusterId, h.memberId);
        const events = encoded(list).map((one, i) => ({ type: i % 2, kv: one, prevKv: i === 2 ? one : undefined }));
        const bytes = encodeWatchEvents(events);
        const size = watchEventsSize(prefix, h.revision, h.raftTerm, id, fragment, bytes);
        const response = written(size, (into, offset) =>
          writeWatchEvents(prefix, h.revision, h.raftTerm, id, fragment, bytes, into, offset),
        );
        expect(response).toEqual(codecs.WatchResponse.encode({ header: h, watchId: id, fragment, events }));
      }),
    );
  });

  it('encode a ResponseHeader that the generic protobuf codec can decode', async () => {
    await fc.assert(
      fc.property(header, (h) => {
        const bytes = encodeHeader(encodeHeaderPrefix(h.clusterId, h.memberId), h.revision, h.raftTerm);
        expect(codecs.ResponseHeader.decode(bytes)).toEqual(h);
      }),
    );
  });
});
