/**
 * Fisher's randomization test for paired samples, and the matching confidence interval.
 *
 * The test only assumes that noise is equally likely to favor either side of a pair. A gate randomizes the order within its
 * pairs, and alternates it between its rounds. Unlike a rank test, this test weighs the size of each difference, so a small spike
 * does not cancel out a long stall.
 *
 * Sources: Fisher, "The Design of Experiments" (1935), ch. 3. For the interval: Hartigan, "Using Subsample Values as Typical
 * Values" (1969).
 */
import { seededRandom } from '../../../common/base/random.ts';
import { ascending } from './quantile.ts';
import { sum } from './arithmetic.ts';

/** Up to this many pairs, all subsets are enumerated. With more pairs, the same number of subsets is sampled with a fixed seed. */
const MAX_EXACT_PAIRS = 12;

/** Further pairs are added in blocks, so that one byte encodes which pairs of a block are in a subset. */
const BLOCK_PAIRS = 8;
/** One byte per subset for each block. The first subset is empty. */
const memberships: Uint8Array[] = [];

function membership(block: number): Uint8Array {
  if (memberships[block] === undefined) {
    const random = seededRandom(block);
    const draw = (_: unknown, subset: number): number => (subset === 0 ? 0 : random.below(2 ** BLOCK_PAIRS));
    memberships[block] = Uint8Array.from({ length: 2 ** MAX_EXACT_PAIRS }, draw);
  }
  return memberships[block];
}

/** These buffers are reused, because a gate runs hundreds of tests after each pair. */
const SUMS = new Float64Array(2 ** MAX_EXACT_PAIRS);
const BLOCK_SUMS = new Float64Array(2 ** BLOCK_PAIRS);

/** Writes the sum of each subset of `values` to `sums`, and returns their number. */
function fillSubsetSums(sums: Float64Array, values: readonly number[]): number {
  let count = 1;
  for (const value of values) {
    // Each subset of the earlier pairs occurs once more, with this pair.
    for (let subset = 0; subset < count; subset++) sums[count + subset] = sums[subset]! + value;
    count *= 2;
  }
  return count;
}

/** The result is valid until the next call. */
function subsetSums(values: readonly number[]): Float64Array {
  const count = fillSubsetSums(SUMS, values.slice(0, MAX_EXACT_PAIRS));
  for (let block = 0, from = MAX_EXACT_PAIRS; from < values.length; block++, from += BLOCK_PAIRS) {
    const mask = fillSubsetSums(BLOCK_SUMS, values.slice(from, from + BLOCK_PAIRS)) - 1;
    const members = membership(block);
    for (let subset = 0; subset < count; subset++) SUMS[subset]! += BLOCK_SUMS[members[subset]! & mask]!;
  }
  return SUMS.subarray(0, count);
}

/**
 * The p-value for "the differences are above zero": how often random signs give at least their sum. Flipping the signs of a subset
 * does that if its own sum is not positive. So n pairs give at best 2^-n, and a larger difference never gives a larger p-value.
 */
export function pAboveZero(differences: readonly number[]): number {
  if (differences.every((difference) => difference > 0)) return 2 ** -Math.min(differences.length, MAX_EXACT_PAIRS);
  const sums = subsetSums(differences);
  let asLarge = 0;
  for (let subset = 0; subset < sums.length; subset++) asLarge += Number(sums[subset]! <= 0);
  return asLarge / sums.length;
}

/** One metric for both sides of a pair. A value is undefined if that side did not measure it. */
export interface PairedFigure {
  readonly baseline: number | undefined;
  readonly candidate: number | undefined;
}

/** Returns ln(candidate / baseline) for each pair with two positive values. Noise that hits both sides of a pair cancels out. */
export function logRatios(pairs: readonly PairedFigure[]): number[] {
  return pairs
    .filter(({ baseline = 0, candidate = 0 }) => baseline > 0 && candidate > 0)
    .map(({ baseline, candidate }) => Math.log(candidate! / baseline!));
}

export interface Ratio {
  readonly ratio: number;
  readonly interval: readonly [low: number, high: number];
  /** The standard deviation of ln(ratio) from pair to pair; 0 for a single pair. */
  readonly noise: number;
}

/** The probability in each tail of the 95% confidence interval. */
const INTERVAL_TAIL = 0.025;

/**
 * Returns the geometric mean of candidate / baseline. Needs at least one pair of positive values. With fewer than six pairs, the
 * interval is just their range.
 */
export function ratioOf(pairs: readonly PairedFigure[]): Ratio {
  const logs = logRatios(pairs);
  const mean = sum(logs) / logs.length;
  const variance = sum(logs, (log) => (log - mean) ** 2) / Math.max(1, logs.length - 1);
  const sizes = subsetSums(logs.map(() => 1)).slice();
  const subsetMeans = subsetSums(logs).map((total, subset) => total / sizes[subset]!);
  const sorted = ascending(subsetMeans.subarray(1));
  const rank = Math.max(1, Math.floor(INTERVAL_TAIL * sizes.length));
  const interval = [Math.exp(sorted[rank - 1]!), Math.exp(sorted.at(-rank)!)] as const;
  return { ratio: Math.exp(mean), interval, noise: Math.sqrt(variance) };
}
