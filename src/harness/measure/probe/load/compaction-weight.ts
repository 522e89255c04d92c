/**
 * A member compacts every five minutes, but a probe compacts within its first minute. Samples taken during a compaction are therefore kept
 * separately, and weighted by the compaction's share of five minutes.
 */
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import {
  combineLatencies,
  latencyFrom,
  latencyFromDurations,
  newHistogram,
  recordMs,
} from '../../../results/histogram.ts';
import type { Latency } from '../../../results/run/index.ts';
import { ascending } from '../../../base/stats/index.ts';
import { sampleStore } from './sample-store.ts';

const INTERVAL_MS = 1000 * DEFAULT_THRESHOLDS.apiserverCompaction.value;
/** Caps the compaction's share, so that the normal workload keeps some weight even if a compaction never ends. */
const MAX_COMPACTION_SHARE = 0.9;

/**
 * Returns the compaction's share of time and the weight of each of its samples. `count` is fractional if the last compaction did not
 * finish.
 */
export function compactionWeight(
  { count, totalMs }: { readonly count: number; readonly totalMs: number },
  probedMs: number,
): { share: number; weight: number } {
  if (count === 0) return { share: 0, weight: 0 };
  const share = Math.min(MAX_COMPACTION_SHARE, totalMs / count / INTERVAL_MS);
  return { share, weight: (Math.max(0, probedMs - totalMs) * share) / (1 - share) / totalMs };
}

/**
 * Returns the weight at which one of the compactions counts in full, as a slow period that recurs every minute would. The others ran at
 * other times of the minute. Undefined if no compaction has too low a weight for that.
 */
export function recurringWeight(count: number, probedMs: number): number | undefined {
  if (count === 0 || probedMs >= INTERVAL_MS - 1000) return undefined;
  return Math.min(1, probedMs / 60_000) / Math.ceil(count);
}

export interface WeightedLatency {
  add(ms: number, isCompacting: boolean): void;
  weighed(weight: number): Latency;
  whileCompacting(): Latency;
}

export function createWeightedLatency(): WeightedLatency {
  const usual = newHistogram();
  const compacting = newHistogram();
  const store = sampleStore();
  /** Resamples the compaction's latencies to their weighted count, preserving the distribution. */
  const resample = (weight: number): number[] => {
    const sorted = ascending(store.values);
    const length = Math.round(compacting.totalCount * weight);
    return Array.from({ length }, (_, i) => sorted[Math.floor(((i + 0.5) * sorted.length) / length)]!);
  };
  return {
    add(ms, isCompacting) {
      recordMs(isCompacting ? compacting : usual, ms);
      if (isCompacting) store.add(ms, 0);
    },
    weighed(weight) {
      if (compacting.totalCount === 0) return latencyFrom(usual);
      return combineLatencies([latencyFrom(usual), latencyFromDurations(resample(weight))]);
    },
    whileCompacting: () => latencyFrom(compacting),
  };
}
