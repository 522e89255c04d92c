/**
 * KV/RangeStream: a range as a sequence of chunks, all at one revision. The next chunk is read only when the client has taken the
 * previous one, and no revision is held between chunks.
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
  gapParts,
  writeRangeKv,
  type MessagePart,
} from '../../common/wire/messages/index.ts';
import type { Member } from '../member/member.ts';
import { checkRangeRequest, hasFilters, type RangeEnd } from '../mvcc/index.ts';
import type { LongResponses } from './long-responses.ts';
import { NO_END } from './read-responses.ts';
import { BudgetShare } from './response-budget.ts';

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
    this.#rest = { ...request, sortTarget: SortTarget.KEY };
    this.#maxKeys = request.limit > 0 ? request.limit : Infinity;
    // etcd answers a negative limit with all keys in one chunk.
    this.#chunkKeys = request.limit < 0 ? Infinity : Math.min(FIRST_CHUNK_KEYS, this.#maxKeys);
  }

  start(): void {
    this.#queueChunk();
  }

  #queueChunk(): void {
    const body = new BlockWriter();
    const share = new BudgetShare(this.#long.budget);
    const { key } = this.#rest;
    const reading = this.#readChunk(body, share);
    let end: RangeEnd | undefined;
    this.#long.add({
      call: this.#call,
      store: this.#member.store,
      share,
      get bytes() {
        return body.bytes + share.gapBytes;
      },
      readNext: () => {
        const step = reading.next();
        if (step.done === true) end = step.value;
        return step.done === true;
      },
      takeParts: () => this.#encodeChunk(body, share.gapBytes, end),
      listRanges: () => [{ ...this.#rest, key }],
      onSent: () => (end === undefined ? this.#continueAfter(body.bytes + share.gapBytes) : this.#call.end()),
      stop: () => {
        reading.return(undefined);
        body.drop();
      },
      restart: () => this.#queueChunk(),
    });
  }

  /** Encodes one RangeStream chunk incrementally. For the last chunk, returns the `more` and `count` fields. */
  *#readChunk(body: BlockWriter, share: BudgetShare): Generator<void, RangeEnd | undefined, void> {
    const { store } = this.#member;
    const rest = this.#rest;
    this.#headerRevision ||= store.currentRevision;
    if (rest.revision <= 0) rest.revision = this.#headerRevision;
    if (rest.countOnly) return { more: false, count: yield* this.#asRange(this.#countFrom(rest.key)) };
    const chunk = store.readChunk(rest, this.#chunkKeys, (kv) => {
      if (share.admit(kv)) writeRangeKv(kv, body);
    });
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

  /**
   * Records a read in the range metrics. As in etcd, each chunk counts as one range, and so does counting the keys
   * beyond the limit.
   */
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

  /** Only the last chunk has the `header`, `more` and `count` fields. */
  #encodeChunk(body: BlockWriter, gapBytes: number, end: RangeEnd | undefined): MessagePart[] {
    const kvs = [...body.take(), ...gapParts(gapBytes)];
    const kvBytes = body.bytes + gapBytes;
    if (end === undefined) return [ownPart(encodeChunkOpening(kvBytes)), ...kvs];
    const header = encodeRangeHeader(this.#member.headerPrefix, this.#headerRevision, this.#member.term);
    const tail = encodeRangeEnd(end.more, end.count);
    const opening = encodeChunkOpening(header.length + kvBytes + tail.length);
    return [ownPart(opening), ownPart(header), ...kvs, ownPart(tail)];
  }

  #continueAfter(chunkBytes: number): void {
    this.#sentKeys += this.#chunkKeys;
    const wantedKeys = nextChunkKeys(this.#chunkKeys, chunkBytes, this.#member.parts.settings.maxRequestBytes);
    this.#chunkKeys = Math.min(wantedKeys, this.#maxKeys - this.#sentKeys);
    if (this.#call.bufferedBytes > 0) this.#call.awaitDrain(() => this.#queueChunk());
    else this.#queueChunk();
  }
}

/** Steers chunks to between half and twice `targetBytes`. Source: etcd, adjustChunkLimit. */
function nextChunkKeys(keys: number, chunkBytes: number, targetBytes: number): number {
  if (chunkBytes < targetBytes / 2) return 2 * keys;
  return chunkBytes > 2 * targetBytes ? Math.max(1, Math.floor(keys / 2)) : keys;
}
