/** Gives every lease that a generator requests an ID of its run, and notes if etcd grants another TTL. */
import { API_ERRORS } from '../../../../common/api/index.ts';
import type { ByteString } from '../../../../common/base/bytes.ts';
import type { Clock } from '../../../../common/base/clock.ts';
import type { Random } from '../../../../common/base/random.ts';
import { buildLeaseId, LEASE_NUMBERS, leaseTagFor } from '../lease-ids.ts';
import type { ChangedTtl, LoadCaller, LoadClient } from './types.ts';

/** Source: assumed. With half of a run's IDs in use, one grant in a million then fails. */
const MAX_ATTEMPTS = 20;

/**
 * Numbers the leases from a random start, and moves to another one if an ID is taken, so the generators and slices of a run
 * need no coordination. They must not share the seed of `random`. A repeated grant gets a new ID, because the first may
 * have been applied.
 */
export function withOwnLeases(client: LoadClient, prefix: ByteString, clock: Clock, random: Random): LoadClient {
  const tag = leaseTagFor(prefix);
  const changedTtls = new Map<number, ChangedTtl>();
  let number = random.below(LEASE_NUMBERS);

  const grant = (ttl: number, connection: number, nowMs: number, caller: LoadCaller, attempt = 1): void => {
    client.call({ method: 'leaseGrant', request: { ttl, id: buildLeaseId(tag, number++) } }, connection, nowMs, {
      answered: (error, reply) => {
        if (error?.message === API_ERRORS.leaseExists[1] && attempt < MAX_ATTEMPTS) {
          number = random.below(LEASE_NUMBERS);
          grant(ttl, connection, clock.nowMs(), caller, attempt + 1);
          return;
        }
        if (error === undefined && reply.ttlS !== ttl) changedTtls.set(ttl, { askedS: ttl, grantedS: reply.ttlS });
        caller.answered(error, reply);
      },
    });
  };

  return {
    ...client,
    changedTtls,
    call: (load, connection, nowMs, caller) => {
      if (load.method === 'leaseGrant') grant(load.request.ttl ?? 0, connection, nowMs, caller);
      else client.call(load, connection, nowMs, caller);
    },
  };
}
