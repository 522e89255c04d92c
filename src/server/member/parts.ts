/**
 * A member's dependencies. The clock, randomness, disk, network and backend are injected, so that the simulator can
 * replace them.
 */
import type { Backend } from '../../common/base/backend.ts';
import type { Clock } from '../../common/base/clock.ts';
import type { Logger } from '../../common/platform/log.ts';
import type { Random } from '../../common/base/random.ts';
import type { AuthSettings } from '../auth/access.ts';
import type { Secrets } from '../auth/secrets.ts';
import type { MemberMetrics } from '../metrics/member-metrics.ts';
import type { RevisionEvents, StoreOptions } from '../mvcc/index.ts';
import type { Membership } from '../peer/membership.ts';
import type { PeerTransport } from '../peer/transport.ts';
import type { Entry, HardState, MemberId, Raft, SnapshotMetadata } from '../raft/index.ts';

export interface MemberSettings {
  readonly heartbeatMs: number;
  readonly electionMs: number;
  /** Applied entries between two snapshots. */
  readonly snapshotCount: number;
  /** Entries before the last snapshot that stay in memory for slow followers. */
  readonly snapshotCatchupEntries: number;
  /** How long the log is kept for a follower after it got a snapshot. */
  readonly snapshotReleaseDelayMs: number;
  /** The log is not kept for a follower if it is larger than this. */
  readonly heldLogBytes: number;
  readonly backendBatchIntervalMs: number;
  readonly backendBatchOperations: number;
  /** Writes are rejected while more than this many applied bytes have yet to be flushed by the backend. */
  readonly backendBacklogBytes: number;
  readonly maxTxnOperations: number;
  readonly maxRequestBytes: number;
  readonly maxLearners: number;
  readonly strictReconfigCheck: boolean;
  readonly warningApplyMs: number;
  readonly progressNotifyIntervalMs: number;
  readonly compactionBatchRevisions: number;
  readonly compactionSleepMs: number;
  /** etcd's LeaseCheckpoint: the leader records the remaining time of long leases. Off by default, as in etcd. */
  readonly leaseCheckpoints: boolean;
  readonly initialElectionTickAdvance: boolean;
  readonly store: StoreOptions;
  readonly auth: AuthSettings;
}

export interface MemberParts {
  readonly id: MemberId;
  readonly clusterId: bigint;
  readonly name: string;
  readonly clientUrls: readonly string[];
  readonly settings: MemberSettings;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: MemberMetrics;
  readonly backend: Backend;
  readonly membership: Membership;
  readonly raft: Raft;
  /**
   * This member campaigns at once: it is the only voter, or the first member of a new cluster. Without this, a new cluster would
   * wait for an election timeout.
   */
  readonly isFirst: boolean;
  /** The newest snapshot on disk. */
  readonly snapshot: SnapshotMetadata;
  readonly wal: LogWriter;
  readonly snapshotSaver: SnapshotSaver;
  readonly transport: PeerTransport;
  readonly secrets: Secrets;
  /** The member must stop: a sync failed, or the member was removed. */
  readonly onFatal: (error: Error) => void;
}

/** The log on disk. */
export interface LogWriter {
  /** Appends to the log. The `done` callbacks run in the order of the calls. */
  save(
    write: {
      /** The log continues after this snapshot, whose data is persisted already. */
      readonly snapshot?: SnapshotMetadata | undefined;
      readonly hardState?: HardState | undefined;
      readonly entries: readonly Entry[];
      readonly mustSync: boolean;
    },
    done: () => void,
  ): void;
  /** Records a new commit index, which may be written to the WAL later, or never. */
  noteCommit(hardState: HardState): void;
}

/** The snapshots on disk. The data itself is in the backend; a snapshot file names the entry that it covers. */
export interface SnapshotSaver {
  /** Persists the snapshot file first, then its record in the log. */
  save(snapshot: SnapshotMetadata, done: () => void): void;
  /** The log up to `index` may be deleted. */
  release(index: number): void;
}

/** Receives store and leadership events, synchronously and in order. */
export interface MemberObserver {
  /** The events of one revision, in the order of the revisions. */
  onEvents(events: RevisionEvents): void;
  /** Entries have been applied. */
  onApplied(): void;
  /** The role or the leader has changed. */
  onLeadership(isLeader: boolean): void;
  /** This leader has applied the first entry of its term, so it may start tracking lease expiry. */
  onTermStarted(): void;
  /** A snapshot from the leader has replaced the store. */
  onStoreReplaced(): void;
  /** Another member has forwarded a request. */
  onForward(request: Uint8Array, answer: (response: Uint8Array) => void): void;
  /** An applied write exceeded the quota. The client is answered after `done`. */
  onNoSpace(done: () => void): void;
}

/**
 * etcd's request timeout: 5 s for the disk, plus two election timeouts. Source: etcd server/config/config.go,
 * ReqTimeout.
 */
export function requestTimeoutMs(settings: Pick<MemberSettings, 'electionMs'>): number {
  return 5000 + 2 * settings.electionMs;
}
