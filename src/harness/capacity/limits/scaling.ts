/**
 * The range of the database size as a cluster grows. The cluster is resized rather than multiplied, so fixed objects do not grow, and
 * the result is independent of the starting size.
 */
import { scaleNodes, type Cluster } from '../estimate/cluster.ts';
import type { Estimate } from '../../results/plan.ts';
import { databaseSize, expectedDatabaseBytes, type Overhead } from '../estimate/needs.ts';
import { withoutSlack } from '../estimate/file-parts.ts';

export function sizeAt(cluster: Cluster, overhead: Overhead, factor: number, resize = scaleNodes): Estimate {
  return databaseSize(resize(withoutSlack(cluster), factor), overhead);
}

/** The growth factor at which the database reaches `bytes`. */
export function growthUntil(cluster: Cluster, overhead: Overhead, bytes: number, resize = scaleNodes): Estimate {
  const today = sizeAt(cluster, overhead, 1);
  const factorFor = (end: 'low' | 'high'): number =>
    solveFactor(today[end], bytes, (factor) => sizeAt(cluster, overhead, factor, resize)[end]);
  const value = expectedGrowthUntil(cluster, overhead, bytes, resize);
  return { value, low: factorFor('high'), high: factorFor('low'), because: today.because };
}

/** The expected factor alone, which is much faster to compute than its range. */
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
