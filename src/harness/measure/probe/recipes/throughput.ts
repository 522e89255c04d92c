/** Derives the sustained throughput from equal steps that ran back to back. */
import { median, sum } from '../../../base/stats/index.ts';
import type { Measurement } from '../load/measurement.ts';

export interface Throughput {
  readonly bytesPerS: number;
  readonly mayBeBurst?: true;
}

/** The fewest parts whose median ignores a stall. Single steps would not do, because a limiter can let several through at once. */
const PARTS = 3;
/** Common cloud volumes have a burst allowance of one second. The margin is assumed. */
const MIN_TRANSFER_S = 1.5;
/** Assumed: a rate that ends below this share of the result is still falling. */
const MIN_FINAL_SHARE = 0.85;

/** Assumed: the first half is this much faster if it used up an allowance of at least 0.1 s. */
const MIN_BURST_RATIO = 1.05;

/**
 * The first half of the steps uses up the burst allowance, and the second half counts. A rate that never fell may still be a burst, unless
 * it is within `earlier`, a sustained rate that used up the same allowance. Needs at least one step.
 */
export function sustainedThroughput(
  { bytes, valuesMs, valuesAtMs }: Pick<Measurement, 'bytes' | 'valuesMs' | 'valuesAtMs'>,
  earlier?: Throughput,
): Throughput {
  // An allowance also refills between the steps.
  const stepsMs = valuesMs.map((ms, i) => Math.max(ms, valuesAtMs[i]! - (valuesAtMs[i - 1] ?? 0)));
  const rateOf = (partMs: readonly number[]): number => (1000 * partMs.length * bytes) / valuesMs.length / sum(partMs);
  const countedMs = stepsMs.slice(Math.floor(stepsMs.length / 2));
  const edge = (part: number): number => Math.floor((part * countedMs.length) / PARTS);
  const ratesPerS = Array.from({ length: PARTS }, (_, part) => countedMs.slice(edge(part), edge(part + 1)))
    .filter((partMs) => partMs.length > 0)
    .map(rateOf);
  const bytesPerS = median(ratesPerS);
  const hasFallen = rateOf(stepsMs.slice(0, -countedMs.length)) >= MIN_BURST_RATIO * bytesPerS;
  const isWithinEarlier =
    earlier !== undefined && !earlier.mayBeBurst && bytesPerS <= MIN_BURST_RATIO * earlier.bytesPerS;
  const mayBeBurst =
    !(hasFallen || isWithinEarlier) ||
    bytes / bytesPerS < MIN_TRANSFER_S ||
    ratesPerS.at(-1)! < MIN_FINAL_SHARE * bytesPerS;
  return { bytesPerS, ...(mayBeBurst && { mayBeBurst }) };
}
