/** Detects that the user suspended this process, with Ctrl-Z or SIGSTOP. A paused VM or a frozen container gets no SIGCONT. */
import { performance } from 'node:perf_hooks';

export interface SuspensionWatch extends Disposable {
  /** The total time for which the process was suspended since the watch began. */
  readonly suspendedMs: () => number;
}

/** SIGCONT can also reach a running process, so it counts only after a pause this long. Source: etcd's default heartbeat interval. */
const MIN_PAUSE_MS = 100;
/** Assumed: short enough for a pause to stand out. */
const TICK_MS = 25;
/** Assumed: a busy host can take this long to deliver the signal after the process has resumed. */
const MAX_SIGNAL_DELAY_MS = 1_000;

/** Uses real time, also beside a simulated clock. */
export function watchSuspensions(): SuspensionWatch {
  let tickedMs = performance.now();
  let pauses: { readonly endMs: number; readonly lengthMs: number }[] = [];
  let totalMs = 0;
  const tick = (): void => {
    const endMs = performance.now();
    if (endMs - tickedMs >= MIN_PAUSE_MS) pauses.push({ endMs, lengthMs: endMs - tickedMs });
    if (pauses.length > 0) pauses = pauses.filter((pause) => endMs - pause.endMs <= MAX_SIGNAL_DELAY_MS);
    tickedMs = endMs;
  };
  const onContinue = (): void => {
    tick();
    for (const { lengthMs } of pauses.splice(0)) totalMs += lengthMs;
  };
  const timer = setInterval(tick, TICK_MS).unref();
  process.on('SIGCONT', onContinue);
  return {
    suspendedMs: () => totalMs,
    [Symbol.dispose]: () => {
      clearInterval(timer);
      process.off('SIGCONT', onContinue);
    },
  };
}
