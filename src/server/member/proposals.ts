/**
 * Client requests on their way through raft. Requests that arrive in one turn of the event loop are proposed together. Each
 * is answered when this member applies its entry.
 */
import { apiError, type ApiError } from '../../common/api/index.ts';
import type { Clock, Timer } from '../../common/base/clock.ts';
import type { Random } from '../../common/base/random.ts';
import { SequenceMap } from '../../common/base/sequence-map.ts';
import { Slab, type SlabSizes } from '../../common/base/allocation.ts';
import {
  raftRequestSize,
  readRaftRequest,
  writeRaftRequest,
  type RaftRequestKind,
} from '../../common/wire/messages/index.ts';
import { ANONYMOUS, type Caller } from '../mvcc/index.ts';
import type { ProposeResult } from '../raft/index.ts';
import type { BackendCommitter } from './backend-committer.ts';
import type { Leadership } from './leadership.ts';
import { requestTimeoutMs, type MemberSettings } from './parts.ts';

/** Receives the outcome of a proposal. Exactly one of the two methods is called, once. */
export interface ProposalWaiter<Result> {
  applied(result: Result): void;
  failed(error: ApiError): void;
}

/** A waiter that ignores the outcome, for proposals that their sender repeats if they are lost. */
export const UNAWAITED: ProposalWaiter<unknown> = { applied: () => undefined, failed: () => undefined };

/** A request that was proposed on this member and is not applied yet. */
export interface PendingProposal<Result> {
  readonly waiter: ProposalWaiter<Result>;
  readonly sinceMs: number;
}

/**
 * Proposals are rejected while more than this many committed entries are unapplied. Source: etcd
 * server/etcdserver/v3_server.go, maxGapBetweenApplyAndCommitIndex.
 */
const MAX_UNAPPLIED_ENTRIES = 5000;
/** These two limit the memory while there is no leader. etcd has no such limits. */
const MAX_PENDING = 200_000;
const MAX_GATHERED_BYTES = 512 * 1024 * 1024;
/** How often pending proposals are checked against their timeout, which is 5 s plus two election timeouts. */
const CHECK_INTERVAL_MS = 250;
/** A request ID is a random prefix (below SESSIONS) × SEQUENCES + a counter, so it stays below 2^53. */
const SESSIONS = 2 ** 21;
const SEQUENCES = 2 ** 32;
/**
 * Slab allocation suits log entries: they are created and dropped in order, so a slab's entries have similar lifetimes.
 */
const ENTRY_SLABS: SlabSizes = { slabBytes: 64 * 1024, largestPieceBytes: 8 * 1024 };

export interface ProposalsParts {
  readonly clock: Clock;
  readonly random: Random;
  readonly settings: Pick<MemberSettings, 'electionMs'>;
}

/** What `Proposals` needs of its member. */
export interface ProposingMember {
  readonly unappliedEntries: number;
  proposeEntries(data: readonly Uint8Array[]): ProposeResult;
}

export class Proposals<Result> {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #timeoutMs: number;
  readonly #member: ProposingMember;
  readonly #leadership: Pick<Leadership, 'isLeaderReachable' | 'timeoutError'>;
  readonly #committer: Pick<BackendCommitter, 'isBehind'>;
  readonly #pending = new SequenceMap<PendingProposal<Result>>();
  /**
   * The high part of every request ID. Randomized at startup, so that an entry from before a restart never matches a
   * new request.
   */
  #session: number;
  readonly #slab = new Slab(ENTRY_SLABS, (bytes) => Buffer.allocUnsafeSlow(bytes));
  #sequence = 0;
  #gathered: Uint8Array[] = [];
  #gatheredBytes = 0;
  #isFlushScheduled = false;
  /** Set if `flush` was called reentrantly, while it was proposing a batch to Raft. */
  #isFlushedAgain = false;
  #check: Timer | undefined;
  #isStopped = false;
  failures = 0;

  constructor(
    parts: ProposalsParts,
    member: ProposingMember,
    leadership: Pick<Leadership, 'isLeaderReachable' | 'timeoutError'>,
    committer: Pick<BackendCommitter, 'isBehind'>,
  ) {
    this.#clock = parts.clock;
    this.#random = parts.random;
    this.#timeoutMs = requestTimeoutMs(parts.settings);
    this.#member = member;
    this.#leadership = leadership;
    this.#committer = committer;
    this.#session = parts.random.below(SESSIONS);
  }

  get pending(): number {
    return this.#pending.size;
  }

