/**
 * The Universal Scalability Law: throughput X(N) = λN / (1 + σ(N − 1) + κN(N − 1)), where λ is the rate of one client, σ the
 * share of the work that is serial (contention) and κ the cost of coordination (coherency).
 *
 * N / X is linear in 1/λ, σ/λ and κ/λ, so the fit is a non-negative least squares problem with three unknowns. The weights make
 * equal relative errors count equally. The intervals come from resampling the points.
 *
 * Source: Gunther, "Guerrilla Capacity Planning" (2007), ch. 4–6; Lawson and Hanson, "Solving Least Squares Problems" (1974),
 * ch. 23 for the active sets.
 */
import { assert } from '../../../common/base/errors.ts';
import type { Random } from '../../../common/base/random.ts';
import { ascending, interpolatedQuantile } from './quantile.ts';
import { sum } from './arithmetic.ts';

interface ScalabilityPoint {
  /** Concurrent clients, or offered load in units of one client. */
  readonly load: number;
  readonly throughput: number;
}

interface ScalabilityLaw {
  readonly lambda: number;
  readonly sigma: number;
  readonly kappa: number;
}

type Interval = readonly [low: number, high: number];

interface ScalabilityFit extends ScalabilityLaw {
  readonly intervals: { readonly sigma: Interval; readonly kappa: Interval };
}

/** Fits the law to points at three or more different loads, all positive. The intervals have confidence 1 − `alpha`. */
export function fitScalabilityLaw(
  points: readonly ScalabilityPoint[],
  options: { readonly random: Random; readonly resamples?: number; readonly alpha?: number },
): ScalabilityFit {
  const { random, resamples = 500, alpha = 0.05 } = options;
  assert(distinctLoads(points) >= 3, 'the scalability law needs three or more distinct loads');
  assert(
    points.every((point) => point.load > 0 && point.throughput > 0),
    'the scalability law needs positive loads and throughputs',
  );
  const law = solve(points);
  const drawn: ScalabilityLaw[] = [];
  for (let i = 0; i < resamples; i++) {
    const resample = points.map(() => points[random.below(points.length)]!);
    if (distinctLoads(resample) >= 3) drawn.push(solve(resample));
  }
  const interval = (pick: (law: ScalabilityLaw) => number): Interval => {
    const sorted = ascending(drawn.length === 0 ? [pick(law)] : drawn.map(pick));
    return [interpolatedQuantile(sorted, alpha / 2), interpolatedQuantile(sorted, 1 - alpha / 2)];
  };
  return { ...law, intervals: { sigma: interval((fit) => fit.sigma), kappa: interval((fit) => fit.kappa) } };
}

function distinctLoads(points: readonly ScalabilityPoint[]): number {
  return new Set(points.map((point) => point.load)).size;
}

/** σ and κ must not be negative: solves with and without each of them, and keeps the best solution that is allowed. */
function solve(points: readonly ScalabilityPoint[]): ScalabilityLaw {
  // Each equation is divided by its right side, N / X.
  const terms = [(): number => 1, (load: number) => load - 1, (load: number) => load * (load - 1)];
  const columns = terms.map((term) => points.map(({ load, throughput }) => (term(load) * throughput) / load));
  const ones = points.map(() => 1);
  let best: { error: number; solution: readonly number[] } | undefined;
  for (const active of [[0, 1, 2], [0, 1], [0, 2], [0]]) {
    const fitted = active.map((column) => columns[column]!);
    const coefficients = leastSquares(fitted, ones);
    if (!(coefficients.every((value) => value >= 0) && coefficients[0]! > 0)) continue;
    const solution = [0, 0, 0];
    active.forEach((column, i) => (solution[column] = coefficients[i]!));
    const error = sum(points, (_, row) => (sum(columns, (column, i) => solution[i]! * column[row]!) - 1) ** 2);
    if (best === undefined || error < best.error) best = { error, solution };
  }
  assert(best !== undefined, 'the scalability law found no fit with positive throughput');
  const [a, b, c] = best.solution as [number, number, number];
  return { lambda: 1 / a, sigma: b / a, kappa: c / a };
}

/** Solves a linear least squares problem by Gram-Schmidt orthogonalization. The columns must be linearly independent. */
function leastSquares([first, ...rest]: readonly (readonly number[])[], target: readonly number[]): number[] {
  if (first === undefined) return [];
  const along = (column: readonly number[]): number => sum(first, (x, i) => x * column[i]!) / sum(first, (x) => x * x);
  const across = (column: readonly number[]): number[] => {
    const share = along(column);
    return column.map((x, i) => x - share * first[i]!);
  };
  const others = leastSquares(rest.map(across), across(target));
  return [along(target) - sum(rest, (column, i) => others[i]! * along(column)), ...others];
}
