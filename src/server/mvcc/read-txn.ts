/**
 * Read-only transactions, read in pieces so that a large one does not block other requests. The conditions and all
 * ranges see the revision at which the first piece was read. A compaction waits for the last piece (see OpenReads).
 */
import type {
  RangeRequest,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
  RangeResponse,
} from '../../common/api/types.ts';
import { assert } from '../../common/base/errors.ts';
import { allHoldAt, allKeysHold } from './compare.ts';
import { PIECE_LIMITS, PieceBudget, type PieceLimits } from './pieces.ts';
import { headerAt, heldRangePieces, withoutValue, type RangeEnd, isPointRead, range, valueAt } from './range.ts';
import type { RevisionStore } from './revision-store.ts';
import { checkRanges, type Outcomes } from './write.ts';

/**
 * Receives the answer as it is read. Calls are nested like the response: a range or a nested transaction ends before
 * the transaction around it.
 */
export interface TxnSink {
  /** The first call begins the top-level response. Later calls begin nested transactions. */
  beginTxn(succeeded: boolean): void;
  beginRange(): void;
  addKvs(kvs: readonly Uint8Array[]): void;
  endRange(end: RangeEnd): void;
  endTxn(): void;
}

/**
 * An incremental read of a read-only transaction. Run the generator to completion, or end it with `return()`. Throws
 * futureRevision or compacted.
 */
export type TxnPieces = Generator<void, void, void>;

export class OpenedTxn {
  /** The revision in the response header: that of the store when the transaction was opened. */
  readonly headerRevision: number;
  readonly request: TxnRequest;
  private readonly store: RevisionStore;
  private readonly limits: PieceLimits;
  /** The suspended read, set if `readFirstPiece` did not complete the response. */
  private started:
    { readonly reader: TxnReader; readonly pieces: TxnPieces; readonly builder: TxnResponseBuilder } | undefined;

  /** `request` must contain only reads. */
  constructor(store: RevisionStore, request: TxnRequest, limits: PieceLimits = PIECE_LIMITS) {
    this.headerRevision = store.readRevision;
    this.store = store;
    this.request = request;
    this.limits = limits;
  }

  /**
   * Runs the transaction up to the work limit of one step, and returns the response if it is complete. Otherwise
   * returns undefined, and the caller must finish or end the generator from `pieces`. Throws futureRevision or
   * compacted.
   */
  readFirstPiece(): TxnResponse<Uint8Array> | undefined {
    const answer = readSingleKeys(this.store, this.request, new PieceBudget(this.limits));
    if (answer !== undefined) return answer;
    const builder = new TxnResponseBuilder(this.headerRevision);
    const reader = new TxnReader(this.store, builder, new PieceBudget(this.limits));
    const pieces = reader.pieces(this.request);
    if (pieces.next().done === true) return builder.response;
    this.started = { reader, pieces, builder };
    return undefined;
  }

  /**
   * Returns a generator that reads the rest of the transaction into `sink`. Results that were already read are passed
   * to `sink` immediately. Reading must start before the next write to the store.
   */
  pieces(sink: TxnSink): TxnPieces {
    const { started } = this;
    if (started === undefined)
      return new TxnReader(this.store, sink, new PieceBudget(this.limits)).pieces(this.request);
    this.started = undefined;
    started.builder.replay(sink);
    started.reader.sink = sink;
    return started.pieces;
  }
}

/** Whether a transaction contains only reads, nested transactions included. */
export function onlyReads(request: TxnRequest): boolean {
  return request.success.every(isRead) && request.failure.every(isRead);
}

function isRead({ requestRange, requestTxn }: RequestOp): boolean {
  return requestRange !== undefined || (requestTxn !== undefined && onlyReads(requestTxn));
}

/** A fast path for the most common transactions: they read single keys at the current revision. */
function readSingleKeys(
  store: RevisionStore,
  request: TxnRequest,
  budget: PieceBudget,
): TxnResponse<Uint8Array> | undefined {
  const succeeded = allKeysHold(store, request.compare, budget);
  if (succeeded === undefined) return undefined;
  const responses: ResponseOp<Uint8Array>[] = [];
  for (const { requestRange } of succeeded ? request.success : request.failure) {
    if (requestRange === undefined || requestRange.revision !== 0 || !isPointRead(requestRange)) return undefined;
    if (budget.isSpent) return undefined;
    const responseRange = range(store, requestRange);
    budget.takeKv(responseRange.kvs[0]?.length ?? 0);
    responses.push(responseOp(responseRange, undefined));
  }
  return { header: headerAt(store.readRevision), succeeded, responses };
}

class TxnReader {
  /** Receives the transaction's results. May be replaced between two steps of the read. */
  sink: TxnSink;
  private readonly store: RevisionStore;
  private readonly budget: PieceBudget;
  /** The store's current and compacted revisions when the read began. */
  readonly currentRevision: number;
  readonly compactRevision: number;

  constructor(store: RevisionStore, sink: TxnSink, budget: PieceBudget) {
    this.store = store;
    this.sink = sink;
    this.budget = budget;
    this.currentRevision = store.readRevision;
    this.compactRevision = store.compactRevision;
  }

  *pieces(request: TxnRequest): TxnPieces {
    const { reads } = this.store;
    const oldest = this.oldestRevision(request);
    reads.open(oldest);
    try {
      const outcomes: boolean[] = [];
      yield* this.evaluate(request, outcomes);
      checkRanges(this, request, outcomes[Symbol.iterator]());
      yield* this.read(request, outcomes[Symbol.iterator]());
    } finally {
      reads.close(oldest);
    }
  }

