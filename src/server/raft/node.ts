/** One member's raft: calls and messages go in, `Ready` comes out. `index.ts` shows how to drive it. */
import { assert } from '../../common/base/errors.ts';
import type { RaftConfig, RestoredState } from './config.ts';
import {
  campaign,
  countOwnVote,
  handleTimeoutNow,
  handleVote,
  handleVoteAnswer,
  ignoresVote,
  tick,
  transferLeadership,
} from './election.ts';
import {
  applyConfChange,
  checkConfState,
  encodeConfChange,
  mayLeave,
  stepDownIfRemoved,
  type ConfChange,
} from './membership.ts';
import type { Message } from './messages.ts';
import type { ProgressStatus } from './progress.ts';
import {
  confirmReads,
  handleReadIndex,
  handleReadIndexAnswer,
  readsDue,
  sendHeartbeat,
  sendReads,
} from './read-index.ts';
import type { ProposeResult, Ready, Role, SoftState } from './ready.ts';
import {
  advanceCommit,
  countOwnEntries,
  handleAppend,
  handleAppendAnswer,
  handleCommit,
  handleHeartbeat,
  handleHeartbeatAnswer,
  handlePropose,
  handleSnapshot,
  propose,
  sendAppends,
} from './replication.ts';
import { RaftState } from './state.ts';
import { ENTRY_CONF_CHANGE, ENTRY_NORMAL, NOBODY, type ConfState, type HardState, type MemberId } from './types.ts';

export interface RaftStatus {
  readonly id: MemberId;
  readonly role: Role;
  readonly term: number;
  readonly vote: MemberId;
  readonly leader: MemberId;
  readonly confState: ConfState;
  /** The last index that a snapshot covers. The log begins after it. */
  readonly compactedIndex: number;
  readonly lastIndex: number;
  /** The size of the log in memory. */
  readonly logBytes: number;
  readonly persistedIndex: number;
  readonly commit: number;
  readonly applied: number;
  /** NOBODY while no leadership transfer is running. */
  readonly transferee: MemberId;
  /** Whether this member was removed and may shut down, because another member has persisted the removal. */
  readonly mayLeave: boolean;
  /** Every member, as the leader sees it. Empty on other members. */
  readonly progress: ReadonlyMap<MemberId, ProgressStatus>;
}

/** The public interface of `RaftNode`, so that a wrapper can stand in for it. */
export type Raft = Pick<RaftNode, keyof RaftNode>;

export class RaftNode {
  readonly #state: RaftState;
  #readyNumber = 0;
  /** The hard state and soft state as of the last Ready. */
  #lastHardState: HardState;
  #lastSoftState: SoftState;

  constructor(config: RaftConfig, restored: RestoredState) {
    checkConfState(restored.confState);
    const state = new RaftState(config, restored);
    this.#state = state;
    this.#lastHardState = { term: state.term, vote: state.vote, commit: state.log.commit };
    this.#lastSoftState = { role: state.role, leader: state.leader };
  }

