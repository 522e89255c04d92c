/** Sorts the calls of a load into the views of a `HostSplit`. */
import { type DiskLimits, timingLimitsMs } from '../../../rules/disk/checks.ts';
import { isQuietStart } from '../../../rules/disk/host-split.ts';
import { selectRepresentative } from '../../../rules/disk/representative-calls.ts';
import { type Timing, TIMINGS } from '../../../results/run/timings.ts';
import type { HostSplit } from '../../../results/run/index.ts';
import { createWeightedLatency, type WeightedLatency } from './compaction-weight.ts';
import type { ThreadDelays } from './thread-delays.ts';
import type { SplitView, WindowLog } from './window-log.ts';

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
  /** Records all remaining calls. */
  finish(): void;
  weighed(compactionWeight: number): HostSplit;
}

export function splitLog(windows: WindowLog, limits: DiskLimits): SplitLog {
  const limitsMs = timingLimitsMs(limits);
  const views: Record<SplitView, Map<Timing, WeightedLatency>> = {
    quiet: new Map(),
    net: new Map(),
    representative: new Map(),
  };
  const waiting: Call[] = [];
  const record = (view: SplitView, timing: Timing, ms: number, isCompacting: boolean): void => {
    if (!views[view].has(timing)) views[view].set(timing, createWeightedLatency());
    views[view].get(timing)!.add(ms, isCompacting);
    windows.add(timing, ms, view);
  };
  const selectors = new Map(
    TIMINGS.map((timing) => [
      timing,
      selectRepresentative(limitsMs[timing], (call) =>
        record('representative', timing, call.durationMs, call.isCompacting),
      ),
    ]),
  );
  const settle = (knownMs: number): void => {
    for (const call of waiting.splice(0)) {
      const { timing, delays, endMs, durationMs, isCompacting } = call;
      const startMs = endMs - durationMs;
      const limitMs = limitsMs[timing];
      if (delays.originMs() + startMs + limitMs > knownMs) {
        waiting.push(call);
        continue;
      }
      const lateMs = delays.lateMs(startMs, endMs);
      const isQuiet = isQuietStart(startMs, limitMs, delays);
      record('net', timing, durationMs - lateMs, isCompacting);
      if (isQuiet) record('quiet', timing, durationMs, isCompacting);
      selectors.get(timing)!({ endMs, durationMs, lateMs, isQuiet, isCompacting });
    }
  };
  return {
    add: (call) => void waiting.push(call),
    settle,
    finish() {
      settle(Infinity);
      for (const select of selectors.values()) select(undefined);
    },
    weighed(weight) {
      const weigh = (view: SplitView): HostSplit['net'] =>
        Object.fromEntries([...views[view]].map(([timing, latency]) => [timing, latency.weighed(weight)]));
      return { quiet: weigh('quiet'), net: weigh('net'), representative: weigh('representative') };
    },
  };
}
