/** Limits on the memory and work that one peer can cost this process. */
import { MIB } from '../../base/byte-units.ts';
import type { Clock } from '../../base/clock.ts';
import { ConnectionError, ErrorCode } from './protocol.ts';

/** At most `burst` events at once and `perSecond` on average. */
export interface Rate {
  readonly burst: number;
  readonly perSecond: number;
}

export interface ConnectionLimits {
  /** The maximum number of streams that the peer may have open, and of calls with a running handler. */
  readonly maxConcurrentStreams: number;
  /** The maximum size of a request's headers, as defined in RFC 9113 section 6.5.2. Also limits the encoded block. */
  readonly maxHeaderListBytes: number;
  /** The receive window of each stream. At least 65,535 bytes, which a peer assumes until it gets our SETTINGS. */
  readonly streamWindowBytes: number;
  /**
   * The connection's receive window. It is replenished when data arrives, so it limits unread socket buffers, not
   * process memory.
   */
  readonly connectionWindowBytes: number;
  readonly maxMessageBytes: number;
  /** The total memory for reassembling messages larger than the stream window. At least `maxMessageBytes`. */
  readonly assemblyBudgetBytes: number;
  /** When more bytes than this wait in a stream's send queue, `send` tells the caller to wait. */
  readonly sendHighWaterBytes: number;
  /** New calls on a connection are delayed while its client has more unread response bytes than this. */
  readonly maxUnreadAnswerBytes: number;
  /**
   * The server-wide limit on unread response bytes. Above it, new calls from clients with a large backlog are delayed.
   */
  readonly maxServerUnreadAnswerBytes: number;
  /** When more bytes than this wait to be written, for example acknowledgements, the connection stops reading. */
  readonly maxPendingOutputBytes: number;
  readonly settingsRate: Rate;
  readonly pingRate: Rate;
  /**
   * The rate limit for streams that the peer resets, or that we reset because of the peer's error: CVE-2023-44487 and
   * CVE-2025-8671.
   */
  readonly resetRate: Rate;
  /** The rate limit for frames that have no effect: empty DATA, PRIORITY, unknown types, frames on closed streams. */
  readonly idleFrameRate: Rate;
}

/**
 * The rates are chosen for this project. A normal peer stays far below each of them: gRPC pings every few seconds and sends
 * SETTINGS once. Resets are the exception, because a thousand calls may time out at the same moment.
 */
export const DEFAULT_LIMITS: ConnectionLimits = {
  maxConcurrentStreams: 4096,
  maxHeaderListBytes: 65_536,
  streamWindowBytes: 65_535,
  connectionWindowBytes: 16_777_216,
  // etcd's defaults: max-request-bytes (1,572,864) plus 512 KiB.
  maxMessageBytes: 2_097_152,
  assemblyBudgetBytes: 33_554_432,
  sendHighWaterBytes: 65_536,
  maxUnreadAnswerBytes: 268_435_456,
  maxServerUnreadAnswerBytes: 536_870_912,
  maxPendingOutputBytes: MIB,
  settingsRate: { burst: 100, perSecond: 10 },
  // grpc-go measures the bandwidth with one PING per round trip while data flows: thousands per second on a fast network.
  pingRate: { burst: 20_000, perSecond: 10_000 },
  resetRate: { burst: 4000, perSecond: 500 },
  idleFrameRate: { burst: 10_000, perSecond: 1000 },
};

/** A token bucket. It reads the clock only when it is empty, so counting an event is a single decrement. */
class RateLimit {
  private readonly clock: Clock;
  private readonly rate: Rate;
  private readonly events: string;
  private tokens: number;
  private filledAtMs: number;

  constructor(clock: Clock, rate: Rate, events: string) {
    this.clock = clock;
    this.rate = rate;
    this.events = events;
    this.tokens = rate.burst;
    this.filledAtMs = clock.nowMs();
  }

  /** Counts one event. Throws ConnectionError (EnhanceYourCalm) if there were too many. */
  count(): void {
    if (this.tokens < 1) this.refill();
    if (this.tokens < 1) throw new ConnectionError(ErrorCode.EnhanceYourCalm, `too many ${this.events}`);
    this.tokens--;
  }

  private refill(): void {
    const nowMs = this.clock.nowMs();
    const earned = ((nowMs - this.filledAtMs) / 1000) * this.rate.perSecond;
    this.tokens = Math.min(this.rate.burst, this.tokens + earned);
    this.filledAtMs = nowMs;
  }
}

/** Per-peer rate limits for frames that are cheaper to send than to process. */
export class AbuseLimits {
  readonly settings: RateLimit;
  readonly pings: RateLimit;
  readonly resets: RateLimit;
  readonly idleFrames: RateLimit;

  constructor(clock: Clock, limits: ConnectionLimits) {
    this.settings = new RateLimit(clock, limits.settingsRate, 'SETTINGS');
    this.pings = new RateLimit(clock, limits.pingRate, 'PINGs');
    this.resets = new RateLimit(clock, limits.resetRate, 'stream resets');
    this.idleFrames = new RateLimit(clock, limits.idleFrameRate, 'frames without effect');
  }
}
