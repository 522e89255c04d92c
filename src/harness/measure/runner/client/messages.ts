/** Encodes workload requests, and decodes only the response fields that a run needs. */
import { EventType, GrpcCode, SCHEMA } from '../../../../common/api/index.ts';
import { keyOf } from '../../../../common/api/key-value.ts';
import { Reader } from '../../../../common/api/protobuf.ts';
import { codecs } from '../../../../common/wire/messages/index.ts';
import type { LoadMethod, LoadRequest, Reply } from '../../../workload/index.ts';
import type { LoadError, LoadWatchHandlers } from './types.ts';

export const CODECS = {
  range: codecs.RangeRequest,
  txn: codecs.TxnRequest,
  put: codecs.PutRequest,
  deleteRange: codecs.DeleteRangeRequest,
  compact: codecs.CompactionRequest,
  leaseGrant: codecs.LeaseGrantRequest,
  leaseRevoke: codecs.LeaseRevokeRequest,
  leaseKeepAlive: codecs.LeaseKeepAliveRequest,
  status: codecs.StatusRequest,
} satisfies Record<LoadMethod, unknown>;

type AnyCodec = (typeof codecs)['PutRequest'];

/** A reusable request encoder. */
export class RequestMessage {
  size = 0;
  readonly write: (into: Buffer, offset: number) => number;
  private codec: AnyCodec = codecs.PutRequest;
  private request: Parameters<AnyCodec['size']>[0] = {};

  constructor() {
    this.write = (into, offset) => this.codec.write(this.request, into, offset);
  }

  /** Sets the request that `size` and `write` apply to. */
  of(load: LoadRequest): this {
    // Each method's codec matches its request, but the compiler cannot see that through the union.
    this.codec = CODECS[load.method] as AnyCodec;
    this.request = load.request as Parameters<AnyCodec['size']>[0];
    this.size = this.codec.size(this.request);
    return this;
  }
}

const GRPC_CODE_NAMES = new Map<number, string>(Object.entries(GrpcCode).map(([name, code]) => [code, name]));

/**
 * Codes after which the request may or may not have been applied. RESOURCE_EXHAUSTED is one of them: etcd checks its quota
 * again when it applies a write, applies it, and still answers with the error (quotaApplierV3, seen on 3.4.23).
 */
const OUTCOME_UNKNOWN: ReadonlySet<number> = new Set([
  GrpcCode.CANCELLED,
  GrpcCode.UNKNOWN,
  GrpcCode.DEADLINE_EXCEEDED,
  GrpcCode.ABORTED,
  GrpcCode.INTERNAL,
  GrpcCode.RESOURCE_EXHAUSTED,
  GrpcCode.UNAVAILABLE,
]);

export function loadError(code: number, message: string): LoadError {
  return { code: GRPC_CODE_NAMES.get(code) ?? `CODE_${code}`, message, mayHaveHappened: OUTCOME_UNKNOWN.has(code) };
}

/** A mutable Reply, used while decoding. */
type MutableReply = { -readonly [Field in keyof Reply]: Reply[Field] };

export const NO_REPLY: Reply = Object.freeze(emptyReply());

const HEADER = SCHEMA.RangeResponse.header[0];
const REVISION = SCHEMA.ResponseHeader.revision[0];
const KVS = SCHEMA.RangeResponse.kvs[0];
const MORE = SCHEMA.RangeResponse.more[0];
const MOD_REVISION = SCHEMA.KeyValue.modRevision[0];
const SUCCEEDED = SCHEMA.TxnResponse.succeeded[0];
const RESPONSES = SCHEMA.TxnResponse.responses[0];
const RESPONSE_RANGE = SCHEMA.ResponseOp.responseRange[0];
const DELETED = SCHEMA.DeleteRangeResponse.deleted[0];
const LEASE_ID = SCHEMA.LeaseGrantResponse.id[0];
const LEASE_TTL = SCHEMA.LeaseGrantResponse.ttl[0];

/** All responses share one reader and one reply. The caller is done with a reply before the next response is decoded. */
const reader: Reader = new Reader(new Uint8Array(0));
const reply: MutableReply = emptyReply();

/**
 * Decodes only the fields that a run needs from `response[start, end)`, so a page of 10,000 objects is skipped without
 * allocating. The returned Reply is valid until the next call. Throws DecodeError.
 */
export function decodeReply(method: LoadMethod, response: Uint8Array, start = 0, end = response.length): Reply {
  reader.reset(response, start, end);
  clear(reply);
  switch (method) {
    case 'range':
      readRange(reader, reply);
      break;
    case 'txn':
      reply.succeeded = false;
      readTxn(reader, reply);
      break;
    case 'deleteRange':
      reply.succeeded = false;
      readDeleteRange(reader, reply);
      break;
    case 'leaseGrant':
    case 'leaseKeepAlive':
      readLease(reader, reply);
      break;
    case 'put':
    case 'compact':
    case 'leaseRevoke':
    case 'status':
      while (reader.pos < reader.end) {
        const tag = reader.tag();
        if (tag >>> 3 === HEADER) readHeader(reader, reply);
        else reader.skip(tag);
      }
  }
  return reply;
}

