/**
 * All watches of a member. Each watcher receives every matching revision once, complete and in order. It is in one of
 * three states, so that a slow watcher never delays the others:
 * - `synced`: `notify` sends it each new revision.
 * - `unsynced`: `pump` reads old revisions from the store for it, a limited number at a time.
 * - `blocked`: its stream is full, and nothing is read for it until the stream has room.
 */
import { assert } from '../../../common/base/errors.ts';
import { DEFAULT_MAX_REQUEST_BYTES, MESSAGE_OVERHEAD_BYTES } from '../../../common/api/index.ts';
import type { RevisionEvents, StoreEvent } from '../revision-store.ts';
import { encodeEvent, eventDelivery, fragments } from './delivery.ts';
import { WatcherGroups } from './watcher-groups.ts';
import { WatchStream, type StreamHub, type Watcher, type WatcherState, type WatchSink } from './watch-stream.ts';

/** What the hub reads from the store. */
export interface EventSource {
  readonly currentRevision: number;
  readonly compactRevision: number;
  /** The value before an event, or undefined if there was none or it has been compacted. */
  previousValue(event: StoreEvent, revision: number): Uint8Array | undefined;
  /** The events of up to `maxRevisions` revisions from `revision` on, and the revision to continue from. */
  eventsFrom(
    revision: number,
    maxRevisions: number,
  ): { readonly revisions: readonly RevisionEvents[]; readonly next: number };
}

export interface WatchHubOptions {
  /**
   * Watch responses of at least this size are split if the watcher set `fragment`. In etcd this is max-request-bytes +
   * 512 KiB.
   */
  readonly fragmentBytes: number;
  /** The most watchers that one `pump` reads for. Source: etcd's maxWatchersPerSync. */
  readonly watchersPerPump: number;
  /**
   * `notify` sends a revision to this many watchers at most, about 2 ms of work. The others become unsynced, so the client that
   * wrote the revision does not wait for them.
   */
  readonly watchersPerNotify: number;
}

export const DEFAULT_WATCH_HUB_OPTIONS: WatchHubOptions = {
  fragmentBytes: DEFAULT_MAX_REQUEST_BYTES + MESSAGE_OVERHEAD_BYTES,
  watchersPerPump: 512,
  watchersPerNotify: 1000,
};

export class WatchHub implements StreamHub {
  /** The last revision passed to `notify`. */
  revision: number;
  private readonly source: EventSource;
  private readonly options: WatchHubOptions;
  private readonly streams = new Set<WatchStream>();
  private readonly synced = new WatcherGroups<Watcher>();
  /** The watchers that are catching up, in the order in which `pump` serves them. */
  private readonly unsynced = new Set<Watcher>();
  private blockedCount = 0;
  /**
   * The compact revision that unsynced watchers were last checked against: none needs an older revision. -1 forces a
   * new check.
   */
  private checkedCompactRevision = -1;

  constructor(source: EventSource, options: WatchHubOptions = DEFAULT_WATCH_HUB_OPTIONS) {
    this.source = source;
    this.options = options;
    this.revision = source.currentRevision;
  }

  get streamCount(): number {
    return this.streams.size;
  }

  get watcherCount(): number {
    return this.synced.size + this.slowWatcherCount;
  }

  /** The watchers that are unsynced or blocked. */
  get slowWatcherCount(): number {
    return this.unsynced.size + this.blockedCount;
  }

  /** Whether `pump` has anything to do. */
  get needsPump(): boolean {
    return this.unsynced.size > 0;
  }

  openStream(sink: WatchSink): WatchStream {
    const stream = new WatchStream(this, sink);
    this.streams.add(stream);
    return stream;
  }

  /** Sends a new revision to the synced watchers. Call it for every revision, in order, right after it was applied. */
  notify(applied: RevisionEvents): void {
    assert(applied.revision === this.revision + 1, `revision ${applied.revision} notified after ${this.revision}`);
    this.revision = applied.revision;
    if (this.synced.size === 0) return;
    const { revision, events } = applied;
    if (events.length === 1) {
      this.notifyOne(events[0]!, revision);
      return;
    }
    const matches = new Matches(this.source);
    for (const event of events) this.synced.match(event.key, (watcher) => matches.add(watcher, event, revision));
    let served = 0;
    for (const [watcher, matched] of matches.byWatcher) {
      if (++served > this.options.watchersPerNotify) {
        this.postpone(watcher, revision);
        continue;
      }
      watcher.nextRevision = revision + 1;
      this.deliver(watcher, revision, matched);
    }
  }

  /** Fast path for a revision with a single event, whose watchers can share the encoded event array. */
  private notifyOne(event: StoreEvent, revision: number): void {
    const encoded = new EncodedEvent(event, revision, this.source);
    // Collect the watchers first, because delivering to a full stream removes its watcher from `synced`.
    const watchers: Watcher[] = [];
    this.synced.match(event.key, (watcher) => {
      if (wants(watcher, event, revision)) watchers.push(watcher);
    });
    let served = 0;
    for (const watcher of watchers) {
      if (++served > this.options.watchersPerNotify) {
        this.postpone(watcher, revision);
        continue;
      }
      watcher.nextRevision = revision + 1;
      this.deliver(watcher, revision, encoded.listFor(watcher));
    }
  }

