/**
 * Keeps the raft log short. Every `snapshotCount` entries the backend is committed and a snapshot is written; the log on
 * disk before it is deleted. In memory, the last `snapshotCatchupEntries` stay for followers that are a little behind, and
 * so does everything that a follower needs after the snapshot that it is receiving.
 *
 * The order matters: the snapshot is written only after the backend holds its entries, and the log is deleted only after
 * the snapshot is persisted.
 */
import type { Backend } from '../../common/base/backend.ts';
import type { Clock, Timer } from '../../common/base/clock.ts';
import type { Logger } from '../../common/platform/log.ts';
import type { ConfState, MemberId, Raft, RaftStatus, SnapshotMetadata } from '../raft/index.ts';
import type { SnapshotSaver, MemberSettings } from './parts.ts';

export interface LogCompactorParts {
  readonly raft: Pick<Raft, 'status' | 'compact'>;
  readonly backend: Pick<Backend, 'flushedIndex'>;
  readonly clock: Clock;
  readonly log: Logger;
  readonly snapshot: SnapshotMetadata;
  readonly snapshotSaver: SnapshotSaver;
  readonly settings: Pick<
    MemberSettings,
    'snapshotCount' | 'snapshotCatchupEntries' | 'snapshotReleaseDelayMs' | 'heldLogBytes'
  >;
}

export class LogCompactor {
  readonly #parts: LogCompactorParts;
  readonly #committer: { commit(): void };
  /**
   * Raft configurations, each with the index at which it took effect, oldest first. The list begins at the applied
   * index at startup: earlier changes are in the backend, and raft does not report them again.
   */
  #confStates: { readonly index: number; readonly confState: ConfState }[];
  #lastSnapshotIndex: number;
  #pending: SnapshotMetadata | undefined;
  #isSaving = false;
  readonly #holds: LogHolds;

  constructor(parts: LogCompactorParts, committer: { commit(): void }) {
    this.#parts = parts;
    this.#committer = committer;
    this.#lastSnapshotIndex = parts.snapshot.index;
    const { applied, confState } = parts.raft.status();
    this.#confStates = [{ index: applied, confState }];
    this.#holds = new LogHolds(parts.clock, parts.settings.snapshotReleaseDelayMs, () => this.#compact());
  }

  onConfChange(index: number, confState: ConfState): void {
    this.#confStates.push({ index, confState });
  }

  /** Keeps the log after a snapshot that is sent to `to`. Call the returned function once, when the transfer has ended. */
  hold(to: MemberId, snapshotIndex: number): (isDelivered: boolean) => void {
    return this.#holds.begin(to, snapshotIndex);
  }

  stop(): void {
    this.#holds.clear();
  }

  /** A snapshot from the leader has replaced log and store. */
  onInstalled(snapshot: SnapshotMetadata): void {
    this.#pending = undefined;
    this.#lastSnapshotIndex = snapshot.index;
    this.#confStates = [{ index: snapshot.index, confState: snapshot.confState }];
  }

