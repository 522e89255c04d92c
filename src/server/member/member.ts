/**
 * One member, which combines raft, the store and the membership. Requests enter the log in `propose`. `#turn` processes
 * each raft Ready, in an order that ensures that nothing is acknowledged before it is durable.
 */
import { apiError } from '../../common/api/index.ts';
import type { Timer } from '../../common/base/clock.ts';
import { errorMessage } from '../../common/base/errors.ts';
import { encodeHeaderPrefix, raftRequestSize, type RaftRequestKind } from '../../common/wire/messages/index.ts';
import { Access } from '../auth/access.ts';
import type { AuthStore } from '../auth/auth-store.ts';
import { ANONYMOUS, type Applied, type Store } from '../mvcc/index.ts';
import {
  NOBODY,
  type ConfChange,
  type Entry,
  type MemberId,
  type Message,
  type ProposeResult,
  type Ready,
  type SnapshotMetadata,
  type SoftState,
} from '../raft/index.ts';
import { Applier, checkForwarded } from './applier.ts';
import { hexId } from '../peer/membership.ts';
import { BackendCommitter } from './backend-committer.ts';
import { Hashing } from './hashing.ts';
import { LeaderAssurance, Leadership } from './leadership.ts';
import { LinearizableReads, type ReadWaiter } from './linearizable-reads.ts';
import { LogCompactor } from './log-compactor.ts';
import { MembershipChanges } from './membership-changes.ts';
import type { MemberObserver, MemberParts } from './parts.ts';
import { Proposals, type ProposalWaiter } from './proposals.ts';
import { SnapshotExchange } from './snapshot-exchange.ts';

/** Entries to apply before yielding, about 3 ms of work. A turn of the event loop must stay under 10 ms. */
const ENTRIES_PER_RUN = 1000;

/** A Ready whose entries are being written to the log. */
interface Write {
  readonly ready: Ready;
  isPersisted: boolean;
}

export class Member {
  readonly parts: MemberParts;
  readonly headerPrefix: Buffer;
  readonly leadership: Leadership;
  readonly assurance: LeaderAssurance;
  readonly proposals: Proposals<Applied>;
  readonly reads: LinearizableReads;
  readonly changes: MembershipChanges;
  /** Authenticates callers and checks their permissions. */
  readonly access: Access;
  readonly hashing: Hashing;
  readonly #observer: MemberObserver;
  readonly #committer: BackendCommitter;
  readonly #logCompactor: LogCompactor;
  readonly #applier: Applier;
  readonly #snapshots: SnapshotExchange;
  /** Pending WAL writes in Ready order, which is the order in which they must be acknowledged. */
  readonly #writes: Write[] = [];
  #commitIndex = 0;
  #appliedIndex: number;
  #tickTimer: Timer | undefined;
  #lastTickMs = 0;
  #hadLeader = false;
  #isWoken = false;
  #isRunning = false;
  #isInstalling = false;
  #isStopped = false;

