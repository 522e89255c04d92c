/**
 * Drives the WatchHub: passes it every applied revision, lets slow watchers catch up in batches, and sends progress
 * notifications.
 */
import type { Timer } from '../../common/base/clock.ts';
import { MESSAGE_OVERHEAD_BYTES } from '../../common/api/index.ts';
import {
  DEFAULT_WATCH_HUB_OPTIONS,
  WatchHub,
  type RevisionEvents,
  type Store,
  type WatchSink,
  type WatchStream,
} from '../mvcc/index.ts';
import type { Member } from './member.ts';

/** Revisions read for slow watchers in one turn: about 2 ms. etcd reads at most 1000 for a response. */
const REVISIONS_PER_PUMP = 1000;
/**
 * Lengthens the progress interval by up to 10%, so that members do not notify at the same time. Source: etcd
 * server/etcdserver/api/v3rpc/watch.go.
 */
const PROGRESS_JITTER = 0.1;

export class WatchDriver {
  readonly hub: WatchHub;
  readonly #member: Member;
  readonly #streams = new Set<WatchStream>();
  #isPumping = false;
  #isStopped = false;
  #progress: Timer | undefined;

  constructor(member: Member) {
    this.#member = member;
    const { metrics, settings } = member.parts;
    // Read `member.store` on every access, because a snapshot from the leader replaces the store.
    const source = {
      get currentRevision() {
        return member.store.currentRevision;
      },
      get compactRevision() {
        return member.store.compactRevision;
      },
      previousValue: (...args: Parameters<Store['previousValue']>) => member.store.previousValue(...args),
      eventsFrom: (...args: Parameters<Store['eventsFrom']>) => member.store.eventsFrom(...args),
    };
    const fragmentBytes = settings.maxRequestBytes + MESSAGE_OVERHEAD_BYTES;
    this.hub = new WatchHub(source, { ...DEFAULT_WATCH_HUB_OPTIONS, fragmentBytes });
    const { registry } = metrics;
    registry.read('etcd_debugging_mvcc_watch_stream_total', 'Total number of watch streams.', 'gauge', () => {
      return this.hub.streamCount;
    });
    registry.read('etcd_debugging_mvcc_watcher_total', 'Total number of watchers.', 'gauge', () => {
      return this.hub.watcherCount;
    });
    registry.read('etcd_debugging_mvcc_slow_watcher_total', 'Total number of unsynced slow watchers.', 'gauge', () => {
      return this.hub.slowWatcherCount;
    });
    this.#progress = this.#scheduleProgress();
  }

  openStream(sink: WatchSink): WatchStream {
    const stream = this.hub.openStream(sink);
    this.#streams.add(stream);
    return stream;
  }

  closeStream(stream: WatchStream): void {
    this.#streams.delete(stream);
    stream.close();
  }

  /** Call when a full stream has drained. Sends its missed events without waiting for another write. */
  resume(stream: WatchStream): void {
    stream.resume();
    this.wake();
  }

  onEvents(events: RevisionEvents): void {
    this.hub.notify(events);
    this.wake();
  }

  onStoreReplaced(): void {
    this.hub.reset();
    this.wake();
  }

  /** Lets slow watchers catch up, if there are any. */
  wake(): void {
    if (this.#isPumping || this.#isStopped || !this.hub.needsPump) return;
    this.#isPumping = true;
    this.#member.parts.clock.soon(() => {
      this.#isPumping = false;
      if (this.#isStopped) return;
      this.hub.pump(REVISIONS_PER_PUMP);
      this.wake();
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#progress?.cancel();
    for (const stream of [...this.#streams]) this.closeStream(stream);
  }

  #scheduleProgress(): Timer {
    const { clock, random, settings } = this.#member.parts;
    return clock.after(settings.progressNotifyIntervalMs * (1 + PROGRESS_JITTER * random.float()), () => {
      for (const stream of this.#streams) stream.tickProgress();
      this.#progress = this.#scheduleProgress();
    });
  }
}
