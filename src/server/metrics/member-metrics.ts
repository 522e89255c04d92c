/**
 * The metrics of a member, with etcd's names and buckets.
 *
 * Source: etcd server/etcdserver/metrics.go, server/storage/wal/metrics.go and others.
 */
import type { ApiError } from '../../common/api/index.ts';
import type { Clock } from '../../common/base/clock.ts';
import type { RaftRequestKind } from '../../common/wire/messages/index.ts';
import type { FeatureState } from '../config/feature-gates.ts';
import type { SnapshotTimer } from '../disk/snapshot-files.ts';
import { exponentialBuckets, type Counter, type Gauge, type Histogram, madeOnce, MetricsRegistry } from './registry.ts';

const SECONDS_FROM_1_MS = exponentialBuckets(0.001, 2, 14);
/**
 * Adds bounds to etcd's histogram buckets, which have none at the 10 ms and 25 ms latency limits. With a bound at the
 * limit, even a short run can show that it was met.
 */
const withBound = (...seconds: number[]): number[] => [...SECONDS_FROM_1_MS, ...seconds].sort((a, b) => a - b);
/** Finer buckets for a simulated disk. Interpolated within etcd's buckets, a model's p99 of 5 ms would read as 7.5 ms. */
const SIMULATED_FSYNC_SECONDS = [1.5, 3, 5, 6, 7, 12, 24, 48].map((ms) => ms / 1000);
const SECONDS_FROM_10_MS = exponentialBuckets(0.01, 2, 15);

export interface MemberMetrics {
  readonly registry: MetricsRegistry;
  readonly walFsyncSeconds: Histogram;
  readonly walWriteSeconds: Histogram;
  readonly walWriteBytes: Gauge;
  readonly backendCommitSeconds: Histogram;
  readonly backendDefragSeconds: Histogram;
  readonly backendSnapshotSeconds: Histogram;
  readonly snapFsyncSeconds: Histogram;
  readonly snapSaveSeconds: Histogram;
  readonly snapEncodeSeconds: Histogram;
  readonly snapDbFsyncSeconds: Histogram;
  readonly snapDbSaveSeconds: Histogram;
  readonly defragInFlight: Gauge;
  readonly hasLeader: Gauge;
  readonly isLeader: Gauge;
  readonly leaderChanges: Counter;
  readonly proposalsCommitted: Gauge;
  readonly proposalsApplied: Gauge;
  readonly heartbeatSendFailures: Counter;
  readonly slowApplies: Counter;
  readonly slowReadIndexes: Counter;
  readonly readIndexesFailed: Counter;
  readonly applySeconds: ApplyDurations;
  readonly rangeSeconds: Histogram;
  readonly failedRangeSeconds: Histogram;
  readonly healthSuccess: Counter;
  readonly healthFailures: Counter;
  readonly learnerPromoteSuccesses: Counter;
  /** Counts by the reason that is returned to the caller. */
  readonly learnerPromoteFailures: (reason: string) => Counter;
  readonly streamReceiveFailures: (api: 'watch' | 'lease-keepalive') => Counter;
  readonly snapshotApplyInProgress: Gauge;
  readonly mvccRanges: Counter;
  readonly mvccPuts: Counter;
  readonly mvccDeletes: Counter;
  readonly mvccTxns: Counter;
  readonly mvccEvents: Counter;
  readonly mvccPutBytes: Gauge;
  readonly leasesGranted: Counter;
  readonly leasesRevoked: Counter;
  readonly leasesRenewed: Counter;
  readonly leaseTtlSeconds: Histogram;
  readonly hashSeconds: Histogram;
  readonly hashRevSeconds: Histogram;
}

