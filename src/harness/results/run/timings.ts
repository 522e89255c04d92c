/** The latencies that a probe records call by call. They pass as one record from the measurement to the checks and the report. */
import type { Latency } from './latency.ts';

/** Maps each timing, which is also the name of its stored field, to the id of its check. */
export const TIMING_CHECKS = {
  /** The time in fdatasync alone, as in etcd's metric. */
  walFsyncMs: 'wal-fsync',
  backendCommitMs: 'backend-commit',
  /** Write latency with queueing: the time until a randomly arriving write is durable. */
  writeWaitMs: 'write-wait',
} as const;

export type Timing = keyof typeof TIMING_CHECKS;
export type Timings = { readonly [Name in Timing]?: Latency | undefined };

export const TIMINGS = Object.keys(TIMING_CHECKS) as readonly Timing[];

/** Builds a record with one value for each timing. */
export function byTiming<Value>(valueOf: (timing: Timing) => Value): Record<Timing, Value> {
  return Object.fromEntries(TIMINGS.map((timing) => [timing, valueOf(timing)])) as Record<Timing, Value>;
}

/** Returns the timings of a probe or a window, without its other fields. */
export function pickTimings(source: Timings): Timings {
  return byTiming((timing) => source[timing]);
}