  /** To be called once every heartbeat interval. */
  tick(): void {
    tick(this.#state);
  }

  /** Starts an election now, as if the election timeout had run out. */
  campaign(): void {
    campaign(this.#state);
  }

  /** Proposes one entry for each of `data`, in order: all or none. The arrays are kept, not copied. */
  propose(data: readonly Uint8Array[]): ProposeResult {
    return propose(this.#state, ENTRY_NORMAL, data);
  }

  proposeConfChange(change: ConfChange): ProposeResult {
    return propose(this.#state, ENTRY_CONF_CHANGE, [encodeConfChange(change)]);
  }

  /** To be called for every entry of type ENTRY_CONF_CHANGE that is applied, before `applied`. Returns the membership. */
  applyConfChange(change: ConfChange): ConfState {
    const state = this.#state;
    const before = state.confState;
    applyConfChange(state, change);
    if (state.role === 'leader' && state.confState !== before) {
      // The new quorum may be smaller, and may already have persisted entries and confirmed reads.
      advanceCommit(state);
      confirmReads(state);
      stepDownIfRemoved(state);
    }
    return state.confState;
  }

  /**
   * Asks for the index after which a linearizable read may be answered. It comes as a ReadState with this context, even
   * if the leader changes meanwhile. False if too many reads wait.
   */
  readIndex(context: number): boolean {
    return this.#state.reads.add(context);
  }

  /** False if this member does not lead, or `to` is not another voter. Given up after an election timeout. */
  transferLeadership(to: MemberId): boolean {
    return transferLeadership(this.#state, to);
  }

  /**
   * Call when the connection to `id` opens. A leader sends a heartbeat at once, so a starting follower finds it sooner.
   */
  reportReachable(id: MemberId): void {
    if (this.#state.role === 'leader') sendHeartbeat(this.#state, id);
  }

  /** Call when a message to `id` was lost. Appends may be missing, so the leader probes that follower's log again. */
  reportUnreachable(id: MemberId): void {
    const progress = this.#state.progress.get(id);
    if (progress?.state === 'replicate') progress.becomeProbe();
  }

  /** Reports whether a snapshot was delivered to `id`. Call once for every snapshot message. */
  reportSnapshot(id: MemberId, ok: boolean): void {
    const progress = this.#state.progress.get(id);
    if (progress?.state !== 'snapshot') return;
    if (!ok) progress.pendingSnapshot = 0;
    progress.becomeProbe();
    // Pause appends until the next heartbeat response: the follower may still be installing the snapshot, or be down.
    progress.probeSent = true;
  }

  /**
   * Processes a message from another member. A snapshot replaces the state, so before a snapshot message is passed in,
   * its data must have arrived and the committed entries of all earlier Readys must be applied.
   */
  step(message: Message): void {
    const state = this.#state;
    assert(message.to === state.id, `raft: member ${state.id} got a message for ${message.to}`);
    if (message.type === 'vote' || message.type === 'preVote') {
      if (message.term > state.term && ignoresVote(state, message)) return;
    }
    if (message.term > state.term && raisesTerm(message)) state.becomeFollower(message.term, NOBODY);
    if (message.term < state.term) answerStale(state, message);
    else handle(state, message);
  }

  /** Whether `ready` has anything to hand out. */
  hasReady(): boolean {
    const state = this.#state;
    const { log } = state;
    return (
      !state.outbox.isEmpty ||
      state.replicationDue ||
      log.hasUnstableEntries ||
      log.hasEntriesToApply ||
      state.reads.hasAnswered ||
      readsDue(state) ||
      state.restoredSnapshot !== undefined ||
      this.#changedHardState() !== undefined ||
      this.#changedSoftState() !== undefined
    );
  }

  /** Returns the work that has accumulated since the last Ready. */
  ready(): Ready {
    const state = this.#state;
    const { log, outbox } = state;
    sendReads(state);
    if (state.replicationDue) sendAppends(state);

    const number = ++this.#readyNumber;
    const hardState = this.#changedHardState();
    const softState = this.#changedSoftState();
    const snapshot = state.restoredSnapshot;
    const entries = log.unstableEntries();
    state.restoredSnapshot = undefined;
    const last = this.#lastHardState;
    // A commit index needs no sync, unless a membership change waits for it.
    const mustSyncHardState =
      hardState !== undefined &&
      (hardState.term !== last.term || hardState.vote !== last.vote || log.safeCommit < log.commit);
    const mustSync = mustSyncHardState || entries.length > 0 || snapshot !== undefined;
    if (hardState !== undefined || entries.length > 0) {
      log.persisted.startWrite(number, log.lastIndex, hardState, mustSync);
    }
    this.#lastHardState = hardState ?? last;
    this.#lastSoftState = softState ?? this.#lastSoftState;
    return {
      number,
      softState,
      hardState,
      snapshot,
      entries,
      mustSync,
      committed: log.takeEntriesToApply(state.config.maxCommittedBytesPerReady),
      messages: outbox.takeMessages(),
      // These messages leave after the sync, which includes the commit index.
      messagesAfterPersist: outbox.takeMessagesAfterPersist(state.id, log.commit),
      readStates: state.reads.takeAnswered(),
    };
  }

  #changedHardState(): HardState | undefined {
    const { term, vote, log } = this.#state;
    const last = this.#lastHardState;
    if (term === last.term && vote === last.vote && log.commit === last.commit) return undefined;
    return { term, vote, commit: log.commit };
  }

  #changedSoftState(): SoftState | undefined {
    const { role, leader } = this.#state;
    const last = this.#lastSoftState;
    return role === last.role && leader === last.leader ? undefined : { role, leader };
  }

  /** Every Ready up to `readyNumber` is persisted. The next Ready may be taken before that. */
  persisted(readyNumber: number): void {
    assert(readyNumber <= this.#readyNumber, `raft: Ready ${readyNumber} is persisted before it was made`);
    const state = this.#state;
    const { log } = state;
    const safeCommit = log.safeCommit;
    log.persisted.finishWrites(readyNumber);
    if (state.role === 'leader') {
      if (log.safeCommit > safeCommit) state.replicationDue = true;
      countOwnEntries(state);
    } else {
      countOwnVote(state);
    }
  }

  /** Every entry up to `index` is applied. */
  applied(index: number): void {
    this.#state.log.appliedTo(index);
  }

  /** Drops the log up to `index`, because a snapshot covers it. `confState` is the membership at that index. */
  compact(index: number, confState: ConfState): void {
    this.#state.log.compact(index, confState);
  }

  status(): RaftStatus {
    const state = this.#state;
    const { log } = state;
    return {
      id: state.id,
      role: state.role,
      term: state.term,
      vote: state.vote,
      leader: state.leader,
      confState: state.confState,
      compactedIndex: log.snapshot.index,
      lastIndex: log.lastIndex,
      logBytes: log.bytes,
      persistedIndex: log.persisted.index,
      commit: log.commit,
      applied: log.applied,
      transferee: state.transferee,
      mayLeave: mayLeave(state),
      progress: new Map([...state.progress].map(([id, progress]) => [id, progress.status()])),
    };
  }
}

/** Pre-vote requests and granted pre-votes carry a future term, so they must not raise the receiver's term. */
function raisesTerm(message: Message): boolean {
  return message.type !== 'preVote' && !(message.type === 'preVoteAnswer' && !message.rejected);
}

/**
 * Handles a message from an earlier term (paper 5.1). Replies with the current term if the sender might not learn it
 * otherwise.
 */
function answerStale(state: RaftState, message: Message): void {
  const { from: to } = message;
  const { id: from, term } = state;
  switch (message.type) {
    case 'append':
    case 'commit':
    case 'heartbeat':
    case 'snapshot':
      // Tell the stale leader the current term. With pre-vote and check-quorum, it would not learn it from an election.
      state.outbox.send({
        type: 'appendAnswer',
        from,
        to,
        term,
        rejected: true,
        index: 0,
        hintIndex: 0,
        hintTerm: 0,
        commit: state.log.safeCommit,
      });
      break;
    case 'preVote':
      state.outbox.send({ type: 'preVoteAnswer', from, to, term, rejected: true });
      break;
    default:
      break;
  }
}

function handle(state: RaftState, message: Message): void {
  switch (message.type) {
    case 'append':
      return handleAppend(state, message);
    case 'appendAnswer':
      if (state.role === 'leader') handleAppendAnswer(state, message);
      return;
    case 'commit':
      return handleCommit(state, message);
    case 'heartbeat':
      return handleHeartbeat(state, message);
    case 'heartbeatAnswer':
      if (state.role === 'leader') handleHeartbeatAnswer(state, message);
      return;
    case 'vote':
    case 'preVote':
      return handleVote(state, message);
    case 'voteAnswer':
    case 'preVoteAnswer':
      return handleVoteAnswer(state, message);
    case 'snapshot':
      return handleSnapshot(state, message);
    case 'timeoutNow':
      return handleTimeoutNow(state);
    case 'propose':
      return handlePropose(state, message);
    case 'readIndex':
      return handleReadIndex(state, message);
    case 'readIndexAnswer':
      return handleReadIndexAnswer(state, message);
  }
}
