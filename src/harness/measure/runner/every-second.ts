import type { Clock, Timer } from '../../../common/base/clock.ts';

/** Calls `tick` with the number of whole seconds since `startMs`, at the end of each one. Seconds that pass while the thread is busy are skipped. */
export function everySecond(clock: Clock, startMs: number, tick: (elapsedS: number) => void): Timer {
  let timer: Timer;
  const schedule = (dueS: number): void => {
    // Add a millisecond, because timers round down.
    timer = clock.after(Math.max(0, startMs + 1_000 * dueS + 1 - clock.nowMs()), () => {
      const elapsedS = Math.max(dueS, Math.floor((clock.nowMs() - startMs) / 1_000));
      schedule(elapsedS + 1);
      tick(elapsedS);
    });
  };
  schedule(1);
  return { cancel: () => timer.cancel() };
}
