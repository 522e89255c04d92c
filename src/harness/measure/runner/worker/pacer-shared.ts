/**
 * Definitions shared by the pacer and its thread. This module has no imports, because every workload waits for that
 * thread to load.
 */

/** Layout of the shared memory. An aligned 64-bit store is atomic on all platforms that Node supports. */
export const PACER = {
  bytes: 40,
  /** Int32: incremented with each change of `due`; the thread sleeps on it. */
  turn: 0,
  /** Int32: set to 1 to end the thread. */
  closed: 1,
  /** Float64 (index 1): when to wake the event loop. */
  due: 1,
  /** Float64 (index 2): when the thread last posted a message. */
  posted: 2,
  /** Float64 (index 3): when the thread wakes if it is not notified; -Infinity if it checks `due` soon anyway. */
  sleepingUntil: 3,
  /** Float64 (index 4): offset of these timestamps from this host's clock. */
  ahead: 4,
} as const;

/**
 * One wake-up serves all requests that are due within this time. This bounds the cost of pacing: a wake-up takes about 75 µs
 * of CPU time. A request may be sent up to 1 ms late, so a quarter of that remains for the wake-up itself.
 */
export const WAKE_INTERVAL_MS = 0.75;