export function memberMetrics({ hasDiskModel = false } = {}): MemberMetrics {
  const registry = new MetricsRegistry();
  const counter = (name: string, help: string): Counter => registry.counter(name, help);
  const gauge = (name: string, help: string): Gauge => registry.gauge(name, help);
  const histogram = (name: string, help: string, buckets = SECONDS_FROM_1_MS): Histogram =>
    registry.histogram(name, help, buckets);
  const ranges = (success: string): Histogram =>
    registry.histogram(
      'etcd_server_range_duration_seconds',
      'How long the store took to read a range.',
      exponentialBuckets(0.0001, 2, 20),
      { success },
    );
  return {
    registry,
    walFsyncSeconds: histogram(
      'etcd_disk_wal_fsync_duration_seconds',
      'The latency distributions of fsync called by WAL.',
      withBound(0.01, ...(hasDiskModel ? SIMULATED_FSYNC_SECONDS : [])),
    ),
    walWriteSeconds: histogram(
      'etcd_disk_wal_write_duration_seconds',
      'The latency distributions of write called by WAL.',
    ),
    walWriteBytes: gauge('etcd_disk_wal_write_bytes_total', 'Total number of bytes written in WAL.'),
    backendCommitSeconds: histogram(
      'etcd_disk_backend_commit_duration_seconds',
      'The latency distributions of commit called by backend.',
      withBound(0.025),
    ),
    backendDefragSeconds: histogram(
      'etcd_disk_backend_defrag_duration_seconds',
      'The latency distribution of backend defragmentation.',
      exponentialBuckets(0.1, 2, 13),
    ),
    backendSnapshotSeconds: histogram(
      'etcd_disk_backend_snapshot_duration_seconds',
      'The latency distribution of backend snapshots.',
      exponentialBuckets(0.01, 2, 17),
    ),
    snapFsyncSeconds: histogram(
      'etcd_snap_fsync_duration_seconds',
      'The latency distributions of fsync called by snap.',
    ),
    snapSaveSeconds: histogram('etcd_debugging_snap_save_total_duration_seconds', 'How long saving a snapshot took.'),
    snapEncodeSeconds: histogram(
      'etcd_debugging_snap_save_marshalling_duration_seconds',
      'How long encoding a snapshot took.',
    ),
    snapDbFsyncSeconds: histogram(
      'etcd_snap_db_fsync_duration_seconds',
      'How long making a received snapshot durable took.',
    ),
    snapDbSaveSeconds: histogram(
      'etcd_snap_db_save_total_duration_seconds',
      'How long it took from the first byte of a received snapshot until it was durable.',
      exponentialBuckets(0.1, 2, 10),
    ),
    defragInFlight: gauge('etcd_disk_defrag_inflight', 'Whether defragmentation is running: 1 is yes, 0 is no.'),
    hasLeader: gauge('etcd_server_has_leader', 'Whether or not a leader exists. 1 is existence, 0 is not.'),
    isLeader: gauge('etcd_server_is_leader', 'Whether or not this member is a leader. 1 if is, 0 otherwise.'),
    leaderChanges: counter('etcd_server_leader_changes_seen_total', 'The number of leader changes seen.'),
    proposalsCommitted: gauge('etcd_server_proposals_committed_total', 'The index of the last committed proposal.'),
    proposalsApplied: gauge('etcd_server_proposals_applied_total', 'The index of the last applied proposal.'),
    heartbeatSendFailures: counter(
      'etcd_server_heartbeat_send_failures_total',
      'The total number of leader heartbeats sent late (likely overloaded from slow disk).',
    ),
    slowApplies: counter('etcd_server_slow_apply_total', 'The total number of slow apply requests.'),
    slowReadIndexes: counter('etcd_server_slow_read_indexes_total', 'The total number of slow read index requests.'),
    readIndexesFailed: counter('etcd_server_read_indexes_failed_total', 'The total number of failed read indexes.'),
    applySeconds: new ApplyDurations(registry),
    rangeSeconds: ranges('true'),
    failedRangeSeconds: ranges('false'),
    healthSuccess: counter('etcd_server_health_success', 'The total number of successful health checks.'),
    healthFailures: counter('etcd_server_health_failures', 'The total number of failed health checks.'),
    learnerPromoteSuccesses: counter(
      'etcd_server_learner_promote_successes',
      'The total number of successful learner promotions while this member is leader.',
    ),
    learnerPromoteFailures: madeOnce((Reason) =>
      registry.counter(
        'etcd_server_learner_promote_failures',
        'How often a learner was not promoted while this member led, by the reason.',
        { Reason },
      ),
    ),
    streamReceiveFailures: receiveFailures(registry),
    mvccRanges: counter('etcd_mvcc_range_total', 'Total number of ranges seen by this member.'),
    mvccPuts: counter('etcd_mvcc_put_total', 'Total number of puts seen by this member.'),
    mvccDeletes: counter('etcd_mvcc_delete_total', 'Total number of deletes seen by this member.'),
    mvccTxns: counter('etcd_mvcc_txn_total', 'Total number of txns seen by this member.'),
    mvccEvents: counter('etcd_debugging_mvcc_events_total', 'Total number of events sent by this member.'),
    mvccPutBytes: gauge(
      'etcd_debugging_mvcc_total_put_size_in_bytes',
      'The total size of put kv pairs seen by this member.',
    ),
    leasesGranted: counter('etcd_debugging_lease_granted_total', 'The total number of granted leases.'),
    leasesRevoked: counter('etcd_debugging_lease_revoked_total', 'The total number of revoked leases.'),
    leasesRenewed: counter('etcd_debugging_lease_renewed_total', 'The number of renewed leases seen by the leader.'),
    leaseTtlSeconds: histogram(
      'etcd_debugging_lease_ttl_total',
      'Bucketed histogram of lease TTLs.',
      exponentialBuckets(1, 2, 24),
    ),
    hashSeconds: histogram(
      'etcd_mvcc_hash_duration_seconds',
      'The latency distribution of hashing the whole backend.',
      SECONDS_FROM_10_MS,
    ),
    hashRevSeconds: histogram(
      'etcd_mvcc_hash_rev_duration_seconds',
      'The latency distribution of hashing the keys up to a revision.',
      SECONDS_FROM_10_MS,
    ),
    snapshotApplyInProgress: gauge(
      'etcd_server_snapshot_apply_in_progress_total',
      '1 if the server is applying an incoming snapshot, 0 if none.',
    ),
  };
}

