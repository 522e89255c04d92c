/** Whether the preload grants standing leases, and with which TTL. */
import type { Profile } from './profile.ts';
import { MAX_TTL_S, RENEWALS_PER_TTL } from './standing-leases-model.ts';

export function hasStandingLeases({ sources }: Pick<Profile, 'sources'>): boolean {
  return sources.some(({ model }) => model === 'standing-leases');
}

/**
 * Returns the TTL with which the preload grants a lease for each key of `object`, or undefined if it grants none. If the
 * rate was scaled down, the TTL grows with the time between renewals, because the leases would otherwise expire.
 */
export function standingTtlS(
  { sources, objects }: Pick<Profile, 'objects' | 'sources'>,
  object: string,
): number | undefined {
  const source = sources.filter((each) => each.model === 'standing-leases').find((each) => each.object === object);
  if (source === undefined) return undefined;
  const renewEveryS = objects[object]!.count / source.arrivals.rate;
  return Math.min(MAX_TTL_S, Math.max(source.ttl / 1_000, Math.round(RENEWALS_PER_TTL * renewEveryS)));
}
