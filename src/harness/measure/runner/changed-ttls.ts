/** Warns about leases that outlast a longer stall than their profile says. */
import type { Warning } from '../../results/run/index.ts';
import type { ChangedTtl } from './client/index.ts';

export function warnIfTtlChanged(changes: readonly ChangedTtl[]): Warning[] {
  const [shortest] = changes.toSorted((a, b) => a.askedS - b.askedS);
  if (shortest === undefined) return [];
  const text =
    `etcd granted leases with a TTL of ${shortest.grantedS} s instead of ${shortest.askedS} s, so the result does not show ` +
    'whether shorter leases would expire. Its minimum TTL is 1.5 times --election-timeout, rounded up';
  return [{ code: 'ttl-changed', text }];
}
