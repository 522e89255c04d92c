/** Linearizable reads without a log entry (ReadIndex, thesis 6.4), and the heartbeats that confirm them. */
import type { ReadIndexAnswerMessage, ReadIndexMessage } from './messages.ts';
import type { RemoteRead } from './pending-reads.ts';
import { quorumSize } from './progress.ts';
import type { RaftState } from './state.ts';
import { type MemberId, NOBODY } from './types.ts';

/** A heartbeat keeps followers from campaigning, tells them the commit index, and confirms reads. */
export function sendHeartbeats(state: RaftState): void {
  for (const id of state.progress.keys()) sendHeartbeat(state, id);
}

/** Sends nothing to this member itself, or to one that does not belong to the cluster. */
export function sendHeartbeat(state: RaftState, to: MemberId): void {
  const { id: from, term, log } = state;
  const progress = state.progress.get(to);
  if (to === from || progress === undefined) return;
  // Cap the commit index at the last entry that the follower is known to have.
  const commit = Math.min(progress.match, log.safeCommit);
  state.outbox.send({ type: 'heartbeat', from, to, term, commit, readRound: state.reads.newestRound });
}

/** Whether `sendReads` has anything to do. */
export function readsDue(state: RaftState): boolean {
  if (state.role === 'leader') return state.reads.canStartRound && state.hasCommittedInTerm;
  return state.leader !== NOBODY && state.reads.canForward;
}

/**
 * Handles the linearizable reads since the last Ready. A leader starts confirming its leadership with a quorum, and a
 * follower sends a ReadIndex request to the leader.
 */
export function sendReads(state: RaftState): void {
  if (!readsDue(state)) return;
  if (state.role !== 'leader') {
    sendRequest(state, state.reads.forward());
    return;
  }
  const round = state.reads.startRound(state.log.commit);
  const own = state.progress.get(state.id);
  if (own !== undefined) own.readRound = round;
  sendHeartbeats(state);
  confirmReads(state);
}

/** Answers the pending linearizable reads for which a quorum has confirmed this leader. */
export function confirmReads(state: RaftState): void {
  if (state.reads.newestRound === 0) return;
  const confirmed = state.majority((progress) => progress.readRound);
  for (const { index, ...read } of state.reads.confirm(confirmed)) sendAnswer(state, read, index);
}

/** Resends unanswered ReadIndex requests, because a request or response may be lost, or the leader may have changed. */
export function resendReads(state: RaftState): void {
  if (state.role === 'leader' || state.leader === NOBODY) return;
  for (const request of state.reads.unanswered) sendRequest(state, request);
}

function sendRequest(state: RaftState, request: number): void {
  const { id: from, leader: to, term, session } = state;
  state.outbox.send({ type: 'readIndex', from, to, term, session, request });
}

/**
 * A ReadIndex request proves that its sender still followed this leader when the reads began. In a three-member
 * cluster, sender and leader form a quorum, so the heartbeat round that etcd would send is skipped.
 */
export function handleReadIndex(state: RaftState, { from, session, request }: ReadIndexMessage): void {
  if (state.role !== 'leader') return;
  if (state.hasCommittedInTerm && formQuorum(state, from)) {
    sendAnswer(state, { from, session, request }, state.log.commit);
  } else {
    state.reads.addRemote({ from, session, request });
  }
}

function formQuorum({ id, confState: { voters } }: RaftState, other: MemberId): boolean {
  return voters.filter((voter) => voter === id || voter === other).length >= quorumSize(voters.length);
}

function sendAnswer(state: RaftState, { from: to, session, request }: RemoteRead, index: number): void {
  state.outbox.send({ type: 'readIndexAnswer', from: state.id, to, term: state.term, session, request, index });
}

export function handleReadIndexAnswer(state: RaftState, message: ReadIndexAnswerMessage): void {
  if (message.session !== state.session) return;
  state.reads.answerForwarded(message.request, message.index);
}
