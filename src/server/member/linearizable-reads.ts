/**
 * Linearizable reads by ReadIndex (Raft thesis 6.4). Reads that arrive in one turn of the event loop share one
 * ReadIndex request, called a round. They are answered after this member has applied the index that the leader
 * confirmed.
 */
import { apiError, type ApiError } from '../../common/api/index.ts';
import type { Clock, Timer } from '../../common/base/clock.ts';
import { SequenceMap } from '../../common/base/sequence-map.ts';
import type { MemberMetrics } from '../metrics/member-metrics.ts';
import type { ReadState } from '../raft/index.ts';
import { requestTimeoutMs, type MemberSettings } from './parts.ts';

/** Called without an error when the store may be read. */
export type ReadWaiter = (error: ApiError | undefined) => void;

/** As etcd (server/etcdserver/v3_server.go, readIndexRetryTime). */
const RETRY_MS = 500;

interface Round {
  readonly waiters: ReadWaiter[];
  readonly startedMs: number;
  askedMs: number;
  /** The read index that the leader confirmed. Undefined until the leader has answered. */
  index: number | undefined;
}

export interface LinearizableReadsParts {
  readonly clock: Clock;
  readonly settings: Pick<MemberSettings, 'electionMs'>;
  readonly metrics: Pick<MemberMetrics, 'slowReadIndexes' | 'readIndexesFailed'>;
}

export class LinearizableReads {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #metrics: LinearizableReadsParts['metrics'];
  /** Issues ReadIndex requests. Raft may drop one, in which case it is retried. */
  readonly #member: { requestReadIndex(context: number): void };
  readonly #rounds = new SequenceMap<Round>();
  #arriving: ReadWaiter[] = [];
  #lastContext = 0;
  #appliedIndex = 0;
  #check: Timer | undefined;

  constructor(parts: LinearizableReadsParts, member: { requestReadIndex(context: number): void }) {
    this.#clock = parts.clock;
    this.#timeoutMs = requestTimeoutMs(parts.settings);
    this.#metrics = parts.metrics;
    this.#member = member;
  }

  wait(waiter: ReadWaiter): void {
    if (this.#arriving.push(waiter) === 1) this.#clock.soon(() => this.#startRound());
  }

  onReadState(state: ReadState): void {
    const round = this.#rounds.get(state.context);
    if (round === undefined) return;
    round.index = state.index;
    if (state.index <= this.#appliedIndex) this.#finish(state.context, round, undefined);
  }

  onApplied(index: number): void {
    this.#appliedIndex = index;
    if (this.#rounds.size === 0) return;
    for (const [context, round] of this.#rounds.inOrder()) {
      if (round.index !== undefined && round.index <= index) this.#finish(context, round, undefined);
    }
  }

  /**
   * Handles a leader change. As in etcd, the oldest unanswered ReadIndex request fails. Raft resends the other requests
   * to the new leader. Source: server/etcdserver/v3_server.go, requestCurrentIndex.
   */
  onLeaderChanged(): void {
    for (const [context, round] of this.#rounds.inOrder()) {
      if (round.index !== undefined) continue;
      this.#metrics.readIndexesFailed.value++;
      this.#finish(context, round, apiError('leaderChanged'));
      return;
    }
  }

  stop(): void {
    this.#check?.cancel();
    const arriving = this.#arriving;
    this.#arriving = [];
    for (const waiter of arriving) waiter(apiError('stopped'));
    for (const [context, round] of this.#rounds.inOrder()) this.#finish(context, round, apiError('stopped'));
  }

  #startRound(): void {
    const waiters = this.#arriving;
    if (waiters.length === 0) return;
    this.#arriving = [];
    const context = ++this.#lastContext;
    const nowMs = this.#clock.nowMs();
    this.#rounds.set(context, { waiters, startedMs: nowMs, askedMs: nowMs, index: undefined });
    this.#member.requestReadIndex(context);
    if (this.#check === undefined) this.#scheduleCheck();
  }

  #scheduleCheck(): void {
    this.#check = this.#clock.after(RETRY_MS, () => {
      this.#check = undefined;
      this.#checkRounds();
      if (this.#rounds.size > 0) this.#scheduleCheck();
    });
  }

  #checkRounds(): void {
    const nowMs = this.#clock.nowMs();
    for (const [context, round] of this.#rounds.inOrder()) {
      if (nowMs - round.startedMs >= this.#timeoutMs) {
        this.#metrics.readIndexesFailed.value++;
        this.#finish(context, round, apiError('timeout'));
      } else if (round.index === undefined && nowMs - round.askedMs >= RETRY_MS) {
        this.#metrics.slowReadIndexes.value++;
        round.askedMs = nowMs;
        this.#member.requestReadIndex(context);
      }
    }
  }

  #finish(context: number, round: Round, error: ApiError | undefined): void {
    // The callback of an earlier read may already have completed this batch of reads.
    if (!this.#rounds.delete(context)) return;
    for (const waiter of round.waiters) waiter(error);
  }
}
