/** Decides which KeyValues of read responses are buffered. The others are only measured, and `PacedMessage` reads them again. */
import type { QueueTotal } from '../../common/wire/http2/flow-control.ts';
import { DEFAULT_LIMITS } from '../../common/wire/http2/limits.ts';
import { DEFAULT_MAX_FRAME_BYTES } from '../../common/wire/http2/protocol.ts';
import { rangeKvSize } from '../../common/wire/messages/index.ts';

/** Half of a connection's `maxUnreadAnswerBytes`, so that stalled reads do not delay the other calls on their connection. */
const MAX_BUFFERED_BYTES = DEFAULT_LIMITS.maxUnreadAnswerBytes / 2;

/** The memory that all responses share, from encoding until their clients have read them. */
export class ResponseBudget {
  readonly #queued: QueueTotal;
  /** The bytes in responses that are still being encoded. */
  encodingBytes = 0;

  constructor(queued: QueueTotal) {
    this.#queued = queued;
  }

  get isSpent(): boolean {
    return this.encodingBytes + this.#queued.bytes >= MAX_BUFFERED_BYTES;
  }

  /**
   * Whether a response may be buffered. One that fits in a frame always may, because pacing would use as much memory.
   */
  allows(responseBytes: number): boolean {
    return responseBytes <= DEFAULT_MAX_FRAME_BYTES || !this.isSpent;
  }
}

/**
 * One response's share of the memory budget. KeyValues are buffered while the budget allows. The rest are only measured
 * (`gapBytes`), and are read again when they are sent.
 */
export class BudgetShare {
  readonly #budget: ResponseBudget;
  bufferedBytes = 0;
  gapBytes = 0;

  constructor(budget: ResponseBudget) {
    this.#budget = budget;
  }

  /** Counts the next KeyValue, and returns whether to buffer it. */
  admit(kv: Uint8Array): boolean {
    const bytes = rangeKvSize(kv);
    if (this.gapBytes > 0 || !this.#budget.allows(this.bufferedBytes + bytes)) {
      this.gapBytes += bytes;
      return false;
    }
    this.bufferedBytes += bytes;
    this.#budget.encodingBytes += bytes;
    return true;
  }

  /** Call this when the message is queued or dropped. */
  release(): void {
    this.#budget.encodingBytes -= this.bufferedBytes;
    this.bufferedBytes = 0;
  }
}