function emptyReply(): MutableReply {
  return {
    revision: 0,
    succeeded: true,
    modRevision: 0,
    kvs: 0,
    more: false,
    lastKey: '',
    leaseId: 0n,
    ttlS: 0,
  };
}

/** Resets each field explicitly, because Object.assign would look up every field by name. */
function clear(reply: MutableReply): void {
  reply.revision = 0;
  reply.succeeded = true;
  reply.modRevision = 0;
  reply.kvs = 0;
  reply.more = false;
  reply.lastKey = '';
  reply.leaseId = 0n;
  reply.ttlS = 0;
}

// Each function reads to the end of the reader. The loops are repeated, because a callback per field would cost a call each.

function readHeader(reader: Reader, reply: MutableReply): void {
  const outer = reader.open();
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if (tag >>> 3 === REVISION) reply.revision = reader.int64();
    else reader.skip(tag);
  }
  reader.close(outer);
}

function readRange(reader: Reader, reply: MutableReply): void {
  let lastStart = 0;
  let lastEnd = 0;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    const number = tag >>> 3;
    if (number === HEADER) {
      readHeader(reader, reply);
    } else if (number === KVS) {
      const outer = reader.open();
      lastStart = reader.pos;
      lastEnd = reader.end;
      if (reply.kvs++ === 0) reply.modRevision = readModRevision(reader);
      reader.pos = reader.end;
      reader.close(outer);
    } else if (number === MORE) {
      reply.more = reader.bool();
    } else {
      reader.skip(tag);
    }
  }
  if (reply.more) reply.lastKey = keyOf(reader.bytes.subarray(lastStart, lastEnd));
}

function readModRevision(reader: Reader): number {
  let revision = 0;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if (tag >>> 3 === MOD_REVISION) revision = reader.int64();
    else reader.skip(tag);
  }
  return revision;
}

function readTxn(reader: Reader, reply: MutableReply): void {
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    const number = tag >>> 3;
    if (number === HEADER) {
      readHeader(reader, reply);
    } else if (number === SUCCEEDED) {
      reply.succeeded = reader.bool();
    } else if (number === RESPONSES) {
      const outer = reader.open();
      while (reader.pos < reader.end) {
        const op = reader.tag();
        if (op >>> 3 === RESPONSE_RANGE) readBranchRange(reader, reply);
        else reader.skip(op);
      }
      reader.close(outer);
    } else {
      reader.skip(tag);
    }
  }
}

/** Reads the Range in a Txn's failure branch. Its header is ignored, because the Txn header has the revision. */
function readBranchRange(reader: Reader, reply: MutableReply): void {
  const outer = reader.open();
  const { revision } = reply;
  readRange(reader, reply);
  reply.revision = revision;
  reader.close(outer);
}

function readDeleteRange(reader: Reader, reply: MutableReply): void {
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    const number = tag >>> 3;
    if (number === HEADER) readHeader(reader, reply);
    else if (number === DELETED) reply.succeeded = reader.int64() > 0;
    else reader.skip(tag);
  }
}

function readLease(reader: Reader, reply: MutableReply): void {
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    const number = tag >>> 3;
    if (number === HEADER) readHeader(reader, reply);
    else if (number === LEASE_ID) reply.leaseId = reader.bigInt64();
    else if (number === LEASE_TTL) reply.ttlS = reader.int64();
    else reader.skip(tag);
  }
}

const NO_BYTES = new Uint8Array(0);

/** Passes one WatchResponse on to the handlers. Returns false if the watch has ended. */
export function dispatchWatchResponse(response: Uint8Array, handlers: LoadWatchHandlers): boolean {
  const message = codecs.WatchResponse.decode(response);
  const revision = message.header?.revision ?? 0;
  if (message.canceled) {
    const { compactRevision, cancelReason } = message;
    if (compactRevision > 0) handlers.onEnd(cancelReason || `compacted at revision ${compactRevision}`, 'compacted');
    else handlers.onEnd(cancelReason || 'canceled by the server', 'canceled');
    return false;
  }
  if (message.created) {
    handlers.onCreated(revision);
  } else if (message.events.length === 0) {
    handlers.onProgress(revision);
  } else {
    const events = message.events.map((event) => ({
      kind: event.type === EventType.DELETE ? ('delete' as const) : ('put' as const),
      key: event.kv?.key ?? '',
      modRevision: event.kv?.modRevision ?? 0,
      version: event.kv?.version ?? 0,
      prevModRevision: event.prevKv?.modRevision ?? 0,
      value: event.kv?.value ?? NO_BYTES,
    }));
    handlers.onEvents(events, revision);
  }
  return true;
}
