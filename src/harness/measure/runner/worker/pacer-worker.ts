/** The pacer's thread: sleeps until the time in shared memory, posts a message, and sleeps until the next time is set. */
import { parentPort, workerData } from 'node:worker_threads';
import { assert } from '../../../../common/base/errors.ts';
import { realClock } from '../../../../common/platform/clock.ts';
import { WAKE_INTERVAL_MS, PACER } from './pacer-shared.ts';

const port = parentPort;
assert(port !== null, 'pacer-worker.ts must run in a worker thread');
const clock = realClock();
const shared = workerData as SharedArrayBuffer;
const flags = new Int32Array(shared);
const instants = new Float64Array(shared);
/** A lost notification delays the workload by at most this time. */
const MAX_WAIT_MS = 1_000;

// Tells `startPacer` that the thread runs.
port.postMessage(0);
let postedMs = -Infinity;
let servedTurn = -1;
while (Atomics.load(flags, PACER.closed) === 0) {
  const turn = Atomics.load(flags, PACER.turn);
  const nowMs = clock.nowMs() + instants[PACER.ahead]!;
  const restMs = postedMs + WAKE_INTERVAL_MS - nowMs;
  if (restMs > 0) {
    // A wake-up within this time would be too early; new times are read afterwards.
    Atomics.wait(flags, PACER.closed, 0, restMs);
    continue;
  }
  const dueMs = turn === servedTurn ? Infinity : instants[PACER.due]!;
  if (dueMs > nowMs) {
    instants[PACER.sleepingUntil] = dueMs;
    Atomics.wait(flags, PACER.turn, turn, Math.min(dueMs - nowMs, MAX_WAIT_MS));
    instants[PACER.sleepingUntil] = -Infinity;
  } else {
    servedTurn = turn;
    postedMs = nowMs;
    instants[PACER.posted] = nowMs;
    port.postMessage(0);
  }
}
