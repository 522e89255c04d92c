/** Derives the reads, watch events and lease renewals of a workload profile. */
import { scannedKeys } from '../../../rules/planning/cpu.ts';
import type { RequestRates } from '../../../results/run/index.ts';
import { sum } from '../../../base/stats/index.ts';
import {
  getCachedRollout,
  type Profile,
  ROLLOUT_RESOURCES,
  rolloutObjectNames,
  type Source,
  toPodSource,
} from '../../../base/workload/index.ts';
import { buildRates, type KnownRates, sumRates, VALUES_PER_EVENT } from '../estimate/requests.ts';

/** One of the profile's objects at steady state. */
export interface StoredObject {
  readonly name: string;
  readonly count: number;
  readonly valueBytes: number;
  /** Updates, creations and deletions. Each sends one event to every watch that covers its key. */
  readonly changesPerS: number;
}

/** The rates that one operation per second causes. */
interface OperationRequests extends KnownRates {
  /** Undefined if the requests concern no particular object. */
  readonly object: string | undefined;
}

/** Sources: the models `pod` and `masterlease`. */
const READS_PER_OPERATION = { pod: 2, job: 1, masterlease: 4 };

/** Returns the rates for each of `objects`. `operationsPerS` gets the number of requests that one operation of the source sends. */
export function deriveRequests(
  profile: Profile,
  objects: readonly StoredObject[],
  operationsPerS: (source: Source, requestsPerOperation: number) => number,
): RequestRates[] {
  const sent = profile.sources.flatMap((source) => {
    const requests = listRequests(source, profile, objects);
    const requestCount = sum(requests, ({ readsPerS = 0, renewalsPerS = 0 }) => readsPerS + renewalsPerS);
    const perS = operationsPerS(source, Math.max(1, requestCount));
    return requests.map((rates) => ({ object: rates.object, ...sumRates([rates], perS) }));
  });
  const all = [...sent, ...profile.watches.map((watch) => watchRates(watch, profile, objects))];
  // Requests without an object, such as the other reads of a learned profile, grow with the objects that the plan keeps.
  const unassigned = all.filter(({ object }) => object === undefined);
  const weightOf = ({ name, count }: StoredObject): number => (profile.baseObjects?.includes(name) ? 0 : 1 + count);
  const totalWeight = sum(objects, weightOf) || 1;
  return objects.map((stored) => {
    const own = all.filter(({ object }) => object === stored.name);
    const rates = sumRates([...own, sumRates(unassigned, weightOf(stored) / totalWeight)]);
    return buildRates((name) => rates[name] ?? 0);
  });
}

/** The size of the range in which the sources list or count this object, and their smallest page. Empty if none does. */
export function describeRange(
  object: string,
  profile: Profile,
  objects: readonly Pick<StoredObject, 'name' | 'count'>[],
): { rangeKeys?: number; pageKeys?: number } {
  const scans = profile.sources.filter(
    (source) => ['list', 'list-keys', 'count'].includes(source.model) && 'object' in source && source.object === object,
  );
  if (scans.length === 0) return {};
  const rangeKeys = sum(objectsInRange(object, profile, objects), ({ count }) => count);
  const pages = scans.flatMap((source) => (source.model === 'list' && source.page > 0 ? source.page : []));
  return pages.length > 0 ? { rangeKeys, pageKeys: Math.min(...pages) } : { rangeKeys };
}

/** A list or a watch covers all objects under the prefix of its resource type. */
function objectsInRange<Of extends { name: string }>(name: string, profile: Profile, objects: readonly Of[]): Of[] {
  const prefixOf = (object: string): string => `${profile.objects[object]!.resource}/`;
  return objects.filter((stored) => prefixOf(stored.name).startsWith(prefixOf(name)));
}

function watchRates(
  { object, scope, count }: Profile['watches'][number],
  profile: Profile,
  objects: readonly StoredObject[],
): OperationRequests {
  const watched =
    scope === 'all' ? objectsInRange(object, profile, objects) : objects.filter(({ name }) => name === object);
  const eventsPerS = (stored: StoredObject): number =>
    (count * stored.changesPerS) / (scope === 'all' ? 1 : Math.max(1, stored.count));
  return {
    object,
    watchEventsPerS: sum(watched, eventsPerS),
    readBytesPerS: sum(watched, (stored) => eventsPerS(stored) * VALUES_PER_EVENT * stored.valueBytes),
  };
}

function listRequests(source: Source, profile: Profile, objects: readonly StoredObject[]): OperationRequests[] {
  if (!('object' in source)) return source.model === 'compact' ? [] : [{ object: undefined, readsPerS: 1 }];
  const { object } = source;
  const gets = (readsPerS: number, name = object): OperationRequests => ({
    object: name,
    readsPerS,
    readBytesPerS: readsPerS * objects.find((stored) => stored.name === name)!.valueBytes,
  });
  const range = objectsInRange(object, profile, objects);
  const keys = sum(range, ({ count }) => count);
  const rangeBytes = sum(range, ({ count, valueBytes }) => count * valueBytes);
  switch (source.model) {
    case 'get':
    case 'apply':
    case 'replace':
      return [gets(1)];
    case 'mixed':
      return [gets(source.reads)];
    case 'create':
      return [gets(source.lease ? source.repeats : 0)];
    case 'masterlease':
      return [gets(READS_PER_OPERATION.masterlease)];
    // Assumed: opening and closing a watch costs as much as a read.
    case 'watch':
    case 'cached-list':
      return [{ object, readsPerS: 1 }];
    case 'count':
      return [{ object, readsPerS: 1, scannedKeysPerS: keys }];
    // etcd 3.6 loads the values too, and drops them from the response.
    case 'list-keys':
      return [{ object, readsPerS: 1, scannedKeysPerS: keys, listedKeysPerS: keys, readBytesPerS: rangeBytes }];
    case 'list': {
      const pages = source.page === 0 ? 1 : Math.max(1, Math.ceil(keys / source.page));
      return [
        {
          object,
          readsPerS: pages + Number(source.exact),
          scannedKeysPerS: scannedKeys(keys, pages),
          listedKeysPerS: keys,
          readBytesPerS: rangeBytes,
        },
      ];
    }
    case 'lease':
      return [{ object, renewalsPerS: source.keepAlives }];
    case 'standing-leases':
      return [{ object, renewalsPerS: 1 }];
    case 'pod': {
      const { ownerObject } = source;
      return [gets(READS_PER_OPERATION.pod), ...(ownerObject ? [gets(READS_PER_OPERATION.job, ownerObject)] : [])];
    }
    case 'jobs':
      return listRequests(toPodSource(source), profile, objects);
    case 'rollout':
      // About one read per existing object: before kubectl applies it, or before kube-apiserver deletes it.
      return ROLLOUT_RESOURCES.map((resource) =>
        gets(getCachedRollout(source).counts[resource].existing, rolloutObjectNames(source)[resource]),
      );
    case 'update':
    case 'put':
    case 'delete':
      return [];
  }
}
