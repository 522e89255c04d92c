/** Estimates how much space each remedy frees. */
import { type Remedy, filterWorthwhile } from '../judge/plan/index.ts';
import { EVENT_TTL_S, none, type Cluster, type ObjectKind } from './cluster.ts';
import { readValue } from './estimate.ts';
import { modelDatabaseSize, type Overhead } from './needs.ts';

/** Assumed lower bounds: events must last until someone reads them, and a paginated list must finish before its revision is compacted. */
const MIN_SETTINGS = { eventTtlS: 900, compactEveryS: 60 };

/** Ways to reduce the database size, easiest first: flags before application changes. */
export function remediesFor(cluster: Cluster, overhead: Overhead, largest: string): Remedy[] {
  const databaseBytesFor = (one: Cluster): number =>
    modelDatabaseSize({ ...one, present: undefined }, overhead)(readValue);
  const before = databaseBytesFor(cluster);
  const changed = (name: string, change: (kind: ObjectKind) => Partial<ObjectKind>): Cluster => ({
    ...cluster,
    kinds: cluster.kinds.map((kind) => (kind.name === name ? { ...kind, ...change(kind) } : kind)),
  });
  // A setting that is already this short saves nothing, and is filtered out below.
  const ttlS = inferEventTtlS(cluster);
  const keptShare = Math.min(1, MIN_SETTINGS.eventTtlS / ttlS);
  const compactEveryS = Math.max(MIN_SETTINGS.compactEveryS, Math.ceil(cluster.compactEveryS / 2));
  const savedBy = (after: Cluster): number => before - databaseBytesFor(after);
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
      needed: MIN_SETTINGS.eventTtlS,
      savesBytes: savedBy(withShorterTtl),
    },
    { id: 'compact-sooner', needed: compactEveryS, savesBytes: savedBy({ ...cluster, compactEveryS }) },
    { id: 'fewer-images', savesBytes: savedBy(withFewerImages) },
    { id: 'smaller-objects', kind: largest, savesBytes: savedBy(trimmed) },
    { id: 'move-events', savesBytes: savedBy(withoutEvents) },
  ];
  return filterWorthwhile(all, before).filter(
    ({ id }) => cluster.hasKubernetes !== false || id === 'free-unexplained' || id === 'smaller-objects',
  );
}

/** The event TTL. If it is unknown, a low event count relative to the event rate shows that it is below the default. */
function inferEventTtlS({ eventTtlS, kinds }: Cluster): number {
  const events = kinds.find(({ name }) => name === 'events');
  const lifeS = events && events.count(readValue) / events.createsPerS(readValue);
  return eventTtlS ?? Math.min(EVENT_TTL_S, lifeS || Infinity);
}
