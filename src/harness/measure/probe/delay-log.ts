/** Keeps the recent periods in which a thread was due to run, but did not. */
import type { WakeUp } from '../host/control.ts';
import type { Delays } from '../../rules/disk/host-split.ts';
import { DEFAULT_THRESHOLDS } from '../../rules/thresholds.ts';
import { firstTrue } from '../../base/stats/index.ts';

export interface DelayLog extends Delays {
  /** Adds the next wake-up, or replaces the last one if it was due at the same time. */
  add(wakeUp: WakeUp): void;
  totalMs(): number;
}

interface Delay extends WakeUp {
  /** The total of all earlier delays. */
  readonly earlierMs: number;
}

/** Covers over a minute on any host, after which a call counts as hung. */
const KEPT_DELAYS = 20_000;

export function delayLog(): DelayLog {
  const delays: Delay[] = [];
  const totalUntil = (atMs: number): number => {
    const delay = delays[firstTrue(0, delays.length, (i) => delays[i]!.dueMs >= atMs) - 1];
    return delay ? delay.earlierMs + Math.min(atMs, delay.wokeMs) - delay.dueMs : (delays[0]?.earlierMs ?? 0);
  };
  return {
    add({ dueMs, wokeMs }) {
      if (delays.at(-1)?.dueMs === dueMs) delays.pop();
      if (wokeMs - dueMs < DEFAULT_THRESHOLDS.lateWakeUp.value) return;
      if (delays.push({ dueMs, wokeMs, earlierMs: totalUntil(dueMs) }) > 2 * KEPT_DELAYS) delays.splice(0, KEPT_DELAYS);
    },
    lateMs: (fromMs, toMs) => totalUntil(toMs) - totalUntil(fromMs),
    totalMs: () => totalUntil(Infinity),
  };
}
