/** Derives the reads, watch events and lease renewals of a workload profile. */
import { scannedKeys } from '../../../rules/planning/cpu.ts';
import type { RequestRates } from '../../../results/run/index.ts';
import { sum } from '../../../base/stats/index.ts';
import {
  modelDefinitionOf,
  type Profile,
  type RangeScan,
  rangeScanOf,
  type Reads,
  type Source,
} from '../../../workload/index.ts';
import { buildRates, type KnownRates, sumRates, VALUES_PER_EVENT } from '../../../rules/estimate/requests.ts';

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

/** Returns the rates for each of `objects`. `operationsPerS` gets the number of requests that one operation of the source sends. */
export function deriveRequests(
  profile: Profile,
  objects: readonly StoredObject[],
  operationsPerS: (source: Source, requestsPerOperation: number) => number,
): RequestRates[] {
  const sent = profile.sources.flatMap((source) => {
    const requests = modelDefinitionOf(source)
      .reads(source)
      .map((reads) => readRates(reads, profile, objects));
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
  const scans = profile.sources
    .filter((source) => 'object' in source && source.object === object)
    .flatMap((source) => rangeScanOf(source) ?? []);
  if (scans.length === 0) return {};
  const rangeKeys = sum(objectsInRange(object, profile, objects), ({ count }) => count);
  const pages = scans.flatMap(({ pageKeys }) => pageKeys ?? []);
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

function readRates(
  { object, gets = 0, emptyReads = 0, renewals = 0, scan }: Reads,
  profile: Profile,
  objects: readonly StoredObject[],
): OperationRequests {
  const valueBytes = objects.find(({ name }) => name === object)?.valueBytes ?? 0;
  const rates = { readsPerS: gets + emptyReads, readBytesPerS: gets * valueBytes, renewalsPerS: renewals };
  if (scan === undefined || object === undefined) return { object, ...rates };
  return { object, ...sumRates([rates, scanRates(scan, objectsInRange(object, profile, objects))]) };
}

function scanRates({ isList, pageKeys = Infinity }: RangeScan, range: readonly StoredObject[]): KnownRates {
  const keys = sum(range, ({ count }) => count);
  const pages = Math.max(1, Math.ceil(keys / pageKeys));
  const rates = { readsPerS: pages, scannedKeysPerS: scannedKeys(keys, pages) };
  if (!isList) return rates;
  return { ...rates, listedKeysPerS: keys, readBytesPerS: sum(range, ({ count, valueBytes }) => count * valueBytes) };
}
