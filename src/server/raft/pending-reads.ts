/**
 * Linearizable reads that wait for a read index (thesis 6.4).
 *
 * Reads from this member's clients are batched into bundles. A follower forwards each bundle to the leader and retries
 * until it is answered. The leader puts the bundles of all members into a round. A quorum confirms the round by
 * responding to a heartbeat that was sent after the round began.
 */
import { assert } from '../../common/base/errors.ts';
import type { ReadState } from './ready.ts';
import type { MemberId } from './types.ts';

/** A ReadIndex request from another member, which covers a batch of its reads. */
export interface RemoteRead {
  readonly from: MemberId;
  readonly session: number;
  readonly request: number;
}

interface Round {
  readonly number: number;
  readonly index: number;
  /** The IDs of this member's own linearizable reads. */
  readonly contexts: readonly number[];
  readonly remote: readonly RemoteRead[];
}

/** The maximum number of unanswered ReadIndex requests from a follower. Further reads wait and are batched together. */
const MAX_FORWARDED_BUNDLES = 16;

export class PendingReads {
  readonly #maxPending: number;
  #pending = 0;
  /** Local reads that have not been forwarded or added to a ReadIndex round yet. */
  #own: number[] = [];
  /** On a follower: the IDs of the reads in each forwarded ReadIndex request, by request number. */
  readonly #forwarded = new Map<number, readonly number[]>();
  #lastRequest = 0;
  /** Leaders: ReadIndex requests from other members that wait for the next round. */
  #remote: RemoteRead[] = [];
  /** On a leader: the batches of reads (rounds) that a quorum has yet to confirm by heartbeat, oldest first. */
  #rounds: Round[] = [];
  #lastRound = 0;
  #answered: ReadState[] = [];

  constructor(maxPending: number) {
    this.#maxPending = maxPending;
  }

  add(context: number): boolean {
    if (this.#pending >= this.#maxPending) return false;
    this.#pending++;
    this.#own.push(context);
    return true;
  }

  /** Leaders: queues a ReadIndex request from another member. Duplicates are each answered. */
  addRemote(read: RemoteRead): void {
    if (this.#remote.length < this.#maxPending) this.#remote.push(read);
  }

  get canStartRound(): boolean {
    return this.#own.length > 0 || this.#remote.length > 0;
  }

  /** On a leader: batches all waiting reads into a ReadIndex round with the read index `index`. Returns its number. */
  startRound(index: number): number {
    this.#rounds.push({ number: ++this.#lastRound, index, contexts: this.#own, remote: this.#remote });
    this.#own = [];
    this.#remote = [];
    return this.#lastRound;
  }

  /** On a leader: the number of the newest unconfirmed ReadIndex round, or 0 if there is none. */
  get newestRound(): number {
    return this.#rounds.at(-1)?.number ?? 0;
  }

  /**
   * On a leader: completes all ReadIndex rounds up to `confirmed`, which a quorum has acknowledged. Returns the
   * responses to send to other members.
   */
  confirm(confirmed: number): (RemoteRead & { index: number })[] {
    const answers: (RemoteRead & { index: number })[] = [];
    let done = 0;
    for (const { number, index, contexts, remote } of this.#rounds) {
      if (number > confirmed) break;
      done++;
      this.#answer(contexts, index);
      for (const read of remote) answers.push({ ...read, index });
    }
    this.#rounds.splice(0, done);
    return answers;
  }

  /** Requeues local reads for the next leader. Drops remote reads, which their senders retry. */
  stopLeading(): void {
    for (const { contexts } of this.#rounds) this.#own.push(...contexts);
    this.#rounds = [];
    this.#remote = [];
  }

  /** Requeues the reads that were forwarded to the old leader, so that this member answers them as the new leader. */
  startLeading(): void {
    for (const contexts of this.#forwarded.values()) this.#own.push(...contexts);
    this.#forwarded.clear();
  }

  get canForward(): boolean {
    return this.#own.length > 0 && this.#forwarded.size < MAX_FORWARDED_BUNDLES;
  }

  /** On a follower: batches the waiting reads into one ReadIndex request, and returns its number. */
  forward(): number {
    this.#forwarded.set(++this.#lastRequest, this.#own);
    this.#own = [];
    return this.#lastRequest;
  }

  /** On a follower: the numbers of the ReadIndex requests that the leader has not answered. */
  get unanswered(): Iterable<number> {
    return this.#forwarded.keys();
  }

  answerForwarded(request: number, index: number): void {
    const contexts = this.#forwarded.get(request);
    if (contexts === undefined) return;
    this.#forwarded.delete(request);
    this.#answer(contexts, index);
  }

  #answer(contexts: readonly number[], index: number): void {
    this.#pending -= contexts.length;
    assert(this.#pending >= 0, 'raft: a read was answered twice');
    for (const context of contexts) this.#answered.push({ context, index });
  }

  get hasAnswered(): boolean {
    return this.#answered.length > 0;
  }

  takeAnswered(): readonly ReadState[] {
    const answered = this.#answered;
    this.#answered = [];
    return answered;
  }
}
