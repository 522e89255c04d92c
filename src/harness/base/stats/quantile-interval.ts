/**
 * Confidence intervals of a quantile, for any distribution. The number of independent samples above the true q-quantile is
 * binomial(n, 1 − q). A sample with too many or too few samples above it is therefore not the quantile.
 *
 * Source: David and Nagaraja, "Order Statistics" 3rd ed. (2003), 7.1.
 */
import { betainc } from '../vendor/stdlib.ts';
import { assert } from '../../../common/base/errors.ts';
import { firstTrue } from './arithmetic.ts';

/** Ranks (from 1) of the two samples that enclose the quantile; 0 and n + 1 mean "no bound". */
interface QuantileRanks {
  readonly lower: number;
  readonly upper: number;
}

/** Ranks for `n` independent samples. Each bound is wrong with a probability of at most `alpha` / 2. */
export function quantileRanks(n: number, q: number, alpha: number): QuantileRanks {
  assert(
    Number.isInteger(n) && n >= 1 && q > 0 && q < 1 && alpha > 0 && alpha < 1,
    `quantileRanks(${n}, ${q}, ${alpha})`,
  );
  // The l-th smallest lies above the quantile when fewer than l samples are at or below it.
  const lower = firstTrue(1, n + 1, (rank) => 1 - binomialUpperTail(n, q, rank) > alpha / 2) - 1;
  const upper = firstTrue(1, n + 1, (rank) => binomialUpperTail(n, q, rank) <= alpha / 2);
  return { lower, upper };
}

/**
 * Returns the confidence that the true share of values over a limit is below, or above, `allowedShare`, given that `exceeding` of
 * `samples` independent samples were over it. Uses the exact binomial distribution.
 */
export function shareConfidence(
  exceeding: number,
  samples: number,
  allowedShare: number,
): { readonly below: number; readonly above: number } {
  return {
    below: binomialUpperTail(samples, allowedShare, Math.ceil(exceeding) + 1),
    above: 1 - binomialUpperTail(samples, allowedShare, Math.floor(exceeding)),
  };
}

/** P(X ≥ k) for X ~ binomial(n, p). */
export function binomialUpperTail(n: number, p: number, k: number): number {
  if (k <= 0) return 1;
  if (k > n) return 0;
  return betainc(p, k, n - k + 1);
}
