/**
 * The log in memory, from the snapshot to the last entry, and how much of it is persisted.
 *
 *     snapshot.index ≤ applied ≤ applying ≤ min(safeCommit, persisted.index)   safeCommit ≤ commit ≤ lastIndex
 *     persisted.index ≤ persisted.writingIndex ≤ lastIndex
 */
import { assert } from '../../common/base/errors.ts';
import type { RestoredState } from './config.ts';
import {
  ENTRY_CONF_CHANGE,
  type ConfState,
  type Entry,
  type EntryType,
  type HardState,
  type MemberId,
  type SnapshotMetadata,
} from './types.ts';

/** The per-entry overhead that counts toward size limits, in addition to the entry's data. */
export const ENTRY_OVERHEAD_BYTES = 16;

const NO_ENTRIES: readonly Entry[] = [];

export class RaftLog {
  /** entries[i].index = snapshot.index + 1 + i. Terms never decrease. */
  readonly #entries: Entry[];
  /** The entries that change the membership, in order. */
  #confChanges: Entry[] = [];
  #bytes = 0;
  #snapshot: SnapshotMetadata;
  /** The commit index. Never decreases, and never exceeds lastIndex. */
  #commit: number;
  /** The last index that a Ready has returned for applying. */
  #applying: number;
  #applied: number;
  readonly persisted: PersistedState;

  constructor(restored: RestoredState) {
    const { snapshot, entries, hardState, applied } = restored;
    this.#snapshot = snapshot;
    this.#entries = [];
    this.#push(entries);
    const last = this.lastIndex;
    assert(applied >= snapshot.index, `raft: applied ${applied} lies before the snapshot at ${snapshot.index}`);
    assert(applied <= last, `raft: applied ${applied} but the log ends at ${last}: log entries have been lost`);
    const { commit } = hardState;
    assert(commit <= last, `raft: ${commit} is committed but the log ends at ${last}: log entries have been lost`);
    this.#commit = Math.max(commit, applied, this.#confChangesCommittedTo());
    this.#applying = applied;
    this.#applied = applied;
    this.persisted = new PersistedState(last, { ...hardState, commit: this.#commit });
  }

  /**
   * A membership change is proposed only after the one before it is applied. So if the log holds two, the first is
   * committed, even if a torn write lost the commit index. Without it, this member could campaign with an old membership.
   */
  #confChangesCommittedTo(): number {
    return this.#confChanges.at(-2)?.index ?? 0;
  }

  get snapshot(): SnapshotMetadata {
    return this.#snapshot;
  }
  get lastIndex(): number {
    return this.#snapshot.index + this.#entries.length;
  }
  get lastTerm(): number {
    return this.#entries.at(-1)?.term ?? this.#snapshot.term;
  }
  /** The data of all entries, plus ENTRY_OVERHEAD_BYTES for each. */
  get bytes(): number {
    return this.#bytes;
  }
  get commit(): number {
    return this.#commit;
  }
  /**
   * The commit index that may be applied and sent to peers. It covers a membership change only once that commit is
   * persisted, because the removed member may then disappear, along with the only other record of the commit. etcd does
   * not sync the commit index, and so considers removing one of two members unsafe. Here, either of them may crash.
   */
  get safeCommit(): number {
    const persistedCommit = this.persisted.commit;
    const last = this.lastConfChange;
    if (last === undefined || last.index <= persistedCommit || persistedCommit >= this.#commit) return this.#commit;
    const waiting = this.#confChanges.find(({ index }) => index > persistedCommit)!;
    return Math.min(this.#commit, waiting.index - 1);
  }
  get applied(): number {
    return this.#applied;
  }
  get lastConfChange(): Entry | undefined {
    return this.#confChanges.at(-1);
  }

  /** The term of the entry at `index`; undefined if it is compacted or not in the log yet. */
  termAt(index: number): number | undefined {
    return index === this.#snapshot.index ? this.#snapshot.term : this.#entries[index - this.#snapshot.index - 1]?.term;
  }

  /** Whether a log that ends at (lastIndex, lastTerm) is at least as up to date as this one (paper 5.4.1). */
  isUpToDate(lastIndex: number, lastTerm: number): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex);
  }

  /** Appends entries of this leader. Returns the index of the first. */
  appendOwn(term: number, type: EntryType, data: readonly Uint8Array[]): number {
    assert(term >= this.lastTerm, `raft: entry of term ${term} after one of term ${this.lastTerm}`);
    const first = this.lastIndex + 1;
    assert(first + data.length < Number.MAX_SAFE_INTEGER, 'raft: the log index has run out');
    for (let i = 0; i < data.length; i++) this.#add({ type, term, index: first + i, data: data[i]! });
    return first;
  }

  /**
   * Appends entries from the leader. The entry at `previousIndex` must match the leader's (5.3). Returns the last index
   * that now matches.
   */
  appendReceived(previousIndex: number, entries: readonly Entry[]): number {
    const lastNew = previousIndex + entries.length;
    if (previousIndex === this.lastIndex) {
      this.#push(entries);
      return lastNew;
    }
    let skip = 0;
    while (skip < entries.length && this.termAt(previousIndex + 1 + skip) === entries[skip]!.term) skip++;
    if (skip === entries.length) return lastNew;
    const from = previousIndex + 1 + skip;
    if (from <= this.lastIndex) this.#truncate(from);
    this.#push(skip === 0 ? entries : entries.slice(skip));
    return lastNew;
  }

  #push(entries: readonly Entry[]): void {
    let index = this.lastIndex;
    let term = this.lastTerm;
    for (let i = 0; i < entries.length; i++) {
      const entry = entries[i]!;
      if (entry.index !== ++index || entry.term < term) {
        assert(
          false,
          `raft: got entry ${entry.index} of term ${entry.term}, expected ${index} of term ${term} or later`,
        );
      }
      term = entry.term;
      this.#add(entry);
    }
  }