  /**
   * Call with the index and term of the last applied entry. The store's own values may be ahead of the log after a
   * snapshot from the leader.
   */
  onApplied(appliedIndex: number, appliedTerm: number): void {
    const { settings } = this.#parts;
    if (this.#pending !== undefined || appliedIndex - this.#lastSnapshotIndex < settings.snapshotCount) return;
    this.#pending = { index: appliedIndex, term: appliedTerm, confState: this.#confStateAt(appliedIndex) };
    this.#committer.commit();
    this.onFlushed();
  }

  /** To be called whenever the backend has persisted a batch. */
  onFlushed(): void {
    const snapshot = this.#pending;
    const { backend, snapshotSaver } = this.#parts;
    if (snapshot === undefined || this.#isSaving || backend.flushedIndex < snapshot.index) return;
    this.#isSaving = true;
    snapshotSaver.save(snapshot, () => {
      this.#isSaving = false;
      if (this.#pending !== snapshot) return;
      this.#pending = undefined;
      this.#lastSnapshotIndex = snapshot.index;
      snapshotSaver.release(snapshot.index);
      this.#compact();
    });
  }

  /** Shortens the log in memory. Followers are never sent entries from the log on disk. */
  #compact(): void {
    const { raft, settings } = this.#parts;
    const wanted = this.#lastSnapshotIndex - settings.snapshotCatchupEntries;
    const index = Math.min(wanted, this.#neededAfter(wanted));
    if (index <= raft.status().compactedIndex || index < this.#confStates[0]!.index) return;
    const confState = this.#confStateAt(index);
    raft.compact(index, confState);
    this.#confStates = [{ index, confState }, ...this.#confStates.filter((change) => change.index > index)];
  }

  #neededAfter(wanted: number): number {
    const { raft, log, settings } = this.#parts;
    const status = raft.status();
    const needed = this.#holds.neededAfter(status);
    if (needed >= wanted) return needed;
    const fields = { 'snapshot-index': needed, 'log-bytes': status.logBytes };
    if (status.logBytes <= settings.heldLogBytes) {
      log.info('skip compaction of what follows an inflight snapshot', fields);
      return needed;
    }
    log.warn('the raft log is too long to keep it for a follower that is receiving a snapshot', fields);
    this.#holds.clear();
    return Infinity;
  }

  #confStateAt(index: number): ConfState {
    return this.#confStates.findLast((change) => change.index <= index)!.confState;
  }
}

export const DEFAULT_SNAPSHOT_RELEASE_DELAY_MS = 30_000;
/** Limit on the log retained for followers, about as much as a busy member's other memory. etcd has no limit. */
export const DEFAULT_HELD_LOG_BYTES = 256 * 1024 * 1024;

interface Hold {
  readonly to: MemberId;
  readonly snapshotIndex: number;
}

/**
 * The parts of the log that followers need after a snapshot. If these entries were compacted before the snapshot is
 * installed, the follower would need another snapshot, and another one, as long as there is load.
 *
 * A hold lasts while the snapshot is sent, and a while after it is delivered. A failed transfer needs none, because the
 * next snapshot is newer. A follower that has caught up needs nothing either. etcd stops compaction altogether meanwhile
 * (server/etcdserver/server.go, sendMergedSnap and releaseDelayAfterSnapshot).
 */
class LogHolds {
  readonly #clock: Clock;
  readonly #releaseDelayMs: number;
  readonly #onReleased: () => void;
  readonly #holds = new Set<Hold>();
  readonly #timers = new Map<Hold, Timer>();

  constructor(clock: Clock, releaseDelayMs: number, onReleased: () => void) {
    this.#clock = clock;
    this.#releaseDelayMs = releaseDelayMs;
    this.#onReleased = onReleased;
  }

  begin(to: MemberId, snapshotIndex: number): (isDelivered: boolean) => void {
    const hold: Hold = { to, snapshotIndex };
    this.#holds.add(hold);
    return (isDelivered) => {
      if (!this.#holds.has(hold)) return;
      if (isDelivered) {
        const timer = this.#clock.after(this.#releaseDelayMs, () => this.#end(hold));
        this.#timers.set(hold, timer);
      } else this.#end(hold);
    };
  }

  /** The entries after this index are needed; Infinity if none are. */
  neededAfter({ progress }: Pick<RaftStatus, 'progress'>): number {
    let index = Infinity;
    for (const { to, snapshotIndex } of this.#holds) {
      index = Math.min(index, Math.max(snapshotIndex, progress.get(to)?.match ?? 0));
    }
    return index;
  }

  clear(): void {
    for (const timer of this.#timers.values()) timer.cancel();
    this.#timers.clear();
    this.#holds.clear();
  }

  #end(hold: Hold): void {
    this.#timers.delete(hold);
    this.#holds.delete(hold);
    this.#onReleased();
  }
}