  constructor(parts: MemberParts, observer: MemberObserver) {
    this.parts = parts;
    this.#observer = observer;
    this.headerPrefix = encodeHeaderPrefix(parts.clusterId, parts.id);
    this.hashing = new Hashing(parts.clock);
    this.leadership = new Leadership(parts);
    this.assurance = new LeaderAssurance(this, parts.clock, parts.settings.electionMs);
    this.#committer = new BackendCommitter(parts);
    this.#appliedIndex = this.store.appliedIndex;
    this.access = new Access(this, parts.settings.auth, this.#committer.tokens, parts.clock);
    this.proposals = new Proposals(parts, this, this.leadership, this.#committer);
    this.reads = new LinearizableReads(parts, this);
    this.reads.onApplied(this.#appliedIndex);
    this.#logCompactor = new LogCompactor(parts, this.#committer);
    this.changes = new MembershipChanges(parts, this.#logCompactor, this.leadership);
    this.#applier = new Applier(parts, this.#committer, this.proposals, this.changes, this.leadership, observer);
    this.#snapshots = new SnapshotExchange(parts, this.#committer, this.#logCompactor, this);
  }

  /** The current store. Do not keep a reference, because a snapshot from the leader replaces it. */
  get store(): Store {
    return this.#committer.store;
  }

  /** The current auth store. Do not keep a reference, because a snapshot from the leader replaces it. */
  get auth(): AuthStore {
    return this.#committer.auth;
  }

  get isLeader(): boolean {
    return this.leadership.isLeader;
  }

  /** NOBODY while no leader is known. */
  get leader(): MemberId {
    return this.leadership.leader;
  }

  get term(): number {
    return this.leadership.term;
  }

  get isLearner(): boolean {
    return this.parts.membership.get(this.parts.id)?.isLearner ?? false;
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  get committedIndex(): number {
    return Math.max(this.#commitIndex, this.#appliedIndex);
  }

  get unappliedEntries(): number {
    return this.#commitIndex - this.#appliedIndex;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Joins the cluster. */
  start(): void {
    const { backend, clock, metrics, raft, transport, settings, isFirst, onFatal } = this.parts;
    backend.onCommitted = (durationMs) => metrics.backendCommitSeconds.observe(durationMs / 1000);
    backend.onFlushed = (flushedIndex) => {
      this.#committer.onFlushed(flushedIndex);
      this.#logCompactor.onFlushed();
    };
    backend.onFailed = onFatal;
    transport.start({
      onMessage: (message) => this.step(message),
      onReachable: (peer) => {
        if (isFirst && !this.#hadLeader) this.#campaign();
        raft.reportReachable(peer);
        this.#wake();
        this.proposals.flush();
      },
      onUnreachable: (peer) => raft.reportUnreachable(peer),
      onForward: (_from, request, answer) => this.#observer.onForward(request, answer),
      onSnapshot: (from, term, snapshot) => this.#snapshots.receive(from, term, snapshot),
    });
    this.changes.connectPeers();
    if (settings.initialElectionTickAdvance) {
      // As in etcd, fast-forward the election timer, but leave an existing leader two ticks to send a heartbeat.
      const electionTicks = Math.round(settings.electionMs / settings.heartbeatMs);
      for (let i = 0; i < electionTicks - 2; i++) raft.tick();
    }
    this.#lastTickMs = clock.nowMs();
    this.#scheduleTick(this.#lastTickMs + settings.heartbeatMs);
    this.#wake();
    if (isFirst) this.#campaign();
  }

  #campaign(): void {
    this.parts.clock.soon(() => {
      if (this.#isStopped || this.#hadLeader) return;
      this.parts.raft.campaign();
      this.#wake();
    });
  }

  /**
   * Puts a request into the log. `encoded` holds the bytes that the client sent. `caller` must have the permissions that the
   * request needs when it is applied.
   */
  propose(kind: RaftRequestKind, encoded: Uint8Array, waiter: ProposalWaiter<Applied>, caller = ANONYMOUS): void {
    // As in etcd, the size limit applies to the log entry, which is a little larger than the client's request.
    const { username, revision } = caller;
    const bytes = raftRequestSize(Number.MAX_SAFE_INTEGER, username, revision, kind, encoded);
    if (bytes > this.parts.settings.maxRequestBytes) {
      waiter.failed(apiError('requestTooLarge'));
      return;
    }
    this.proposals.submit(kind, encoded, waiter, caller);
  }

  /** Proposes a batch and runs raft at once, because the batch already has all requests of this event loop turn. */
  proposeEntries(data: readonly Uint8Array[]): ProposeResult {
    const result = this.parts.raft.propose(data);
    if (this.#isRunning) this.#wake();
    else this.#run();
    return result;
  }

  proposeConfChange(change: ConfChange): ProposeResult {
    const result = this.parts.raft.proposeConfChange(change);
    this.#wake();
    return result;
  }

  /** Calls back when this member's store holds everything that was acknowledged before this call. */
  linearize(waiter: ReadWaiter): void {
    this.reads.wait(waiter);
  }

  requestReadIndex(context: number): void {
    this.parts.raft.readIndex(context);
    this.#wake();
  }

  transferLeadership(to: MemberId): boolean {
    const isStarted = this.parts.raft.transferLeadership(to);
    this.#wake();
    return isStarted;
  }

  /** Takes a message from another member. */
  step(message: Message): void {
    if (this.#isStopped || !this.#isAcceptable(message)) return;
    this.parts.raft.step(message);
    this.#wake();
  }

  #isAcceptable(message: Message): boolean {
    if (message.type !== 'propose') return true;
    const { log, settings } = this.parts;
    try {
      checkForwarded(message.entryType, message.data, settings.maxTxnOperations);
      return true;
    } catch (error) {
      log.warn('refused a forwarded proposal', { 'remote-peer-id': hexId(message.from), error: errorMessage(error) });
      return false;
    }
  }

  /** Leaves the cluster and fails all waiting requests. The caller closes the backend and the log. */
  stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#tickTimer?.cancel();
    this.#committer.stop();
    this.proposals.stop();
    this.reads.stop();
    this.changes.stop(apiError('stopped'));
    this.leadership.stop();
    this.#snapshots.stop();
    this.#logCompactor.stop();
  }

  /** Commits the backend's batch, so that the next start has nothing to apply again. */
  commitBackend(): void {
    this.#committer.commit();
  }

  #scheduleTick(atMs: number): void {
    if (this.#isStopped) return;
    const { clock, raft, settings } = this.parts;
    this.#tickTimer = clock.after(Math.max(0, atMs - clock.nowMs()), () => {
      const nowMs = clock.nowMs();
      if (this.isLeader && nowMs - this.#lastTickMs > 2 * settings.heartbeatMs) this.leadership.onLateTick();
      this.#lastTickMs = nowMs;
      raft.tick();
      this.#run();
      // Do not catch up on ticks missed during a long pause: a burst of ticks would trigger a needless election.
      this.#scheduleTick(Math.max(atMs + settings.heartbeatMs, nowMs));
    });
  }

  /** Schedules `#run` after the other events of this event loop turn. */
  #wake(): void {
    if (this.#isWoken || this.#isStopped) return;
    this.#isWoken = true;
    this.parts.clock.soon(() => {
      this.#isWoken = false;
      this.#run();
    });
  }

  /** Processes Readys until raft has no more. */
  #run(): void {
    if (this.#isRunning) return;
    const { raft } = this.parts;
    this.#isRunning = true;
    try {
      for (let applied = 0; !this.#isStopped && !this.#isInstalling && raft.hasReady();) {
        const ready = raft.ready();
        this.#turn(ready);
        applied += ready.committed.length;
        if (applied >= ENTRIES_PER_RUN) {
          // Yield to ticks, heartbeats and other connections.
          this.#wake();
          return;
        }
      }
    } finally {
      this.#isRunning = false;
    }
  }

  /** Processes one Ready: sends messages, persists and applies entries, and answers reads. */
  #turn(ready: Ready): void {
    const { hardState, softState, snapshot, committed, messages, readStates } = ready;

    // Record the new term, commit index and leader.
    if (hardState !== undefined) {
      this.#commitIndex = hardState.commit;
      this.leadership.term = hardState.term;
    }
    if (softState !== undefined) this.#onLeadership(softState);

    // Send the messages that do not depend on persisted state, without waiting for the sync (Raft thesis 10.2.1).
    if (messages.length > 0) this.#send(messages);

    // Install the leader's snapshot first, if there is one, because the rest of this Ready depends on it.
    this.#install(snapshot, () => {
      // Write to the WAL. After the sync, `#onPersisted` sends the messages that depend on it and notifies raft.
      this.#persist(ready);

      // Apply what is committed, and answer the requests in it. Earlier turns have persisted these entries.
      if (committed.length > 0) this.#apply(committed);

      // Answer the linearizable reads that the leader has confirmed.
      for (const readState of readStates) this.reads.onReadState(readState);
    });
  }

  #onLeadership(state: SoftState): void {
    if (this.leadership.update(state)) this.reads.onLeaderChanged();
    if (state.leader !== NOBODY) {
      this.#hadLeader = true;
      this.proposals.flush();
    }
    this.#observer.onLeadership(this.isLeader);
  }

  #send(messages: readonly Message[]): void {
    let plain = messages;
    if (messages.some((message) => message.type === 'snapshot')) {
      plain = messages.filter((message) => message.type !== 'snapshot');
      for (const message of messages) if (message.type === 'snapshot') this.#snapshots.send(message);
    }
    if (plain.length > 0) this.parts.transport.send(plain);
  }

  /** Replaces the store with a snapshot, and then continues with `next`. Continues at once if there is no snapshot. */
  #install(snapshot: SnapshotMetadata | undefined, next: () => void): void {
    if (snapshot === undefined) {
      next();
      return;
    }
    const { metrics, membership, log, backend, onFatal } = this.parts;
    this.#isInstalling = true;
    metrics.snapshotApplyInProgress.value = 1;
    log.info('applying snapshot', { 'incoming-leader-snapshot-index': snapshot.index });
    this.#committer.stop();
    this.#snapshots.install(snapshot, (error) => {
      if (this.#isStopped) return;
      if (error !== undefined) {
        onFatal(error);
        return;
      }
      this.#committer.replaceStore();
      membership.reload(backend);
      this.changes.connectPeers();
      this.#logCompactor.onInstalled(snapshot);
      this.#appliedIndex = snapshot.index;
      this.reads.onApplied(snapshot.index);
      this.#observer.onStoreReplaced();
      metrics.snapshotApplyInProgress.value = 0;
      this.#isInstalling = false;
      next();
      this.#wake();
    });
  }

