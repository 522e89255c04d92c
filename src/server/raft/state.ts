/** The state of a raft node and its changes of role (Raft paper figures 2 and 4, thesis 9.6). */
import { assert } from '../../common/base/errors.ts';
import { checkConfig, type RaftConfig, type RestoredState } from './config.ts';
import { RaftLog } from './log.ts';
import { Outbox } from './messages.ts';
import { PendingReads } from './pending-reads.ts';
import { majorityReached, Progress } from './progress.ts';
import type { Role } from './ready.ts';
import { ENTRY_NORMAL, NOBODY, type ConfState, type MemberId, type SnapshotMetadata } from './types.ts';

/** The first entry of a term. When it is committed, the entries of earlier terms are too (paper 5.4.2, 8). */
const EMPTY_ENTRY: readonly Uint8Array[] = [new Uint8Array(0)];

export class RaftState {
  readonly config: RaftConfig;
  readonly id: MemberId;
  readonly log: RaftLog;
  readonly outbox = new Outbox();
  readonly reads: PendingReads;

  /** The current term. Never decreases. */
  term: number;
  /** The candidate that this member voted for in `term`. Set once a term. */
  vote: MemberId;
  role: Role = 'follower';
  leader: MemberId = NOBODY;
  confState: ConfState;

  /** Candidates only: the votes that have arrived. */
  readonly votes = new Map<MemberId, boolean>();
  /** Leaders only: every member, including this one. */
  readonly progress = new Map<MemberId, Progress>();
  /** Leaders only: the proposals that followers forwarded. */
  readonly forwarded = new ForwardedProposals();

  /** Ticks since the last message from the leader. On a leader: ticks since the last check of the quorum. */
  electionElapsed = 0;
  heartbeatElapsed = 0;
  /** In [electionTicks, 2 × electionTicks − 1]. */
  electionTimeout = 0;

  /** Leaders only: the member that leadership is transferred to. Proposals are dropped meanwhile. */
  transferee: MemberId = NOBODY;
  /** Leaders only: no membership change may be proposed before this index is applied. */
  pendingConfIndex = 0;
  /** Set when this member is removed: the commit index that another member must persist before this one may leave. */
  removalCommit: number | undefined;
  /** The highest commit index reported by another member. */
  peerCommit = 0;
  /** Leaders only: there may be something to send to followers. */
  replicationDue = false;

  /** A snapshot that has replaced the log and has yet to be returned in a Ready. */
  restoredSnapshot: SnapshotMetadata | undefined;

  /** A random ID, picked at each startup, that tags the proposals and reads that this member forwards. */
  readonly session: number;
  nextForwardSequence = 1;

  constructor(config: RaftConfig, restored: RestoredState) {
    checkConfig(config);
    this.config = config;
    this.id = config.id;
    this.log = new RaftLog(restored);
    // After a crash, the WAL may have entries but not the HardState written after them. Resetting the vote is then
    // safe, because a vote that was not persisted was never sent.
    const { hardState } = restored;
    this.term = Math.max(hardState.term, this.log.lastTerm);
    this.vote = this.term === hardState.term ? hardState.vote : NOBODY;
    this.confState = restored.confState;
    this.session = config.random.below(Number.MAX_SAFE_INTEGER);
    this.reads = new PendingReads(config.maxPendingReads);
    this.#drawElectionTimeout();
  }

  get isMember(): boolean {
    return this.isVoter || this.confState.learners.includes(this.id);
  }

  get isVoter(): boolean {
    return this.confState.voters.includes(this.id);
  }

  /** Once an entry of the leader's own term is committed, its commit index is the cluster's (paper 8, thesis 6.4). */
  get hasCommittedInTerm(): boolean {
    return this.log.termAt(this.log.commit) === this.term;
  }

  /** The highest value of `reached`, such as the match index, that this leader knows a majority of voters to have. */
  majority(reached: (progress: Progress) => number): number {
    return majorityReached(
      this.confState.voters.map((id) => {
        const progress = this.progress.get(id);
        assert(progress !== undefined, `raft: no progress of voter ${id}`);
        return reached(progress);
      }),
    );
  }

  becomeFollower(term: number, leader: MemberId): void {
    this.#enter('follower', term);
    this.leader = leader;
  }

  /** Finds out whether this member could win an election, without raising the term. */
  becomePreCandidate(): void {
    assert(this.role !== 'leader', 'raft: a leader does not campaign');
    this.#enter('preCandidate', this.term);
  }

  becomeCandidate(): void {
    assert(this.role !== 'leader', 'raft: a leader does not campaign');
    this.#enter('candidate', this.term + 1);
    this.vote = this.id;
  }

  becomeLeader(): void {
    assert(this.role === 'candidate', `raft: a ${this.role} cannot become leader`);
    this.#enter('leader', this.term);
    const { log, config, confState, id } = this;
    this.leader = id;
    // The entries of earlier terms may hold a membership change.
    this.pendingConfIndex = log.lastIndex;
    for (const [members, isLearner] of [
      [confState.voters, false],
      [confState.learners, true],
    ] as const) {
      for (const member of members) {
        this.progress.set(member, new Progress(log.lastIndex + 1, isLearner, config.maxInflightMessages));
      }
    }
    this.progress.get(id)?.accepted(log.persisted.index);
    log.appendOwn(this.term, ENTRY_NORMAL, EMPTY_ENTRY);
    this.replicationDue = true;
    this.reads.startLeading();
  }

  #enter(role: Role, term: number): void {
    assert(term >= this.term, `raft: the term falls from ${this.term} to ${term}`);
    if (this.role === 'leader') this.reads.stopLeading();
    if (term !== this.term) {
      this.term = term;
      this.vote = NOBODY;
    }
    this.role = role;
    this.leader = NOBODY;
    this.votes.clear();
    this.progress.clear();
    this.forwarded.clear();
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    this.transferee = NOBODY;
    this.pendingConfIndex = 0;
    this.replicationDue = false;
    this.#drawElectionTimeout();
  }

  #drawElectionTimeout(): void {
    this.electionTimeout = this.config.electionTicks + this.config.random.below(this.config.electionTicks);
  }
}

/**
 * The sessions (process starts) per sender that a leader tracks in a term. Proposals from further sessions are dropped.
 */
const MAX_SESSIONS_PER_SENDER = 64;

/**
 * Deduplicates forwarded proposals on the leader.
 *
 * A sender numbers its messages from 1 at each startup (its session). The leader drops repeated and out-of-order
 * messages, so a forwarded proposal may be lost but never duplicated. This state is cleared at the end of the leader's
 * term, because a proposal is valid in one term only.
 */
export class ForwardedProposals {
  readonly #highest = new Map<MemberId, Map<number, number>>();

  /** Whether the leader may propose this message. */
  take(from: MemberId, session: number, sequence: number): boolean {
    const sessions = this.#highest.get(from) ?? new Map<number, number>();
    this.#highest.set(from, sessions);
    const highest = sessions.get(session);
    if (highest === undefined ? sessions.size >= MAX_SESSIONS_PER_SENDER : sequence <= highest) return false;
    sessions.set(session, sequence);
    return true;
  }

  clear(): void {
    this.#highest.clear();
  }
}
