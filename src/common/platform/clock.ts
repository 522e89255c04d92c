/** The real clock. */
import { performance } from 'node:perf_hooks';
import type { Clock } from '../base/clock.ts';

// performance.now() counts from the start of the thread. hrtime is CLOCK_MONOTONIC, the same in all processes of a
// machine. Preemption between the two readings makes the offset too low, so take the highest of three samples.
const ORIGIN_MS = Math.max(
  ...Array.from({ length: 3 }, () => Number(process.hrtime.bigint()) / 1e6 - performance.now()),
);

/** How many turns of the event loop a call of `afterOthers` waits at most. */
const MAX_TURNS_WAITED = 2;

/** About 24.8 days. Node fires a timer with a longer delay after 1 ms. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

export function realClock(): Clock {
  /** Callbacks of `soon` that have not run yet. */
  let waiting = 0;
  const afterOthers = (callback: () => void, turnsWaited: number): void => {
    setImmediate(() => {
      if (waiting > 0 && turnsWaited < MAX_TURNS_WAITED) afterOthers(callback, turnsWaited + 1);
      else callback();
    });
  };
  const nowMs = (): number => ORIGIN_MS + performance.now();
  return {
    nowMs,
    wallMs: () => Date.now(),
    after: (delayMs, callback) => {
      const dueMs = nowMs() + delayMs;
      // Node's timers count whole milliseconds of the event loop's clock and may fire up to one millisecond early.
      const arm = (restMs: number): NodeJS.Timeout =>
        setTimeout(
          () => {
            const leftMs = dueMs - nowMs();
            if (leftMs > 0) timer = arm(leftMs);
            else callback();
          },
          Math.min(Math.max(1, Math.ceil(restMs)), MAX_TIMEOUT_MS),
        );
      let timer = arm(delayMs);
      return { cancel: () => clearTimeout(timer) };
    },
    soon: (callback) => {
      waiting++;
      setImmediate(() => {
        waiting--;
        callback();
      });
    },
    afterOthers: (callback) => afterOthers(callback, 0),
  };
}

/** Timers that do not keep the process alive. */
export const backgroundTimers: Pick<Clock, 'after'> = {
  after: (delayMs, callback) => {
    const timer = setTimeout(callback, Math.min(delayMs, MAX_TIMEOUT_MS)).unref();
    return { cancel: () => clearTimeout(timer) };
  },
};

/** Resolves after `ms`, or as soon as `signal` aborts. A pause that must not end early passes `UNINTERRUPTIBLE`. */
export function pause(clock: Clock, ms: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve();
    const done = (): void => {
      timer.cancel();
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const timer = clock.after(ms, done);
    signal?.addEventListener('abort', done, { once: true });
  });
}
