import { expect, it } from 'vitest';
import { parseReading, type Reading } from '../../../../../src/harness/measure/cluster/metrics/readings.ts';
import { sampleBetween } from '../../../../../src/harness/jobs/operations/diagnose/changes.ts';
import { serverStats } from '../../../../../src/harness/measure/runner/metrics/changes.ts';

function reading(startedAtS: number, cpuSeconds: number, count: number): Reading {
  const lines = [
    `process_start_time_seconds ${startedAtS}`,
    `process_cpu_seconds_total ${cpuSeconds}`,
    `etcd_server_leader_changes_seen_total ${count}`,
    `etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} ${count}`,
    `etcd_disk_wal_fsync_duration_seconds_count ${count}`,
    `etcd_network_peer_round_trip_time_seconds_bucket{To="b",le="+Inf"} ${count}`,
    `etcd_network_peer_round_trip_time_seconds_count{To="b"} ${count}`,
    `etcd_network_peer_received_bytes_total{From="a"} ${count}`,
    `etcd_network_peer_received_bytes_total{From="b"} ${2 * count}`,
  ];
  return parseReading('m', 0, lines.join('\n'));
}

it.each([
  ['a member that keeps running', reading(100, 6, 12), false, 2],
  ['a system clock change', reading(160, 6, 12), false, 2],
  ['a restarted member whose counters exceed their old values', reading(160, 1, 12), true, 12],
  ['a restarted member whose CPU time exceeds its old value', reading(160, 9, 3), true, 3],
  ['a restart within a second', reading(101, 1, 3), true, 3],
])('`etcdmark run` and `etcdmark diagnose` compute the same counter deltas for %s', (_, after, isRestarted, count) => {
  const before = reading(100, 5, 10);
  const leaderChanges = isRestarted ? count - 1 : count;
  expect(serverStats([[before, after]], 1)).toMatchObject({ leaderChanges, walFsyncs: count });
  const sample = sampleBetween(before, after);
  expect(sample.isRestarted ?? false).toBe(isRestarted);
  expect(sample).toMatchObject({ leaderChanges, syncs: { count }, roundTrips: { b: { count } } });
  expect(sample.heardBytes).toEqual({ a: count, b: 2 * count });
});
