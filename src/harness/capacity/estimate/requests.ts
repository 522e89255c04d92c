/** The rates of reads, watch events and lease renewals. */
import type { RequestRates } from '../../results/run/index.ts';

/** A missing rate is unknown. */
export type KnownRates = Partial<Record<RateName, number>>;

/** The requests to one resource type besides its writes. */
export interface Requests {
  readonly mean: KnownRates;
  /** The highest rates, if they are known. */
  readonly peak?: KnownRates | undefined;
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

export function scaleRequests({ mean, peak }: Requests, factor: number): Requests {
  return { mean: sumRates([mean], factor), peak: peak && sumRates([peak], factor) };
}

/** The requests to several resource types together. Undefined if none of them has known rates. */
export function mergeRequests(kinds: readonly { readonly requests?: Requests | undefined }[]): Requests | undefined {
  const known = kinds.flatMap(({ requests }) => requests ?? []);
  if (known.length === 0) return undefined;
  return { mean: sumRates(known.map(({ mean }) => mean)), peak: sumRates(known.map(({ mean, peak = mean }) => peak)) };
}
