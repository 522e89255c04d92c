/** Tells one cluster from two that were started with the same flags, and so have the same cluster and member IDs. */
import { realClock, pause } from '../../../../common/platform/clock.ts';
import { type ControlOptions, type Endpoint, endpointsOf, withControl } from '../control/index.ts';
import type { RunningCluster } from './read-cluster.ts';
import { TwoClustersError } from './target.ts';
import { isMemberAddress } from './urls.ts';

/** The lease expires by itself if it cannot be revoked. */
const LEASE_TTL_S = 60;
/** Before etcd 3.6, a leader can answer before it has applied the grant. Source: assumed, ten default heartbeat intervals. */
const LOOKUPS = 10;
const LOOKUP_EVERY_MS = 100;

/** Throws UsageError if an endpoint leads to a second cluster with the same IDs. A member's own address cannot. */
export async function assertNoClone({ connection, members }: RunningCluster): Promise<void> {
  const [first, ...others] = endpointsOf(connection);
  const isSecure = connection.tls !== undefined;
  const isOwn = (endpoint: Endpoint): boolean => isMemberAddress(endpoint, isSecure, members);
  if (others.length === 0 || [first!, ...others].every(isOwn)) return;
  const through = (endpoint: Endpoint): ControlOptions => ({ ...connection, endpoints: [endpoint] });
  const clone = others[(await sharesLeases(through(first!), others.map(through))).indexOf(false)];
  if (clone !== undefined) throw new TwoClustersError(clone.text, first!.text);
}

/** Whether the two readings are of one cluster. */
export async function areOneCluster(a: RunningCluster, b: RunningCluster): Promise<boolean> {
  return a.id === b.id && (await sharesLeases(a.connection, [b.connection]))[0]!;
}

/** Grants an empty lease through `first`, and returns whether each of `others` knows it. That changes no key and no revision. */
function sharesLeases(first: ControlOptions, others: readonly ControlOptions[]): Promise<boolean[]> {
  return withControl(first, async (control) => {
    const { id } = await control.leaseGrant({ ttl: LEASE_TTL_S });
    try {
      return await Promise.all(others.map((other) => knowsLease(other, id)));
    } finally {
      await control.forCleanup.leaseRevoke({ id }).catch(() => undefined);
    }
  });
}

function knowsLease(connection: ControlOptions, id: bigint): Promise<boolean> {
  return withControl(connection, async (control) => {
    for (let lookups = 0; lookups < LOOKUPS; lookups++) {
      if ((await control.leaseTimeToLive({ id })).ttl > 0) return true;
      await pause(realClock(), LOOKUP_EVERY_MS, connection.signal);
    }
    return false;
  });
}
