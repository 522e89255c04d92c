/** Decides how many bytes the writers may send to a running cluster, in total and each. */
import { sum } from '../../../base/stats/index.ts';
import type { MemberSize } from './member-size.ts';
import { allowsPageSize, maxOverhead, PAGE_SIZES_BYTES } from './page-size.ts';
import { portionBytes, type Reserve, roomBytes } from './room.ts';

/** Writes are settled when the sizes lack at most this share of a portion. Source: assumed. */
const MAX_UNSETTLED_SHARE = 1 / 4;

/** The members' sizes, and the writers' totals around that reading. */
export interface SizeReading {
  readonly sizes: readonly MemberSize[];
  readonly reserve: Reserve;
  readonly answeredBeforeBytes: number;
  readonly sentAfterBytes: number;
  /** No write has been in flight for so long that every member has committed what it applied. */
  readonly isQuiet: boolean;
}

/** What a member may not have committed when a fill, a preload or a workload ended, and its last known size. */
export interface PendingWrites extends Pick<MemberSize, 'member' | 'inUseBytes'> {
  readonly pageBytes: number;
  /** How much the writes can add to a database with pages of this size. */
  readonly pendingBytes: number;
}

/** The part of the pending writes by which a member has not grown. */
function unseenBytes({ member, inUseBytes }: MemberSize, pageBytes: number, earlier: readonly PendingWrites[]): number {
  const before = earlier.find((pending) => pending.member === member && pending.pageBytes === pageBytes);
  return before ? Math.max(0, before.pendingBytes - Math.max(0, inUseBytes - before.inUseBytes)) : 0;
}

/** A member's budget if its pages have a given size. The totals are estimated bytes, as the writers count them. */
interface MemberBudget {
  readonly size: MemberSize;
  readonly pageBytes: number;
  /** The most that the database grows for each estimated byte. */
  readonly overhead: number;
  /** The writes that the member had applied at the last reading. Its size may not include them yet. */
  readonly appliedBytes: number;
  /** The writes that its size includes for certain. */
  readonly committedBytes: number;
  /** Where the room ends. */
  readonly limitBytes: number;
}

/** What limits the writers. */
export interface Shortage {
  readonly size: MemberSize;
  /** Set if the member has more room beyond the current portion. */
  readonly isPortion?: boolean;
}

/** How much the writers may have sent until the next reading. */
interface WriteLimit extends Shortage {
  readonly limitBytes: number;
}

/**
 * A member's size changes only when it commits, so a reading lacks recent writes, even acknowledged ones. The budget
 * therefore grows only on evidence: a size that changed includes all that the member had applied at the reading before.
 * A member that stops responding keeps its last limit. The writers are never more than one portion ahead of that evidence.
 *
 * A member has a budget for each page size that no reading has ruled out, and the lowest limit applies. With large
 * pages, the writers thus get only a part of the room, and more when a reading shows what that part has cost.
 */
export class WriteBudget {
  private readonly members = new Map<string, readonly MemberBudget[]>();
  private checkpoints: { readonly answeredBytes: number; readonly appliedIndex: number }[] = [];

  constructor(sizes: readonly MemberSize[], reserve: Reserve, earlier: readonly PendingWrites[] = []) {
    for (const size of sizes) {
      const budgets = PAGE_SIZES_BYTES.filter((pageBytes) => allowsPageSize(size, pageBytes)).map((pageBytes) => {
        const overhead = maxOverhead(pageBytes, reserve);
        const committedBytes = -unseenBytes(size, pageBytes, earlier) / overhead;
        const limitBytes = committedBytes + roomBytes(size, reserve) / overhead;
        return { size, pageBytes, overhead, appliedBytes: 0, committedBytes, limitBytes };
      });
      this.members.set(size.member, budgets);
    }
  }

  /** The member whose room ends first. */
  get fullest(): Pick<MemberBudget, 'size' | 'limitBytes'> {
    return this.budgets.reduce((a, b) => (b.limitBytes < a.limitBytes ? b : a));
  }

  /** The limit for the total of all writers. */
  get nextLimit(): WriteLimit {
    const portions = this.budgets.map(({ size, overhead, committedBytes }) => ({
      size,
      limitBytes: committedBytes + portionBytes(size) / overhead,
      isPortion: true,
    }));
    return portions.reduce<WriteLimit>((a, b) => (b.limitBytes < a.limitBytes ? b : a), this.fullest);
  }

