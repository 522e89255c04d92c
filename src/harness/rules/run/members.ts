/** The members of a run's cluster. */
import { definedOf } from '../../../common/base/defined.ts';
import type { MemberState, Run } from '../../results/run/index.ts';
import { fullestMember, membersWithAlarm, type WithDatabase } from '../cluster.ts';
import { isNearQuota } from '../sizing.ts';

/** Stands for all members in a run that stores only cluster-wide figures. */
export const ALL_MEMBERS = 'the cluster';

/**
 * A run without `memberList`, such as one of members that etcdmark started, has only the largest size and the range of the quotas. It gets
 * one entry for each end of that range, and one for each member without metrics.
 */
export function runMembers({ target, server }: Pick<Run, 'target' | 'server'>): readonly MemberState[] {
  if (target.memberList !== undefined) return target.memberList;
  const sizes = { fileBytes: server.dbSizeBytes ?? 0, ...definedOf({ inUseBytes: server.dbInUseBytes ?? undefined }) };
  const quotas = [target.settings?.quotaBackendBytes, ...(target.largestQuotaBytes ? [target.largestQuotaBytes] : [])];
  return [
    ...quotas.map((quotaBytes): MemberState => {
      return { name: ALL_MEMBERS, role: 'voter', database: { ...sizes, ...definedOf({ quotaBytes }) } };
    }),
    ...(server.unseenMembers ?? []).map((name): MemberState => ({ name, role: 'voter' })),
  ];
}

/** The fullest member, if its file is near its quota. */
export function memberAtQuota(run: Pick<Run, 'target' | 'server'>): WithDatabase<MemberState> | undefined {
  const fullest = fullestMember(runMembers(run));
  return fullest && isNearQuota(fullest.database.fileBytes, fullest.database.quotaBytes ?? 0) ? fullest : undefined;
}

/** The member that raised NOSPACE during the run. */
export function memberWithoutSpace({ target }: Pick<Run, 'target'>): MemberState | undefined {
  return membersWithAlarm(target.memberList ?? [], 'NOSPACE')[0];
}

/** The name to show for a member, or undefined if the figures are those of the whole cluster. */
export function shownName({ name }: MemberState): string | undefined {
  return name === ALL_MEMBERS ? undefined : name;
}
