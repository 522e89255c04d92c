/**
 * KV/RangeStream: a range as a sequence of chunks, all at one revision. The next chunk is read only when the client has taken the
 * previous one, so a stalled client costs one chunk of memory and does not delay compactions.
 *
 * Source: etcd v3.7 server/etcdserver/v3_server.go (rangeStream) and api/v3rpc/key.go.
 */
import { ApiError, GrpcCode, SortOrder, SortTarget, type RangeRequest } from '../../common/api/index.ts';
import type { ByteString } from '../../common/base/bytes.ts';
import type { StreamCall } from '../../common/wire/grpc/call.ts';
import { ownPart } from '../../common/wire/http2/output-blocks.ts';
import {
  BlockWriter,
  encodeChunkOpening,
  encodeRangeEnd,
  encodeRangeHeader,
  writeRangeKv,
} from '../../common/wire/messages/index.ts';
import type { Member } from '../member/member.ts';
import { checkRangeRequest, hasFilters, type RangeEnd } from '../mvcc/index.ts';
import { NO_END, type LongResponses } from './read-responses.ts';

/** Source: etcd, initialStreamChunkLimit. */
const FIRST_CHUNK_KEYS = 10;

export function checkRangeStreamRequest(request: RangeRequest): void {
  checkRangeRequest(request);
  const { sortOrder, sortTarget } = request;
  const isKeyOrder = sortOrder === SortOrder.NONE || (sortOrder === SortOrder.ASCEND && sortTarget === SortTarget.KEY);
  if (!isKeyOrder) throw unsupported('custom sort orders');
  if (hasFilters(request)) throw unsupported('revision filters');
}

function unsupported(feature: string): ApiError {
  return new ApiError('other', GrpcCode.UNIMPLEMENTED, `RangeStream does not support ${feature}`);
}

/** One RangeStream call, after its request has been checked. */
export class RangeStream {
  readonly #member: Member;
  readonly #long: LongResponses;
  readonly #call: StreamCall;
  /** The part of the range that has not been sent. The first chunk pins its revision. */
  readonly #rest: RangeRequest;
  readonly #maxKeys: number;
  #chunkKeys: number;
  #sentKeys = 0;
  #headerRevision = 0;

  constructor(member: Member, long: LongResponses, request: RangeRequest, call: StreamCall) {
    this.#member = member;
    this.#long = long;
    this.#call = call;
    this.#rest = { ...request };
    this.#maxKeys = request.limit > 0 ? request.limit : Infinity;
    // etcd answers a negative limit with all keys in one chunk.
    this.#chunkKeys = request.limit < 0 ? Infinity : Math.min(FIRST_CHUNK_KEYS, this.#maxKeys);
  }

  start(): void {
    this.#call.onDrain(() => this.#queueChunk());
    this.#queueChunk();
  }

  #queueChunk(): void {
    const body = new BlockWriter();
    const reading = this.#readChunk(body);
    let end: RangeEnd | undefined;
    this.#long.add({
      call: this.#call,
      store: this.#member.store,
      get bytes() {
        return body.bytes;
      },
      readNext: () => {
        const step = reading.next();
        if (step.done === true) end = step.value;
        return step.done === true;
      },
      send: () => (end === undefined ? this.#sendChunk(body) : this.#sendLastChunk(body, end)),
      stop: () => {
        reading.return(undefined);
        body.drop();
      },
      restart: () => this.#queueChunk(),
    });
  }

  /** Encodes one chunk, a piece per step. Returns the end of the range if the chunk is the last one. */
  *#readChunk(body: BlockWriter): Generator<void, RangeEnd | undefined, void> {
    const { store } = this.#member;
    const rest = this.#rest;
    this.#headerRevision ||= store.currentRevision;
    if (rest.revision <= 0) rest.revision = this.#headerRevision;
    if (rest.countOnly) return { more: false, count: yield* this.#asRange(this.#countFrom(rest.key)) };
    const chunk = store.readChunk(rest, this.#chunkKeys, (kv) => writeRangeKv(kv, body));
    const { keys, nextKey } = yield* this.#asRange(chunk);
    const readKeys = this.#sentKeys + keys;
    if (nextKey === undefined) return { more: false, count: readKeys };
    if (readKeys === this.#maxKeys)
      return { more: true, count: readKeys + (yield* this.#asRange(this.#countFrom(nextKey))) };
    rest.key = nextKey;
    return undefined;
  }

  *#countFrom(key: ByteString): Generator<void, number, void> {
    const { pieces } = this.#member.store.openRange({ ...this.#rest, key, countOnly: true });
    try {
      for (;;) {
        const piece = pieces.next();
        if (piece.done === true) return piece.value.count;
        yield;
      }
    } finally {
      pieces.return(NO_END);
    }
  }

  /** Records a read in the metrics of ranges. As in etcd, each chunk is one, and so is counting the keys beyond the limit. */
  *#asRange<T>(reading: Generator<void, T, void>): Generator<void, T, void> {
    const { clock, metrics } = this.#member.parts;
    const startedMs = clock.nowMs();
    let histogram = metrics.failedRangeSeconds;
    metrics.mvccRanges.value++;
    try {
      const result = yield* reading;
      histogram = metrics.rangeSeconds;
      return result;
    } finally {
      histogram.observe((clock.nowMs() - startedMs) / 1000);
    }
  }

  #sendChunk(body: BlockWriter): void {
    this.#sentKeys += this.#chunkKeys;
    const wantedKeys = nextChunkKeys(this.#chunkKeys, body.bytes, this.#member.parts.settings.maxRequestBytes);
    this.#chunkKeys = Math.min(wantedKeys, this.#maxKeys - this.#sentKeys);
    if (this.#send(encodeChunkOpening(body.bytes), body)) this.#queueChunk();
  }

  #sendLastChunk(body: BlockWriter, { more, count }: RangeEnd): void {
    const header = encodeRangeHeader(this.#member.headerPrefix, this.#headerRevision, this.#member.term);
    body.add(encodeRangeEnd(more, count));
    this.#send(Buffer.concat([encodeChunkOpening(header.length + body.bytes), header]), body);
    this.#call.end();
  }

  /** Returns false if the client has to catch up first. */
  #send(opening: Buffer, body: BlockWriter): boolean {
    return this.#call.sendInParts(opening.length + body.bytes, [ownPart(opening), ...body.take()]);
  }
}

/** Steers chunks to between half and twice `targetBytes`. Source: etcd, adjustChunkLimit. */
function nextChunkKeys(keys: number, chunkBytes: number, targetBytes: number): number {
  if (chunkBytes < targetBytes / 2) return 2 * keys;
  return chunkBytes > 2 * targetBytes ? Math.max(1, Math.floor(keys / 2)) : keys;
}