  /** Queues a request for the next batch. `encoded` is copied into the log entry unchanged. */
  submit(kind: RaftRequestKind, encoded: Uint8Array, waiter: ProposalWaiter<Result>, caller: Caller = ANONYMOUS): void {
    if (this.#isStopped) {
      waiter.failed(apiError('stopped'));
      return;
    }
    const isFull = this.#pending.size >= MAX_PENDING || this.#gatheredBytes >= MAX_GATHERED_BYTES;
    if (isFull || this.#member.unappliedEntries > MAX_UNAPPLIED_ENTRIES || this.#committer.isBehind) {
      waiter.failed(apiError('tooManyRequests'));
      return;
    }
    const id = this.#nextId();
    this.#pending.set(id, { waiter, sinceMs: this.#clock.nowMs() });
    const { username, revision } = caller;
    const data = this.#slab.take(raftRequestSize(id, username, revision, kind, encoded));
    writeRaftRequest(id, username, revision, kind, encoded, data, 0);
    this.#gatheredBytes += data.length;
    this.#gathered.push(data);
    this.#scheduleFlush();
    this.#check ??= this.#scheduleCheck();
  }

  /** Removes and returns the request with this id. Undefined if it was proposed elsewhere, or before a restart. */
  take(id: number): PendingProposal<Result> | undefined {
    const pending = this.#pending.get(id);
    if (pending !== undefined) this.#pending.delete(id);
    return pending;
  }

  /** Proposes the queued requests. If no leader is reachable, they stay queued until one is, or until they time out. */
  flush(): void {
    this.#isFlushScheduled = false;
    this.#isFlushedAgain = true;
    if (this.#gathered.length === 0 || this.#isStopped || !this.#leadership.isLeaderReachable) return;
    // `proposeEntries` may find a leader, which calls `flush` again, or answer a client, which submits more. So the batch is
    // taken out first. Otherwise it would be proposed and applied twice.
    const data = this.#gathered;
    const bytes = this.#gatheredBytes;
    this.#gathered = [];
    this.#gatheredBytes = 0;
    this.#isFlushedAgain = false;
    const result = this.#member.proposeEntries(data);
    if (result.kind !== 'dropped') return;
    if (result.reason !== 'no leader') {
      for (const item of data) this.#fail(readRaftRequest(item).id, apiError('proposalDropped'));
      return;
    }
    this.#gathered = [...data, ...this.#gathered];
    this.#gatheredBytes += bytes;
    if (this.#isFlushedAgain) this.#scheduleFlush();
  }

  stop(): void {
    this.#isStopped = true;
    this.#check?.cancel();
    this.#gathered = [];
    const pending = this.#pending.inOrder();
    this.#pending.clear();
    for (const [, { waiter }] of pending) waiter.failed(apiError('stopped'));
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    this.#clock.soon(() => this.flush());
  }

  #nextId(): number {
    this.#sequence = (this.#sequence + 1) % SEQUENCES;
    // Start a new session when the sequence number wraps, so that request IDs stay unique.
    if (this.#sequence === 0) this.#session = this.#random.below(SESSIONS);
    return this.#session * SEQUENCES + this.#sequence;
  }

  #fail(id: number, error: ApiError): void {
    const pending = this.take(id);
    if (pending === undefined) return;
    this.failures++;
    pending.waiter.failed(error);
  }

  #scheduleCheck(): Timer {
    return this.#clock.after(CHECK_INTERVAL_MS, () => {
      this.#failOverdue();
      this.#check = this.#pending.size > 0 ? this.#scheduleCheck() : undefined;
    });
  }

  #failOverdue(): void {
    const overdueMs = this.#clock.nowMs() - this.#timeoutMs;
    const overdue: number[] = [];
    this.#pending.forEach(({ sinceMs }, id) => {
      if (sinceMs <= overdueMs) overdue.push(id);
    });
    if (overdue.length === 0) return;
    const waiting = new Set(this.#gathered.map((data) => readRaftRequest(data).id));
    for (const id of overdue.sort((a, b) => a - b)) {
      const pending = this.#pending.get(id);
      if (pending !== undefined) this.#fail(id, this.#leadership.timeoutError(pending.sinceMs, !waiting.has(id)));
    }
    this.#dropFailed();
  }

  /** A request that timed out before there was a leader must not be proposed later: its client was told that it failed. */
  #dropFailed(): void {
    if (this.#gathered.length === 0) return;
    this.#gathered = this.#gathered.filter((data) => this.#pending.has(readRaftRequest(data).id));
    this.#gatheredBytes = this.#gathered.reduce((sum, data) => sum + data.length, 0);
  }
}
