/** Records stalls, which fsync percentiles hide, and the latency of the writes that queue behind them. */
import { isStall } from '../../judge/disk/stalls.ts';
import { WAIT_TICK_MS } from '../../judge/disk/checks.ts';
import { combineLatencies, latencyFromDurations } from '../../results/histogram.ts';
import type { Latency, Probe } from '../../results/run/index.ts';
import { createWeightedLatency } from './compaction-weight.ts';

type Stalls = NonNullable<Probe['stalls']>;

const MAX_STORED_STALLS = 50;

export interface StallLog {
  /** Adds the next step in chronological order. A step that was delayed by a compaction does not count as a stall. */
  add(endMs: number, durationMs: number, isCompacting: boolean, applyWaitMs?: number): void;
  stalls(): Stalls;
  /** Returns the latency of hypothetical writes that arrive at every tick. Each waits for the fsync in progress and then for its own. */
  writeWaitMs(compactionWeight: number): Latency;
}

export function stallLog(onWait: (ms: number) => void): StallLog {
  const waits = createWeightedLatency();
  const kept: Stalls['longest'] = [];
  let [count, totalMs, firstS, lastS, tickMs, lastEndMs] = [0, 0, 0, 0, 0, 0];
  return {
    add(endMs, durationMs, isCompacting, applyWaitMs = 0) {
      const startMs = endMs - durationMs;
      for (; tickMs <= startMs; tickMs += WAIT_TICK_MS) {
        const waitMs = Math.max(0, lastEndMs - tickMs) + durationMs + applyWaitMs;
        waits.add(waitMs, isCompacting);
        onWait(waitMs);
      }
      lastEndMs = endMs;
      if (isCompacting || !isStall(durationMs)) return;
      lastS = Math.max(0, startMs / 1000);
      if (count++ === 0) firstS = lastS;
      totalMs += durationMs;
      kept.push({ atS: lastS, durationMs });
      kept.sort((a, b) => b.durationMs - a.durationMs).splice(MAX_STORED_STALLS);
    },
    stalls: () => ({
      count,
      totalMs,
      everyS: count < 2 ? null : (lastS - firstS) / (count - 1),
      longest: kept.toSorted((a, b) => a.atS - b.atS),
    }),
    writeWaitMs(compactionWeight) {
      // These writes have waited for the last fsync, but their own has not started.
      const length = Math.max(0, Math.ceil((lastEndMs - tickMs) / WAIT_TICK_MS));
      const waiting = latencyFromDurations(Array.from({ length }, (_, i) => lastEndMs - tickMs - i * WAIT_TICK_MS));
      return combineLatencies([waits.weighed(compactionWeight), waiting]);
    },
  };
}