  #persist(ready: Ready): void {
    const { snapshot, hardState, entries, mustSync } = ready;
    const { wal } = this.parts;
    const write: Write = { ready, isPersisted: false };
    this.#writes.push(write);
    if (snapshot === undefined && entries.length === 0 && !mustSync) {
      // At most the commit index has changed, and no message depends on it being durable.
      write.isPersisted = true;
      if (hardState !== undefined) wal.noteCommit(hardState);
      this.#onPersisted();
      return;
    }
    wal.save({ snapshot, hardState, entries, mustSync }, () => {
      write.isPersisted = true;
      this.#onPersisted();
      this.#run();
    });
  }

  /** Sends the messages of every Ready up to the first that is not persisted, and tells raft. */
  #onPersisted(): void {
    let last = 0;
    while (this.#writes[0]?.isPersisted === true) {
      const { ready } = this.#writes.shift()!;
      if (this.#isStopped) continue;
      if (ready.messagesAfterPersist.length > 0) this.#send(ready.messagesAfterPersist);
      last = ready.number;
    }
    if (last > 0) this.parts.raft.persisted(last);
  }

  #apply(entries: readonly Entry[]): void {
    const { metrics, raft } = this.parts;
    this.#applier.apply(entries);
    const last = entries[entries.length - 1]!;
    this.#appliedIndex = last.index;
    metrics.proposalsApplied.value = this.#appliedIndex;
    metrics.proposalsCommitted.value = this.committedIndex;
    this.reads.onApplied(this.#appliedIndex);
    this.#committer.afterApply(entries);
    this.#logCompactor.onApplied(last.index, last.term);
    this.#observer.onApplied();
    raft.applied(last.index);
  }
}
