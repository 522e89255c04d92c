/**
 * Compaction. Reads below the compacted revision fail at once. The old revisions are deleted later, in steps that the
 * caller runs between requests: first a walk over the index shortens the chains and records which revisions are kept,
 * then a walk over the backend in revision order deletes the others. In revision order each step touches few pages.
 *
 * Of each key, the newest revision at or below the compacted one is kept, unless it is a tombstone. Whether a tombstone
 * at exactly the compacted revision is kept depends on the version of etcd, and is an option here.
 */
import { apiError } from '../../common/api/index.ts';
import type { ByteString } from '../../common/base/bytes.ts';
import { NONE } from './key-index.ts';
import { encodeRevision, mainOf } from '../../common/api/revision-key.ts';
import type { RevisionStore } from './revision-store.ts';

const SCHEDULED = 'scheduledCompactRev';
const FINISHED = 'finishedCompactRev';

/** An index compaction step visits at most `maxRevisions` times this many keys. */
const KEYS_PER_REVISION = 4;

interface Task {
  readonly revision: number;
  readonly kept: KeptRevisions;
  /** The key at which index compaction resumes. Undefined once the index is compacted. */
  nextKey: ByteString | undefined;
  /** The revision at which backend compaction resumes. */
  nextMain: number;
  nextSub: number;
}

export class Compactor {
  private readonly store: RevisionStore;
  private readonly keepsTombstoneAtRevision: boolean;
  private readonly scheduled: number[] = [];
  private task: Task | undefined;

  constructor(store: RevisionStore, keepsTombstoneAtRevision: boolean) {
    this.store = store;
    this.keepsTombstoneAtRevision = keepsTombstoneAtRevision;
    const finished = storedRevision(store, FINISHED);
    store.compactRevision = Math.max(store.compactRevision, finished);
    const resumed = storedRevision(store, SCHEDULED);
    if (resumed > finished) {
      store.compactRevision = resumed;
      this.scheduled.push(resumed);
    }
  }

  /** Whether `step` has anything to do. */
  get isRunning(): boolean {
    return this.task !== undefined || this.scheduled.length > 0;
  }

  /**
   * Whether the next `step` compacts the key index, not the backend. Meaningful only while the compactor is running.
   */
  get isInIndex(): boolean {
    return this.task === undefined || this.task.nextKey !== undefined;
  }

  /** False while the oldest compaction waits for a read that needs a lower revision. */
  get hasBegun(): boolean {
    return this.task !== undefined;
  }

  /** Throws compacted or futureRevision. */
  schedule(revision: number): void {
    const { store } = this;
    if (revision <= store.compactRevision) throw apiError('compacted');
    if (revision > store.currentRevision) throw apiError('futureRevision');
    store.compactRevision = revision;
    store.backend.put('meta', SCHEDULED, encodeRevision(revision));
    this.scheduled.push(revision);
  }

  /**
   * Handles about `maxRevisions` revisions of the oldest scheduled compaction and returns how many it deleted. It does
   * nothing while an unfinished read needs a revision below the compacted one.
   */
  step(maxRevisions: number): number {
    this.task ??= this.begin();
    const { task } = this;
    if (task === undefined) return 0;
    if (task.nextKey !== undefined) {
      this.walkIndex(task, maxRevisions);
      return 0;
    }
    return this.walkBackend(task, maxRevisions);
  }

  private begin(): Task | undefined {
    const [revision] = this.scheduled;
    if (revision === undefined || this.store.reads.hasBelow(revision)) return undefined;
    this.scheduled.shift();
    return { revision, kept: new KeptRevisions(), nextKey: '', nextMain: 0, nextSub: 0 };
  }

