/**
 * Membership changes, one member at a time (thesis 4): who votes after a change, when a removed member may leave, and the
 * entry data that carries a change. That data is raftpb.ConfChange in proto2 (1 id, 2 type, 3 node_id, 4 context), so that
 * etcd's own tools can read the log.
 */
import { assert } from '../../common/base/errors.ts';
import { Progress } from './progress.ts';
import type { RaftState } from './state.ts';
import { NOBODY, type ConfState, type MemberId } from './types.ts';

/** raftpb.ConfChangeType. */
export const CONF_ADD_VOTER = 0;
export const CONF_REMOVE = 1;
export const CONF_UPDATE = 2;
export const CONF_ADD_LEARNER = 3;
export type ConfChangeType = typeof CONF_ADD_VOTER | typeof CONF_REMOVE | typeof CONF_UPDATE | typeof CONF_ADD_LEARNER;

export interface ConfChange {
  /** The proposer's request id. */
  readonly id: bigint;
  /**
   * Adding a learner as a voter promotes it. An update leaves voters and learners unchanged, and only carries
   * `context`.
   */
  readonly type: ConfChangeType;
  /**
   * NOBODY if the server rejected the change when applying it. The change is then a no-op that unblocks the next one.
   */
  readonly member: MemberId;
  /** The server's description of the member. Raft does not read it. */
  readonly context: Uint8Array;
}

/** The membership after `change`. A change that is in effect already gives an equal state. */
export function changedConfState(state: ConfState, change: ConfChange): ConfState {
  const { member } = change;
  if (member === NOBODY) return state;
  const voters = state.voters.filter((id) => id !== member);
  const learners = state.learners.filter((id) => id !== member);
  switch (change.type) {
    case CONF_ADD_VOTER:
      return { voters: sorted([...voters, member]), learners };
    case CONF_ADD_LEARNER:
      // A voter never becomes a learner in one step: that would shrink the quorum unnoticed.
      return state.voters.includes(member) ? state : { voters, learners: sorted([...learners, member]) };
    case CONF_REMOVE:
      return { voters, learners };
    case CONF_UPDATE:
      return state;
  }
}

export function checkConfState(state: ConfState): void {
  const all = [...state.voters, ...state.learners];
  assert(new Set(all).size === all.length, 'raft: the membership holds a member twice');
  assert(!all.includes(NOBODY), 'raft: the membership holds member 0');
  assert(state.learners.length === 0 || state.voters.length > 0, 'raft: the membership has learners but no voters');
}

function equalConfStates(a: ConfState, b: ConfState): boolean {
  return sameIds(a.voters, b.voters) && sameIds(a.learners, b.learners);
}

function sameIds(a: readonly MemberId[], b: readonly MemberId[]): boolean {
  return a.length === b.length && a.every((id) => b.includes(id));
}

function sorted(ids: readonly MemberId[]): MemberId[] {
  return [...ids].sort((a, b) => (a < b ? -1 : 1));
}

/** Applies a membership change. On a leader, the caller must then recheck commits and reads against the new quorum. */
export function applyConfChange(state: RaftState, change: ConfChange): void {
  const changed = changedConfState(state.confState, change);
  if (equalConfStates(changed, state.confState)) return;
  checkConfState(changed);
  const wasMember = state.isMember;
  state.confState = changed;
  if (state.isMember) state.removalCommit = undefined;
  else if (wasMember) state.removalCommit = state.log.commit;
  if (state.role === 'leader') updateProgress(state);
  else if (!state.isVoter && state.role !== 'follower') state.becomeFollower(state.term, NOBODY);
}

function updateProgress(state: RaftState): void {
  const { progress, confState, log, config } = state;
  const members = [...confState.voters, ...confState.learners];
  for (const id of progress.keys()) if (!members.includes(id)) progress.delete(id);
  for (const id of members) {
    const isLearner = confState.learners.includes(id);
    const known = progress.get(id);
    if (known !== undefined) {
      known.isLearner = isLearner;
      continue;
    }
    const added = new Progress(log.lastIndex + 1, isLearner, config.maxInflightMessages);
    // Give the new member one election timeout to respond before check-quorum counts it as inactive.
    added.recentActive = true;
    progress.set(id, added);
  }
  if (!confState.voters.includes(state.transferee)) state.transferee = NOBODY;
  state.replicationDue = true;
}

