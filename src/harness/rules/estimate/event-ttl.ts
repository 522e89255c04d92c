/** How long a cluster keeps its events, and the shortest time that a plan recommends. */
import { type Cluster, EVENT_TTL_S, EVENTS } from './cluster.ts';
import { readValue } from './estimate.ts';

/** Assumed: events must last until someone reads them. */
export const MIN_EVENT_TTL_S = 900;

/** The event TTL. If it is unknown, a low event count relative to the event rate shows that it is below the default. */
export function inferEventTtlS({ eventTtlS, kinds }: Cluster): number {
  const events = kinds.find(({ name }) => name === EVENTS);
  const lifeS = events && events.count(readValue) / events.createsPerS(readValue);
  return eventTtlS ?? Math.min(EVENT_TTL_S, lifeS || Infinity);
}