  /** Marks a synced watcher as unsynced, so that `pump` sends it this revision later. */
  private postpone(watcher: Watcher, revision: number): void {
    watcher.nextRevision = revision;
    this.setState(watcher, 'unsynced');
  }

  /**
   * Reads up to `maxRevisions` revisions for unsynced watchers and delivers the matching events. Watchers that need the
   * same revisions share the reading.
   */
  pump(maxRevisions: number): void {
    this.cancelCompacted();
    const [first] = this.unsynced;
    if (first === undefined) return;
    const from = first.nextRevision;
    const { revisions, next } = this.source.eventsFrom(from, maxRevisions);
    const group = new WatcherGroups<Watcher>();
    const members: Watcher[] = [];
    for (const watcher of this.unsynced) {
      if (members.length >= this.options.watchersPerPump) break;
      if (watcher.nextRevision < from || watcher.nextRevision >= next) continue;
      group.add(watcher);
      members.push(watcher);
    }
    const matches = new Matches(this.source);
    for (const { revision, events } of revisions) {
      for (const event of events) group.match(event.key, (watcher) => matches.add(watcher, event, revision));
    }
    for (const watcher of members) {
      watcher.nextRevision = next;
      const events = matches.byWatcher.get(watcher);
      if (events !== undefined && !this.deliver(watcher, this.revision, events)) continue;
      this.setState(watcher, next > this.revision ? 'synced' : 'unsynced');
    }
  }

  /** The store was replaced as a whole. Watchers that missed revisions become unsynced. */
  reset(): void {
    const seen = this.revision;
    this.revision = this.source.currentRevision;
    const watchers: Watcher[] = [];
    this.synced.forEach((watcher) => watchers.push(watcher));
    for (const watcher of watchers) {
      watcher.nextRevision = Math.max(watcher.nextRevision, seen + 1);
      if (watcher.nextRevision <= this.revision) this.setState(watcher, 'unsynced');
    }
  }

  /** Adds a new watcher. */
  add(watcher: Watcher): void {
    if (watcher.state === 'synced') this.synced.add(watcher);
    else {
      this.unsynced.add(watcher);
      if (watcher.nextRevision < this.checkedCompactRevision) this.checkedCompactRevision = -1;
    }
  }

  /** An unsynced watcher that stays unsynced goes to the end of the queue. */
  setState(watcher: Watcher, state: WatcherState): void {
    this.remove(watcher);
    watcher.state = state;
    if (state === 'blocked') this.blockedCount++;
    else this.add(watcher);
  }

  remove(watcher: Watcher): void {
    if (watcher.state === 'synced') this.synced.remove(watcher);
    else if (watcher.state === 'unsynced') this.unsynced.delete(watcher);
    else this.blockedCount--;
  }

  closed(stream: WatchStream): void {
    this.streams.delete(stream);
  }

  private deliver(watcher: Watcher, revision: number, events: readonly Uint8Array[]): boolean {
    const whole = eventDelivery(watcher.id, revision, events);
    if (!watcher.fragment) return watcher.stream.deliver(watcher, whole);
    return watcher.stream.deliverAll(watcher, fragments(whole, this.options.fragmentBytes));
  }

  private cancelCompacted(): void {
    const { compactRevision } = this.source;
    if (compactRevision === this.checkedCompactRevision) return;
    this.checkedCompactRevision = compactRevision;
    for (const watcher of this.unsynced) {
      if (watcher.nextRevision < compactRevision) watcher.stream.cancelCompacted(watcher, compactRevision);
    }
  }
}

function wants(watcher: Watcher, event: StoreEvent, revision: number): boolean {
  if (revision < watcher.nextRevision) return false;
  return event.isDelete ? watcher.wantsDeletes : watcher.wantsPuts;
}

/** An event that is encoded once for all its watchers. */
class EncodedEvent {
  readonly event: StoreEvent;
  private readonly revision: number;
  private readonly source: EventSource;
  private plain: readonly Uint8Array[] | undefined;
  private withPrevious: readonly Uint8Array[] | undefined;

  constructor(event: StoreEvent, revision: number, source: EventSource) {
    this.event = event;
    this.revision = revision;
    this.source = source;
  }

  /** The encoded event as a one-element array, shared by all watchers with the same `prevKv` option. */
  listFor({ prevKv }: Watcher): readonly Uint8Array[] {
    if (!prevKv) return (this.plain ??= [encodeEvent(this.event, undefined)]);
    return (this.withPrevious ??= [encodeEvent(this.event, this.source.previousValue(this.event, this.revision))]);
  }
}

/** The encoded events for each watcher. */
class Matches {
  readonly byWatcher = new Map<Watcher, Uint8Array[]>();
  private readonly source: EventSource;
  private encoded: EncodedEvent | undefined;

  constructor(source: EventSource) {
    this.source = source;
  }

  add(watcher: Watcher, event: StoreEvent, revision: number): void {
    if (!wants(watcher, event, revision)) return;
    if (this.encoded?.event !== event) this.encoded = new EncodedEvent(event, revision, this.source);
    const [bytes] = this.encoded.listFor(watcher);
    const events = this.byWatcher.get(watcher);
    if (events === undefined) this.byWatcher.set(watcher, [bytes!]);
    else events.push(bytes!);
  }
}
