/** The sizes that the quota guard works with: one for each member that stores the workload's writes. */
import type { RereadMember } from '../../cluster/running/reread.ts';
import { largestInUseBytes, withAssumedQuota, withGivenQuota } from '../../../rules/cluster.ts';
import type { SharedVolume } from '../../../rules/volume-room.ts';
import type { MemberState } from '../../../results/run/index.ts';

/** A volume under the databases or WALs of members on this host. */
export interface MemberVolume extends SharedVolume {
  readonly directory: string;
  /** The number of databases and WALs on the volume. Each stores every write. */
  readonly copies: number;
}

export interface MemberSize {
  readonly member: string;
  readonly fileBytes: number;
  readonly inUseBytes: number;
  /** Negative if the member has no quota. */
  readonly quotaBytes: number;
  /** Set if the quota is that of --quota. */
  readonly isQuotaGiven?: boolean;
  /** The sizes before the command's first write. Set if the command must leave half of the room that they left. */
  readonly start?: Pick<MemberSize, 'fileBytes' | 'inUseBytes'>;
  readonly appliedIndex: number;
  /** Set only for a member on this host. */
  readonly volumes?: readonly MemberVolume[];
}

/**
 * `first` are the members as first read, and `now` those that still answer. Each of the others will store the same data when it catches up,
 * so it counts with their size, and with its own quota or that of --quota.
 */
export function memberSizes(
  first: readonly MemberState[],
  now: readonly (MemberState & Pick<RereadMember, 'appliedIndex'>)[],
  givenBytes: number | undefined,
): MemberSize[] {
  const appliedIndex = Math.max(0, ...now.map((member) => member.appliedIndex));
  const inUseBytes = largestInUseBytes(now);
  const silent = first
    .filter(({ name }) => !now.some((member) => member.name === name))
    .map(({ database, ...member }) => ({
      ...member,
      database: database && { ...database, inUseBytes, fileBytes: Math.max(database.fileBytes, inUseBytes) },
      appliedIndex,
    }));
  const members = [...now, ...silent];
  const complete = givenBytes ? withGivenQuota(members, givenBytes) : withAssumedQuota(members, undefined);
  return complete.map(({ name, database: { fileBytes, inUseBytes = fileBytes, quotaBytes }, appliedIndex }) => {
    const isRead = members.some((member) => member.name === name && member.database?.quotaBytes === quotaBytes);
    const origin = !isRead && { isQuotaGiven: true };
    return { member: name, fileBytes, inUseBytes, quotaBytes: quotaBytes!, ...origin, appliedIndex };
  });
}

/** Adds each member's sizes from before the command's first write. A member that was unread then had the others' data. */
export function withStart(sizes: readonly MemberSize[], atStart: readonly MemberState[]): MemberSize[] {
  const largestBytes = largestInUseBytes(atStart);
  return sizes.map((size) => {
    const database = atStart.find(({ name }) => name === size.member)?.database;
    const { fileBytes = largestBytes, inUseBytes = fileBytes } = database ?? {};
    return { ...size, start: { fileBytes, inUseBytes } };
  });
}
