/** The messages between members, and the outbox in which they wait for the next Ready. */
import { NOBODY, type Entry, type EntryType, type MemberId, type SnapshotMetadata } from './types.ts';

interface Envelope {
  readonly from: MemberId;
  readonly to: MemberId;
  /** The sender's term. A pre-vote names the term that its sender would campaign in. */
  readonly term: number;
}

/** AppendEntries (Raft paper 5.3). Without entries it probes where the logs match. */
export interface AppendMessage extends Envelope {
  readonly type: 'append';
  readonly previousIndex: number;
  readonly previousTerm: number;
  /** Shared by the messages of one batch: never changed. */
  readonly entries: readonly Entry[];
  readonly commit: number;
}

export interface AppendAnswerMessage extends Envelope {
  readonly type: 'appendAnswer';
  readonly rejected: boolean;
  /** Accepted: up to this index the log matches the leader's and is persisted. Rejected: the append's previousIndex. */
  readonly index: number;
  /**
   * For a rejected append: the last index that may match the leader's log, and its term (paper 5.3, fast backtracking).
   */
  readonly hintIndex: number;
  readonly hintTerm: number;
  /** The sender's commit index. */
  readonly commit: number;
}

/**
 * Announces the commit index when there are no entries to send. Needs no response, which would only wake the leader.
 */
export interface CommitMessage extends Envelope {
  readonly type: 'commit';
  /** At most `lastIndex`. The follower accepts this commit index only if its entry at `lastIndex` has `lastTerm`. */
  readonly commit: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
}

export interface HeartbeatMessage extends Envelope {
  readonly type: 'heartbeat';
  readonly commit: number;
  /** The latest ReadIndex round, which a response to this heartbeat confirms. 0 if no read is pending. */
  readonly readRound: number;
}

export interface HeartbeatAnswerMessage extends Envelope {
  readonly type: 'heartbeatAnswer';
  readonly commit: number;
  readonly readRound: number;
}

/** RequestVote (5.2, 5.4.1), and the pre-vote of thesis 9.6, which does not raise the term. */
export interface VoteMessage extends Envelope {
  readonly type: 'vote' | 'preVote';
  readonly lastIndex: number;
  readonly lastTerm: number;
  /** Set for a leadership transfer (thesis 3.10), in which members vote even if they have a live leader. */
  readonly transfer: boolean;
}

export interface VoteAnswerMessage extends Envelope {
  readonly type: 'voteAnswer' | 'preVoteAnswer';
  readonly rejected: boolean;
}

/** InstallSnapshot (paper 7), for a follower whose next entry is compacted. The data is transferred outside of Raft. */
export interface SnapshotMessage extends Envelope {
  readonly type: 'snapshot';
  readonly snapshot: SnapshotMetadata;
}

/** Tells the receiver to campaign at once (thesis 3.10). */
export interface TimeoutNowMessage extends Envelope {
  readonly type: 'timeoutNow';
}

/** Proposals that a follower forwards to the leader. The leader takes them at most once, and only in this term. */
export interface ProposeMessage extends Envelope {
  readonly type: 'propose';
  /** A random ID that the sender picks at each startup. */
  readonly session: number;
  /** Increases within the session. The leader drops duplicate and out-of-order messages. */
  readonly sequence: number;
  readonly entryType: EntryType;
  readonly data: readonly Uint8Array[];
}

/** A linearizable read that a follower forwards to the leader (thesis 6.4). */
export interface ReadIndexMessage extends Envelope {
  readonly type: 'readIndex';
  readonly session: number;
  readonly request: number;
}

export interface ReadIndexAnswerMessage extends Envelope {
  readonly type: 'readIndexAnswer';
  readonly session: number;
  readonly request: number;
  readonly index: number;
}

export type Message =
  | AppendMessage
  | AppendAnswerMessage
  | CommitMessage
  | HeartbeatMessage
  | HeartbeatAnswerMessage
  | VoteMessage
  | VoteAnswerMessage
  | SnapshotMessage
  | TimeoutNowMessage
  | ProposeMessage
  | ReadIndexMessage
  | ReadIndexAnswerMessage;

export type MessageType = Message['type'];

/** The messages since the last Ready, grouped by whether they must wait for the WAL sync. */
export class Outbox {
  #messages: Message[] = [];
  #messagesAfterPersist: Message[] = [];
  /** Accepted appends share one acknowledgment per Ready, for the highest index, which covers all lower ones. */
  #acceptedFrom: MemberId = NOBODY;
  #acceptedTerm = 0;
  #acceptedIndex = 0;

  /** Queues a message that may be sent before the WAL sync. */
  send(message: Message): void {
    this.#messages.push(message);
  }

  /** Queues a message, such as a vote, that may be sent only once the state it reports is durable. */
  sendAfterPersist(message: Message): void {
    this.#messagesAfterPersist.push(message);
  }

  /** Answers the leader that this member's log matches up to `index`, after the entries are persisted. */
  acceptAppend(leader: MemberId, term: number, index: number): void {
    const same = leader === this.#acceptedFrom && term === this.#acceptedTerm;
    this.#acceptedFrom = leader;
    this.#acceptedTerm = term;
    this.#acceptedIndex = same ? Math.max(this.#acceptedIndex, index) : index;
  }

  get isEmpty(): boolean {
    return this.#messages.length === 0 && this.#messagesAfterPersist.length === 0 && this.#acceptedFrom === NOBODY;
  }

  takeMessages(): readonly Message[] {
    const messages = this.#messages;
    this.#messages = [];
    return messages;
  }

  takeMessagesAfterPersist(from: MemberId, commit: number): readonly Message[] {
    const messages = this.#messagesAfterPersist;
    this.#messagesAfterPersist = [];
    if (this.#acceptedFrom !== NOBODY) {
      messages.push({
        type: 'appendAnswer',
        from,
        to: this.#acceptedFrom,
        term: this.#acceptedTerm,
        rejected: false,
        index: this.#acceptedIndex,
        hintIndex: 0,
        hintTerm: 0,
        commit,
      });
      this.#acceptedFrom = NOBODY;
    }
    return messages;
  }
}
