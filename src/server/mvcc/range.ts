/**
 * Range requests: keys at a revision, with etcd's filters, order and limit. A large range is read in pieces, so that it
 * does not block other requests. All pieces show the same revision: writes between two pieces are not visible, and a
 * compaction waits for the last piece (see OpenReads).
 */
import { apiError, SortOrder, SortTarget } from '../../common/api/index.ts';
import { createRevisionOf, decodeKeyValue, encodeKeyValue, modRevisionOf } from '../../common/api/key-value.ts';
import type { RangeRequest, RangeResponse, ResponseHeader } from '../../common/api/types.ts';
import { keyRange } from './key-index.ts';
import { PIECE_LIMITS, PieceBudget, KeyWalk } from './pieces.ts';
import { sortedKvs } from './range-sort.ts';
import type { RevisionStore } from './revision-store.ts';

/** A range that is read piece by piece. */
export interface OpenedRange {
  /** The revision in the response header: that of the store when the range was opened. */
  readonly headerRevision: number;
  /** Yields the KeyValues in batches. Read the first batch before the next write to the store. */
  readonly pieces: RangePieces;
}

/** Throws futureRevision or compacted. */
export function openRange(store: RevisionStore, request: RangeRequest, limits = PIECE_LIMITS): OpenedRange {
  const revision = readableRevision(store, request);
  return { headerRevision: store.readRevision, pieces: rangePieces(store, request, revision, new PieceBudget(limits)) };
}

/** Reads the whole range at once. Throws futureRevision or compacted. */
export function range(store: RevisionStore, request: RangeRequest): RangeResponse<Uint8Array> {
  const revision = readableRevision(store, request);
  if (isPointRead(request)) return pointRead(store, request, revision);
  const { headerRevision, pieces } = openRange(store, request);
  const kvs: Uint8Array[] = [];
  let piece = pieces.next();
  for (; piece.done !== true; piece = pieces.next()) for (const kv of piece.value) kvs.push(kv);
  return { header: headerAt(headerRevision), kvs, ...piece.value };
}

/** Throws futureRevision or compacted. */
export function readableRevision(store: RevisionStore, request: RangeRequest): number {
  const now = store.readRevision;
  if (request.revision > now) throw apiError('futureRevision');
  const revision = request.revision <= 0 ? now : request.revision;
  if (revision < store.compactRevision) throw apiError('compacted');
  return revision;
}

/**
 * Whether the request reads one key without filters. This is the most common read; order and limit do not matter for
 * it.
 */
export function isPointRead(request: RangeRequest): boolean {
  return request.rangeEnd === '' && !request.countOnly && !hasFilters(request);
}

function pointRead(store: RevisionStore, request: RangeRequest, revision: number): RangeResponse<Uint8Array> {
  const header = headerAt(store.readRevision);
  const kv = valueAt(store, request.key, revision);
  if (kv === undefined) return { header, kvs: [], more: false, count: 0 };
  return { header, kvs: [request.keysOnly ? withoutValue(kv) : kv], more: false, count: 1 };
}

/** The encoded KeyValue of `key` at a readable `revision`, or undefined. */
export function valueAt(store: RevisionStore, key: string, revision: number): Uint8Array | undefined {
  if (revision >= store.readRevision) {
    const slot = store.index.find(key);
    return slot === undefined ? undefined : store.currentKeyValue(slot);
  }
  const row = store.index.rowAt(key, revision);
  return row < 0 ? undefined : store.keyValueAt(row);
}

const NO_BYTES = new Uint8Array(0);
const NO_KVS: readonly Uint8Array[] = [];

/** The RangeResponse fields that are known only after the whole range has been read. */
export interface RangeEnd {
  readonly more: boolean;
  readonly count: number;
}

/**
 * Yields batches (pieces) of encoded KeyValues in response order. A batch may be empty. Run the generator to
 * completion, or end it with `return()`.
 */
type RangePieces = Generator<readonly Uint8Array[], RangeEnd, void>;

/**
 * Reads a key range in batches, and protects `revision` from compaction meanwhile. The revision must not be compacted
 * or in the future.
 */
function* rangePieces(store: RevisionStore, request: RangeRequest, revision: number, budget: PieceBudget): RangePieces {
  store.reads.open(revision);
  try {
    return yield* heldRangePieces(store, request, revision, budget);
  } finally {
    store.reads.close(revision);
  }
}

/**
 * Like `rangePieces`, for a caller that protects `revision` from compaction itself and shares the work budget with
 * other reads. A batch of KeyValues may be smaller than the limits, but always ends when the budget runs out.
 */
export function* heldRangePieces(
  store: RevisionStore,
  request: RangeRequest,
  revision: number,
  budget: PieceBudget,
): RangePieces {
  const walk = new RangeWalk(store, request, revision, budget);
  if (request.countOnly) return yield* counted(walk);
  return yield* mustBeCollected(request) ? collectedPieces(walk, request, budget) : streamedPieces(walk, request);
}

export function hasFilters(request: RangeRequest): boolean {
  return (
    request.minModRevision !== 0 ||
    request.maxModRevision !== 0 ||
    request.minCreateRevision !== 0 ||
    request.maxCreateRevision !== 0
  );
}

