/** The host's delays as one load's thread met them. Times are in ms since the load began. */
import type { Delays } from '../../../rules/disk/host-split.ts';
import { delayLog } from '../delay-log.ts';
import type { OnBatch } from './load.ts';

export interface ThreadDelays extends Delays {
  readonly add: OnBatch;
  originMs(): number;
}

/** The kernel schedules and throttles each CPU separately, so a thread can wait for its CPU while the control runs on another. */
export function threadDelays(control: Delays | undefined): ThreadDelays {
  const own = delayLog();
  let originMs = 0;
  return {
    add(batch, batchOriginMs) {
      originMs = batchOriginMs;
      // A thread waits for CPU when its I/O has completed.
      for (const { atMs, cpuWaitMs = 0 } of batch) own.add({ dueMs: atMs - cpuWaitMs, wokeMs: atMs });
    },
    originMs: () => originMs,
    lateMs: (fromMs, toMs) =>
      Math.max(own.lateMs(fromMs, toMs), control?.lateMs(originMs + fromMs, originMs + toMs) ?? 0),
  };
}
