/** How a cluster grows. It is resized rather than multiplied, so fixed objects do not grow, and its starting size plays no part. */
import type { Estimate } from '../../results/plan.ts';
import { type Cluster, scaleAll, scaleNodes } from './cluster.ts';
import { withoutSlack } from './file-parts.ts';
import { databaseSize, expectedDatabaseBytes, type Overhead } from './needs.ts';

/** A time span, and the growth within it. At most one of the two rates is above zero. */
export interface Horizon {
  readonly months: number;
  /** A share, which compounds and scales the whole cluster. */
  readonly growthPerMonth: number;
  /** A straight line, which changes only the database. */
  readonly growthBytesPerMonth?: number | undefined;
}

export const MONTH_S = (365.25 / 12) * 86_400;
/** Assumed: with less than a week of data, the weekday cycle looks like growth. */
export const MIN_GROWTH_DAYS = 7;
export const TODAY: Horizon = { months: 0, growthPerMonth: 0 };

/** The load after `months`, as a multiple of today's. */
export function scaleAt(horizon: Horizon, months = horizon.months): number {
  return (1 + horizon.growthPerMonth) ** months;
}

export function grow(cluster: Cluster, horizon: Horizon, months = horizon.months): Cluster {
  const { growthBytesPerMonth } = horizon;
  const scaled = scaleAll(cluster, scaleAt(horizon, months));
  return growthBytesPerMonth ? { ...scaled, grownBytes: months * growthBytesPerMonth } : scaled;
}

/** The months until the load is `factor` times today's. Infinity if it never is. */
export function monthsToScale({ growthPerMonth }: Horizon, factor: number): number {
  return factor <= 1 ? 0 : Math.log(factor) / Math.log(1 + growthPerMonth);
}

/** The months until one end of the estimate reaches `bytes`. Infinity if it never does. */
export function monthsUntil(
  cluster: Cluster,
  overhead: Overhead,
  horizon: Horizon,
  bytes: number,
  end: keyof Omit<Estimate, 'because'> = 'value',
): number {
  const bytesAt = (factor: number): number => {
    const scaled = scaleAll(withoutSlack(cluster), factor);
    return end === 'value' ? expectedDatabaseBytes(scaled, overhead) : databaseSize(scaled, overhead)[end];
  };
  const { growthBytesPerMonth } = horizon;
  if (growthBytesPerMonth) return Math.max(0, bytes - bytesAt(1)) / growthBytesPerMonth;
  return monthsToScale(horizon, solveFactor(bytesAt(1), bytes, bytesAt));
}

/** The factor of `resize` at which the expected size reaches `bytes`. */
export function expectedGrowthUntil(cluster: Cluster, overhead: Overhead, bytes: number, resize = scaleNodes): number {
  const used = withoutSlack(cluster);
  const todayBytes = expectedDatabaseBytes(scaleNodes(used, 1), overhead);
  return solveFactor(todayBytes, bytes, (factor) => expectedDatabaseBytes(resize(used, factor), overhead));
}

/** The size is nearly linear in the factor, so a few steps of the secant method are exact enough. */
function solveFactor(todayBytes: number, targetBytes: number, bytesAt: (factor: number) => number): number {
  let factor = 2;
  for (let step = 0; step < 3 && factor !== 1; step++) {
    const slope = (bytesAt(factor) - todayBytes) / (factor - 1);
    factor = Math.max(0, 1 + (targetBytes - todayBytes) / (slope || 1));
  }
  return factor;
}