/**
 * Records a commit index reported by a peer. Peers report the commit of a membership change only after persisting it.
 */
export function notePeerCommit(state: RaftState, commit: number): void {
  state.peerCommit = Math.max(state.peerCommit, commit);
}

/**
 * Whether this member is removed and another one has persisted that. If this member left earlier, the only proof of its
 * removal could be lost, and the last of two members would wait for its vote forever.
 */
export function mayLeave(state: RaftState): boolean {
  return state.removalCommit !== undefined && state.peerCommit >= state.removalCommit;
}

/**
 * A removed leader keeps leading, without counting itself, until a majority of the others know that its removal is
 * committed (thesis 4.2.2). If it stepped down earlier, a member of the old quorum whose log is shorter could never be
 * elected. Returns whether it has stepped down.
 */
export function stepDownIfRemoved(state: RaftState): boolean {
  if (state.removalCommit === undefined) return false;
  notePeerCommit(
    state,
    state.majority((progress) => progress.knownCommit),
  );
  if (!mayLeave(state)) return false;
  state.becomeFollower(state.term, NOBODY);
  return true;
}

/**
 * Whether the log holds a change, not applied yet, that removes this leader from a cluster of two. The leader takes no
 * proposals until it is applied. With a longer log, it would refuse its vote to the other member. The other member needs
 * that vote if it forgets the removal in a crash, because a removed member votes but does not campaign.
 */
export function isLeavingOneBehind({ confState, log, id }: RaftState): boolean {
  if (confState.voters.length !== 2) return false;
  const change = log.lastConfChange;
  if (change === undefined || change.index <= log.applied) return false;
  return !changedConfState(confState, confChangeIn(change.data)).voters.includes(id);
}

const FIELD_ID = 0x08;
const FIELD_TYPE = 0x10;
const FIELD_MEMBER = 0x18;
const FIELD_CONTEXT = 0x22;

export function encodeConfChange(change: ConfChange): Uint8Array {
  const bytes: number[] = [];
  bytes.push(FIELD_ID, ...varint(change.id), FIELD_TYPE, change.type, FIELD_MEMBER, ...varint(change.member));
  if (change.context.length > 0) bytes.push(FIELD_CONTEXT, ...varint(BigInt(change.context.length)));
  const encoded = new Uint8Array(bytes.length + change.context.length);
  encoded.set(bytes);
  encoded.set(change.context, bytes.length);
  return encoded;
}

/** A no-op membership change. */
export const NO_CHANGE: ConfChange = { id: 0n, type: CONF_REMOVE, member: NOBODY, context: new Uint8Array(0) };

/**
 * The change in a log entry. An entry without a readable change has no effect, or else a member with such an entry in its
 * log could never start again.
 */
export function confChangeIn(data: Uint8Array): ConfChange {
  try {
    return decodeConfChange(data);
  } catch {
    return NO_CHANGE;
  }
}

/** Decodes a raftpb.ConfChange. Throws AssertionError if the bytes are malformed. */
export function decodeConfChange(data: Uint8Array): ConfChange {
  let at = 0;
  const readVarint = (): bigint => {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = data[at++];
      assert(byte !== undefined, 'raft: a membership change is cut short');
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asUintN(64, value);
    }
    assert(false, 'raft: a membership change holds a number of more than ten bytes');
  };
  let id = 0n;
  let type = 0n;
  let member: MemberId = NOBODY;
  let context: Uint8Array = new Uint8Array(0);
  while (at < data.length) {
    const tag = data[at++]!;
    switch (tag) {
      case FIELD_ID:
        id = readVarint();
        break;
      case FIELD_TYPE:
        type = readVarint();
        break;
      case FIELD_MEMBER:
        member = readVarint();
        break;
      case FIELD_CONTEXT: {
        const length = Number(readVarint());
        assert(at + length <= data.length, 'raft: a membership change is cut short');
        context = data.subarray(at, at + length);
        at += length;
        break;
      }
      default:
        assert(false, `raft: a membership change holds an unknown field (tag ${tag})`);
    }
  }
  assert(type <= 3n, `raft: a membership change has the unknown type ${type}`);
  return { id, type: Number(type) as ConfChangeType, member, context };
}

function varint(value: bigint): number[] {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, value);
  while (rest > 0x7fn) {
    bytes.push(Number(rest & 0x7fn) | 0x80);
    rest >>= 7n;
  }
  bytes.push(Number(rest));
  return bytes;
}
