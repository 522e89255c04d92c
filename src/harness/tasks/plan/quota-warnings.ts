/** Says where the quota that a plan uses may not be that of every member. */
import { formatBytes } from '../../format/figures.ts';
import { type ClusterQuota, givenQuota, isQuotaRead } from '../../judge/member-quotas.ts';

export function memberQuotaWarnings(observed: ClusterQuota = {}, givenBytes = 0): string[] {
  const { quotaBytes, quotaReports } = observed;
  if (quotaBytes === undefined) return [];
  const { largestQuotaBytes } = givenBytes ? givenQuota(givenBytes, observed) : observed;
  const smallest = formatBytes(Math.min(quotaBytes, givenBytes || Infinity));
  return [
    givenBytes > quotaBytes &&
      `The plan uses --quota ${formatBytes(givenBytes)}, but a member reports only ${smallest}. Raise that member’s quota before you rely on the plan.`,
    largestQuotaBytes !== undefined &&
      `The members’ quotas range from ${smallest} to ${formatBytes(largestQuotaBytes)}. The smallest limits the whole cluster, and each volume must hold the largest. Set the same quota on all members.`,
    !givenBytes &&
      !isQuotaRead(observed) &&
      `Only ${quotaReports!.read} of ${quotaReports!.members} members reported a quota. The plan assumes ${smallest} for the rest, but they may have less, or need a larger volume. Plan again when all members are reachable, or pass the smallest quota with --quota.`,
  ].filter((text) => text !== false);
}