  #add(entry: Entry): void {
    this.#entries.push(entry);
    if (entry.type === ENTRY_CONF_CHANGE) this.#confChanges.push(entry);
    this.#bytes += entry.data.length + ENTRY_OVERHEAD_BYTES;
  }

  #remove(start: number, count: number): void {
    for (const entry of this.#entries.splice(start, count)) {
      this.#bytes -= entry.data.length + ENTRY_OVERHEAD_BYTES;
      if (entry.type !== ENTRY_CONF_CHANGE) continue;
      if (start === 0) this.#confChanges.shift();
      else this.#confChanges.pop();
    }
  }

  #truncate(from: number): void {
    assert(from > this.#commit, `raft: entry ${from} differs from the leader's, but ${this.#commit} is committed`);
    const kept = from - this.#snapshot.index - 1;
    this.#remove(kept, this.#entries.length - kept);
    this.persisted.truncateFrom(from);
  }

  /**
   * The last index at or before `index` whose term is at most `term`, and its term. If another log has `term` at
   * `index`, the two logs cannot match after that. The term is 0 if the entry is compacted.
   */
  findConflictByTerm(index: number, term: number): { index: number; term: number } {
    let at = Math.min(index, this.lastIndex);
    for (;;) {
      const own = this.termAt(at);
      if (own === undefined) return { index: at, term: 0 };
      if (own <= term || at === 0) return { index: at, term: own };
      at--;
    }
  }

  /** The entries `from` to `to`, cut off at `maxBytes` but never empty. */
  slice(from: number, to: number, maxBytes: number): readonly Entry[] {
    if (from > to) return NO_ENTRIES;
    const base = this.#snapshot.index + 1;
    assert(from >= base && to <= this.lastIndex, `raft: the log does not hold entries ${from} to ${to}`);
    let bytes = 0;
    let end = from - base;
    const limit = to - base;
    while (end <= limit) {
      bytes += this.#entries[end]!.data.length + ENTRY_OVERHEAD_BYTES;
      if (bytes > maxBytes && end > from - base) break;
      end++;
    }
    return this.#entries.slice(from - base, end);
  }

  commitTo(index: number): void {
    if (index <= this.#commit) return;
    assert(index <= this.lastIndex, `raft: ${index} is committed but the log ends at ${this.lastIndex}: lost entries`);
    this.#commit = index;
  }

  get hasUnstableEntries(): boolean {
    return this.persisted.writingIndex < this.lastIndex;
  }

  /** The entries that no Ready has handed out to be written yet. */
  unstableEntries(): readonly Entry[] {
    return this.slice(this.persisted.writingIndex + 1, this.lastIndex, Infinity);
  }

  get hasEntriesToApply(): boolean {
    return this.#applying < Math.min(this.safeCommit, this.persisted.index);
  }

  /** The committed and persisted entries that no Ready has handed out to be applied yet. Counts them as handed out. */
  takeEntriesToApply(maxBytes: number): readonly Entry[] {
    const entries = this.slice(this.#applying + 1, Math.min(this.safeCommit, this.persisted.index), maxBytes);
    this.#applying += entries.length;
    return entries;
  }

  /** Until a committed membership change is applied, this member does not know who votes. */
  hasUnappliedConfChange(): boolean {
    return this.#confChanges.some(({ index }) => index > this.#applied && index <= this.#commit);
  }

  appliedTo(index: number): void {
    assert(index >= this.#applied, `raft: applied falls from ${this.#applied} to ${index}`);
    assert(index <= this.#applying, `raft: applied ${index} before it was handed out`);
    this.#applied = index;
  }

  /** Drops the entries up to `index`. */
  compact(index: number, confState: ConfState): void {
    assert(index <= this.#applied, `raft: compaction at ${index} passes the applied index ${this.#applied}`);
    if (index <= this.#snapshot.index) return;
    const term = this.termAt(index)!;
    this.#remove(0, index - this.#snapshot.index);
    this.#snapshot = { index, term, confState };
  }

  /** Replaces the whole log with a snapshot. */
  restore(snapshot: SnapshotMetadata): void {
    assert(
      snapshot.index > this.#commit,
      `raft: snapshot at ${snapshot.index} lies before the commit index ${this.#commit}`,
    );
    this.#entries.length = 0;
    this.#confChanges = [];
    this.#bytes = 0;
    this.#snapshot = snapshot;
    this.#commit = snapshot.index;
    this.#applying = snapshot.index;
    this.#applied = snapshot.index;
    this.persisted.restore(snapshot.index);
  }
}

interface Write {
  readonly readyNumber: number;
  /** The last log index that is durable once this write completes. `truncateFrom` lowers it. */
  upTo: number;
  readonly hardState: HardState | undefined;
  /** False for a write of the commit index alone: it is not synced. */
  readonly isSynced: boolean;
}

/**
 * Tracks which parts of the log are persisted and which are being written.
 *
 * Several Readys may be written at the same time. An entry may be replaced while its write is in flight, and may
 * reappear in a later Ready. Completing the first write must not mark that entry as persisted, so a replacement lowers
 * the `upTo` index of earlier writes.
 */
export class PersistedState {
  /** The last persisted index. */
  index: number;
  term: number;
  vote: MemberId;
  /** The persisted commit index. A commit index that is written alone is not synced, but the next sync includes it. */
  commit: number;
  /** The last index handed out to be written. Never below `index`. */
  writingIndex: number;
  readonly #writes: Write[] = [];
  #lastNumber = 0;

  constructor(lastIndex: number, hardState: HardState) {
    this.index = lastIndex;
    this.term = hardState.term;
    this.vote = hardState.vote;
    this.commit = hardState.commit;
    this.writingIndex = lastIndex;
  }

  startWrite(readyNumber: number, upTo: number, hardState: HardState | undefined, isSynced: boolean): void {
    assert(readyNumber > this.#lastNumber, 'raft: the number of a Ready must be higher than the one before');
    assert(upTo >= this.writingIndex, 'raft: entries handed out twice');
    this.#lastNumber = readyNumber;
    this.writingIndex = upTo;
    this.#writes.push({ readyNumber, upTo, hardState, isSynced });
  }

  /** Every write up to this Ready is finished. */
  finishWrites(readyNumber: number): void {
    let finished = 0;
    for (const write of this.#writes) {
      if (write.readyNumber > readyNumber) break;
      this.index = Math.max(this.index, write.upTo);
      if (write.hardState !== undefined) {
        this.term = write.hardState.term;
        this.vote = write.hardState.vote;
        if (write.isSynced) this.commit = write.hardState.commit;
      }
      finished++;
    }
    this.#writes.splice(0, finished);
  }

  /** The entries from `index` on are replaced by others. */
  truncateFrom(index: number): void {
    const kept = index - 1;
    for (const write of this.#writes) write.upTo = Math.min(write.upTo, kept);
    this.writingIndex = Math.min(this.writingIndex, kept);
    this.index = Math.min(this.index, kept);
  }

  /** A snapshot at `index` replaces log and state. */
  restore(index: number): void {
    for (const write of this.#writes) write.upTo = Math.min(write.upTo, index);
    this.writingIndex = index;
    this.index = index;
  }
}
