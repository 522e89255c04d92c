/** Derives a cluster's quota from those of its members. The first member to fill its quota raises an alarm that stops all writes. */

export interface ClusterQuota {
  /** The smallest quota, which limits the cluster. */
  readonly quotaBytes?: number | undefined;
  /** Set only if the quotas differ. */
  readonly largestQuotaBytes?: number | undefined;
  /** How many of the members reported their quota. */
  readonly quotaReports?: Readonly<Record<'read' | 'members', number>> | undefined;
}

/** Takes one value per member: undefined if it was not read, and negative if the member has no quota. */
export function clusterQuota(reported: readonly (number | undefined)[]): ClusterQuota {
  const read = reported.filter(Boolean).length;
  return { ...quotaRange(reported), quotaReports: { read, members: reported.length } };
}

function quotaRange(reported: readonly (number | undefined)[]): ClusterQuota {
  const quotas = reported.flatMap((bytes = 0) => (bytes > 0 ? bytes : [])).sort((a, b) => a - b);
  return { quotaBytes: quotas[0], largestQuotaBytes: quotas.at(-1) === quotas[0] ? undefined : quotas.at(-1) };
}

/** A given quota replaces the smallest. That is every member's quota only if all of them report the same. */
export function givenQuota(quotaBytes: number, observed: ClusterQuota = {}): ClusterQuota {
  const otherBytes = observed.largestQuotaBytes ?? (isQuotaRead(observed) ? 0 : (observed.quotaBytes ?? 0));
  return { quotaBytes, largestQuotaBytes: otherBytes > quotaBytes ? otherBytes : undefined, quotaReports: undefined };
}

/** Whether no member's quota is unknown. */
export function isQuotaRead({ quotaBytes, quotaReports }: ClusterQuota = {}): boolean {
  return quotaBytes !== undefined && quotaReports?.read === quotaReports?.members;
}

/** Earlier reports fill in for members that could not be read now. Either source may cover the same members as the other. */
export function withEarlierQuota(now: ClusterQuota = {}, earlier: ClusterQuota): ClusterQuota {
  const sources = isQuotaRead(now) ? [now] : [now, earlier];
  const most = (count: 'read' | 'members'): number =>
    Math.max(...sources.map(({ quotaReports }) => quotaReports?.[count] ?? 0));
  return {
    ...quotaRange(sources.flatMap(({ quotaBytes, largestQuotaBytes }) => [quotaBytes, largestQuotaBytes])),
    quotaReports: { read: most('read'), members: most('members') },
  };
}
