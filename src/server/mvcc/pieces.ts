/** Reading in pieces, so that a large request does not block the event loop. */
import type { ByteString } from '../../common/base/bytes.ts';
import { type KeyRange, NONE } from './key-index.ts';
import type { RevisionStore } from './revision-store.ts';

/** Work limits for one piece (step) of an incremental read. The read yields when it reaches any of them. */
export interface PieceLimits {
  readonly kvs: number;
  readonly bytes: number;
  /** Keys that were visited, compared or sorted, whether or not they are in the answer. */
  readonly keys: number;
}

/** Each limit amounts to about 0.5 ms of work. For `kvs`, this assumes that the values are read from the file. */
export const PIECE_LIMITS: PieceLimits = { kvs: 256, bytes: 256 * 1024, keys: 4096 };

/** The work left in the current piece (step) of an incremental read. Several reads may share one budget. */
export class PieceBudget {
  readonly limits: PieceLimits;
  private kvs: number;
  private bytes: number;
  private keys: number;

  constructor(limits: PieceLimits) {
    this.limits = limits;
    this.kvs = limits.kvs;
    this.bytes = limits.bytes;
    this.keys = limits.keys;
  }

  get isSpent(): boolean {
    return this.kvs <= 0 || this.bytes <= 0 || this.keys <= 0;
  }

  /** Resets the budget for the next piece if it is used up. Call before reading more. */
  renewIfSpent(): void {
    if (!this.isSpent) return;
    this.kvs = this.limits.kvs;
    this.bytes = this.limits.bytes;
    this.keys = this.limits.keys;
  }

  takeKey(): void {
    this.keys--;
  }

  takeKv(bytes: number): void {
    this.kvs--;
    this.bytes -= bytes;
  }

  /**
   * Exhausts the work budget of the current read step. For work such as sorting, which decides for itself when to
   * yield.
   */
  takeRest(): void {
    this.keys = 0;
  }
}

/** Returning false pauses the walk. The next call of `visit` resumes at the same key. */
type ValueVisitor = (row: number, slot: number) => boolean | void;

/** Visits the keys of a range that had a value at a revision, in order. It can stop at any key and continue later. */
export class KeyWalk {
  isOver = false;
  private readonly store: RevisionStore;
  private readonly revision: number;
  private readonly budget: PieceBudget;
  private readonly end: ByteString | undefined;
  private next: ByteString;

  constructor(store: RevisionStore, { start, end }: KeyRange, revision: number, budget: PieceBudget) {
    this.store = store;
    this.revision = revision;
    this.budget = budget;
    this.next = start;
    this.end = end;
  }

  /** Visits values until the budget is spent, `visit` returns false, or no key is left. */
  visit(visit: ValueVisitor): void {
    const { budget, store, revision } = this;
    const { index } = store;
    let resume: ByteString | undefined;
    budget.renewIfSpent();
    const show = (key: ByteString, row: number, slot: number): boolean => {
      if (!budget.isSpent && (row === NONE || visit(row, slot) !== false)) {
        budget.takeKey();
        return true;
      }
      resume = key;
      return false;
    };
    if (revision >= store.readRevision) index.scanLive(this.next, this.end, show);
    else {
      index.scanAll(this.next, this.end, (key, slot) => show(key, index.valueRowAt(slot, revision), slot));
    }
    if (resume === undefined) this.isOver = true;
    else this.next = resume;
  }
}
