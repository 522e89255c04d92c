/**
 * Log replication (Raft paper 5.3): a proposal is appended to the leader's log, sent to the followers, and committed
 * when a majority has persisted it. The functions below follow this order.
 */
import { assert } from '../../common/base/errors.ts';
import { sendTimeoutNow } from './election.ts';
import { isLeavingOneBehind, notePeerCommit, stepDownIfRemoved } from './membership.ts';
import type {
  AppendAnswerMessage,
  AppendMessage,
  CommitMessage,
  HeartbeatAnswerMessage,
  HeartbeatMessage,
  ProposeMessage,
  SnapshotMessage,
} from './messages.ts';
import type { Progress } from './progress.ts';
import { confirmReads, resendReads } from './read-index.ts';
import type { DropReason, ProposeResult } from './ready.ts';
import type { RaftState } from './state.ts';
import {
  ENTRY_CONF_CHANGE,
  NOBODY,
  type Entry,
  type EntryType,
  type MemberId,
  type SnapshotMetadata,
} from './types.ts';

// A proposal enters the leader's log.

export function propose(state: RaftState, type: EntryType, data: readonly Uint8Array[]): ProposeResult {
  if (state.role === 'leader') return appendProposal(state, type, data);
  const { leader, id: from, term, session } = state;
  if (leader === NOBODY) return { kind: 'dropped', reason: 'no leader' };
  const sequence = state.nextForwardSequence++;
  state.outbox.send({ type: 'propose', from, to: leader, term, session, sequence, entryType: type, data });
  return { kind: 'forwarded', leader };
}

export function handlePropose(state: RaftState, message: ProposeMessage): void {
  if (state.role !== 'leader') return;
  if (!state.forwarded.take(message.from, message.session, message.sequence)) return;
  appendProposal(state, message.entryType, message.data);
}

function appendProposal(state: RaftState, type: EntryType, data: readonly Uint8Array[]): ProposeResult {
  const reason = dropReason(state, type);
  if (reason !== undefined) return { kind: 'dropped', reason };
  const firstIndex = state.log.appendOwn(state.term, type, data);
  if (type === ENTRY_CONF_CHANGE) state.pendingConfIndex = firstIndex;
  state.replicationDue = true;
  return { kind: 'accepted', firstIndex, term: state.term };
}

function dropReason(state: RaftState, type: EntryType): DropReason | undefined {
  if (!state.isVoter) return 'not a member';
  if (state.transferee !== NOBODY) return 'leadership transfer';
  if (isLeavingOneBehind(state)) return 'membership change pending';
  // Each change must be applied before the next, and the leader must first commit in its term (thesis 4.1, erratum).
  const mustWait = state.pendingConfIndex > state.log.applied || !state.hasCommittedInTerm;
  if (type === ENTRY_CONF_CHANGE && mustWait) return 'membership change pending';
  return undefined;
}

// The leader sends its entries.

/** Caches batches of log entries by their first index, during one call of `sendAppends`. */
type Batches = Map<number, readonly Entry[]>;

const NO_ENTRIES: readonly Entry[] = [];

/** Sends every follower the entries that it lacks, as far as its window allows. */
export function sendAppends(state: RaftState): void {
  state.replicationDue = false;
  const batches: Batches = new Map();
  for (const [id, progress] of state.progress) {
    if (id === state.id) continue;
    switch (progress.state) {
      case 'probe':
        sendProbe(state, id, progress, batches);
        break;
      case 'replicate':
        sendWindow(state, id, progress, batches);
        break;
      case 'snapshot':
        break;
    }
  }
}

/** The entries from `from` on. Followers that need the same entries share one array, which the codec encodes once. */
function batchFrom(state: RaftState, from: number, batches: Batches): readonly Entry[] {
  const known = batches.get(from);
  if (known !== undefined) return known;
  const batch = state.log.slice(from, state.log.lastIndex, state.config.maxBytesPerMessage);
  batches.set(from, batch);
  return batch;
}

function sendProbe(state: RaftState, id: MemberId, progress: Progress, batches: Batches): void {
  const { log } = state;
  const upToDate = progress.match === log.lastIndex && progress.sentCommit >= log.safeCommit;
  if (progress.probeSent || upToDate) return;
  if (progress.next <= log.snapshot.index) {
    sendSnapshot(state, id, progress);
    return;
  }
  const entries = batchFrom(state, progress.next, batches);
  sendAppend(state, id, progress, entries);
  progress.sentCommit = Math.min(log.safeCommit, progress.next - 1 + entries.length);
  progress.probeSent = true;
}

