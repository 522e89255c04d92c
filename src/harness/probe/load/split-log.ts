/** Sorts the calls of a load into the two views of a `HostSplit`. */
import { type DiskLimits, timingLimitsMs } from '../../judge/disk/checks.ts';
import { isQuietStart } from '../../judge/disk/host-split.ts';
import type { Timing } from '../../judge/disk/windows.ts';
import type { HostSplit } from '../../results/run/index.ts';
import { createWeightedLatency, type WeightedLatency } from './compaction-weight.ts';
import type { ThreadDelays } from './thread-delays.ts';
import type { WindowLog } from './window-log.ts';

interface Call {
  readonly timing: Timing;
  readonly delays: ThreadDelays;
  readonly endMs: number;
  readonly durationMs: number;
  readonly isCompacting: boolean;
}

export interface SplitLog {
  add(call: Call): void;
  /** Records the calls whose surroundings the control has seen by `knownMs`. The others wait for the next call. */
  settle(knownMs: number): void;
  weighed(compactionWeight: number): HostSplit;
}

export function splitLog(windows: WindowLog, limits: DiskLimits): SplitLog {
  const limitsMs = timingLimitsMs(limits);
  const views = { quiet: new Map<Timing, WeightedLatency>(), net: new Map<Timing, WeightedLatency>() };
  const waiting: Call[] = [];
  const record = (view: keyof HostSplit, { timing, isCompacting }: Call, ms: number): void => {
    if (!views[view].has(timing)) views[view].set(timing, createWeightedLatency());
    views[view].get(timing)!.add(ms, isCompacting);
    windows.add(timing, ms, view);
  };
  return {
    add: (call) => void waiting.push(call),
    settle(knownMs) {
      for (const call of waiting.splice(0)) {
        const { timing, delays, endMs, durationMs } = call;
        const [startMs, limitMs] = [endMs - durationMs, limitsMs[timing]];
        if (delays.originMs() + startMs + limitMs > knownMs) {
          waiting.push(call);
          continue;
        }
        record('net', call, durationMs - delays.lateMs(startMs, endMs));
        if (isQuietStart(startMs, limitMs, delays)) record('quiet', call, durationMs);
      }
    },
    weighed(weight) {
      const weigh = (view: keyof HostSplit): HostSplit['net'] =>
        Object.fromEntries([...views[view]].map(([timing, latency]) => [timing, latency.weighed(weight)]));
      return { quiet: weigh('quiet'), net: weigh('net') };
    },
  };
}
