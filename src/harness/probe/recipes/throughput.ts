/** Derives the sustained throughput from equal steps that ran back to back. */
import { median, sum } from '../../results/stats/index.ts';
import type { Measurement } from '../load/measurement.ts';

export interface Throughput {
  readonly bytesPerS: number;
  readonly mayBeBurst?: true;
}

/** The fewest parts whose median ignores a stall. Single steps would not do, because a limiter can let several through at once. */
const PARTS = 3;
/** Common cloud volumes save up one second of their limit. The margin is assumed. */
const MIN_TRANSFER_S = 1.5;
/** Assumed: a rate that ends below this share of the result is still falling. */
const MIN_FINAL_SHARE = 0.85;

/** The first half of the steps uses up the burst allowance, and the second half counts. Needs at least one step. */
export function sustainedThroughput({
  bytes,
  valuesMs,
  valuesAtMs,
}: Pick<Measurement, 'bytes' | 'valuesMs' | 'valuesAtMs'>): Throughput {
  // An allowance also refills between the steps.
  const stepsMs = valuesMs.map((ms, i) => Math.max(ms, valuesAtMs[i]! - (valuesAtMs[i - 1] ?? 0)));
  const countedMs = stepsMs.slice(Math.floor(stepsMs.length / 2));
  const edge = (part: number): number => Math.floor((part * countedMs.length) / PARTS);
  const ratesPerS = Array.from({ length: PARTS }, (_, part) => countedMs.slice(edge(part), edge(part + 1)))
    .filter((partMs) => partMs.length > 0)
    .map((partMs) => (1000 * partMs.length * bytes) / stepsMs.length / sum(partMs));
  const bytesPerS = median(ratesPerS);
  const mayBeBurst = bytes / bytesPerS < MIN_TRANSFER_S || ratesPerS.at(-1)! < MIN_FINAL_SHARE * bytesPerS;
  return { bytesPerS, ...(mayBeBurst && { mayBeBurst }) };
}
