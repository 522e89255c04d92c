/** The watches of one client stream. Creation, cancellation and progress follow etcd. */
import { API_ERRORS, FilterType } from '../../../common/api/index.ts';
import type { WatchCreateRequest } from '../../../common/api/types.ts';
import { type KeyRange, keyRange } from '../key-index.ts';
import { type WatchDelivery, delivery, NO_WATCH_ID } from './delivery.ts';

/**
 * - `synced`: has received every revision so far.
 * - `unsynced`: must still receive older revisions from the store.
 * - `blocked`: its stream was full and did not take its last delivery, which the watcher keeps.
 */
export type WatcherState = 'synced' | 'unsynced' | 'blocked';

export interface Watcher {
  readonly stream: WatchStream;
  readonly id: bigint;
  readonly range: KeyRange;
  /** The watcher watches one key: `range.start`. */
  readonly isSingleKey: boolean;
  readonly wantsPuts: boolean;
  readonly wantsDeletes: boolean;
  readonly prevKv: boolean;
  readonly fragment: boolean;
  readonly progressNotify: boolean;
  /** The start revision in the request; 0 means from now on. */
  readonly startRevision: number;
  state: WatcherState;
  /** The lowest revision that the watcher may still have to receive. */
  nextRevision: number;
  /** Watch responses that wait for room in the stream, in order. Empty unless the watcher is blocked. */
  pending: WatchDelivery[];
  /** Nothing was sent to the watcher since the last progress tick. */
  wasIdle: boolean;
  /** The watch ends when `pending` has been sent. */
  isEnding: boolean;
}

/** What a stream needs from its hub. */
export interface StreamHub {
  /** The last revision that the hub has dispatched to its watchers. */
  readonly revision: number;
  add(watcher: Watcher): void;
  setState(watcher: Watcher, state: WatcherState): void;
  remove(watcher: Watcher): void;
  closed(stream: WatchStream): void;
}

/** Sends the responses of a watch stream to its client. */
export interface WatchSink {
  /** Sends the response to a create or cancel request, regardless of backpressure. */
  send(answer: WatchDelivery): void;
  /**
   * Sends events or a progress notification. Returns false if the send buffer is full, in which case the watcher keeps
   * the response until `resume` is called.
   */
  offer(delivery: WatchDelivery): boolean;
}

const EMPTY_RANGE = 'mvcc: watcher range is empty';
const DUPLICATE_ID = 'mvcc: duplicate watch ID provided on the WatchStream';

export class WatchStream {
  readonly sink: WatchSink;
  private readonly hub: StreamHub;
  private readonly watchers = new Map<bigint, Watcher>();
  private readonly blocked = new Set<Watcher>();
  /** Ids of watches that a compaction has ended. As in etcd they stay in use until the client cancels them. */
  private readonly ended = new Set<bigint>();
  private nextId = 0n;

  /** Use `WatchHub.openStream`. */
  constructor(hub: StreamHub, sink: WatchSink) {
    this.hub = hub;
    this.sink = sink;
  }

  /** Creates a watch and answers the request. The caller has checked that the user may read the range. */
  create(request: WatchCreateRequest): void {
    const key = request.key === '' ? '\0' : request.key;
    const range = keyRange(key, request.rangeEnd);
    if (request.startRevision < 0) return this.refuse(API_ERRORS.compacted[1]);
    if (range.end !== undefined && range.end <= key) return this.refuse(EMPTY_RANGE);
    if (request.watchId !== 0n && this.isTaken(request.watchId)) return this.refuse(DUPLICATE_ID);
    const id = request.watchId === 0n ? this.takeId() : request.watchId;
    const { revision } = this.hub;
    const isHistoric = request.startRevision !== 0 && request.startRevision <= revision;
    const watcher: Watcher = {
      stream: this,
      id,
      range,
      isSingleKey: request.rangeEnd === '',
      wantsPuts: !request.filters.includes(FilterType.NOPUT),
      wantsDeletes: !request.filters.includes(FilterType.NODELETE),
      prevKv: request.prevKv,
      fragment: request.fragment,
      progressNotify: request.progressNotify,
      state: isHistoric ? 'unsynced' : 'synced',
      startRevision: request.startRevision,
      nextRevision: request.startRevision === 0 ? revision + 1 : request.startRevision,
      pending: [],
      wasIdle: true,
      isEnding: false,
    };
    this.watchers.set(id, watcher);
    this.sink.send(delivery(id, revision, { created: true }));
    this.hub.add(watcher);
  }

