/** Whether a disk stood still long enough to cost a leader. A percentile hides that: a stall is one sync in thousands. */
import type { Settings } from '../../results/run/index.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';

export type Timeouts = Pick<Settings, 'heartbeatIntervalMs' | 'electionTimeoutMs'>;

/**
 * A leader sends no heartbeat while it waits for its WAL (etcd, server/etcdserver/raft.go), and its last one may be a whole interval old.
 * So a follower can start an election after a stall of the election timeout less one heartbeat interval: 900 ms with etcd's defaults.
 */
export function stallLimitMs({ heartbeatIntervalMs, electionTimeoutMs }: Timeouts = {}): number {
  const { heartbeatDefault, electionDefault } = DEFAULT_THRESHOLDS;
  return (electionTimeoutMs ?? electionDefault.value) - (heartbeatIntervalMs ?? heartbeatDefault.value);
}

/** It held back a heartbeat, so it is worth naming. */
export function isStall(durationMs: number): boolean {
  return durationMs >= DEFAULT_THRESHOLDS.heartbeatDefault.value;
}