  private walkIndex(task: Task, maxRevisions: number): void {
    const { index } = this.store;
    const gone: [ByteString, number][] = [];
    let keys = 0;
    let released = 0;
    let resume: ByteString | undefined;
    index.scanAll(task.nextKey!, undefined, (key, slot) => {
      if (keys >= maxRevisions * KEYS_PER_REVISION || released >= maxRevisions) {
        resume = key;
        return false;
      }
      keys++;
      released += this.shorten(task, slot);
      if (index.head(slot) === NONE) gone.push([key, slot]);
      return undefined;
    });
    for (const [key, slot] of gone) index.drop(key, slot);
    task.nextKey = resume;
  }

  /** Removes one key's compacted revisions from the index, and returns how many were removed. */
  private shorten(task: Task, slot: number): number {
    const { index } = this.store;
    const { chains } = index;
    const head = index.head(slot);
    let newer = NONE;
    let row = head;
    while (row !== NONE && chains.main(row) > task.revision) {
      newer = row;
      row = chains.older(row);
    }
    if (row === NONE) return 0;
    let cut = row;
    if (!chains.isTombstone(row) || this.keepsTombstone(chains.main(row), task.revision)) {
      task.kept.add(chains.main(row), chains.sub(row));
      cut = chains.older(row);
      chains.endAt(row);
    } else if (newer === NONE) {
      index.clearHead(slot);
    } else {
      chains.endAt(newer);
    }
    let released = 0;
    while (cut !== NONE) {
      const older = chains.older(cut);
      chains.release(cut);
      cut = older;
      released++;
    }
    return released;
  }

  private keepsTombstone(main: number, revision: number): boolean {
    return this.keepsTombstoneAtRevision && main === revision;
  }

  private walkBackend(task: Task, maxRevisions: number): number {
    const { backend } = this.store;
    const mains: number[] = [];
    const subs: number[] = [];
    let seen = 0;
    let isDone = true;
    backend.scanRevisionIds(task.nextMain, task.nextSub, (main, sub) => {
      if (main > task.revision) return false;
      if (seen === maxRevisions) {
        isDone = false;
        task.nextMain = main;
        task.nextSub = sub;
        return false;
      }
      seen++;
      if (!task.kept.has(main, sub)) {
        mains.push(main);
        subs.push(sub);
      }
      return undefined;
    });
    for (let i = 0; i < mains.length; i++) backend.deleteRevision(mains[i]!, subs[i]!);
    if (isDone) {
      backend.put('meta', FINISHED, encodeRevision(task.revision));
      this.task = undefined;
    }
    return mains.length;
  }
}

function storedRevision(store: RevisionStore, key: string): number {
  const bytes = store.backend.get('meta', key);
  return bytes === undefined ? store.compactRevision : mainOf(bytes);
}

const BLOCK_BITS = 16;
const BLOCK_REVISIONS = 1 << BLOCK_BITS;

/**
 * The revisions that a compaction keeps. Nearly all have sub-revision 0 and are bits in a sparse bitmap. The others are
 * in sets.
 */
class KeptRevisions {
  private readonly blocks = new Map<number, Uint32Array>();
  /** Main revision → kept sub-revisions other than 0. */
  private readonly subs = new Map<number, Set<number>>();

  add(main: number, sub: number): void {
    if (sub !== 0) {
      const known = this.subs.get(main);
      if (known === undefined) this.subs.set(main, new Set([sub]));
      else known.add(sub);
      return;
    }
    const block = Math.floor(main / BLOCK_REVISIONS);
    let bits = this.blocks.get(block);
    if (bits === undefined) {
      bits = new Uint32Array(BLOCK_REVISIONS / 32);
      this.blocks.set(block, bits);
    }
    const at = main % BLOCK_REVISIONS;
    bits[at >>> 5]! |= 1 << (at & 31);
  }

  has(main: number, sub: number): boolean {
    if (sub !== 0) return this.subs.get(main)?.has(sub) ?? false;
    const at = main % BLOCK_REVISIONS;
    const bits = this.blocks.get(Math.floor(main / BLOCK_REVISIONS));
    return bits !== undefined && (bits[at >>> 5]! & (1 << (at & 31))) !== 0;
  }
}
