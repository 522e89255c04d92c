/** Measures how late this process runs, which makes the members look slower than they are. */
import type { Clock } from '../../../common/base/clock.ts';
import { MAX_SILENCE_MS } from '../../results/diagnosis/timeline.ts';

/** Shorter delays go unnoticed and do not matter. */
const CHECK_EVERY_MS = 50;

interface LagWatch {
  /** The longest delay that ended in the last `spanMs`, or that continues. */
  longestMs(spanMs: number): number;
  stop(): void;
}

export function watchLag(clock: Clock): LagWatch {
  const delays: { readonly endMs: number; readonly ms: number }[] = [];
  let dueMs = clock.nowMs() + CHECK_EVERY_MS;
  let timer = clock.after(CHECK_EVERY_MS, function check(): void {
    const endMs = clock.nowMs();
    delays.push({ endMs, ms: endMs - dueMs });
    while (delays[0]!.endMs < endMs - MAX_SILENCE_MS) delays.shift();
    dueMs = endMs + CHECK_EVERY_MS;
    timer = clock.after(CHECK_EVERY_MS, check);
  });
  return {
    longestMs: (spanMs) => {
      const nowMs = clock.nowMs();
      return Math.max(0, nowMs - dueMs, ...delays.flatMap(({ endMs, ms }) => (endMs >= nowMs - spanMs ? ms : [])));
    },
    stop: () => timer.cancel(),
  };
}
