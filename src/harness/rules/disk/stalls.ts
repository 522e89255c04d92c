/** Detects stalls that are long enough to trigger a leader election. Percentiles hide them, because a stall is one fsync in thousands. */
import type { Latency, Settings } from '../../results/run/index.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { slowCount } from './bounds.ts';

export type Timeouts = Pick<Settings, 'heartbeatIntervalMs' | 'electionTimeoutMs'>;

/**
 * A leader sends no heartbeat while it waits for its WAL (etcd, server/etcdserver/raft.go), and its last one may be a whole interval old.
 * So a follower can start an election after a stall of the election timeout less one heartbeat interval: 900 ms with etcd's defaults.
 */
export function stallLimitMs({ heartbeatIntervalMs, electionTimeoutMs }: Timeouts = {}): number {
  const { heartbeatDefault, electionDefault } = DEFAULT_THRESHOLDS;
  return (electionTimeoutMs ?? electionDefault.value) - (heartbeatIntervalMs ?? heartbeatDefault.value);
}

/** Whether an operation took long enough to delay a heartbeat. */
export function isStall(durationMs: number): boolean {
  return durationMs >= DEFAULT_THRESHOLDS.heartbeatDefault.value;
}

/** Whether an operation is a stall only because the host did not run for `lateMs` of it. */
export function isHostPause(durationMs: number, lateMs: number): boolean {
  const isMostlyLate = lateMs >= DEFAULT_THRESHOLDS.dominantShare.value * durationMs;
  return isStall(durationMs) && isMostlyLate && !isStall(durationMs - lateMs);
}

/** At a mean of three stalls per test, a repeated test has at least one with a probability of 95% (Poisson distribution). */
export const MIN_RECURRING_STALLS = 3;

/** Counts the fsyncs that certainly took long enough to delay a heartbeat. */
export function countStalls(walFsyncMs: Latency): number {
  return slowCount(walFsyncMs, DEFAULT_THRESHOLDS.heartbeatDefault.value)[0];
}
