/** Decides how many bytes the writers may send to a running cluster, in total and each. */
import type { MemberSize } from '../../cluster/index.ts';
import { isNearQuota } from '../../judge/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import { sum } from '../../stats/index.ts';

/** Space that is needed besides the writes themselves. */
export interface Reserve {
  /** The tombstones of the keys that the cleanup will delete. */
  readonly cleanupBytes: number;
  readonly largestWriteBytes: number;
}

/**
 * The file must stay below this share of the quota even if no free page can be reused, as with large values in a
 * fragmented file. Source: assumed.
 */
const MAX_FILE_SHARE = 0.95;
/** Each commit copies the last leaf, so two old copies of about three revisions can be waiting for reuse. Source: bbolt. */
const LEAF_COPIES = 6;

export function quotaOf({ quotaBytes }: MemberSize): number {
  return quotaBytes ?? DEFAULT_THRESHOLDS.quotaDefault.value;
}

/** How much can be written to a member before its size is read again. Can be negative. */
export function roomBytes(size: MemberSize, { cleanupBytes, largestWriteBytes }: Reserve): number {
  const quotaBytes = quotaOf(size);
  if (quotaBytes < 0) return Infinity;
  if (isNearQuota(size.fileBytes, quotaBytes)) return 0;
  const dataRoomBytes = DEFAULT_THRESHOLDS.quotaFullShare.value * quotaBytes - size.inUseBytes - cleanupBytes;
  const fileRoomBytes = MAX_FILE_SHARE * quotaBytes - size.fileBytes;
  return Math.min(dataRoomBytes, fileRoomBytes) - LEAF_COPIES * largestWriteBytes;
}

/** How much can be written to a member in total, if the writes reuse its free pages. */
export function totalRoomBytes(size: MemberSize, reserve: Reserve): number {
  const fitsOneWrite = roomBytes(size, reserve) >= reserve.largestWriteBytes;
  return fitsOneWrite ? roomBytes({ ...size, fileBytes: size.inUseBytes }, reserve) : 0;
}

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
  readonly pendingBytes: number;
}

/** The part of the pending writes by which a member has not grown. */
function unseenBytes({ member, inUseBytes }: MemberSize, earlier: readonly PendingWrites[]): number {
  const before = earlier.find((pending) => pending.member === member);
  return before ? Math.max(0, before.pendingBytes - Math.max(0, inUseBytes - before.inUseBytes)) : 0;
}

interface MemberBudget {
  readonly size: MemberSize;
  /** The writes that the member had applied at the last reading. Its size may not include them yet. */
  readonly appliedBytes: number;
  /** The writes that its size includes for certain. */
  readonly committedBytes: number;
  readonly limitBytes: number;
}

/**
 * A member's size changes only when it commits, so a reading lacks recent writes, even acknowledged ones. The budget
 * therefore grows only on evidence: a size that changed includes all that the member had applied at the reading before.
 * A member that stops responding keeps its last limit.
 */
export class WriteBudget {
  private readonly members = new Map<string, MemberBudget>();
  private checkpoints: { readonly answeredBytes: number; readonly appliedIndex: number }[] = [];

  constructor(sizes: readonly MemberSize[], reserve: Reserve, earlier: readonly PendingWrites[] = []) {
    for (const size of sizes) {
      const committedBytes = -unseenBytes(size, earlier);
      const limitBytes = committedBytes + roomBytes(size, reserve);
      this.members.set(size.member, { size, appliedBytes: 0, committedBytes, limitBytes });
    }
  }

  /** The member that sets the limit for the total of all writers. */
  get fullest(): Pick<MemberBudget, 'size' | 'limitBytes'> {
    return [...this.members.values()].reduce((a, b) => (b.limitBytes < a.limitBytes ? b : a));
  }

  /** Includes what was pending from earlier writes. */
  pending(sentBytes: number): PendingWrites[] {
    return [...this.members.values()].map(({ size: { member, inUseBytes }, committedBytes }) => ({
      member,
      inUseBytes,
      pendingBytes: sentBytes - committedBytes,
    }));
  }

  update({ sizes, reserve, answeredBeforeBytes, sentAfterBytes, isQuiet }: SizeReading): void {
    if (sizes.length === 0) return;
    const appliedIndex = Math.max(...sizes.map((size) => size.appliedIndex));
    this.checkpoints.push({ answeredBytes: answeredBeforeBytes, appliedIndex });
    for (const size of sizes) {
      const before = this.members.get(size.member) ?? this.describeLatecomer(size);
      const hasCommitted =
        isQuiet || size.fileBytes !== before.size.fileBytes || size.inUseBytes !== before.size.inUseBytes;
      const committedBytes = hasCommitted ? before.appliedBytes : before.committedBytes;
      const room = roomBytes(size, reserve);
      // The earlier limit still holds, unless other clients or a larger overhead have used up some of the room.
      const limitBytes = Math.min(Math.max(before.limitBytes, committedBytes + room), sentAfterBytes + room);
      const applied = this.checkpoints.findLast((checkpoint) => checkpoint.appliedIndex <= size.appliedIndex);
      const appliedBytes = applied?.answeredBytes ?? before.appliedBytes;
      this.members.set(size.member, { size, appliedBytes, committedBytes, limitBytes });
    }
    const oldestBytes = Math.min(...[...this.members.values()].map(({ appliedBytes }) => appliedBytes));
    this.checkpoints = this.checkpoints.filter(({ answeredBytes }) => answeredBytes > oldestBytes);
  }

  /** A member that missed the first reading is assumed to be as far behind as the slowest other one. */
  private describeLatecomer(size: MemberSize): MemberBudget {
    const committedBytes = Math.min(...[...this.members.values()].map((member) => member.committedBytes));
    return { size, appliedBytes: committedBytes, committedBytes, limitBytes: 0 };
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
