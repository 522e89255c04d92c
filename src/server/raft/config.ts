/** The configuration and initial state of a raft node. */
import { assert } from '../../common/base/errors.ts';
import type { Random } from '../../common/base/random.ts';
import { NOBODY, type ConfState, type Entry, type HardState, type MemberId, type SnapshotMetadata } from './types.ts';

export interface RaftConfig {
  readonly id: MemberId;
  /** Ticks without a leader before an election. Each wait is drawn from [electionTicks, 2 × electionTicks − 1]. */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** Ask for pre-votes before raising the term (thesis 9.6). */
  readonly preVote: boolean;
  /**
   * A leader that loses contact with a quorum steps down, and a follower with a live leader refuses to vote (thesis
   * 6.2).
   */
  readonly checkQuorum: boolean;
  /** Limit for the entries in one append message, except that one entry always fits. etcd: 1 MiB. */
  readonly maxBytesPerMessage: number;
  /** The maximum number of unacknowledged append messages per follower. etcd: 512. */
  readonly maxInflightMessages: number;
  /** Limit for the committed entries in one Ready, except that one entry always fits. */
  readonly maxCommittedBytesPerReady: number;
  /** Limit for linearizable reads that wait at the same time. */
  readonly maxPendingReads: number;
  readonly random: Random;
}

/** Defaults of etcd. Source: server/etcdserver/raft.go, server/embed/config.go. */
export const RAFT_DEFAULTS = {
  electionTicks: 10,
  heartbeatTicks: 1,
  preVote: true,
  checkQuorum: true,
  maxBytesPerMessage: 1024 * 1024,
  maxInflightMessages: 512,
  maxCommittedBytesPerReady: 4 * 1024 * 1024,
  maxPendingReads: 65_536,
} as const;

/** What a member reads from its disk at its start. */
export interface RestoredState {
  readonly hardState: HardState;
  /** The membership after the entry at `applied`. */
  readonly confState: ConfState;
  /** The first entry of the log is `snapshot.index + 1`. */
  readonly snapshot: SnapshotMetadata;
  readonly entries: readonly Entry[];
  /** The last index applied to the store. Raft redelivers the committed entries after it. */
  readonly applied: number;
}

export function checkConfig(config: RaftConfig): void {
  assert(config.id !== NOBODY, 'raft: a member cannot have the id 0');
  assert(config.heartbeatTicks >= 1, 'raft: heartbeatTicks must be at least 1');
  assert(config.electionTicks > config.heartbeatTicks, 'raft: electionTicks must be more than heartbeatTicks');
  assert(config.maxInflightMessages >= 1, 'raft: maxInflightMessages must be at least 1');
}
