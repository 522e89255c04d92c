/**
 * The control: a thread that does no I/O, sleeps briefly, and records how late it wakes up. Whatever delays it, such as steal time, busy
 * CPUs, a CPU quota or a paused VM, is the host and not the disk.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { THREAD_LIMITS } from '../../../common/platform/limits.ts';
import { realClock } from '../../../common/platform/clock.ts';
import { compiledEntry } from '../../../common/platform/process.ts';
import { sum } from '../../base/stats/index.ts';

/** Times are on the monotonic clock of `realClock`, which all threads share. */
export interface WakeUp {
  readonly dueMs: number;
  readonly wokeMs: number;
}

export interface Control {
  /** Returns the wake-ups since the last call, and the next one as if it happened now, because it may be overdue. */
  read(): { readonly wakeUps: readonly WakeUp[]; readonly next: WakeUp };
  stop(): Promise<void>;
}

export interface ControlData {
  readonly sleepMs: number;
  /** A ring buffer with the start time, followed by the time of each wake-up. */
  readonly timesMs: Float64Array;
  /** The number of times that were written. */
  readonly written: BigInt64Array;
}

/** Short enough to see most of a delay that takes an fsync over 10 ms. */
const SLEEP_MS = 2;
/** Over two minutes. Readers come at least once per second, unless the disk blocks them. */
const RING_LENGTH = 1 << 16;

/** Resolves when the thread is running. */
export async function startControl(): Promise<Control> {
  const timesMs = new Float64Array(new SharedArrayBuffer(8 * RING_LENGTH));
  const written = new BigInt64Array(new SharedArrayBuffer(8));
  const workerData: ControlData = { sleepMs: SLEEP_MS, timesMs, written };
  const worker = new Worker(compiledEntry('harness/measure/host/control-worker.js'), {
    workerData,
    execArgv: [],
    resourceLimits: THREAD_LIMITS,
  });
  await once(worker, 'message');
  const clock = realClock();
  const dueAt = (i: number): number => timesMs[(i - 1) % RING_LENGTH]! + SLEEP_MS;
  let next = 1;
  return {
    read() {
      const nowMs = clock.nowMs();
      const end = Number(Atomics.load(written, 0));
      const wakeUps: WakeUp[] = [];
      for (next = Math.max(next, end - RING_LENGTH / 2); next < end; next++)
        wakeUps.push({ dueMs: dueAt(next), wokeMs: timesMs[next % RING_LENGTH]! });
      return { wakeUps, next: { dueMs: dueAt(end), wokeMs: nowMs } };
    },
    stop: async () => void (await worker.terminate()),
  };
}

/** Returns a counter of the seconds for which the control was late by at least `minMs` at a time. */
export function pauseCounter(control: Pick<Control, 'read'>, minMs: number): () => number {
  const pausedS = ({ dueMs, wokeMs }: WakeUp): number => (wokeMs - dueMs >= minMs ? (wokeMs - dueMs) / 1000 : 0);
  let totalS = 0;
  return () => {
    const { wakeUps, next } = control.read();
    totalS += sum(wakeUps, pausedS);
    return totalS + pausedS(next);
  };
}
