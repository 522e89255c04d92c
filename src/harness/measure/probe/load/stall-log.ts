/** Records stalls, which fsync percentiles hide, and the latency of the writes that queue behind them. */
import { isHostPause, isStall } from '../../../rules/disk/stalls.ts';
import { WAIT_TICK_MS } from '../../../rules/disk/checks.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import { combineLatencies, latencyFromDurations } from '../../../results/histogram.ts';
import type { Latency, Probe } from '../../../results/run/index.ts';
import { createWeightedLatency } from './compaction-weight.ts';
import type { LoadSpec, OnCall } from './load.ts';

type Stalls = NonNullable<Probe['stalls']>;

const MAX_STORED_STALLS = 50;

/** A bulk step writes far more than etcd does at once, so it counts only if no usable disk would take that long. */
export function canBeStall({ isBulk, shape }: LoadSpec, durationMs: number): boolean {
  return !isBulk || (shape.kind !== 'neighbour' && durationMs >= DEFAULT_THRESHOLDS.bulkStall.value);
}

export interface StallLog {
  /** Adds the next step in chronological order. A step that was delayed by a compaction or by the host does not count as a stall. */
  add(endMs: number, durationMs: number, isCompacting: boolean, applyWaitMs?: number): void;
  stalls(): Stalls;
  /** Returns the latency of hypothetical writes that arrive at every tick. Each waits for the fsync in progress and then for its own. */
  writeWaitMs(compactionWeight: number): Latency;
}

/** `lateMs` returns the host's delays within a period of the load. */
export function stallLog(onWait: OnCall, lateMs: (fromMs: number, toMs: number) => number): StallLog {
  const waits = createWeightedLatency();
  const kept: Stalls['longest'] = [];
  let count = 0;
  let totalMs = 0;
  let firstS = 0;
  let lastS = 0;
  let tickMs = 0;
  let lastEndMs = 0;
  let episodes = 0;
  let episodeEndMs = -Infinity;
  return {
    add(endMs, durationMs, isCompacting, applyWaitMs = 0) {
      const startMs = endMs - durationMs;
      for (; tickMs <= startMs; tickMs += WAIT_TICK_MS) {
        const waitMs = Math.max(0, lastEndMs - tickMs) + durationMs + applyWaitMs;
        waits.add(waitMs, isCompacting);
        onWait(endMs, waitMs, isCompacting);
      }
      lastEndMs = endMs;
      if (isCompacting || !isStall(durationMs) || isHostPause(durationMs, lateMs(startMs, endMs))) return;
      const atS = Math.max(0, startMs / 1000);
      // Later stalls do not prolong an episode, or a disk that never stops stalling would have only one.
      if (startMs > episodeEndMs) {
        [lastS, episodeEndMs] = [atS, endMs + 1000 * DEFAULT_THRESHOLDS.stallEpisode.value];
        if (episodes++ === 0) firstS = atS;
      }
      count += 1;
      totalMs += durationMs;
      kept.push({ atS, durationMs });
      kept.sort((a, b) => b.durationMs - a.durationMs).splice(MAX_STORED_STALLS);
    },
    stalls: () => ({
      count,
      totalMs,
      episodes,
      everyS: episodes < 2 ? null : (lastS - firstS) / (episodes - 1),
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