/** Source: etcd server/etcdserver/metrics.go. */
const BUCKETS_S = exponentialBuckets(0.0001, 2, 20);

/** The time to apply an entry, by the kind of request and its outcome. */
class ApplyDurations {
  readonly #succeeded: (kind: string) => Histogram;
  readonly #failed: (kind: string) => Histogram;

  constructor(registry: MetricsRegistry) {
    const series = (success: string): ((kind: string) => Histogram) =>
      madeOnce((kind) => {
        const op = kind.charAt(0).toUpperCase() + kind.slice(1);
        const help = 'How long a request took to apply, by its kind and outcome.';
        return registry.histogram('etcd_server_apply_duration_seconds', help, BUCKETS_S, {
          op,
          success,
          version: 'v3',
        });
      });
    this.#succeeded = series('true');
    this.#failed = series('false');
  }

  /** etcd does not count `compacted` as a failure. */
  observe(kind: RaftRequestKind, error: ApiError | undefined, seconds: number): void {
    const isFailed = error !== undefined && error.name !== 'compacted';
    (isFailed ? this.#failed : this.#succeeded)(kind).observe(seconds);
  }
}

/** A gRPC stream, reduced to the number of bytes in its send buffer. */
interface Outlet {
  readonly bufferedBytes: number;
}

interface EventsOfStream {
  /** Call this before sending events. */
  add(events: number): void;
  close(): void;
}

/** Counts watch events that are still buffered for sending. A stream's count resets to 0 when its buffer is empty. */
export class PendingEvents {
  readonly #streams = new Set<() => number>();

  constructor(registry: MetricsRegistry) {
    registry.read(
      'etcd_debugging_mvcc_pending_events_total',
      'The number of events that wait to be sent.',
      'gauge',
      () => [...this.#streams].reduce((sum, pending) => sum + pending(), 0),
    );
  }

  open(outlet: Outlet): EventsOfStream {
    let sent = 0;
    const pending = (): number => (outlet.bufferedBytes === 0 ? 0 : sent);
    this.#streams.add(pending);
    return {
      add: (events) => {
        sent = pending() + events;
      },
      close: () => this.#streams.delete(pending),
    };
  }
}

/** Counts streams that ended because a message could not be read. A series begins with its first failure. */
export function receiveFailures(registry: MetricsRegistry): (api: 'watch' | 'lease-keepalive') => Counter {
  return madeOnce((API) =>
    registry.counter('etcd_network_server_stream_failures_total', 'Streams that failed on this member.', {
      API,
      Type: 'receive',
    }),
  );
}

/** `type` is livez or readyz. */
type CheckCounter = (type: string, name: string, isOk: boolean) => void;

/** Counts the results of the /livez and /readyz checks. A series begins with its first check. */
export function checkCounter(registry: MetricsRegistry): CheckCounter {
  const checks = madeOnce((type: string) =>
    madeOnce((name: string) => {
      const result = registry.gauge('etcd_server_healthcheck', 'The result of each kind of healthcheck.', {
        name,
        type,
      });
      const counts = madeOnce((status: string) =>
        registry.counter('etcd_server_healthchecks_total', 'The total number of each kind of healthcheck.', {
          name,
          status,
          type,
        }),
      );
      return (isOk: boolean): void => {
        result.value = Number(isOk);
        counts(isOk ? 'success' : 'error').value++;
      };
    }),
  );
  return (type, name, isOk) => checks(type)(name)(isOk);
}

/** Exports which feature gates are enabled. */
export function exportFeatures(registry: MetricsRegistry, gates: readonly FeatureState[]): void {
  for (const { name, stage, isEnabled } of gates) {
    registry.gauge('etcd_server_feature_enabled', '1 if the feature is enabled, 0 if not.', { name, stage }).value =
      Number(isEnabled);
  }
}

/** Measures how long saving snapshot files takes. */
export function snapshotTimer(metrics: MemberMetrics, clock: Clock): SnapshotTimer {
  return {
    nowMs: () => clock.nowMs(),
    saved: ({ encodeMs, syncMs, totalMs }) => {
      metrics.snapEncodeSeconds.observe(encodeMs / 1000);
      metrics.snapFsyncSeconds.observe(syncMs / 1000);
      metrics.snapSaveSeconds.observe(totalMs / 1000);
    },
  };
}
