/** The reads, watch events and lease renewals of a cluster in a burst. */
import { scanWeight } from '../../../../rules/planning/cpu.ts';
import type { RequestRates } from '../../../../results/run/index.ts';
import { sum } from '../../../../base/stats/index.ts';
import type { Cluster, ObjectKind } from '../../../../rules/estimate/cluster.ts';
import { type Input, readValue } from '../../../../rules/estimate/estimate.ts';
import { kindsWithWholeRanges, rangeKeys } from '../../../../rules/estimate/lists.ts';
import { buildRates, VALUES_PER_EVENT } from '../../../../rules/estimate/requests.ts';

/** Assumed for a source without these rates: a controller reads what it writes, and two kube-apiservers watch it. */
const PER_WRITE = { reads: 1, watchEvents: 2 };

interface BurstFactors {
  /** Applies to the rates that are assumed from the writes. */
  readonly ofWrites: number;
  /** Applies to the known rates, unless their peak is higher. */
  readonly min: number;
}

export function burstRequestRates(cluster: Cluster, factors: BurstFactors): RequestRates {
  const parts = kindsWithWholeRanges(cluster).map((kind) => {
    const rates = kindRates(kind, factors);
    const weight = cluster.slowLists?.includes(kind.name) ? 0 : scanWeight(rangeKeys(kind));
    return { ...rates, scannedKeysPerS: weight * rates.scannedKeysPerS };
  });
  return buildRates((name) => sum(parts, (part) => part[name]));
}

function kindRates(kind: ObjectKind, factors: BurstFactors): RequestRates {
  const { requests, keptShare = 0 } = kind;
  const known = (name: keyof RequestRates): number | undefined => {
    const meanPerS = requests?.mean[name];
    return meanPerS && Math.max(factors.min * meanPerS, requests?.peak?.[name] ?? 0);
  };
  const deletesPerS = (1 - keptShare) * kind.createsPerS(readValue);
  const writesPerS = factors.ofWrites * (kind.updatesPerS(readValue) + kind.createsPerS(readValue) + deletesPerS);
  const readsPerS = known('readsPerS') ?? PER_WRITE.reads * writesPerS;
  const watchEventsPerS = known('watchEventsPerS') ?? PER_WRITE.watchEvents * writesPerS;
  const listedKeysPerS = known('listedKeysPerS') ?? 0;
  const valuesPerS = readsPerS + listedKeysPerS + VALUES_PER_EVENT * watchEventsPerS;
  return {
    readsPerS,
    scannedKeysPerS: known('scannedKeysPerS') ?? 0,
    listedKeysPerS,
    watchEventsPerS,
    readBytesPerS: known('readBytesPerS') ?? valuesPerS * kind.valueBytes(readValue),
    renewalsPerS: known('renewalsPerS') ?? 0,
  };
}

/** Names the rates that the source does not know. */
export function listAssumedRequests({ kinds }: Cluster): Input[] {
  const { reads, watchEvents } = PER_WRITE;
  const unwatched = kinds.filter(({ requests }) => requests?.mean.watchEventsPerS === undefined);
  if (unwatched.length === 0) return [];
  const assumed = (name: string): Input[] => [{ name, origin: 'assumed' }];
  if (unwatched.length < kinds.length)
    return assumed(`${reads} read and ${watchEvents} watch events per write outside the workload`);
  if (kinds.some(({ requests }) => requests?.mean.readsPerS !== undefined))
    return assumed(`${watchEvents} watch events per write and no LeaseKeepAlive calls`);
  return assumed(`${reads} read and ${watchEvents} watch events per write and no LeaseKeepAlive calls`);
}
