/** The leader's view of each member's replication progress, and quorum calculations. */
import { assert } from '../../common/base/errors.ts';

/**
 * - probe: the leader does not know where the logs match. It sends one append, and the next after an answer.
 * - replicate: the logs match. The leader sends appends without waiting for answers, as many as the window allows.
 * - snapshot: the entries that the member needs are compacted. The leader sends nothing until the snapshot is installed
 *   or has failed.
 */
export type ProgressState = 'probe' | 'replicate' | 'snapshot';

export interface ProgressStatus {
  readonly match: number;
  readonly next: number;
  readonly state: ProgressState;
  /** The leader heard from the member since the last check of the quorum. */
  readonly recentActive: boolean;
  readonly isLearner: boolean;
  readonly inflightMessages: number;
}

export class Progress {
  /** The last index that the member has persisted, as far as the leader knows. Never decreases, always < next. */
  match = 0;
  /** The next entry to send. */
  next: number;
  state: ProgressState = 'probe';
  isLearner: boolean;
  recentActive = false;
  /** In the probe state: whether an append is awaiting its response. */
  probeSent = false;
  /** In the replicate state: whether to send an empty append, to find out if an earlier append was lost. */
  emptyAppendDue = false;
  /** In the snapshot state: the index of the snapshot that is being sent. */
  pendingSnapshot = 0;
  /** The highest commit index sent together with the entries that it covers. */
  sentCommit = 0;
  /** The commit index in the member's last answers. */
  knownCommit = 0;
  /** The newest ReadIndex round that the member has confirmed with a heartbeat response. */
  readRound = 0;
  readonly inflights: Inflights;

  constructor(next: number, isLearner: boolean, maxInflightMessages: number) {
    this.next = next;
    this.isLearner = isLearner;
    this.inflights = new Inflights(maxInflightMessages);
  }

  becomeProbe(): void {
    // The snapshot may be installed already, so the entries after it are tried first.
    const next = this.state === 'snapshot' ? Math.max(this.match, this.pendingSnapshot) + 1 : this.match + 1;
    this.#enter('probe');
    this.next = next;
  }

  becomeReplicate(): void {
    this.#enter('replicate');
    this.next = this.match + 1;
  }

  becomeSnapshot(index: number): void {
    this.#enter('snapshot');
    this.pendingSnapshot = index;
  }

  #enter(state: ProgressState): void {
    this.state = state;
    this.probeSent = false;
    this.emptyAppendDue = false;
    this.pendingSnapshot = 0;
    this.sentCommit = this.knownCommit;
    this.inflights.reset();
  }

  /** The member has persisted everything up to `index`. False if the leader knew that already. */
  accepted(index: number): boolean {
    this.next = Math.max(this.next, index + 1);
    if (index <= this.match) return false;
    this.match = index;
    this.probeSent = false;
    return true;
  }

  /**
   * The member rejected the append after `rejectedIndex`; its log may match up to `hintIndex`. False if the answer is out
   * of date.
   */
  rejected(rejectedIndex: number, hintIndex: number): boolean {
    if (rejectedIndex <= this.match) return false;
    if (this.state === 'replicate') {
      this.becomeProbe();
      return true;
    }
    if (this.state !== 'probe' || this.next - 1 !== rejectedIndex) return false;
    this.next = Math.max(Math.min(rejectedIndex, hintIndex + 1), this.match + 1);
    this.probeSent = false;
    return true;
  }

  status(): ProgressStatus {
    return {
      match: this.match,
      next: this.next,
      state: this.state,
      recentActive: this.recentActive,
      isLearner: this.isLearner,
      inflightMessages: this.inflights.count,
    };
  }
}

/** A ring buffer with the last index of each unacknowledged append message to one member. */
export class Inflights {
  readonly #lastIndexes: Float64Array;
  #oldest = 0;
  #count = 0;

  constructor(capacity: number) {
    this.#lastIndexes = new Float64Array(capacity);
  }

  get count(): number {
    return this.#count;
  }

  get full(): boolean {
    return this.#count === this.#lastIndexes.length;
  }

  /** `lastIndex` must rise from call to call. */
  add(lastIndex: number): void {
    assert(!this.full, 'raft: more append messages than the window holds');
    this.#lastIndexes[(this.#oldest + this.#count) % this.#lastIndexes.length] = lastIndex;
    this.#count++;
  }

  /** Frees all in-flight messages up to the acknowledged `index`. */
  freeTo(index: number): void {
    while (this.#count > 0 && this.#lastIndexes[this.#oldest]! <= index) {
      this.#oldest = (this.#oldest + 1) % this.#lastIndexes.length;
      this.#count--;
    }
  }

  reset(): void {
    this.#count = 0;
  }
}

export function quorumSize(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/** The highest value, such as a log index, that a majority has reached, given one value per voter. 0 without voters. */
export function majorityReached(reached: readonly number[]): number {
  if (reached.length === 0) return 0;
  const descending = [...reached].sort((a, b) => b - a);
  return descending[quorumSize(reached.length) - 1]!;
}

export type VoteResult = 'won' | 'lost' | 'pending';

/** `votes` holds one vote for each voter: granted, refused, or undefined if it has not arrived. */
export function countVotes(votes: readonly (boolean | undefined)[]): VoteResult {
  const needed = quorumSize(votes.length);
  const granted = votes.filter((vote) => vote === true).length;
  const refused = votes.filter((vote) => vote === false).length;
  if (granted >= needed) return 'won';
  return votes.length - refused < needed ? 'lost' : 'pending';
}