export function mustBeCollected(request: RangeRequest): boolean {
  return hasFilters(request) || request.sortTarget !== SortTarget.KEY || request.sortOrder === SortOrder.DESCEND;
}

function* counted(walk: RangeWalk): RangePieces {
  for (;;) {
    walk.countRest();
    if (walk.isOver) return { more: false, count: walk.count };
    yield NO_KVS;
  }
}

/** Yields KeyValues in key order as they are read. */
function* streamedPieces(walk: RangeWalk, request: RangeRequest): RangePieces {
  const { limit, keysOnly } = request;
  let left = limit > 0 ? limit : Infinity;
  while (!walk.isOver && left > 0) {
    const piece = walk.read(left);
    left -= piece.length;
    yield keysOnly ? piece.map(withoutValue) : piece;
  }
  const { count } = yield* counted(walk);
  return { more: limit > 0 && count > limit, count };
}

/** Reads all keys first, because the order or a filter needs them all. */
function* collectedPieces(walk: RangeWalk, request: RangeRequest, budget: PieceBudget): RangePieces {
  const { limit, keysOnly } = request;
  const found: Uint8Array[] = [];
  let left = fetchLimit(request);
  while (!walk.isOver && left > 0) {
    const piece = walk.read(left);
    left -= piece.length;
    for (const kv of piece) if (passes(kv, request)) found.push(kv);
    if (!walk.isOver && left > 0) yield NO_KVS;
  }
  const { count } = yield* counted(walk);
  const steps = sortedKvs(found, request, budget.limits.keys);
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) {
    budget.takeRest();
    yield NO_KVS;
  }
  const kvs = step.value;
  const more = limit > 0 && kvs.length > limit;
  if (more) kvs.length = limit;
  for (let next = 0; next < kvs.length;) {
    const first = next;
    budget.renewIfSpent();
    while (next < kvs.length && !budget.isSpent) budget.takeKv(kvs[next++]!.length);
    const piece = kvs.slice(first, next);
    yield keysOnly ? piece.map(withoutValue) : piece;
  }
  return { more, count };
}

/**
 * The number of keys to read. With an explicit order or a filter, all keys must be read before the limit applies.
 * Otherwise the limit applies in key order, one more key shows whether there are more, and a sort target orders only
 * what was read.
 */
function fetchLimit(request: RangeRequest): number {
  if (request.limit <= 0 || hasFilters(request)) return Infinity;
  const inKeyOrder = request.sortOrder === SortOrder.ASCEND && request.sortTarget === SortTarget.KEY;
  return request.sortOrder === SortOrder.NONE || inKeyOrder ? request.limit + 1 : Infinity;
}

function passes(kv: Uint8Array, request: RangeRequest): boolean {
  if (!hasFilters(request)) return true;
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  const mod = modRevisionOf(kv);
  const create = createRevisionOf(kv);
  return (
    (minModRevision === 0 || mod >= minModRevision) &&
    (maxModRevision === 0 || mod <= maxModRevision) &&
    (minCreateRevision === 0 || create >= minCreateRevision) &&
    (maxCreateRevision === 0 || create <= maxCreateRevision)
  );
}

export function withoutValue(kv: Uint8Array): Uint8Array {
  return encodeKeyValue({ ...decodeKeyValue(kv), value: NO_BYTES });
}

/** Reads or counts the keys of a range. */
class RangeWalk {
  /** The keys found so far. If the walk began at the current revision, this is the final count from the start. */
  count = 0;
  private readonly store: RevisionStore;
  private readonly keys: KeyWalk;
  private readonly budget: PieceBudget;
  private readonly hasFinalCount: boolean;
  private isStopped = false;

  constructor(store: RevisionStore, { key, rangeEnd }: RangeRequest, revision: number, budget: PieceBudget) {
    const range = keyRange(key, rangeEnd);
    this.store = store;
    this.budget = budget;
    this.keys = new KeyWalk(store, range, revision, budget);
    this.hasFinalCount = revision >= store.readRevision;
    if (this.hasFinalCount) this.count = store.index.countLive(range.start, range.end);
  }

  get isOver(): boolean {
    return this.isStopped || this.keys.isOver;
  }

  /** Reads up to `most` more KeyValues. */
  read(most: number): Uint8Array[] {
    const kvs: Uint8Array[] = [];
    this.keys.visit((row) => {
      if (kvs.length === most) return false;
      const kv = this.store.keyValueAt(row);
      this.budget.takeKv(kv.length);
      kvs.push(kv);
      if (!this.hasFinalCount) this.count++;
      return undefined;
    });
    return kvs;
  }

  /** Continues the walk without reading values, only to count the remaining keys. */
  countRest(): void {
    if (this.hasFinalCount) this.isStopped = true;
    else if (!this.keys.isOver)
      this.keys.visit(() => {
        this.count++;
      });
  }
}

/** A response header with only the revision. The server adds the ids and the term. */
export function headerAt(revision: number): ResponseHeader {
  return { clusterId: 0n, memberId: 0n, revision, raftTerm: 0 };
}
