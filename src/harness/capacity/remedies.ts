/** What makes a database smaller. */
import { isWorthSaving } from '../judge/plan/index.ts';
import { formatSeconds } from '../results/run/index.ts';
import { EVENT_TTL_S, none, type Cluster, type ObjectKind } from './cluster.ts';
import { readValue } from './estimate.ts';
import { databaseOf, type Overhead } from './needs.ts';
import type { Plan } from './document.ts';

/** Assumed: events must last until somebody looks, and a paged list must end before its revision is compacted. */
const SHORTEST = { eventTtlS: 900, compactEveryS: 60 };

/** Changes that make the database smaller, in the order of what they cost: flags first, then the applications. */
export function remediesFor(cluster: Cluster, overhead: Overhead, largest: string): Plan['remedies'] {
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
  const unless = cluster.eventTtlS === undefined ? 'if they are kept longer' : `instead of ${formatSeconds(ttlS)}`;
  const candidates: { readonly text: string; readonly after: Cluster; readonly isForAnyEtcd?: true }[] = [
    {
      text: 'Compact and defragment, if what the objects do not explain is history or free pages',
      isForAnyEtcd: true,
      after: cluster.unexplained ? { ...cluster, otherBytes: 0 } : cluster,
    },
    {
      text: `Keep events for ${formatSeconds(SHORTEST.eventTtlS)} ${unless} (kube-apiserver --event-ttl=${SHORTEST.eventTtlS / 60}m)`,
      after: changed('events', (kind) => ({ count: (read) => keptShare * kind.count(read) })),
    },
    {
      text: `Compact every ${compactEveryS} s instead of every ${cluster.compactEveryS} s (kube-apiserver --etcd-compaction-interval=${compactEveryS}s)`,
      after: { ...cluster, compactEveryS },
    },
    {
      text: 'List fewer images in the status of each node (kubelet nodeStatusMaxImages: 10)',
      after: changed('nodes', (kind) => ({ valueBytes: (read) => Math.min(kind.valueBytes(read), 8_000) })),
    },
    {
      text: `Trim ${largest} by a quarter (long annotations, data that belongs elsewhere)`,
      isForAnyEtcd: true,
      after: changed(largest, (kind) => ({ valueBytes: (read) => 0.75 * kind.valueBytes(read) })),
    },
    {
      text: 'Store events in a second etcd (kube-apiserver --etcd-servers-overrides=/events#https://HOST:2379)',
      after: changed('events', () => ({ count: none, createsPerS: none, updatesPerS: none })),
    },
  ];
  return candidates
    .filter(({ isForAnyEtcd }) => cluster.hasKubernetes !== false || isForAnyEtcd)
    .map(({ text, after }) => ({ text, savesBytes: before - bytesOf(after) }))
    .filter(({ savesBytes }) => isWorthSaving(savesBytes, before));
}

/** No source tells the flag, but few events for their rate show that it is below the default. */
function eventTtlOf({ eventTtlS, kinds }: Cluster): number {
  const events = kinds.find(({ name }) => name === 'events');
  const lifeS = events && events.count(readValue) / events.createsPerS(readValue);
  return eventTtlS ?? Math.min(EVENT_TTL_S, lifeS || Infinity);
}
