/** What makes a database smaller. */
import { type Remedy, worthwhile } from '../judge/plan/index.ts';
import { EVENT_TTL_S, none, type Cluster, type ObjectKind } from './cluster.ts';
import { readValue } from './estimate.ts';
import { databaseOf, type Overhead } from './needs.ts';

/** Assumed: events must last until somebody looks, and a paged list must end before its revision is compacted. */
const SHORTEST = { eventTtlS: 900, compactEveryS: 60 };

/** Changes that make the database smaller, in the order of what they cost: flags first, then the applications. */
export function remediesFor(cluster: Cluster, overhead: Overhead, largest: string): Remedy[] {
  const bytesOf = (one: Cluster): number => databaseOf({ ...one, present: undefined }, overhead)(readValue);
  const before = bytesOf(cluster);
  const changed = (name: string, change: (kind: ObjectKind) => Partial<ObjectKind>): Cluster => ({
    ...cluster,
    kinds: cluster.kinds.map((kind) => (kind.name === name ? { ...kind, ...change(kind) } : kind)),
  });
  // A setting that is already as short would save nothing, and drops out below.
  const ttlS = eventTtlOf(cluster);
  const keptShare = Math.min(1, SHORTEST.eventTtlS / ttlS);
  const compactEveryS = Math.max(SHORTEST.compactEveryS, Math.ceil(cluster.compactEveryS / 2));
  const savedBy = (after: Cluster): number => before - bytesOf(after);
  const withShorterTtl = changed('events', (kind) => ({ count: (read) => keptShare * kind.count(read) }));
  const withFewerImages = changed('nodes', (kind) => ({
    valueBytes: (read) => Math.min(kind.valueBytes(read), 8_000),
  }));
  const trimmed = changed(largest, (kind) => ({ valueBytes: (read) => 0.75 * kind.valueBytes(read) }));
  const withoutEvents = changed('events', () => ({ count: none, createsPerS: none, updatesPerS: none }));
  const all: Remedy[] = [
    { id: 'free-unexplained', savesBytes: cluster.unexplained ? savedBy({ ...cluster, otherBytes: 0 }) : 0 },
    {
      id: 'shorter-event-ttl',
      measured: cluster.eventTtlS,
      needed: SHORTEST.eventTtlS,
      savesBytes: savedBy(withShorterTtl),
    },
    { id: 'compact-sooner', needed: compactEveryS, savesBytes: savedBy({ ...cluster, compactEveryS }) },
    { id: 'fewer-images', savesBytes: savedBy(withFewerImages) },
    { id: 'smaller-objects', kind: largest, savesBytes: savedBy(trimmed) },
    { id: 'move-events', savesBytes: savedBy(withoutEvents) },
  ];
  return worthwhile(all, before).filter(
    ({ id }) => cluster.hasKubernetes !== false || id === 'free-unexplained' || id === 'smaller-objects',
  );
}

/** No source tells the flag, but few events for their rate show that it is below the default. */
function eventTtlOf({ eventTtlS, kinds }: Cluster): number {
  const events = kinds.find(({ name }) => name === 'events');
  const lifeS = events && events.count(readValue) / events.createsPerS(readValue);
  return eventTtlS ?? Math.min(EVENT_TTL_S, lifeS || Infinity);
}
