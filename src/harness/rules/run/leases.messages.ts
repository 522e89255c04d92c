/** Messages about leases that expired during a run. */
import { formatCount, pluralize } from '../../base/format/figures.ts';
import type { Run, RunCause } from '../../results/run/index.ts';

type Leases = NonNullable<Run['leases']>;

export function expiredLeasesText({ expired, unconfirmed = 0 }: Leases): string {
  if (unconfirmed === 0) return `${pluralize(expired, 'lease')} expired`;
  return expired === 0
    ? `${pluralize(unconfirmed, 'lease')} may have expired, because etcd did not answer the renewals`
    : `${pluralize(expired, 'lease')} expired, and etcd did not answer the renewals of ${formatCount(unconfirmed)} more`;
}

export function expiredLeasesCause(leases: Leases): RunCause {
  return {
    cause: 'leases',
    code: 'leases-expired',
    because: expiredLeasesText(leases),
    evidence: ['etcd deletes the keys of a lease that is not renewed within its TTL.'],
    steps: ['Use a longer TTL or fewer leases, and check the members’ logs for stalls'],
  };
}