  /** Whether most of the current portion is unspent. */
  isSettled(sentBytes: number): boolean {
    return this.budgets.every(
      ({ size, overhead, committedBytes }) =>
        overhead * (sentBytes - committedBytes) <= MAX_UNSETTLED_SHARE * portionBytes(size),
    );
  }

  private get budgets(): MemberBudget[] {
    return [...this.members.values()].flat();
  }

  /** Includes what was pending from earlier writes. */
  pending(sentBytes: number): PendingWrites[] {
    return this.budgets.map(({ size: { member, inUseBytes }, pageBytes, overhead, committedBytes }) => ({
      member,
      inUseBytes,
      pageBytes,
      pendingBytes: overhead * (sentBytes - committedBytes),
    }));
  }

  update(reading: SizeReading): void {
    const { sizes, answeredBeforeBytes } = reading;
    if (sizes.length === 0) return;
    const appliedIndex = Math.max(...sizes.map((size) => size.appliedIndex));
    this.checkpoints.push({ answeredBytes: answeredBeforeBytes, appliedIndex });
    for (const size of sizes) {
      const budgets = (this.members.get(size.member) ?? this.describeLatecomer(size))
        .filter(({ pageBytes }) => allowsPageSize(size, pageBytes))
        .map((before) => this.advance(before, size, reading));
      this.members.set(size.member, budgets);
    }
    const oldestBytes = Math.min(...this.budgets.map(({ appliedBytes }) => appliedBytes));
    this.checkpoints = this.checkpoints.filter(({ answeredBytes }) => answeredBytes > oldestBytes);
  }

  private advance(
    before: MemberBudget,
    size: MemberSize,
    { reserve, sentAfterBytes, isQuiet }: SizeReading,
  ): MemberBudget {
    const { pageBytes } = before;
    const hasCommitted =
      isQuiet || size.fileBytes !== before.size.fileBytes || size.inUseBytes !== before.size.inUseBytes;
    const committedBytes = hasCommitted ? before.appliedBytes : before.committedBytes;
    const overhead = maxOverhead(pageBytes, reserve);
    const room = roomBytes(size, reserve) / overhead;
    // The earlier limit still holds, unless other clients or a larger overhead have used up some of the room.
    const limitBytes = Math.min(Math.max(before.limitBytes, committedBytes + room), sentAfterBytes + room);
    const applied = this.checkpoints.findLast((checkpoint) => checkpoint.appliedIndex <= size.appliedIndex);
    const appliedBytes = applied?.answeredBytes ?? before.appliedBytes;
    return { size, pageBytes, overhead, appliedBytes, committedBytes, limitBytes };
  }

  /** A member that missed the first reading is assumed to be as far behind as the slowest other one. */
  private describeLatecomer(size: MemberSize): MemberBudget[] {
    const committedBytes = Math.min(...this.budgets.map((budget) => budget.committedBytes));
    const budget = { size, overhead: 1, appliedBytes: committedBytes, committedBytes, limitBytes: 0 };
    return PAGE_SIZES_BYTES.map((pageBytes) => ({ ...budget, pageBytes }));
  }
}

/**
 * Returns the writers' next allowances. Half of what is left is divided equally, and half by what each has sent. A
 * writer may still spend its old allowance until the new one arrives, so what it gives up is handed out only next time.
 */
export function divideBudget(
  limitBytes: number,
  writers: readonly { readonly sentBytes: number; readonly allowedBytes: number }[],
): number[] {
  if (limitBytes === Infinity) return writers.map(() => Infinity);
  const totalBytes = sum(writers, ({ sentBytes }) => sentBytes);
  const leftBytes = Math.max(0, limitBytes - totalBytes);
  const shares = writers.map(({ sentBytes, allowedBytes }) => {
    const weight = totalBytes === 0 ? 1 / writers.length : (1 / writers.length + sentBytes / totalBytes) / 2;
    return { heldBytes: Math.max(sentBytes, allowedBytes), dueBytes: sentBytes + weight * leftBytes };
  });
  const unassignedBytes = Math.max(0, limitBytes - sum(shares, ({ heldBytes }) => heldBytes));
  const wantedBytes = sum(shares, ({ heldBytes, dueBytes }) => Math.max(0, dueBytes - heldBytes));
  return shares.map(({ heldBytes, dueBytes }) =>
    dueBytes <= heldBytes ? dueBytes : heldBytes + (dueBytes - heldBytes) * Math.min(1, unassignedBytes / wantedBytes),
  );
}