  /** The number of watches. */
  get size(): number {
    return this.watchers.size;
  }

  /** Refuses a creation with etcd's reason, for example a missing permission. */
  refuse(cancelReason: string): void {
    this.sink.send(delivery(NO_WATCH_ID, this.hub.revision, { created: true, canceled: true, cancelReason }));
  }

  /** Cancels a watch. An unknown id gets no answer. */
  cancel(id: bigint): void {
    const watcher = this.watchers.get(id);
    if (watcher !== undefined) this.forget(watcher);
    else if (!this.ended.delete(id)) return;
    this.sink.send(delivery(id, this.hub.revision, { canceled: true }));
  }

  /**
   * Answers a progress request with a revision: all later events on the stream are above it. There is no answer if the
   * stream has no watcher or if one of them has not received that revision yet.
   */
  requestProgress(): void {
    const { revision } = this.hub;
    if (this.watchers.size === 0) return;
    for (const watcher of this.watchers.values()) if (!isUpToDate(watcher, revision)) return;
    this.sink.offer(delivery(NO_WATCH_ID, revision));
  }

  /** Reports progress to the watchers that asked for it and received nothing since the last tick. */
  tickProgress(): void {
    const { revision } = this.hub;
    for (const watcher of this.watchers.values()) {
      if (!watcher.progressNotify) continue;
      if (watcher.wasIdle && isUpToDate(watcher, revision)) this.sink.offer(delivery(watcher.id, revision));
      watcher.wasIdle = true;
    }
  }

  /** Sends the pending responses of blocked watchers. Call when the sink has drained. */
  resume(): void {
    for (const watcher of this.blocked) if (!this.drain(watcher)) return;
  }

  /** Ends all watches without sending anything. */
  close(): void {
    for (const watcher of [...this.watchers.values()]) this.forget(watcher);
    this.hub.closed(this);
  }

  /**
   * Sends a response to a watcher that is not blocked. If the stream is full, queues the response and returns false.
   */
  deliver(watcher: Watcher, delivery: WatchDelivery): boolean {
    if (!this.sink.offer(delivery)) return this.deliverAll(watcher, [delivery]);
    watcher.wasIdle = false;
    return true;
  }

  /** Like `deliver`, for a response that is split into fragments. */
  deliverAll(watcher: Watcher, deliveries: WatchDelivery[]): boolean {
    watcher.wasIdle = false;
    watcher.pending = deliveries;
    return this.drain(watcher);
  }

  /** Ends a watch whose next revision has been compacted. */
  cancelCompacted(watcher: Watcher, compactRevision: number): void {
    watcher.isEnding = true;
    watcher.pending = [delivery(watcher.id, 0, { canceled: true, compactRevision })];
    this.drain(watcher);
  }

  private drain(watcher: Watcher): boolean {
    let taken = 0;
    while (taken < watcher.pending.length && this.sink.offer(watcher.pending[taken]!)) taken++;
    if (taken < watcher.pending.length) {
      watcher.pending = watcher.pending.slice(taken);
      this.blocked.add(watcher);
      this.hub.setState(watcher, 'blocked');
      return false;
    }
    watcher.pending = [];
    if (watcher.isEnding) {
      this.forget(watcher);
      this.ended.add(watcher.id);
    } else if (this.blocked.delete(watcher))
      this.hub.setState(watcher, watcher.nextRevision > this.hub.revision ? 'synced' : 'unsynced');
    return true;
  }

  private forget(watcher: Watcher): void {
    this.watchers.delete(watcher.id);
    this.blocked.delete(watcher);
    this.hub.remove(watcher);
  }

  private isTaken(id: bigint): boolean {
    return this.watchers.has(id) || this.ended.has(id);
  }

  private takeId(): bigint {
    while (this.isTaken(this.nextId)) this.nextId++;
    return this.nextId++;
  }
}

/** As in etcd, a watcher whose start revision is in the future does not count as up to date. */
function isUpToDate(watcher: Watcher, revision: number): boolean {
  return watcher.state === 'synced' && watcher.startRevision <= revision;
}
