/**
 * Wakes the event loop more precisely than libuv's millisecond timers, without spinning. A thread sleeps in
 * Atomics.wait until the next request is due, and then posts a message. The time until that message is handled is the
 * event loop delay. At 1,000 requests/s, libuv's timers would save a third of the CPU time, but add 0.4 ms to the
 * median latency.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { Clock } from '../../../../common/base/clock.ts';
import { realClock } from '../../../../common/platform/clock.ts';
import { compiledEntry } from '../../../../common/platform/process.ts';
import { PACER } from './pacer-shared.ts';
import { bucketOf, newCounts, sparse, type SparseCounts } from './recorder.ts';

/** While nothing is due, the delay of the event loop is still sampled this often. */
const MAX_SLEEP_MS = 100;

export interface Pacer {
  /** Sets the function to call when the requested time has come. */
  onDue(callback: () => void): void;
  /** Requests a wake-up, replacing the previous request. */
  wakeAt(dueMs: number): void;
  /** Returns the histogram of event loop delays. */
  loopDelay(): SparseCounts;
  close(): void;
}

/**
 * Starts the pacer, and resolves once its thread is running, because thread startup takes as long as hundreds of
 * requests.
 */
export async function startPacer(clock: Clock): Promise<Pacer> {
  const shared = new SharedArrayBuffer(PACER.bytes);
  const flags = new Int32Array(shared);
  const instants = new Float64Array(shared);
  const delays = newCounts();
  let callback = (): void => {};
  let wokenAtMs = 0;
  let requestedWakeMs = Infinity;
  instants[PACER.ahead] = clock.nowMs() - realClock().nowMs();
  instants[PACER.due] = Infinity;
  instants[PACER.sleepingUntil] = -Infinity;
  const thread = new Worker(compiledEntry('harness/measure/runner/worker/pacer-worker.js'), {
    workerData: shared,
  });
  await once(thread, 'message');
  const requestWake = (dueMs: number): void => {
    requestedWakeMs = dueMs;
    instants[PACER.due] = dueMs;
    // If the thread has read the old `due`, the changed turn keeps it from falling asleep. If it sleeps, `sleepingUntil` is set.
    Atomics.add(flags, PACER.turn, 1);
    // Notifying is a system call, so do it only if the thread would sleep too long.
    if (instants[PACER.sleepingUntil]! > dueMs) Atomics.notify(flags, PACER.turn);
  };
  thread.on('message', () => {
    wokenAtMs = clock.nowMs();
    requestedWakeMs = Infinity;
    delays[bucketOf(wokenAtMs - instants[PACER.posted]!)]!++;
    callback();
  });
  return {
    onDue: (each) => (callback = each),
    wakeAt: (dueMs) => {
      const wakeMs = Math.min(wokenAtMs + MAX_SLEEP_MS, dueMs);
      // If this wakes the driver too early, the driver asks again.
      if (wakeMs < requestedWakeMs) requestWake(wakeMs);
    },
    loopDelay: () => sparse(delays),
    close: () => {
      Atomics.store(flags, PACER.closed, 1);
      requestWake(-Infinity);
    },
  };
}