function sendWindow(state: RaftState, id: MemberId, progress: Progress, batches: Batches): void {
  const { log } = state;
  if (progress.next <= log.snapshot.index) {
    sendSnapshot(state, id, progress);
    return;
  }
  while (progress.next <= log.lastIndex && !progress.inflights.full) {
    const entries = batchFrom(state, progress.next, batches);
    sendAppend(state, id, progress, entries);
    progress.next += entries.length;
    progress.inflights.add(progress.next - 1);
    progress.sentCommit = Math.min(log.safeCommit, progress.next - 1);
    progress.emptyAppendDue = false;
  }
  const lastIndex = progress.next - 1;
  const commit = Math.min(log.safeCommit, lastIndex);
  if (progress.emptyAppendDue) sendAppend(state, id, progress, NO_ENTRIES);
  else if (commit > progress.sentCommit) sendCommit(state, id, commit, lastIndex);
  progress.sentCommit = Math.max(progress.sentCommit, commit);
  progress.emptyAppendDue = false;
}

function sendAppend(state: RaftState, to: MemberId, progress: Progress, entries: readonly Entry[]): void {
  const previousIndex = progress.next - 1;
  const previousTerm = termInLog(state, previousIndex);
  const { id: from, term } = state;
  const commit = state.log.safeCommit;
  state.outbox.send({ type: 'append', from, to, term, previousIndex, previousTerm, entries, commit });
}

function sendCommit(state: RaftState, to: MemberId, commit: number, lastIndex: number): void {
  const { id: from, term } = state;
  state.outbox.send({ type: 'commit', from, to, term, commit, lastIndex, lastTerm: termInLog(state, lastIndex) });
}

function termInLog({ log }: RaftState, index: number): number {
  const term = log.termAt(index);
  assert(term !== undefined, `raft: entry ${index} is not in the log`);
  return term;
}

/** Sends a snapshot to a follower whose next entries are compacted (paper 7), unless the follower is inactive. */
function sendSnapshot(state: RaftState, to: MemberId, progress: Progress): void {
  if (!progress.recentActive) return;
  // The snapshot holds everything that is applied, so that few entries remain to be sent after it.
  const { applied } = state.log;
  const snapshot: SnapshotMetadata = { index: applied, term: termInLog(state, applied), confState: state.confState };
  progress.becomeSnapshot(snapshot.index);
  state.outbox.send({ type: 'snapshot', from: state.id, to, term: state.term, snapshot });
}

// A follower appends the leader's entries.

/** Accepts `leader` as the leader of the current term, and resets the election timer. */
function followLeader(state: RaftState, leader: MemberId): void {
  assert(state.role !== 'leader', `raft: ${leader} and ${state.id} both lead term ${state.term}`);
  if (state.role !== 'follower') state.becomeFollower(state.term, NOBODY);
  state.electionElapsed = 0;
  if (state.leader === leader) return;
  state.leader = leader;
  resendReads(state);
}

export function handleAppend(state: RaftState, message: AppendMessage): void {
  followLeader(state, message.from);
  notePeerCommit(state, message.commit);
  const { log } = state;
  const { previousIndex, previousTerm, entries } = message;
  if (previousIndex < log.commit) {
    // An old message: committed entries match every leader's log.
    state.outbox.acceptAppend(message.from, state.term, log.commit);
  } else if (log.termAt(previousIndex) === previousTerm) {
    const lastMatch = log.appendReceived(previousIndex, entries);
    log.commitTo(Math.min(message.commit, lastMatch));
    state.outbox.acceptAppend(message.from, state.term, lastMatch);
  } else {
    rejectAppend(state, message);
  }
}

/**
 * Rejects an append, with a hint of where the leader should retry. The hint skips all local entries that cannot match,
 * because their term is later than the leader's at that index.
 */
function rejectAppend(state: RaftState, { from: to, previousIndex, previousTerm }: AppendMessage): void {
  const hint = state.log.findConflictByTerm(previousIndex, previousTerm);
  state.outbox.send({
    type: 'appendAnswer',
    from: state.id,
    to,
    term: state.term,
    rejected: true,
    index: previousIndex,
    hintIndex: hint.index,
    hintTerm: hint.term,
    commit: state.log.safeCommit,
  });
}

