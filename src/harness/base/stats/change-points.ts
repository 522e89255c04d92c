/**
 * Finds where a series changes to another level, such as the minute at which burst credits ran out, and whether it ends in a
 * steady state.
 *
 * PELT minimizes the squared error plus a penalty for every change. It uses no random numbers, so the same series always gives
 * the same result. The search works on logarithms, because latencies and rates change by factors. A running median of three
 * removes single spikes. The noise is estimated from the differences of neighboring block means, so that slow drift does not
 * count as a step. A change is kept only if the medians on its two sides differ by the minimum effect and the rank-sum test
 * finds them different.
 *
 * Source: Killick, Fearnhead and Eckley, "Optimal detection of changepoints with a linear computational cost", JASA 107
 * (2012); Fleming et al., "Hunter: using change point detection to hunt for performance regressions" (arXiv 2301.03034) for
 * the significance and size filter after the search.
 */
import { normalCdf } from '../vendor/stdlib.ts';
import { median, robustDeviation } from './quantile.ts';
import { sum } from './arithmetic.ts';

export interface ChangePoint {
  /** Index of the first value after the change. */
  readonly index: number;
  /** Median of the segment before. */
  readonly before: number;
  /** Median of the segment after. */
  readonly after: number;
}

interface ChangePointOptions {
  /** The smallest relative change between medians that counts: 0.2 is 20%. */
  readonly minimumEffect?: number;
  /** The smallest number of values in a segment. */
  readonly minimumSegment?: number;
  /** The largest p-value at which the rank-sum test still confirms a change. */
  readonly significance?: number;
}

/** The changes in `series` (all values > 0), in order. */
export function changePoints(series: ArrayLike<number>, options: ChangePointOptions = {}): ChangePoint[] {
  const { minimumEffect = 0.2, minimumSegment = 5, significance = 0.001 } = options;
  if (series.length < 2 * minimumSegment) return [];
  const logs = Float64Array.from(series, Math.log);
  const smooth = runningMedianOfThree(logs);
  const noise = longRunDeviation(smooth);
  // A series without noise needs a penalty too, or every rounding difference counts as a change.
  const variance = Math.max(noise, Math.log1p(minimumEffect) / 100) ** 2;
  const cuts = optimalCuts(smooth, 3 * variance * Math.log(series.length), minimumSegment);
  return keepSignificant(series, cuts, minimumEffect, significance);
}

function runningMedianOfThree(values: Float64Array): Float64Array {
  return values.map((value, i) => (i === 0 || i === values.length - 1 ? value : median(values.subarray(i - 1, i + 2))));
}

/** Standard deviation of the noise in long means, from differences of block means: few of these contain a step. */
function longRunDeviation(values: Float64Array): number {
  let deviation = 0;
  for (let length = 1; length <= 8 && values.length >= length * 16; length *= 2) {
    const means = blockMeans(values, length);
    const differences = means.subarray(1).map((value, i) => value - means[i]!);
    deviation = Math.max(deviation, robustDeviation(differences) * Math.sqrt(length / 2));
  }
  return deviation;
}

function blockMeans(values: Float64Array, length: number): Float64Array {
  const means = new Float64Array(Math.floor(values.length / length));
  for (let i = 0; i < means.length; i++) {
    for (let j = 0; j < length; j++) means[i]! += values[i * length + j]! / length;
  }
  return means;
}

/** PELT: the first index of every segment but the first, in order. */
function optimalCuts(values: Float64Array, penalty: number, minimumSegment: number): number[] {
  const n = values.length;
  const sums = new Float64Array(n + 1);
  const squares = new Float64Array(n + 1);
  for (let i = 0; i < n; i++) {
    sums[i + 1] = sums[i]! + values[i]!;
    squares[i + 1] = squares[i]! + values[i]! ** 2;
  }
  const cost = (start: number, end: number): number => {
    const sum = sums[end]! - sums[start]!;
    return squares[end]! - squares[start]! - (sum * sum) / (end - start);
  };
  const best = new Float64Array(n + 1).fill(Infinity);
  const cutBefore = new Int32Array(n + 1);
  best[0] = -penalty;
  let candidates = [0];
  for (let end = minimumSegment; end <= n; end++) {
    for (const start of candidates) {
      const total = best[start]! + cost(start, end) + penalty;
      if (total < best[end]!) {
        best[end] = total;
        cutBefore[end] = start;
      }
    }
    candidates = candidates.filter((start) => best[start]! + cost(start, end) <= best[end]!);
    const next = end - minimumSegment + 1;
    if (next >= minimumSegment) candidates.push(next);
  }
  const cuts: number[] = [];
  for (let end = n; end > 0; end = cutBefore[end]!) cuts.push(cutBefore[end]!);
  return cuts.reverse().slice(1);
}

