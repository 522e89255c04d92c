/**
 * Responses to ranges and transactions. Long ones are read and encoded in pieces, over several turns of the event loop, so that
 * heartbeats and other clients do not have to wait. All pieces show the store at the same revision.
 */
import {
  ApiError,
  apiError,
  GrpcCode,
  type RangeRequest,
  type TxnRequest,
  type TxnResponse,
} from '../../common/api/index.ts';
import { type Store, isPointRead, OpenedTxn, type Applied } from '../mvcc/index.ts';
import type { Call, UnaryCall } from '../../common/wire/grpc/call.ts';
import type { Member } from '../member/member.ts';
import { failCall } from './serving.ts';
import {
  BlockWriter,
  encodeRangeEnd,
  encodeRangeHeader,
  rangeResponseSize,
  writeRangeKvs,
  writeRangeResponse,
  codecs,
  encodeHeader,
  TxnResponseParts,
} from '../../common/wire/messages/index.ts';

/**
 * The time that all long responses together may take in one turn. With 4 ms, ranges of 10,000 keys were not faster, but the
 * p99 of writes was 25 % higher. A write takes several turns. Measured with `npm run bench -- server --only stalls`.
 */
const SLICE_MS = 1;
/** The largest message. Source: etcd server/etcdserver/api/v3rpc/grpc.go, maxSendBytes. */
const MAX_MESSAGE_BYTES = 2 ** 31 - 1;

interface LongResponse {
  readonly call: Call;
  /** The store that it reads. A snapshot from the leader replaces the store of the member. */
  readonly store: Store;
  /** The length of what is already encoded. */
  readonly bytes: number;
  /** Reads and encodes the next piece. True if it was the last one. Errors end the call. */
  readNext(): boolean;
  /** Sends the complete message. */
  send(): void;
  /** Discards everything. */
  stop(): void;
  /** Starts again with the current store of the member. */
  restart(): void;
}

export class LongResponses {
  readonly #member: Member;
  /** Each gets some time, in this order. */
  #waiting: LongResponse[] = [];
  #isScheduled = false;

  constructor(member: Member) {
    this.#member = member;
  }

  add(response: LongResponse): void {
    this.#waiting.push(response);
    response.call.onCancel(() => {
      if (this.#waiting.includes(response)) this.#cancel(response, apiError('requestCanceled'));
    });
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.length === 0) return;
    this.#isScheduled = true;
    this.#member.parts.clock.afterOthers(() => {
      this.#isScheduled = false;
      this.#runSlice();
      this.#schedule();
    });
  }

  #runSlice(): void {
    const { clock } = this.#member.parts;
    const untilMs = clock.nowMs() + SLICE_MS;
    do {
      const response = this.#waiting.shift();
      if (response === undefined) return;
      if (this.#continue(response, untilMs)) this.#waiting.push(response);
    } while (clock.nowMs() < untilMs);
  }

  /** True if the response needs more time. */
  #continue(response: LongResponse, untilMs: number): boolean {
    const { call } = response;
    const { clock } = this.#member.parts;
    if (this.#member.isStopped) {
      this.#cancel(response, apiError('stopped'));
      return false;
    }
    try {
      if (response.store !== this.#member.store) {
        response.stop();
        response.restart();
        return false;
      }
      do {
        if (response.readNext()) {
          response.send();
          return false;
        }
        if (response.bytes > MAX_MESSAGE_BYTES) {
          const text = `grpc: trying to send message larger than max (${response.bytes} vs. ${MAX_MESSAGE_BYTES})`;
          this.#cancel(response, new ApiError('other', GrpcCode.RESOURCE_EXHAUSTED, text));
          return false;
        }
      } while (clock.nowMs() < untilMs);
    } catch (error) {
      failCall(call, error);
      return false;
    }
    return true;
  }

  #cancel(response: LongResponse, error: ApiError): void {
    this.#waiting = this.#waiting.filter((other) => other !== response);
    response.stop();
    response.call.fail(error.code, error.message);
  }
}

export const NO_END = { more: false, count: 0 };

export class RangeResponses {
  readonly #member: Member;
  readonly #long: LongResponses;

  constructor(member: Member, long: LongResponses) {
    this.#member = member;
    this.#long = long;
  }

