/** What raft hands to the member: `Ready`, and the results of proposals. */
import type { Message } from './messages.ts';
import type { Entry, HardState, MemberId, SnapshotMetadata } from './types.ts';

export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader';

/** State that need not survive a restart. */
export interface SoftState {
  readonly role: Role;
  /** NOBODY while no leader is known. */
  readonly leader: MemberId;
}

/** The read with this context may be answered after `index` is applied. */
export interface ReadState {
  readonly context: number;
  readonly index: number;
}

export interface Ready {
  /** The sequence number of this Ready, starting at 1. Pass it to `persisted`. */
  readonly number: number;
  /** The new role and leader, if either has changed. */
  readonly softState: SoftState | undefined;
  /** A snapshot to install before writing `entries`. It replaces the log and the state. */
  readonly snapshot: SnapshotMetadata | undefined;
  /** Entries to write to the log. Each replaces any earlier entry with the same index, and all entries after that. */
  readonly entries: readonly Entry[];
  /**
   * The new hard state, if it has changed. Write it AFTER the entries: if a torn write kept the commit index and lost
   * the entries, the stale entries at those indexes would count as committed.
   */
  readonly hardState: HardState | undefined;
  /** The write needs a sync. False if only the commit index rose and no membership change waits for it. */
  readonly mustSync: boolean;
  /** Entries to apply in order before calling `applied`. This member has persisted all of them. */
  readonly committed: readonly Entry[];
  /** Messages to send immediately, in parallel with the sync (thesis 10.2.1). */
  readonly messages: readonly Message[];
  /** Messages that depend on durable state. Send them only after this Ready AND all earlier ones are persisted. */
  readonly messagesAfterPersist: readonly Message[];
  readonly readStates: readonly ReadState[];
}

export type ProposeResult =
  | { readonly kind: 'accepted'; readonly firstIndex: number; readonly term: number }
  /** Sent to the leader. The message may get lost. */
  | { readonly kind: 'forwarded'; readonly leader: MemberId }
  | { readonly kind: 'dropped'; readonly reason: DropReason };

export type DropReason = 'no leader' | 'leadership transfer' | 'membership change pending' | 'not a member';
