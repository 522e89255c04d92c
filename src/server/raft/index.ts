/**
 * Raft as a pure state machine: calls and messages go in, `Ready` comes out. The names are those of the Raft paper,
 * Ongaro's thesis and etcd's raft library.
 *
 * Guarantees: a term has at most one leader; a committed entry stays committed; every member applies the same entries in
 * the same order; `Ready.messages` never acknowledge state that is not persisted.
 *
 * How to drive it:
 *
 *     while (raft.hasReady()) {
 *       const ready = raft.ready();
 *       send(ready.messages);
 *       write ready.snapshot, ready.entries and ready.hardState to the log, in this order; sync if ready.mustSync
 *       when this write and all earlier ones are persisted: send(ready.messagesAfterPersist); raft.persisted(ready.number)
 *       apply(ready.committed), with raft.applyConfChange for membership changes; then raft.applied(index)
 *       answer the reads of ready.readStates after their index is applied
 *     }
 *
 * The next Ready may be taken while an earlier one is written. Writes must be persisted in order.
 */
export { decodeMessage, encodeMessageParts } from './codec.ts';
export { RAFT_DEFAULTS, type RaftConfig, type RestoredState } from './config.ts';
export {
  CONF_ADD_LEARNER,
  CONF_ADD_VOTER,
  CONF_REMOVE,
  CONF_UPDATE,
  confChangeIn,
  encodeConfChange,
  NO_CHANGE,
  type ConfChange,
  type ConfChangeType,
} from './membership.ts';
export type { Message } from './messages.ts';
export { RaftNode, type Raft, type RaftStatus } from './node.ts';
export type { ProgressStatus } from './progress.ts';
export type { ProposeResult, ReadState, Ready, SoftState } from './ready.ts';
export {
  ENTRY_CONF_CHANGE,
  NOBODY,
  type ConfState,
  type Entry,
  type EntryType,
  type HardState,
  type MemberId,
  type SnapshotMetadata,
} from './types.ts';
