/** The etcd metrics that etcdmark uses. Source: /metrics of etcd 3.4 to 3.6. */

export const COUNTERS = {
  leaderChanges: 'etcd_server_leader_changes_seen_total',
  proposalsApplied: 'etcd_server_proposals_applied_total',
  proposalsFailed: 'etcd_server_proposals_failed_total',
  heartbeatFailures: 'etcd_server_heartbeat_send_failures_total',
  slowApplies: 'etcd_server_slow_apply_total',
  requests: 'grpc_server_started_total',
  /** etcd_mvcc_range_total would also count transaction compares and each chunk of a stream. */
  ranges: 'grpc_server_started_total',
  handovers: 'grpc_server_started_total',
  puts: 'etcd_mvcc_put_total',
  putBytes: 'etcd_debugging_mvcc_total_put_size_in_bytes',
  clientSentBytes: 'etcd_network_client_grpc_sent_bytes_total',
  clientReceivedBytes: 'etcd_network_client_grpc_received_bytes_total',
  peerSentBytes: 'etcd_network_peer_sent_bytes_total',
  peerReceivedBytes: 'etcd_network_peer_received_bytes_total',
  cpuSeconds: 'process_cpu_seconds_total',
} as const;

/** The counters that count only calls of these gRPC methods. */
export const COUNTED_METHODS: Readonly<Partial<Record<ValueName, readonly string[]>>> = {
  ranges: ['Range', 'RangeStream'],
  handovers: ['MoveLeader'],
};

export const GAUGES = {
  hasLeader: 'etcd_server_has_leader',
  isLeader: 'etcd_server_is_leader',
  proposalsPending: 'etcd_server_proposals_pending',
  quotaBytes: 'etcd_server_quota_backend_bytes',
  dbSizeBytes: 'etcd_mvcc_db_total_size_in_bytes',
  dbInUseBytes: 'etcd_mvcc_db_total_size_in_use_in_bytes',
  keys: 'etcd_debugging_mvcc_keys_total',
  defragging: 'etcd_disk_defrag_inflight',
  compactedRevision: 'etcd_debugging_mvcc_compact_revision',
  slowWatchers: 'etcd_debugging_mvcc_slow_watcher_total',
  pendingEvents: 'etcd_debugging_mvcc_pending_events_total',
  rssBytes: 'process_resident_memory_bytes',
  startedAtS: 'process_start_time_seconds',
  compactedAtS: 'etcd_debugging_mvcc_db_compaction_last',
} as const;

export const HISTOGRAMS = {
  walFsync: 'etcd_disk_wal_fsync_duration_seconds',
  backendCommit: 'etcd_disk_backend_commit_duration_seconds',
  apply: 'etcd_server_apply_duration_seconds',
  peerRtt: 'etcd_network_peer_round_trip_time_seconds',
  range: 'etcd_server_range_duration_seconds',
  /** Requires `--metrics extensive`. Has one series per method, including streams. */
  call: 'grpc_server_handling_seconds',
} as const;

/**
 * Members that are read live also have the duration of WAL writes, which can block while fsyncs stay fast. The bundled server times
 * each write. etcd times only the copy to its buffer, and not the flush before an fsync.
 */
export const SAMPLED_HISTOGRAMS = { ...HISTOGRAMS, walWrite: 'etcd_disk_wal_write_duration_seconds' } as const;

/** The `server_id` label of this metric is the member ID. */
export const SERVER_ID = 'etcd_server_id';

export type CounterName = keyof typeof COUNTERS;
export type ValueName = CounterName | keyof typeof GAUGES;
export type HistogramName = keyof typeof SAMPLED_HISTOGRAMS;
