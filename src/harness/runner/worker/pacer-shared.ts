/** What the pacer and its thread share. It imports nothing, because each load waits until that thread has loaded its modules. */

/** Layout of the shared memory. On all platforms of Node an aligned 64-bit store is atomic. */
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
  /** Float64 (index 4): how far the clock of these times is ahead of that of this machine. */
  ahead: 4,
} as const;

/**
 * One wake-up serves all requests that are due within this time. This bounds the cost of pacing: a wake-up takes about 75 µs
 * of CPU time. A request may be sent up to 1 ms late, so a quarter of that remains for the wake-up itself.
 */
export const GRAIN_MS = 0.75;
