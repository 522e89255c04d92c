/** Tracks the current leader and term, and confirms with a quorum that this member is still the leader. */
import { ApiError, apiError, GrpcCode } from '../../common/api/index.ts';
import type { Clock, Timer } from '../../common/base/clock.ts';
import { hexId } from '../peer/membership.ts';
import { NOBODY, type MemberId, type SoftState } from '../raft/index.ts';
import type { MemberParts } from './parts.ts';

export class Leadership {
  readonly #parts: MemberParts;
  /** The current term, cached because `raft.status()` is more expensive. */
  term: number;
  #soft: SoftState = { role: 'follower', leader: NOBODY };
  #lostLeaderMs = -Infinity;
  #hasHadLeader = false;
  /** The polling timer of a member that has been removed but may not shut down yet. */
  #leaving: Timer | undefined;

  constructor(parts: MemberParts) {
    this.#parts = parts;
    this.term = parts.raft.status().term;
  }

  get isLeader(): boolean {
    return this.#soft.role === 'leader';
  }

  /** NOBODY while no leader is known. */
  get leader(): MemberId {
    return this.#soft.leader;
  }

  /** False if a leader is known, but messages do not reach it. */
  get isLeaderReachable(): boolean {
    const { leader } = this;
    return this.isLeader || leader === NOBODY || this.#parts.transport.activeSinceMs(leader) !== undefined;
  }

  /** Records raft's new role and leader. Returns true if a leader was elected, other than the first since startup. */
  update(state: SoftState): boolean {
    const { clock, log, metrics, id } = this.#parts;
    const before = this.#soft;
    this.#soft = state;
    metrics.hasLeader.value = state.leader === NOBODY ? 0 : 1;
    metrics.isLeader.value = state.role === 'leader' ? 1 : 0;
    if (state.leader === before.leader) return false;
    const fields = { 'local-member-id': hexId(id), term: this.term };
    if (state.leader === NOBODY) {
      this.#lostLeaderMs = clock.nowMs();
      log.warn(`raft.node: ${hexId(id)} lost leader ${hexId(before.leader)}`, fields);
      return false;
    }
    metrics.leaderChanges.value++;
    log.info(`raft.node: ${hexId(id)} elected leader ${hexId(state.leader)}`, fields);
    const isAnother = this.#hasHadLeader;
    this.#hasHadLeader = true;
    return isAnother;
  }

  /** This leader sent its heartbeat so late that followers may have started an election. */
  onLateTick(): void {
    const { metrics, log } = this.#parts;
    metrics.heartbeatSendFailures.value++;
    log.warn('leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk');
  }

  /** The error for a request that arrived at `sinceMs` and has timed out. etcd distinguishes the same reasons. */
  timeoutError(sinceMs: number, isProposed: boolean): ApiError {
    const { settings, transport } = this.#parts;
    // Without a leader, etcd's request context expires before raft accepts the proposal.
    if (!isProposed && this.leader === NOBODY) {
      return new ApiError('other', GrpcCode.DEADLINE_EXCEEDED, 'context deadline exceeded');
    }
    const hasLostLeader = this.#lostLeaderMs >= sinceMs - 2 * settings.electionMs;
    if (this.leader === NOBODY || hasLostLeader) return apiError('timeoutDueToLeaderFail');
    const isConnected = this.isLeader
      ? this.#hadQuorumSince(sinceMs)
      : (transport.activeSinceMs(this.leader) ?? Infinity) <= sinceMs;
    return apiError(isConnected ? 'timeout' : 'timeoutDueToConnectionLost');
  }

  /** The best member to transfer the leadership to. */
  longestConnectedVoter(): MemberId | undefined {
    const { membership, transport, id } = this.#parts;
    const [longest] = membership
      .voters()
      .filter((voter) => voter.id !== id)
      .map((voter) => ({ id: voter.id, sinceMs: transport.activeSinceMs(voter.id) ?? Infinity }))
      .filter(({ sinceMs }) => sinceMs !== Infinity)
      .sort((a, b) => a.sinceMs - b.sinceMs);
    return longest?.id;
  }

  /**
   * Calls `whenFree` when the cluster no longer needs this removed member, and `done` one heartbeat later, when its
   * last responses have been sent. The remaining voters must learn of the removal. Two or more can elect a leader on
   * their own, so this member keeps leading for at most one election timeout. A single voter cannot until it knows of
   * the removal, so if it is down, this member waits for it to return and votes for it.
   */
  whenMayLeave(whenFree: () => void, done: () => void): void {
    const { clock, settings, raft } = this.#parts;
    const latestMs = clock.nowMs() + settings.electionMs;
    const isNeeded = (): boolean => {
      const { confState, mayLeave } = raft.status();
      return confState.voters.length === 1 ? !mayLeave : this.isLeader && clock.nowMs() < latestMs;
    };
    const check = (): void => {
      if (isNeeded()) {
        this.#leaving = clock.after(settings.heartbeatMs, check);
        return;
      }
      whenFree();
      this.#leaving = clock.after(settings.heartbeatMs, done);
    };
    check();
  }

  stop(): void {
    this.#leaving?.cancel();
  }

  #hadQuorumSince(sinceMs: number): boolean {
    const { membership, transport, id } = this.#parts;
    const voters = membership.voters();
    const connected = voters.filter(
      (voter) => voter.id === id || (transport.activeSinceMs(voter.id) ?? Infinity) <= sinceMs,
    );
    return connected.length > voters.length / 2;
  }
}

/** What `LeaderAssurance` needs of its member. */
export interface AssuredMember {
  readonly isLeader: boolean;
  readonly term: number;
  /** Calls back after a quorum has confirmed the leader. The quorum is asked after this call. */
  linearize(done: (error: ApiError | undefined) => void): void;
}

/**
 * Makes sure that this member still leads. A leader that was paused or disconnected may not know that there is a new one.
 * Until it knows, it would renew leases that the new leader lets expire.
 *
 * A new leader extends every lease by an election timeout from the start of its term. So a renewal is safe if a quorum
 * confirmed this leader, and was asked less than an election timeout ago.
 */
export class LeaderAssurance {
  readonly #member: AssuredMember;
  readonly #clock: Clock;
  readonly #electionMs: number;
  /** The last term in which a quorum confirmed this leader, and when that confirmation was requested. */
  #term = 0;
  #askedMs = -Infinity;

  constructor(member: AssuredMember, clock: Clock, electionMs: number) {
    this.#member = member;
    this.#clock = clock;
    this.#electionMs = electionMs;
  }

  /**
   * Calls `then` at once if a quorum confirmed this leader within the last election timeout, or else after `confirm`.
   */
  whenRecent(failed: (error: ApiError) => void, then: () => void): void {
    const { isLeader, term } = this.#member;
    const isRecent = term === this.#term && this.#clock.nowMs() - this.#askedMs < this.#electionMs;
    if (isLeader && isRecent) then();
    else this.confirm(failed, then);
  }

  /** Asks a quorum, and continues if it confirms this leader. */
  confirm(failed: (error: ApiError) => void, then: () => void): void {
    const askedMs = this.#clock.nowMs();
    const { isLeader, term } = this.#member;
    if (!isLeader) {
      failed(apiError('notLeader'));
      return;
    }
    this.#member.linearize((error) => {
      if (error !== undefined || !this.#member.isLeader || this.#member.term !== term) {
        failed(error ?? apiError('notLeader'));
        return;
      }
      this.#askedMs = askedMs;
      this.#term = term;
      then();
    });
  }
}
