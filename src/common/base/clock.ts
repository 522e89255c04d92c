/** The injectable clock interface. The real clock is in `platform/`; tests and the simulator provide their own. */

/** A pending callback. `cancel` does nothing after it has run. */
export interface Timer {
  cancel(): void;
}

export interface Clock {
  /** Monotonic milliseconds with a fraction, from an arbitrary origin (CLOCK_MONOTONIC on a real machine). */
  nowMs(): number;
  /** Milliseconds since the Unix epoch. It may jump, so use it for time stamps only. */
  wallMs(): number;
  /** Calls `callback` once, no earlier than `delayMs` from now. */
  after(delayMs: number, callback: () => void): Timer;
  /** Calls `callback` once, right after the current turn of the event loop. */
  soon(callback: () => void): void;
  /**
   * Calls `callback` once in a later event loop turn, after all pending `soon` callbacks. Long-running incremental
   * tasks use this to yield to other work. The wait is limited to a few turns, so that they do not starve under load.
   */
  afterOthers(callback: () => void): void;
}
