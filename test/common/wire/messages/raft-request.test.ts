import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DecodeError, SCHEMA } from '../../../../src/common/api/index.ts';
import {
  codecs,
  raftRequestMessage,
  raftRequestSize,
  readRaftRequest,
  writeRaftRequest,
  type RaftRequestKind,
} from '../../../../src/common/wire/messages/index.ts';

const kinds = Object.keys(SCHEMA.InternalRaftRequest).filter((f) => f !== 'id' && f !== 'header') as RaftRequestKind[];

describe('a request in a raft entry', () => {
  it('is encoded to the same bytes as by the generic InternalRaftRequest codec', async () => {
    const numbers = fc.tuple(fc.maxSafeNat(), fc.maxSafeNat());
    await fc.assert(
      fc.property(fc.constantFrom(...kinds), numbers, fc.string(), fc.uint8Array(), (kind, [id, rev], user, bytes) => {
        const size = raftRequestSize(id, user, rev, kind, bytes);
        const entry = Buffer.alloc(size + 8, 0xaa);
        expect(writeRaftRequest(id, user, rev, kind, bytes, entry, 4)).toBe(4 + size);
        const data = entry.subarray(4, 4 + size);
        const header = { id, username: user, authRevision: rev };
        expect(data).toEqual(codecs.InternalRaftRequest.encode({ header, [kind]: bytes }));

        const found = readRaftRequest(data);
        expect(found).toMatchObject({ ...header, kind });
        expect(data.subarray(found.start, found.end)).toEqual(Buffer.from(bytes));
      }),
    );
  });

  it('has a kind that maps to a protobuf message type, such as put to PutRequest', () => {
    expect(raftRequestMessage('put')).toBe('PutRequest');
    expect(raftRequestMessage('authenticate')).toBe('InternalAuthenticateRequest');
  });

  it('is decoded with the legacy ID field and with unknown fields', () => {
    const old = codecs.InternalRaftRequest.encode({ id: 7n, compaction: { revision: 5 } });
    const entry = Buffer.concat([old, Buffer.from('c2b80200', 'hex')]);
    const found = readRaftRequest(entry);
    expect(found).toMatchObject({ id: 7, username: '', authRevision: 0, kind: 'compaction' });
    expect(codecs.CompactionRequest.decode(entry, found.start, found.end).revision).toBe(5);
    expect(readRaftRequest(Buffer.alloc(0)).kind).toBeUndefined();
  });

  it('is rejected if the entry has two requests or is truncated', () => {
    expect(() => readRaftRequest(codecs.InternalRaftRequest.encode({ put: {}, txn: {} }))).toThrow(DecodeError);
    expect(() => readRaftRequest(Buffer.from('2205', 'hex'))).toThrow(DecodeError);
  });
});
