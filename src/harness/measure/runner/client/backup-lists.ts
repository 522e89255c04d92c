/**
 * Redirects a workload's lists and counts to the objects in a restored backup. All other requests use the workload's
 * own keys, which are audited.
 */
import type { ListedRange } from '../../cluster/index.ts';
import type { LoadCaller, LoadClient } from './types.ts';

export function withBackupLists(client: LoadClient, listed: readonly ListedRange[]): LoadClient {
  // A resource's keys range from PREFIX/pods/ to PREFIX/pods0.
  const ends = listed
    .map((range) => ({ range, end: `/${range.resource}0` }))
    .sort((a, b) => b.end.length - a.end.length);
  return {
    ...client,
    call: (load, connection, nowMs, caller) => {
      if (load.method !== 'range') return client.call(load, connection, nowMs, caller);
      const { key, rangeEnd, countOnly } = load.request;
      if (typeof key !== 'string' || typeof rangeEnd !== 'string') return client.call(load, connection, nowMs, caller);
      const range = ends.find(({ end }) => rangeEnd.endsWith(end))?.range;
      const ownStart = `${rangeEnd.slice(0, -1)}/`;
      const isInOwnKeys = key !== ownStart && key.startsWith(ownStart);
      if (range === undefined || isInOwnKeys) return client.call(load, connection, nowMs, caller);
      const request = { ...load.request, key: key === ownStart ? range.key : key, rangeEnd: range.rangeEnd };
      const continuingCaller: LoadCaller = {
        answered: (error, reply) =>
          caller.answered(error, reply.more ? reply : { ...reply, more: true, lastKey: ownStart }),
      };
      client.call({ ...load, request }, connection, nowMs, range.withCreated && !countOnly ? continuingCaller : caller);
    },
  };
}
