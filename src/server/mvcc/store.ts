/** The store that committed log entries are applied to, one at a time. */
import { ApiError } from '../../common/api/index.ts';
import { decodeKeyValue, createRevisionOf, keyOf } from '../../common/api/key-value.ts';
import type { InternalRaftRequest, RangeRequest, RangeResponse, TxnRequest } from '../../common/api/types.ts';
import type { Backend } from '../../common/base/backend.ts';
import { assert } from '../../common/base/errors.ts';
import { Alarms } from './alarms.ts';
import {
  ANONYMOUS,
  CorruptApplier,
  NoSpaceApplier,
  QuotaApplier,
  type Applier,
  type Caller,
  type StoreResponse,
  StoreApplier,
} from './appliers.ts';
import { Compactor } from './compactor.ts';
import { HashKV } from './hash-kv.ts';
import { NONE } from './key-index.ts';
import { DEFAULT_LESSOR_OPTIONS, Lessor, type LessorOptions } from './lessor.ts';
import type { PieceLimits } from './pieces.ts';
import { effectiveQuotaBytes, requestCost, type CostlyRequest } from './quota.ts';
import { openRange, range, type OpenedRange } from './range.ts';
import { readChunk, type ChunkPieces, type KvWriter } from './range-chunk.ts';
import { replayRanges, type RangeReplay } from './range-replay.ts';
import { onlyReads, OpenedTxn } from './read-txn.ts';
import {
  type RevisionEvents,
  type StoreEvent,
  RevisionStore,
  FIRST_REVISION,
  deletionKeyValue,
} from './revision-store.ts';

export interface StoreOptions {
  /** 0 means etcd's default of 2 GiB. A negative number means no quota. */
  readonly quotaBytes: number;
  /**
   * Whether a compaction keeps a tombstone at exactly its revision. etcd does so from 3.4.34, 3.5.16 and 3.6 on; older
   * versions delete it.
   */
  readonly keepsTombstoneAtCompactRevision: boolean;
  readonly leases: LessorOptions;
}

export const DEFAULT_STORE_OPTIONS: StoreOptions = {
  quotaBytes: 0,
  keepsTombstoneAtCompactRevision: true,
  leases: DEFAULT_LESSOR_OPTIONS,
};

/**
 * The result of one entry. A write over the quota has both an error and events: it is applied, but reported as refused.
 */
export interface Applied {
  readonly response: StoreResponse | undefined;
  readonly error: ApiError | undefined;
  readonly events: RevisionEvents | undefined;
}

/** Wraps the appliers that check the quota and execute requests, for example to check permissions first. */
export type Guard = (next: Applier, store: Store) => Applier;

export class Store {
  readonly lessor: Lessor;
  readonly alarms: Alarms;
  readonly compactor: Compactor;
  /** The quota in force. Infinity means no quota. */
  readonly quotaBytes: number;
  private readonly revisions: RevisionStore;
  private readonly applier: Applier;
  private applied: { index: number; term: number };

  /** Rebuilds the store from the content of the backend. */
  constructor(backend: Backend, options: StoreOptions = DEFAULT_STORE_OPTIONS, guard: Guard = (next) => next) {
    this.revisions = new RevisionStore(backend);
    this.quotaBytes = effectiveQuotaBytes(options.quotaBytes);
    this.lessor = new Lessor(backend, options.leases);
    this.alarms = new Alarms(backend);
    this.compactor = new Compactor(this.revisions, options.keepsTombstoneAtCompactRevision);
    restoreFromBackend(this.revisions, this.lessor);
    const base = new StoreApplier(this.revisions, this.lessor, this.alarms, this.compactor);
    const withinQuota = new QuotaApplier(base, (cost) => this.hasRoomFor(cost));
    const guarded = guard(withinQuota, this);
    this.applier = new CorruptApplier(new NoSpaceApplier(guarded, this.alarms), this.alarms);
    this.applied = { index: backend.consistentIndex, term: backend.consistentTerm };
  }

  get backend(): Backend {
    return this.revisions.backend;
  }

  get currentRevision(): number {
    return this.revisions.currentRevision;
  }

  /** −1 before the first compaction. */
  get compactRevision(): number {
    return this.revisions.compactRevision;
  }

  get liveKeys(): number {
    return this.revisions.index.liveKeys;
  }

  /** The last raft entry that the store has applied. Entries up to it must not be applied again. */
  get appliedIndex(): number {
    return this.applied.index;
  }

  get appliedTerm(): number {
    return this.applied.term;
  }

  /**
   * Applies the entry at `index`. The request must have passed the request checks. An error that depends on the state
   * of the store is returned as `error`.
   */
  apply(request: InternalRaftRequest, index: number, term: number, nowMs: number, caller: Caller = ANONYMOUS): Applied {
    this.advance(index, term);
    let response: StoreResponse | undefined;
    let error: ApiError | undefined;
    try {
      response = this.applier.apply(request, nowMs, caller);
    } catch (thrown) {
      if (!(thrown instanceof ApiError)) throw thrown;
      error = thrown;
    }
    return { response, error, events: this.revisions.endSession() };
  }

