/** Responses to ranges and transactions. Long ones are read in pieces, which all show the store at the same revision. */
import type { RangeRequest, TxnRequest, TxnResponse } from '../../common/api/index.ts';
import { isPointRead, listExecutedRanges, OpenedTxn, pinRevision, type Applied, type RangeEnd } from '../mvcc/index.ts';
import type { UnaryCall } from '../../common/wire/grpc/call.ts';
import { ownPart } from '../../common/wire/http2/output-blocks.ts';
import type { LongResponse, LongResponses } from './long-responses.ts';
import { BudgetShare } from './response-budget.ts';
import type { Member } from '../member/member.ts';
import { failCall } from './serving.ts';
import {
  BlockWriter,
  encodeRangeEnd,
  encodeRangeHeader,
  rangeResponseSize,
  gapParts,
  rangeKvsSize,
  writeRangeKv,
  writeRangeResponse,
  codecs,
  encodeHeader,
  TxnResponseParts,
} from '../../common/wire/messages/index.ts';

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
    if (isPointRead(request)) {
      const { header, kvs, more, count } = this.#member.store.range(request);
      if (this.#long.budget.allows(kvs[0]?.length ?? 0)) {
        this.#observe(startedMs);
        this.#send(call, header?.revision ?? 0, kvs, more, count);
        return;
      }
    }
    this.#readPieces(request, call, startedMs);
  }

  #readPieces(request: RangeRequest, call: UnaryCall, startedMs: number): void {
    const { store, headerPrefix, term } = this.#member;
    const { budget } = this.#long;
    const { headerRevision, pieces } = store.openRange(request);
    const first = pieces.next();
    const kvs = first.done === true ? [] : first.value;
    const read = [kvs];
    // Fast path: most ranges fit in one batch of KeyValues. Check the memory budget first, because finishing the read
    // lets compaction remove the revision, and a response over the budget must read that revision again.
    if (budget.allows(rangeKvsSize(kvs))) {
      const next = first.done === true ? first : pieces.next();
      if (next.done === true) {
        this.#observe(startedMs);
        this.#send(call, headerRevision, kvs, next.value.more, next.value.count);
        return;
      }
      read.push(next.value);
    }
    const share = new BudgetShare(budget);
    const message = new BlockWriter();
    const write = (piece: readonly Uint8Array[]): void => {
      for (const kv of piece) if (share.admit(kv)) writeRangeKv(kv, message);
    };
    let end: RangeEnd = NO_END;
    read.forEach(write);
    this.#long.add({
      call,
      store,
      share,
      get bytes() {
        return message.bytes + share.gapBytes;
      },
      readNext: () => {
        const piece = pieces.next();
        if (piece.done !== true) {
          write(piece.value);
          return false;
        }
        this.#observe(startedMs);
        end = piece.value;
        return true;
      },
      takeParts: () => [
        ownPart(encodeRangeHeader(headerPrefix, headerRevision, term)),
        ...message.take(),
        ...gapParts(share.gapBytes),
        ownPart(encodeRangeEnd(end.more, end.count)),
      ],
      listRanges: () => [pinRevision(request, headerRevision)],
      onSent: () => call.end(),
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

  /** Responds to a transaction from the Raft log. Call in the event loop turn in which the store applied it. */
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
    const { budget } = this.#long;
    const mayBuffer = !budget.isSpent;
    const whole = mayBuffer ? opened.readFirstPiece() : undefined;
    if (whole !== undefined) {
      this.#send(whole, call);
      return;
    }
    const { store, headerPrefix, term } = this.#member;
    const { request, headerRevision } = opened;
    const share = new BudgetShare(budget);
    const parts = new TxnResponseParts(headerPrefix, headerRevision, term, (kv) => share.admit(kv));
    const pieces = opened.pieces(parts);
    // The read must start before the next write changes the store's revision.
    const isRead = !mayBuffer && pieces.next().done === true;
    const response: LongResponse = {
      call,
      store,
      share,
      get bytes() {
        return parts.bytes;
      },
      readNext: () => pieces.next().done === true,
      takeParts: () => parts.whole(),
      listRanges: () =>
        listExecutedRanges(request, parts.outcomes.values()).map((range) => pinRevision(range, headerRevision)),
      onSent: () => call.end(),
      stop: () => {
        pieces.return();
        parts.drop();
      },
      restart: () => this.read(request, call),
    };
    if (isRead) this.#long.send(response);
    else this.#long.add(response);
  }

  #send(response: TxnResponse<Uint8Array>, call: UnaryCall): void {
    const header = encodeHeader(this.#member.headerPrefix, response.header?.revision ?? 0, this.#member.term);
    const message = { header, succeeded: response.succeeded, responses: response.responses };
    const codec = codecs.TxnResponse;
    call.respondWith(codec.size(message), (into, offset) => codec.write(message, into, offset));
  }
}
