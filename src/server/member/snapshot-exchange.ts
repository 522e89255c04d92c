/**
 * Snapshot transfer between members. A leader streams its backend to a follower whose next entries are compacted. The
 * follower stages the data until raft installs the snapshot.
 */
import type { Backend, BackendRestore } from '../../common/base/backend.ts';
import type { Clock } from '../../common/base/clock.ts';
import { assert, OperationError } from '../../common/base/errors.ts';
import type { MemberId, Message, Raft, SnapshotMetadata } from '../raft/index.ts';
import { hexId } from '../peer/membership.ts';
import type { Logger } from '../../common/platform/log.ts';
import type { MemberMetrics } from '../metrics/member-metrics.ts';
import type { PeerTransport, SnapshotSink } from '../peer/transport.ts';
import type { LogCompactor } from './log-compactor.ts';

type SnapshotMessage = Extract<Message, { type: 'snapshot' }>;

export interface SnapshotExchangeParts {
  readonly id: MemberId;
  readonly raft: Pick<Raft, 'reportSnapshot' | 'status'>;
  readonly backend: Pick<Backend, 'snapshot' | 'restore'>;
  readonly transport: Pick<PeerTransport, 'sendSnapshot'>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Pick<MemberMetrics, 'backendSnapshotSeconds' | 'snapDbFsyncSeconds' | 'snapDbSaveSeconds'>;
}

export class SnapshotExchange {
  readonly #parts: SnapshotExchangeParts;
  readonly #committer: { commit(): void };
  readonly #logCompactor: Pick<LogCompactor, 'hold'>;
  readonly #member: { step(message: Message): void };
  #received:
    { readonly snapshot: SnapshotMetadata; readonly restore: BackendRestore; readonly startedMs: number } | undefined;
  #isReceiving = false;
  #isStopped = false;

  constructor(
    parts: SnapshotExchangeParts,
    committer: { commit(): void },
    logCompactor: Pick<LogCompactor, 'hold'>,
    member: { step(message: Message): void },
  ) {
    this.#parts = parts;
    this.#committer = committer;
    this.#logCompactor = logCompactor;
    this.#member = member;
  }

  send(message: SnapshotMessage): void {
    const { backend, transport, raft, clock, log, metrics } = this.#parts;
    const startedMs = clock.nowMs();
    // The backend may hold more entries than the snapshot's index says, never fewer. The follower skips them later.
    this.#committer.commit();
    const snapshot = backend.snapshot();
    const releaseLog = this.#logCompactor.hold(message.to, message.snapshot.index);
    log.info('sending database snapshot', {
      'remote-peer-id': hexId(message.to),
      'snapshot-index': message.snapshot.index,
    });
    transport.sendSnapshot(message.to, {
      term: message.term,
      metadata: message.snapshot,
      next: () => snapshot.next(),
      close: (isDelivered) => {
        snapshot.close();
        metrics.backendSnapshotSeconds.observe((clock.nowMs() - startedMs) / 1000);
        if (this.#isStopped) return;
        releaseLog(isDelivered);
        raft.reportSnapshot(message.to, isDelivered);
      },
    });
  }

  receive(from: MemberId, term: number, snapshot: SnapshotMetadata): SnapshotSink {
    const { backend, id, raft, clock } = this.#parts;
    // A snapshot that has fully arrived also counts as busy, because it is installed asynchronously.
    const isBusy = this.#isReceiving || this.#received !== undefined;
    if (isBusy) throw new OperationError('another snapshot is being received');
    // Throws while the last snapshot is being installed. The leader sends this one again.
    const restore = backend.restore();
    this.#isReceiving = true;
    const startedMs = clock.nowMs();
    return {
      write: (chunk) => restore.write(chunk),
      finish: () => {
        this.#isReceiving = false;
        if (this.#isStopped) {
          restore.abort();
          return;
        }
        this.#received = { snapshot, restore, startedMs };
        const { compactedIndex } = raft.status();
        this.#member.step({ type: 'snapshot', from, to: id, term, snapshot });
        // Raft ignores a snapshot that it does not need. Discard it here, or its temporary file would leak.
        if (raft.status().compactedIndex === compactedIndex) this.#forget();
      },
      abort: () => {
        this.#isReceiving = false;
        restore.abort();
      },
    };
  }

  /** Replaces the backend's content with the received snapshot, and persists it. */
  install(snapshot: SnapshotMetadata, done: (error: Error | undefined) => void): void {
    const received = this.#received;
    assert(
      received?.snapshot.index === snapshot.index,
      `raft installs a snapshot at ${snapshot.index}, which was not received`,
    );
    this.#received = undefined;
    const { clock, metrics } = this.#parts;
    const finishedMs = clock.nowMs();
    received.restore.finish((error) => {
      const persistedMs = clock.nowMs();
      metrics.snapDbFsyncSeconds.observe((persistedMs - finishedMs) / 1000);
      metrics.snapDbSaveSeconds.observe((persistedMs - received.startedMs) / 1000);
      done(error);
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#forget();
  }

  #forget(): void {
    this.#received?.restore.abort();
    this.#received = undefined;
  }
}