  /** Records an entry that does not change the store: an empty entry or a membership change. */
  advance(index: number, term: number): void {
    assert(index > this.applied.index, `entry ${index} applied after ${this.applied.index}`);
    this.applied.index = index;
    this.applied.term = term;
  }

  /** Commits the backend's batch at the last applied entry. */
  commit(): void {
    this.backend.commit(this.applied.index, this.applied.term);
  }

  /** Throws futureRevision or compacted. */
  range(request: RangeRequest): RangeResponse<Uint8Array> {
    return range(this.revisions, request);
  }

  /** Reads a range of many keys piece by piece. Throws futureRevision or compacted. */
  openRange(request: RangeRequest, limits?: PieceLimits): OpenedRange {
    return openRange(this.revisions, request, limits);
  }

  /** Reads one chunk of a streamed range. */
  readChunk(request: RangeRequest, maxKeys: number, write: KvWriter): ChunkPieces {
    return readChunk(this.revisions, request, maxKeys, write);
  }

  /** Rereads the ranges of a response that was not fully buffered. */
  replayRanges(ranges: readonly RangeRequest[]): RangeReplay {
    return replayRanges(this.revisions, ranges);
  }

  /** The transaction must contain only reads. */
  openTxn(request: TxnRequest, limits?: PieceLimits): OpenedTxn {
    assert(onlyReads(request), 'a transaction that writes must go through the log');
    return new OpenedTxn(this.revisions, request, limits);
  }

  /** Whether the backend has room for a request. Ask before proposing it. */
  hasRoomForRequest(request: CostlyRequest): boolean {
    return this.hasRoomFor(requestCost(request));
  }

  /** For a WatchHub: the value before an event, or undefined if there was none or it has been compacted. */
  previousValue(event: StoreEvent, revision: number): Uint8Array | undefined {
    if (event.prevMain === 0 || revision - 1 < this.compactRevision) return undefined;
    return this.backend.getRevision(event.prevMain, event.prevSub);
  }

  /**
   * For a WatchHub: the events of up to `maxRevisions` revisions from `revision` on, and the revision to continue from.
   */
  eventsFrom(revision: number, maxRevisions: number): { revisions: RevisionEvents[]; next: number } {
    return eventsFrom(this.revisions, revision, maxRevisions);
  }

  /** Starts hashing all entries up to `revision`; 0 means the current revision. Throws compacted or futureRevision. */
  hashKV(revision: number): HashKV {
    return new HashKV(this.revisions, revision);
  }

  /** Deletes about `maxRevisions` superseded revisions at most. Call it again while `compactor.isRunning`. */
  compactStep(maxRevisions: number): number {
    return this.compactor.step(maxRevisions);
  }

  private hasRoomFor(costBytes: number): boolean {
    return costBytes === 0 || this.backend.sizeBytes + costBytes < this.quotaBytes;
  }
}

/**
 * Fills the key index and the leases' keys in one scan of the backend, and sets the current revision: the highest
 * revision that was stored or compacted. Call it once, after the compactor has set the compacted revision.
 */
function restoreFromBackend(store: RevisionStore, lessor: Lessor): void {
  const { index } = store;
  let highest = FIRST_REVISION;
  store.backend.scanRevisions(0, 0, (main, sub, tombstone, bytes) => {
    highest = main;
    // `etcdctl snapshot restore --bump-revision` leaves one empty revision at the top.
    if (bytes.length === 0) return;
    const kv = decodeKeyValue(bytes);
    if (tombstone) index.restoreTombstone(kv.key, main, sub);
    else index.restore(kv.key, main, sub, kv.createRevision, kv.version);
    lessor.attach(kv.key, kv.lease);
  });
  store.currentRevision = Math.max(highest, store.compactRevision);
}

/**
 * The past events of up to `maxRevisions` revisions from `from` on, read from the backend, and the revision to continue
 * from. That revision is one above the current one when all events have been read. `from` must not be compacted.
 */
export function eventsFrom(
  store: RevisionStore,
  from: number,
  maxRevisions: number,
): { revisions: RevisionEvents[]; next: number } {
  const revisions: { revision: number; events: StoreEvent[] }[] = [];
  let next = store.currentRevision + 1;
  store.backend.scanRevisions(from, 0, (main, _sub, tombstone, bytes) => {
    let last = revisions.at(-1);
    if (last?.revision !== main) {
      if (revisions.length === maxRevisions) {
        next = main;
        return false;
      }
      last = { revision: main, events: [] };
      revisions.push(last);
    }
    if (bytes.length > 0) last.events.push(eventOf(store, main, tombstone, bytes));
    return undefined;
  });
  return { revisions, next };
}

function eventOf(store: RevisionStore, main: number, tombstone: boolean, bytes: Uint8Array): StoreEvent {
  const key = keyOf(bytes);
  const { chains } = store.index;
  const isCreation = !tombstone && createRevisionOf(bytes) === main;
  const before = isCreation ? NONE : store.index.rowAt(key, main - 1);
  return {
    isDelete: tombstone,
    key,
    kv: tombstone ? deletionKeyValue(key, main) : bytes,
    prevMain: before === NONE ? 0 : chains.main(before),
    prevSub: before === NONE ? 0 : chains.sub(before),
  };
}
