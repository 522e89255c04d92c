/** Delays the new calls of a connection while its client has too many unread responses. */
import { MIB } from '../../base/byte-units.ts';
import type { Timer } from '../../base/clock.ts';
import type { Connection } from '../http2/connection.ts';

/** The unread response bytes that each connection is allowed even when the server-wide limit is exceeded. */
const FAIR_UNREAD_BYTES = MIB;
/**
 * How often waiting calls are retried. Any connection can free memory, and polling keeps that check off the send path.
 */
const RETRY_MS = 5;

export class Admission {
  private readonly connection: Connection;
  /** The functions that start the waiting calls, in the order of arrival. */
  private readonly waiting = new Set<() => void>();
  private timer: Timer | undefined;

  constructor(connection: Connection) {
    this.connection = connection;
  }

  get mustWait(): boolean {
    return this.timer !== undefined || this.hasTooMuchUnread;
  }

  private get hasTooMuchUnread(): boolean {
    const { limits, sending } = this.connection;
    const isServerFull = sending.total.bytes > limits.maxServerUnreadAnswerBytes;
    return sending.queuedBytes > (isServerFull ? FAIR_UNREAD_BYTES : limits.maxUnreadAnswerBytes);
  }

  /** Queues a call. `start` runs once the client has read enough of its pending responses. */
  add(start: () => void): void {
    this.waiting.add(start);
    this.timer ??= this.retryLater();
  }

  /** Removes a call from the queue. Returns false if the call has already started. */
  remove(start: () => void): boolean {
    return this.waiting.delete(start);
  }

  private retryLater(): Timer {
    return this.connection.clock.after(RETRY_MS, () => {
      for (const start of this.waiting) {
        if (this.hasTooMuchUnread) break;
        this.waiting.delete(start);
        start();
      }
      this.timer = this.waiting.size > 0 ? this.retryLater() : undefined;
    });
  }
}
