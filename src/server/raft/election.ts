/**
 * Leader election (Raft paper 5.2, 5.4.1), with pre-vote (thesis 9.6), check-quorum (6.2) and leadership transfer
 * (3.10). Ticks are handled here too, because they trigger elections.
 */
import type { VoteAnswerMessage, VoteMessage } from './messages.ts';
import { countVotes, quorumSize } from './progress.ts';
import { resendReads, sendHeartbeats } from './read-index.ts';
import type { RaftState } from './state.ts';
import { NOBODY, type MemberId } from './types.ts';

export function tick(state: RaftState): void {
  state.electionElapsed++;
  state.heartbeatElapsed++;
  const heartbeatDue = state.heartbeatElapsed >= state.config.heartbeatTicks;
  if (heartbeatDue) state.heartbeatElapsed = 0;
  if (state.role === 'leader') tickLeader(state, heartbeatDue);
  else tickFollower(state, heartbeatDue);
}

function tickFollower(state: RaftState, resendDue: boolean): void {
  if (resendDue) resendReads(state);
  if (state.electionElapsed < state.electionTimeout || !state.isVoter) return;
  state.electionElapsed = 0;
  campaign(state);
}

function tickLeader(state: RaftState, heartbeatDue: boolean): void {
  if (state.electionElapsed >= state.config.electionTicks) {
    state.electionElapsed = 0;
    state.transferee = NOBODY;
    if (state.config.checkQuorum && !checkQuorum(state)) {
      state.becomeFollower(state.term, NOBODY);
      return;
    }
  }
  if (heartbeatDue) sendHeartbeats(state);
}

/** Whether the leader heard from a quorum since the last check. */
function checkQuorum(state: RaftState): boolean {
  let active = 0;
  for (const id of state.confState.voters) {
    const progress = state.progress.get(id);
    if (id === state.id || progress?.recentActive === true) active++;
  }
  for (const progress of state.progress.values()) progress.recentActive = false;
  return active >= quorumSize(state.confState.voters.length);
}

/** Starts an election. */
export function campaign(state: RaftState): void {
  if (!canCampaign(state)) return;
  if (state.config.preVote) requestPreVotes(state);
  else requestVotes(state, false);
}

/**
 * Starts an election for a leadership transfer. It skips pre-vote, and members vote even if they have a live leader.
 */
export function handleTimeoutNow(state: RaftState): void {
  if (canCampaign(state)) requestVotes(state, true);
}

function canCampaign(state: RaftState): boolean {
  return state.role !== 'leader' && state.isVoter && !state.log.hasUnappliedConfChange();
}

function requestPreVotes(state: RaftState): void {
  state.becomePreCandidate();
  for (const to of otherVoters(state)) state.outbox.send(voteRequest(state, 'preVote', to, state.term + 1, false));
  // A pre-vote need not be persisted, so this member's own pre-vote counts immediately.
  countVote(state, state.id, true);
}

/**
 * Vote requests are sent, and this member's own vote is counted (`countOwnVote`), only after the WAL sync. Otherwise a
 * crash could undo that vote, or lose the entries on which other members based theirs.
 */
function requestVotes(state: RaftState, transfer: boolean): void {
  state.becomeCandidate();
  for (const to of otherVoters(state)) {
    state.outbox.sendAfterPersist(voteRequest(state, 'vote', to, state.term, transfer));
  }
}

function otherVoters(state: RaftState): MemberId[] {
  return state.confState.voters.filter((id) => id !== state.id);
}

function voteRequest(
  state: RaftState,
  type: VoteMessage['type'],
  to: MemberId,
  term: number,
  transfer: boolean,
): VoteMessage {
  const { lastIndex, lastTerm } = state.log;
  return { type, from: state.id, to, term, lastIndex, lastTerm, transfer };
}

/** Counts a candidate's vote for itself as soon as it is persisted. */
export function countOwnVote(state: RaftState): void {
  const { persisted } = state.log;
  if (state.role !== 'candidate' || persisted.term !== state.term || persisted.vote !== state.id) return;
  countVote(state, state.id, true);
}

/**
 * A member with a live leader ignores vote requests, so that a partitioned or removed member cannot disrupt the
 * cluster.
 */
export function ignoresVote(state: RaftState, message: VoteMessage): boolean {
  if (message.transfer || !state.config.checkQuorum || state.leader === NOBODY) return false;
  return state.electionElapsed < state.config.electionTicks;
}

/** Handles a vote or pre-vote request. Its term must equal this member's, except that a pre-vote's may be higher. */
export function handleVote(state: RaftState, message: VoteMessage): void {
  const preVote = message.type === 'preVote';
  const free =
    state.vote === message.from ||
    (state.vote === NOBODY && state.leader === NOBODY) ||
    (preVote && message.term > state.term);
  const granted = free && state.log.isUpToDate(message.lastIndex, message.lastTerm);
  const answer: VoteAnswerMessage = {
    type: preVote ? 'preVoteAnswer' : 'voteAnswer',
    from: state.id,
    to: message.from,
    term: granted ? message.term : state.term,
    rejected: !granted,
  };
  if (preVote) {
    state.outbox.send(answer);
    return;
  }
  if (granted) {
    state.vote = message.from;
    state.electionElapsed = 0;
  }
  state.outbox.sendAfterPersist(answer);
}

export function handleVoteAnswer(state: RaftState, message: VoteAnswerMessage): void {
  if (message.type === 'voteAnswer') {
    if (state.role !== 'candidate') return;
  } else if (state.role !== 'preCandidate' || message.term !== state.term + (message.rejected ? 0 : 1)) {
    return;
  }
  countVote(state, message.from, !message.rejected);
}

function countVote(state: RaftState, from: MemberId, granted: boolean): void {
  if (!state.votes.has(from)) state.votes.set(from, granted);
  switch (countVotes(state.confState.voters.map((id) => state.votes.get(id)))) {
    case 'won':
      if (state.role === 'preCandidate') requestVotes(state, false);
      else state.becomeLeader();
      break;
    case 'lost':
      state.becomeFollower(state.term, NOBODY);
      break;
    case 'pending':
      break;
  }
}

/** Starts a leadership transfer. False if this member does not lead, or `to` is not another voter. */
export function transferLeadership(state: RaftState, to: MemberId): boolean {
  if (state.role !== 'leader' || to === state.id || !state.confState.voters.includes(to)) return false;
  if (state.transferee === to) return true;
  state.transferee = to;
  // `tickLeader` aborts the transfer after one election timeout.
  state.electionElapsed = 0;
  state.replicationDue = true;
  sendTimeoutNow(state);
  return true;
}

/** Tells the transferee to campaign, if it has the whole log. */
export function sendTimeoutNow(state: RaftState): void {
  const { transferee: to, id: from, term } = state;
  if (state.progress.get(to)?.match !== state.log.lastIndex) return;
  state.outbox.send({ type: 'timeoutNow', from, to, term });
}