  /** Throws if the revision is in the future or compacted. */
  respond(request: RangeRequest, call: UnaryCall): void {
    const { clock, metrics } = this.#member.parts;
    metrics.mvccRanges.value++;
    const startedMs = clock.nowMs();
    try {
      this.#start(request, call, startedMs);
    } catch (error) {
      metrics.failedRangeSeconds.observe((clock.nowMs() - startedMs) / 1000);
      throw error;
    }
  }

  #start(request: RangeRequest, call: UnaryCall, startedMs: number): void {
    const { store } = this.#member;
    if (isPointRead(request)) {
      const { header, kvs, more, count } = store.range(request);
      this.#observe(startedMs);
      this.#send(call, header?.revision ?? 0, kvs, more, count);
      return;
    }
    const { headerRevision, pieces } = store.openRange(request);
    const first = pieces.next();
    const kvs = first.done === true ? [] : first.value;
    // Most ranges have only one piece.
    const next = first.done === true ? first : pieces.next();
    if (next.done === true) {
      this.#observe(startedMs);
      this.#send(call, headerRevision, kvs, next.value.more, next.value.count);
      return;
    }
    const { headerPrefix, term } = this.#member;
    const message = new BlockWriter();
    message.add(encodeRangeHeader(headerPrefix, headerRevision, term));
    writeRangeKvs(kvs, message);
    writeRangeKvs(next.value, message);
    this.#long.add({
      call,
      store,
      get bytes() {
        return message.bytes;
      },
      readNext: () => {
        const piece = pieces.next();
        if (piece.done !== true) {
          writeRangeKvs(piece.value, message);
          return false;
        }
        this.#observe(startedMs);
        message.add(encodeRangeEnd(piece.value.more, piece.value.count));
        return true;
      },
      send: () => call.respondInParts(message.bytes, message.take()),
      stop: () => {
        pieces.return(NO_END);
        message.drop();
      },
      restart: () => this.#start(request, call, startedMs),
    });
  }

  #observe(startedMs: number): void {
    const { clock, metrics } = this.#member.parts;
    metrics.rangeSeconds.observe((clock.nowMs() - startedMs) / 1000);
  }

  #send(call: UnaryCall, revision: number, kvs: readonly Uint8Array[], more: boolean, count: number): void {
    const { headerPrefix: prefix, term } = this.#member;
    call.respondWith(rangeResponseSize(prefix, revision, term, kvs, more, count), (into, offset) =>
      writeRangeResponse(prefix, revision, term, kvs, more, count, into, offset),
    );
  }
}

export class TxnResponses {
  readonly #member: Member;
  readonly #long: LongResponses;

  constructor(member: Member, long: LongResponses) {
    this.#member = member;
    this.#long = long;
  }

  /** For transactions without writes. Throws if the revision is in the future or compacted. */
  read(request: TxnRequest, call: UnaryCall): void {
    this.#start(this.#member.store.openTxn(request), call);
  }

  /** For transactions from the log. Must be called in the turn in which the store has applied them. */
  applied(response: Applied['response'], call: UnaryCall): void {
    if (!(response instanceof OpenedTxn)) {
      this.#send(response as TxnResponse<Uint8Array>, call);
      return;
    }
    try {
      this.#start(response, call);
    } catch (error) {
      failCall(call, error);
    }
  }

  #start(opened: OpenedTxn, call: UnaryCall): void {
    const whole = opened.readFirstPiece();
    if (whole !== undefined) {
      this.#send(whole, call);
      return;
    }
    const { store, headerPrefix, term } = this.#member;
    const parts = new TxnResponseParts(headerPrefix, opened.headerRevision, term);
    const pieces = opened.pieces(parts);
    this.#long.add({
      call,
      store,
      get bytes() {
        return parts.bytes;
      },
      readNext: () => pieces.next().done === true,
      send: () => call.respondInParts(parts.bytes, parts.whole()),
      stop: () => {
        pieces.return();
        parts.drop();
      },
      restart: () => this.read(opened.request, call),
    });
  }

  #send(response: TxnResponse<Uint8Array>, call: UnaryCall): void {
    const header = encodeHeader(this.#member.headerPrefix, response.header?.revision ?? 0, this.#member.term);
    const message = { header, succeeded: response.succeeded, responses: response.responses };
    const codec = codecs.TxnResponse;
    call.respondWith(codec.size(message), (into, offset) => codec.write(message, into, offset));
  }
}
