/** Adds a cluster's steady-state traffic to a profile, without duplicating traffic that both contain. */
import type { Source } from './models.ts';
import type { Profile, WatchGroup } from './profile.ts';

const HEARTBEATS = 'update leases/kube-node-lease';
/** Traffic that a cluster has only once, identified by model and resource. */
const SINGLETON_ROLES = new Set([
  HEARTBEATS,
  'update minions',
  'update leases/kube-system',
  'masterlease masterleases',
  'count events',
  'compact',
  'status',
  'health',
]);

/** Merges two composed profiles. Where both have the same traffic, the higher rate wins. */
export function withSteadyLoad(profile: Profile, steady: Profile): Profile {
  const rateIn = (whole: Profile, role: string): number =>
    whole.sources.reduce((sum, source) => sum + (roleOf(whole, source) === role ? rateOf(source) : 0), 0);
  const own = profile.sources.filter((source) => {
    const role = roleOf(profile, source);
    if (!SINGLETON_ROLES.has(role) || rateIn(steady, role) === 0) return true;
    // A profile's background heartbeats are only a placeholder for an unknown node count.
    return !(role === HEARTBEATS && source.pace === 'steady') && rateIn(profile, role) >= rateIn(steady, role);
  });
  const ownRoles = own.map((source) => roleOf(profile, source)).filter((role) => SINGLETON_ROLES.has(role));
  const usedBy = (users: readonly (Source | WatchGroup)[]): unknown[] =>
    users.map((user) => ('object' in user ? user.object : undefined));
  const replaced = usedBy(profile.sources.filter((source) => source.model === 'update' && !own.includes(source)));
  const stillUsed = usedBy([...own, ...profile.watches]);
  const objects = Object.entries(profile.objects).filter(
    ([name]) => !replaced.includes(name) || stillUsed.includes(name),
  );
  const objectName = (name: string): string => uniqueName(name, Object.keys(profile.objects));
  const caches = profile.watches.flatMap(({ object, cached, scope }) =>
    cached && scope === 'all' ? profile.objects[object]!.resource : [],
  );
  const sources = steady.sources
    .filter((source) => !ownRoles.includes(roleOf(steady, source)))
    .map((source): Source => ({
      ...source,
      ...('object' in source && { object: objectName(source.object) }),
      // A forced cache check would dominate the short run of another profile.
      ...(source.model === 'list' && { atLeastOnce: false }),
      name: uniqueName(source.name, namesOf(own)),
      pace: 'steady',
    }));
  const watches = steady.watches
    .filter(({ object }) => !caches.includes(steady.objects[object]!.resource))
    .map((watch) => ({
      ...watch,
      object: objectName(watch.object),
      name: uniqueName(watch.name, namesOf(profile.watches)),
    }));
  return {
    ...profile,
    cluster: steady.cluster,
    ...(steady.baseObjects && { baseObjects: steady.baseObjects.map(objectName) }),
    objects: Object.fromEntries([
      ...objects,
      ...Object.entries(steady.objects).map(([name, kind]) => [objectName(name), kind] as const),
    ]),
    sources: [...own, ...sources],
    watches: [...profile.watches, ...watches],
  };
}

function roleOf({ objects }: Profile, source: Source): string {
  return 'object' in source ? `${source.model} ${objects[source.object]!.resource}` : source.model;
}

/** Returns a source's rate, or Infinity if it has none, so that such a source is never replaced. */
function rateOf({ arrivals }: Source): number {
  return ('rate' in arrivals ? arrivals.rate : undefined) ?? Infinity;
}

function namesOf(parts: readonly { readonly name: string }[]): string[] {
  return parts.map(({ name }) => name);
}

function uniqueName(name: string, taken: readonly string[]): string {
  return taken.includes(name) ? uniqueName(`cluster-${name}`, taken) : name;
}
