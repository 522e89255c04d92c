/** The sizes that the quota guard works with: one for each member that stores the workload's writes. */
import type { RereadMember } from '../../cluster/running/reread.ts';
import { largestInUseBytes, withAssumedQuota, withGivenQuota, writeQuotaBytes } from '../../judge/cluster.ts';
import type { MemberState } from '../../results/run/index.ts';

export interface MemberSize {
  readonly member: string;
  readonly fileBytes: number;
  readonly inUseBytes: number;
  /** Negative if the member has no quota. */
  readonly quotaBytes: number;
  /** Set if the member did not report this quota. */
  readonly quotaOrigin?: 'assumed' | 'given';
  readonly appliedIndex: number;
}

/**
 * `first` are the members as first read, and `now` those that still answer. Each of the others will store the same data when it catches up,
 * so it counts with their size, and with its own quota or the assumed one.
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
  const complete = givenBytes
    ? withGivenQuota(members, givenBytes)
    : withAssumedQuota(members, writeQuotaBytes(first, undefined));
  return complete.map(({ name, database: { fileBytes, inUseBytes = fileBytes, quotaBytes }, appliedIndex }) => {
    const isRead = members.some((member) => member.name === name && member.database?.quotaBytes === quotaBytes);
    const origin = !isRead && ({ quotaOrigin: givenBytes ? 'given' : 'assumed' } as const);
    return { member: name, fileBytes, inUseBytes, quotaBytes: quotaBytes!, ...origin, appliedIndex };
  });
}
