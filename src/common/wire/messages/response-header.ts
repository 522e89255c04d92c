import type { MessageInput, ResponseHeader } from '../../api/index.ts';
import { skipUnknown } from '../../api/protobuf.ts';
import {
  type BufferReader,
  type RawCodec,
  shortTag,
  sizeBigVarint,
  sizeDelimited,
  sizeVarint,
  writeBigVarintField,
  writeOpening,
  writeVarintField,
} from './fields.ts';

const CLUSTER_ID = shortTag('ResponseHeader', 'clusterId');
const MEMBER_ID = shortTag('ResponseHeader', 'memberId');
const REVISION = shortTag('ResponseHeader', 'revision');
const RAFT_TERM = shortTag('ResponseHeader', 'raftTerm');

export const responseHeaderCodec: RawCodec<'ResponseHeader'> = { size, write, read };

type Input = MessageInput<'ResponseHeader'>;

function size(header: Input): number {
  return (
    (header.clusterId ? sizeBigVarint(header.clusterId) : 0) +
    (header.memberId ? sizeBigVarint(header.memberId) : 0) +
    headerTailSize(header.revision ?? 0, header.raftTerm ?? 0)
  );
}

function write(header: Input, into: Buffer, offset: number): number {
  if (header.clusterId) offset = writeBigVarintField(CLUSTER_ID, header.clusterId, into, offset);
  if (header.memberId) offset = writeBigVarintField(MEMBER_ID, header.memberId, into, offset);
  return writeHeaderTail(header.revision ?? 0, header.raftTerm ?? 0, into, offset);
}

function read(reader: BufferReader): ResponseHeader {
  const header: ResponseHeader = { clusterId: 0n, memberId: 0n, revision: 0, raftTerm: 0 };
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if (tag === CLUSTER_ID) header.clusterId = reader.bigUint64();
    else if (tag === MEMBER_ID) header.memberId = reader.bigUint64();
    else if (tag === REVISION) header.revision = reader.int64();
    else if (tag === RAFT_TERM) header.raftTerm = reader.uint64();
    else skipUnknown('ResponseHeader', reader, tag);
  }
  return header;
}

/** The encoded size of the revision and Raft term, the ResponseHeader fields that change between responses. */
function headerTailSize(revision: number, raftTerm: number): number {
  return (revision === 0 ? 0 : sizeVarint(revision)) + (raftTerm === 0 ? 0 : sizeVarint(raftTerm));
}

function writeHeaderTail(revision: number, raftTerm: number, into: Buffer, offset: number): number {
  if (revision !== 0) offset = writeVarintField(REVISION, revision, into, offset);
  return raftTerm === 0 ? offset : writeVarintField(RAFT_TERM, raftTerm, into, offset);
}

// The functions below write response headers without creating message objects. A member's cluster ID and member ID
// never change, so they are encoded once and passed as `prefix`.

/** The encoded cluster id and member id of a ResponseHeader. */
export function encodeHeaderPrefix(clusterId: bigint, memberId: bigint): Buffer {
  const ids = { clusterId, memberId };
  const prefix = Buffer.alloc(responseHeaderCodec.size(ids));
  responseHeaderCodec.write(ids, prefix, 0);
  return prefix;
}

/** A complete ResponseHeader. Pass it to a codec as the `header` of a response. */
export function encodeHeader(prefix: Buffer, revision: number, raftTerm: number): Buffer {
  const header = Buffer.allocUnsafe(prefix.length + headerTailSize(revision, raftTerm));
  header.set(prefix, 0);
  writeHeaderTail(revision, raftTerm, header, prefix.length);
  return header;
}

/** Field 1 of every response. */
const HEADER = shortTag('PutResponse', 'header');

/** The size of a response's `header` field. */
export function headerSize(prefix: Buffer, revision: number, raftTerm: number): number {
  return sizeDelimited(prefix.length + headerTailSize(revision, raftTerm));
}

export function writeHeader(prefix: Buffer, revision: number, raftTerm: number, into: Buffer, offset: number): number {
  offset = writeOpening(HEADER, prefix.length + headerTailSize(revision, raftTerm), into, offset);
  // For so few bytes, a loop is faster than a native copy.
  for (let i = 0; i < prefix.length; i++) into[offset++] = prefix[i]!;
  return writeHeaderTail(revision, raftTerm, into, offset);
}
