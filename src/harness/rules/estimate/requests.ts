/** The rates of reads, watch events and lease renewals. */
import { scannedKeys } from '../planning/cpu.ts';
import type { RequestRates } from '../../results/run/index.ts';

/** A missing rate is unknown. */
export type KnownRates = Partial<Record<RateName, number>>;

/** The requests to one resource type besides its writes. */
export interface Requests {
  readonly mean: KnownRates;
  /** The highest rates, if they are known. */
  readonly peak?: KnownRates | undefined;
  /** The keys that a list or a count covers, which can include other objects under the same prefix. */
  readonly rangeKeys?: number | undefined;
  /** The smallest page of the lists, if any is known to be paged. */
  readonly pageKeys?: number | undefined;
}

type RateName = keyof RequestRates;

/** A watch of kube-apiserver or of a profile asks for the previous value too. */
export const VALUES_PER_EVENT = 2;

const NO_REQUESTS: RequestRates = {
  readsPerS: 0,
  scannedKeysPerS: 0,
  listedKeysPerS: 0,
  watchEventsPerS: 0,
  readBytesPerS: 0,
  renewalsPerS: 0,
};

const RATE_NAMES = Object.keys(NO_REQUESTS) as RateName[];

export function buildRates(rateOf: (name: RateName) => number): RequestRates {
  const rates = { ...NO_REQUESTS };
  for (const name of RATE_NAMES) rates[name] = rateOf(name);
  return rates;
}

/** A rate is known if any part has it. */
export function sumRates(parts: readonly KnownRates[], factor = 1): KnownRates {
  const total: KnownRates = {};
  for (const part of parts) {
    for (const name of RATE_NAMES) {
      if (part[name] !== undefined) total[name] = (total[name] ?? 0) + factor * part[name];
    }
  }
  return total;
}

/** A larger range also has more pages, and each of them scans it. */
export function scaleRequests({ mean, peak, rangeKeys, pageKeys }: Requests, factor: number): Requests {
  const scansPerKey = (keys: number): number => scannedKeys(1, Math.max(1, keys / (pageKeys ?? Infinity)));
  const addedScans = scansPerKey(factor * (rangeKeys ?? 0)) / scansPerKey(rangeKeys ?? 0);
  const scale = (rates: KnownRates): KnownRates => {
    const scaled = sumRates([rates], factor);
    return scaled.scannedKeysPerS ? { ...scaled, scannedKeysPerS: addedScans * scaled.scannedKeysPerS } : scaled;
  };
  return { mean: scale(mean), peak: peak && scale(peak), rangeKeys: rangeKeys && factor * rangeKeys, pageKeys };
}

/** The same lists and counts, if their range gains `addedKeys`. The other rates stay the same. */
export function resizeRange(requests: Requests, addedKeys: number): Requests {
  const { rangeKeys, mean, peak } = requests;
  if (!rangeKeys) return requests;
  const scaled = scaleRequests(requests, Math.max(0, rangeKeys + addedKeys) / rangeKeys);
  const withScans = (rates: KnownRates, { scannedKeysPerS = 0, listedKeysPerS = 0 }: KnownRates = {}): KnownRates => ({
    ...rates,
    scannedKeysPerS,
    listedKeysPerS,
  });
  return { ...scaled, mean: withScans(mean, scaled.mean), peak: peak && withScans(peak, scaled.peak) };
}

/** The requests to several resource types together. Undefined if none of them has known rates. */
export function mergeRequests(kinds: readonly { readonly requests?: Requests | undefined }[]): Requests | undefined {
  const known = kinds.flatMap(({ requests }) => requests ?? []);
  if (known.length === 0) return undefined;
  const ranges = known.flatMap(({ rangeKeys }) => rangeKeys ?? []);
  const pages = known.flatMap(({ pageKeys }) => pageKeys ?? []);
  return {
    mean: sumRates(known.map(({ mean }) => mean)),
    peak: sumRates(known.map(({ mean, peak = mean }) => peak)),
    ...(ranges.length > 0 && { rangeKeys: Math.max(...ranges) }),
    ...(pages.length > 0 && { pageKeys: Math.min(...pages) }),
  };
}