export function handleCommit(state: RaftState, { from, commit, lastIndex, lastTerm }: CommitMessage): void {
  followLeader(state, from);
  notePeerCommit(state, commit);
  if (state.log.termAt(lastIndex) === lastTerm) learnCommit(state, from, commit);
}

function learnCommit({ log, outbox, term }: RaftState, leader: MemberId, commit: number): void {
  log.commitTo(commit);
  // The leader needs to know when the commit of a membership change is durable here, so acknowledge it after the sync.
  if (log.safeCommit < log.commit) outbox.acceptAppend(leader, term, log.commit);
}

export function handleHeartbeat(state: RaftState, message: HeartbeatMessage): void {
  followLeader(state, message.from);
  notePeerCommit(state, message.commit);
  learnCommit(state, message.from, message.commit);
  const { from: to, readRound } = message;
  const { id: from, term, log } = state;
  state.outbox.send({ type: 'heartbeatAnswer', from, to, term, commit: log.safeCommit, readRound });
}

/** The member has received the snapshot's data already. */
export function handleSnapshot(state: RaftState, message: SnapshotMessage): void {
  followLeader(state, message.from);
  const { log } = state;
  const { snapshot } = message;
  if (snapshot.index > log.commit) {
    if (log.termAt(snapshot.index) === snapshot.term) {
      // The log holds all these entries: only the commit index was behind.
      log.commitTo(snapshot.index);
    } else {
      log.restore(snapshot);
      state.confState = snapshot.confState;
      state.restoredSnapshot = snapshot;
    }
  }
  state.outbox.acceptAppend(message.from, state.term, log.commit);
}

// The leader counts the answers, and commits what a majority has persisted.

export function handleAppendAnswer(state: RaftState, message: AppendAnswerMessage): void {
  const progress = state.progress.get(message.from);
  if (progress === undefined) return;
  progress.recentActive = true;
  progress.knownCommit = Math.max(progress.knownCommit, message.commit);
  if (stepDownIfRemoved(state)) return;
  if (message.rejected) {
    // Backtrack by whole terms: below the hint index, no entry with a term above the hint term can match.
    const hint =
      message.hintTerm > 0
        ? state.log.findConflictByTerm(message.hintIndex, message.hintTerm).index
        : message.hintIndex;
    if (progress.rejected(message.index, hint)) state.replicationDue = true;
    return;
  }
  assert(message.index <= state.log.lastIndex, `raft: ${message.from} accepted entry ${message.index}, never sent`);
  const isNews = progress.accepted(message.index);
  if (!isNews && !(progress.state === 'probe' && message.index === progress.match)) return;
  switch (progress.state) {
    case 'probe':
      progress.becomeReplicate();
      break;
    case 'snapshot':
      if (progress.match >= state.log.snapshot.index) progress.becomeReplicate();
      break;
    case 'replicate':
      progress.inflights.freeTo(message.index);
      break;
  }
  state.replicationDue = true;
  advanceCommit(state);
  if (state.transferee === message.from) sendTimeoutNow(state);
}

export function handleHeartbeatAnswer(state: RaftState, message: HeartbeatAnswerMessage): void {
  const progress = state.progress.get(message.from);
  if (progress === undefined) return;
  progress.recentActive = true;
  progress.knownCommit = Math.max(progress.knownCommit, message.commit);
  if (stepDownIfRemoved(state)) return;
  progress.probeSent = false;
  progress.readRound = Math.max(progress.readRound, message.readRound);
  if (progress.match < state.log.lastIndex) {
    progress.emptyAppendDue = true;
    state.replicationDue = true;
  }
  confirmReads(state);
}

/** The leader counts its own entries only after its own sync (thesis 10.2.1). */
export function countOwnEntries(state: RaftState): void {
  state.progress.get(state.id)?.accepted(state.log.persisted.index);
  advanceCommit(state);
}

/** Commits what a majority has persisted, if it is of the leader's own term. This commits earlier terms too (5.4.2). */
export function advanceCommit(state: RaftState): void {
  const { log } = state;
  const reached = state.majority((progress) => progress.match);
  if (reached <= log.commit || log.termAt(reached) !== state.term) return;
  log.commitTo(reached);
  state.replicationDue = true;
}