  /** The oldest revision that either branch could read. */
  private oldestRevision({ success, failure }: TxnRequest): number {
    let oldest = this.currentRevision;
    for (const ops of [success, failure]) {
      for (const { requestRange, requestTxn } of ops) {
        if (requestTxn !== undefined) oldest = Math.min(oldest, this.oldestRevision(requestTxn));
        const revision = requestRange?.revision ?? 0;
        if (revision > 0 && revision >= this.compactRevision) oldest = Math.min(oldest, revision);
      }
    }
    return oldest;
  }

  /**
   * Does the same as `evaluate` in write.ts, in pieces. Sharing one function made short write transactions 6 % slower.
   */
  private *evaluate(request: TxnRequest, outcomes: boolean[]): TxnPieces {
    const succeeded = yield* allHoldAt(this.store, request.compare, this.currentRevision, this.budget);
    outcomes.push(succeeded);
    for (const { requestTxn } of succeeded ? request.success : request.failure) {
      if (requestTxn !== undefined) yield* this.evaluate(requestTxn, outcomes);
    }
  }

  private *read(request: TxnRequest, outcomes: Outcomes): TxnPieces {
    const { budget } = this;
    const succeeded = outcomes.next().value === true;
    this.sink.beginTxn(succeeded);
    for (const { requestRange, requestTxn } of succeeded ? request.success : request.failure) {
      budget.takeKey();
      if (requestTxn !== undefined) yield* this.read(requestTxn, outcomes);
      else {
        assert(requestRange !== undefined, 'a transaction that writes must go through the log');
        if (isPointRead(requestRange)) this.readKey(requestRange);
        else yield* this.readRange(requestRange);
      }
      if (budget.isSpent) yield* this.pause();
    }
    this.sink.endTxn();
  }

  private readKey(request: RangeRequest): void {
    const { sink, budget } = this;
    const kv = valueAt(this.store, request.key, this.revisionOf(request));
    sink.beginRange();
    if (kv !== undefined) {
      budget.takeKv(kv.length);
      sink.addKvs([request.keysOnly ? withoutValue(kv) : kv]);
    }
    sink.endRange({ more: false, count: kv === undefined ? 0 : 1 });
  }

  private *readRange(request: RangeRequest): TxnPieces {
    const { budget } = this;
    const pieces = heldRangePieces(this.store, request, this.revisionOf(request), budget);
    this.sink.beginRange();
    let piece = pieces.next();
    for (; piece.done !== true; piece = pieces.next()) {
      this.sink.addKvs(piece.value);
      if (budget.isSpent) yield* this.pause();
    }
    this.sink.endRange(piece.value);
  }

  private revisionOf({ revision }: RangeRequest): number {
    return revision <= 0 ? this.currentRevision : revision;
  }

  private *pause(): TxnPieces {
    yield;
    this.budget.renewIfSpent();
  }
}

/** Collects the answer of a read-only transaction in one response. */
export class TxnResponseBuilder implements TxnSink {
  /** Complete when the transaction has ended. As in etcd, the headers of nested transactions are empty. */
  readonly response: TxnResponse<Uint8Array>;
  private readonly headerRevision: number;
  private readonly open: TxnResponse<Uint8Array>[] = [];
  private range: RangeResponse<Uint8Array> | undefined;

  constructor(headerRevision: number) {
    this.headerRevision = headerRevision;
    this.response = { header: headerAt(headerRevision), succeeded: false, responses: [] };
  }

  beginTxn(succeeded: boolean): void {
    const parent = this.open.at(-1);
    if (parent === undefined) {
      this.response.succeeded = succeeded;
      this.open.push(this.response);
    } else {
      const nested: TxnResponse<Uint8Array> = { header: headerAt(0), succeeded, responses: [] };
      parent.responses.push(responseOp(undefined, nested));
      this.open.push(nested);
    }
  }

  beginRange(): void {
    this.range = { header: headerAt(this.headerRevision), kvs: [], more: false, count: 0 };
    this.open.at(-1)!.responses.push(responseOp(this.range, undefined));
  }

  addKvs(kvs: readonly Uint8Array[]): void {
    for (const kv of kvs) this.range!.kvs.push(kv);
  }

  endRange({ more, count }: RangeEnd): void {
    this.range!.more = more;
    this.range!.count = count;
    this.range = undefined;
  }

  endTxn(): void {
    this.open.pop();
  }

  /** Repeats everything received so far to another sink. Does nothing after the transaction has ended. */
  replay(sink: TxnSink): void {
    if (this.open.length > 0) this.replayTxn(this.response, sink);
  }

  private replayTxn(txn: TxnResponse<Uint8Array>, sink: TxnSink): void {
    sink.beginTxn(txn.succeeded);
    for (const { responseRange, responseTxn } of txn.responses) {
      if (responseTxn !== undefined) this.replayTxn(responseTxn, sink);
      if (responseRange === undefined) continue;
      sink.beginRange();
      sink.addKvs(responseRange.kvs);
      if (responseRange !== this.range) sink.endRange(responseRange);
    }
    if (!this.open.includes(txn)) sink.endTxn();
  }
}

export function responseOp(
  responseRange: RangeResponse<Uint8Array> | undefined,
  responseTxn: TxnResponse<Uint8Array> | undefined,
): ResponseOp<Uint8Array> {
  return { responseRange, responsePut: undefined, responseDeleteRange: undefined, responseTxn };
}
