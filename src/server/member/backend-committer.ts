/**
 * Holds the store, and commits its changes to the backend in batches, as etcd does: after 100 ms or 10,000 operations,
 * whichever comes first. A batch always ends between two raft entries, so that data and consistent index agree.
 */
import type { Timer } from '../../common/base/clock.ts';
import { AuthStore } from '../auth/auth-store.ts';
import { AuthApplier } from '../auth/permissions.ts';
import { SimpleTokens } from '../auth/simple-tokens.ts';
import { Store } from '../mvcc/index.ts';
import type { Entry } from '../raft/index.ts';
import type { MemberParts } from './parts.ts';

export class BackendCommitter {
  readonly tokens: SimpleTokens;
  readonly #parts: MemberParts;
  readonly #backlog = new BackendBacklog();
  #auth: AuthStore;
  #store: Store;
  #timer: Timer | undefined;

  constructor(parts: MemberParts) {
    this.#parts = parts;
    this.tokens = new SimpleTokens(parts.settings.auth.tokenTtlMs);
    this.#auth = new AuthStore(parts.backend, this.tokens);
    this.#store = this.#openStore();
  }

  get store(): Store {
    return this.#store;
  }

  get auth(): AuthStore {
    return this.#auth;
  }

  /** The backend is slower than the writes: new ones must be refused. */
  get isBehind(): boolean {
    return this.#backlog.bytes > this.#parts.settings.backendBacklogBytes;
  }

  /** To be called after `entries` are applied. */
  afterApply(entries: readonly Entry[]): void {
    this.#backlog.onApplied(entries);
    const { backend, clock, settings } = this.#parts;
    if (backend.pendingOperations >= settings.backendBatchOperations) this.commit();
    else if (backend.pendingOperations > 0) {
      this.#timer ??= clock.after(settings.backendBatchIntervalMs, () => this.commit());
    }
  }

  commit(): void {
    this.stop();
    this.#store.commit();
    this.#backlog.onCommitted(this.#parts.backend.consistentIndex);
  }

  onFlushed(flushedIndex: number): void {
    this.#backlog.onFlushed(flushedIndex);
  }

  /** A snapshot from the leader has replaced the backend's content. */
  replaceStore(): void {
    this.#auth = new AuthStore(this.#parts.backend, this.tokens);
    this.#store = this.#openStore();
    this.#backlog.reset();
  }

  #openStore(): Store {
    const auth = this.#auth;
    const { backend, settings } = this.#parts;
    return new Store(backend, settings.store, (next, store) => new AuthApplier(next, auth, store));
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}

/** What an entry costs in memory besides its bytes. */
const ENTRY_OVERHEAD_BYTES = 128;
/** Default limit on unflushed writes: a few seconds of a fast disk's throughput, or many batches of small requests. */
export const DEFAULT_BACKLOG_BYTES = 256 * 1024 * 1024;

interface Commit {
  readonly index: number;
  /** The cumulative size of all entries applied up to this backend commit. */
  readonly appliedBytes: number;
}

/**
 * The bytes that are applied, but not persisted by the backend. They are all in memory, so they must not grow without
 * limit while the disk is slow or the backend's file is rewritten. etcd needs no limit: it applies nothing during a commit.
 */
export class BackendBacklog {
  #appliedBytes = 0;
  #flushedBytes = 0;
  /** The commits that are not persisted yet, in order. */
  #commits: Commit[] = [];

  get bytes(): number {
    return this.#appliedBytes - this.#flushedBytes;
  }

  onApplied(entries: readonly { readonly data: Uint8Array }[]): void {
    for (const { data } of entries) this.#appliedBytes += data.length + ENTRY_OVERHEAD_BYTES;
  }

  /** A batch ends with the entry at `index`. It holds everything applied so far. */
  onCommitted(index: number): void {
    this.#commits.push({ index, appliedBytes: this.#appliedBytes });
  }

  /** Every batch up to `index` is persisted. */
  onFlushed(index: number): void {
    const isPersisted = (commit: Commit): boolean => commit.index <= index;
    this.#flushedBytes = this.#commits.findLast(isPersisted)?.appliedBytes ?? this.#flushedBytes;
    this.#commits = this.#commits.filter((commit) => !isPersisted(commit));
  }

  /** A persisted snapshot has replaced the backend's content. */
  reset(): void {
    this.#commits = [];
    this.#flushedBytes = this.#appliedBytes;
  }
}
