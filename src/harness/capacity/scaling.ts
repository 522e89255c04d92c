/**
 * Scaling limits. The cluster is resized rather than multiplied, so fixed objects do not grow, and the result is independent of the
 * starting size.
 */
import { DEFAULT_THRESHOLDS } from '../judge/thresholds.ts';
import type { ComputedNeeds } from '../judge/plan/computed.ts';
import { KUBERNETES_LIMITS } from '../judge/plan/limits.ts';
import { MAX_DATABASE_BYTES } from '../judge/sizing.ts';
import { scaleNodes, type Cluster } from './cluster.ts';
import type { Estimate, Plan } from '../results/plan.ts';
import { scaleEstimate } from './estimate.ts';
import { databaseSize, expectedDatabaseBytes, type Overhead } from './needs.ts';
import { withoutSlack } from './file-parts.ts';

const CURVE_POINTS = 24;
/** Assumed: the uncertainty factor of a volume's scaling limit. */
const VOLUME_SPREAD = 1.5;

type Limit = { readonly growth: Estimate; readonly limit: Plan['carries']['limit'] };

/** The largest supported cluster size and its limiting factor, assuming the maximum quota. */
export function maxClusterSize(
  cluster: Cluster,
  overhead: Overhead,
  { order, quotaBytes }: ComputedNeeds,
  volumeLimit: ComputedNeeds['order']['volumeLimit'],
): Plan['carries'] {
  const { nodes, pods } = cluster;
  const database = growthUntil(cluster, overhead, MAX_DATABASE_BYTES);
  const limits: Limit[] = [{ growth: database, limit: 'database' }];
  if (nodes > 0 && cluster.hasKubernetes !== false) {
    const value = Math.min(KUBERNETES_LIMITS.nodes / nodes, KUBERNETES_LIMITS.pods / pods);
    const growth = { value, low: Math.min(value, database.low), high: value, because: [KUBERNETES_LIMITS.source] };
    limits.push({ growth, limit: 'kubernetes' });
  }
  if (order.headroom?.isLowerBound === false) {
    const { factor: low, missedFactor: high = low } = order.headroom;
    const because = ['The highest request rate at which the run met its SLOs'];
    limits.push({ growth: { value: Math.sqrt(low * high), low, high, because }, limit: 'load' });
  }
  if (volumeLimit !== undefined) {
    const spread = { value: 1, low: 1 / VOLUME_SPREAD, high: VOLUME_SPREAD, because: [] };
    limits.push({ growth: scaleEstimate(spread, volumeLimit.growthFactor), limit: 'disk' });
  }
  const { growth: nearest, limit } = limits.reduce((nearest, limit) =>
    limit.growth.value < nearest.growth.value ? limit : nearest,
  );
  const growth = { ...nearest, high: Math.min(...limits.map((each) => each.growth.high)) };
  // The quota must be raised when the high estimate reaches its alert threshold.
  const inQuota = growthUntil(cluster, overhead, DEFAULT_THRESHOLDS.quotaFullShare.value * quotaBytes.value).low;
  return {
    nodes: scaleEstimate(growth, nodes),
    pods: scaleEstimate(growth, pods),
    limit,
    ...(inQuota < database.value && { nodesInQuota: inQuota * nodes }),
  };
}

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

/** Database size from zero nodes to beyond the maximum database size, and at least up to `minFactor`. */
export function computeSizeCurve(cluster: Cluster, overhead: Overhead, minFactor: number): Plan['curve'] {
  const maxFactor = Math.max(1.25 * expectedGrowthUntil(cluster, overhead, MAX_DATABASE_BYTES), 1.1, 1.1 * minFactor);
  return Array.from({ length: CURVE_POINTS + 1 }, (_, i) => {
    const factor = (maxFactor * i) / CURVE_POINTS;
    const { low, value, high } = sizeAt(cluster, overhead, factor);
    const [nodes, pods] = [Math.round(factor * cluster.nodes), Math.round(factor * cluster.pods)];
    return { nodes, pods, lowBytes: low, bytes: value, highBytes: high };
  });
}