/** Repeatedly drops the weakest change until all remaining changes are large and significant. */
function keepSignificant(
  series: ArrayLike<number>,
  cuts: readonly number[],
  minimumEffect: number,
  significance: number,
): ChangePoint[] {
  const values = Float64Array.from(series);
  let kept = [...cuts];
  for (;;) {
    const edges = [0, ...kept, values.length];
    const judged = kept.map((index, i) => {
      const left = values.subarray(edges[i], index);
      const right = values.subarray(index, edges[i + 2]);
      const before = median(left);
      const after = median(right);
      return { index, before, after, effect: Math.abs(Math.log(after / before)), p: rankSumPValue(left, right) };
    });
    const weak = judged.filter(({ effect, p }) => effect < Math.log1p(minimumEffect) || p > significance);
    if (weak.length === 0) return judged.map(({ index, before, after }) => ({ index, before, after }));
    const weakest = weak.reduce((a, b) => (b.effect < a.effect ? b : a));
    kept = kept.filter((index) => index !== weakest.index);
  }
}

/**
 * The two-sided p-value of the Mann–Whitney test that two samples have the same distribution, by the normal approximation with
 * correction for ties. 1 if a sample is empty or all values are equal.
 *
 * Source: Mann and Whitney, Annals of Mathematical Statistics 18 (1947); Lehmann, "Nonparametrics" (1975), 1.4 for ties.
 */
export function rankSumPValue(a: ArrayLike<number>, b: ArrayLike<number>): number {
  const total = a.length + b.length;
  if (a.length === 0 || b.length === 0) return 1;
  const ranks = doubledRanks([...Array.from(a), ...Array.from(b)]).map((rank) => rank / 2);
  const u = sum(ranks.slice(0, a.length)) - (a.length * (a.length + 1)) / 2;
  const spread = sum(ranks.map((rank) => (rank - (total + 1) / 2) ** 2));
  const variance = (a.length * b.length * spread) / (total * (total - 1));
  if (variance <= 0) return 1;
  const z = (Math.abs(u - (a.length * b.length) / 2) - 0.5) / Math.sqrt(variance);
  return Math.min(1, 2 * (1 - normalCdf(Math.max(0, z), 0, 1)));
}

/** Segments whose medians differ by at most this share count as one level. Source: assumed. */
const SAME_LEVEL_SHARE = 0.05;

interface SteadyState {
  readonly reached: boolean;
  /** Index of the first value of the last level, also if that level is too short. */
  readonly from: number;
  /** Median of that level. */
  readonly level: number;
}

/**
 * Whether `series` (at least one value, all > 0) ends in a steady state: a level that lasts for half of the series.
 * Many benchmarks never reach one.
 *
 * Source: Barrett et al., "Virtual machine warmup blows hot and cold", OOPSLA 2017 (arXiv 1602.00602).
 */
export function steadyState(series: ArrayLike<number>): SteadyState {
  const values = Float64Array.from(series);
  const starts = [0, ...changePoints(values, { minimumEffect: SAME_LEVEL_SHARE }).map((change) => change.index)];
  const levels = starts.map((start, i) => median(values.subarray(start, starts[i + 1])));
  const last = levels.length - 1;
  let first = last;
  while (first > 0 && Math.abs(levels[first - 1]! / levels[last]! - 1) <= SAME_LEVEL_SHARE) first--;
  const from = starts[first]!;
  return { reached: from <= values.length / 2, from, level: median(values.subarray(from)) };
}

/** Twice the rank of each value, so that the mean rank of equal values is a whole number. */
function doubledRanks(values: readonly number[]): number[] {
  const order = values.map((_, i) => i).sort((a, b) => values[a]! - values[b]!);
  const ranks = new Array<number>(values.length);
  for (let from = 0; from < order.length;) {
    let to = from;
    while (to + 1 < order.length && values[order[to + 1]!] === values[order[from]!]) to++;
    for (let i = from; i <= to; i++) ranks[order[i]!] = from + to + 2;
    from = to + 1;
  }
  return ranks;
}
