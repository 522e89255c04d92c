/**
 * The `standing-leases` model: a fixed number of leases with one key each, as in a service registry. The preload grants
 * them (runner/worker/preload.ts), and each operation renews the next one.
 */
import { countUpTo } from './kubernetes.ts';
import { renewalCall } from './lease-model.ts';
import { once, roundModel } from './model.ts';
import { DurationSchema } from './quantities.ts';

/** Source: etcd's client/v3/lease.go renews a lease after a third of its TTL. */
export const RENEWALS_PER_TTL = 3;
/** Source: assumed; more than ten times the 60,000 leases of public tests. */
const MAX_LEASES = 1_000_000;
/** Source: etcd's MaxLeaseTTL. */
export const MAX_TTL_S = 9_000_000_000;

export const standingLeasesModel = roundModel({
  name: 'standing-leases',
  summary: 'Holds a fixed number of preloaded leases with one key each, and renews each after a third of its TTL.',
  fields: {
    leases: countUpTo(MAX_LEASES),
    ttl: DurationSchema.refine((ms) => ms >= 1_000 && ms <= MAX_TTL_S * 1_000 && ms % 1_000 === 0, {
      error: `the TTL must be a whole number of seconds between 1s and ${MAX_TTL_S}s`,
    }),
  },
  round: ({ object, leases, ttl }) => ({
    durationMs: ttl / RENEWALS_PER_TTL,
    ratePerS: (1_000 * leases * RENEWALS_PER_TTL) / ttl,
    objects: { [object]: { count: leases, preload: leases } },
  }),
  picks: () => ({ isAmongCount: false, start: (count) => (sequence) => sequence % count }),
  writes: true,
  changes: () => [],
  reads: ({ object }) => [{ object, renewals: 1 }],
  isGeneric: true,
  start: (source, { keyspace, ledger }) => {
    const space = keyspace.of(source.object).number;
    return ({ object }) => once(renewalCall(ledger.leaseOf(space, object)));
  },
});
