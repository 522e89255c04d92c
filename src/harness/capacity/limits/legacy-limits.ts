/** Fills the fields that `limits` has replaced, from the same gauges. Programs still read them from a plan's JSON. */
import { isAtLeast } from '../../judge/plan/answer.ts';
import { type Gauge, readState } from '../../judge/plan/gauges.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import { KUBERNETES_LIMITS } from '../../judge/plan/limits.ts';
import { maxQuotaOf } from '../../judge/sizing.ts';
import { keepsUp } from '../../judge/plan/fit.ts';
import type { Estimate, StoredNeeds, StoredPlan } from '../../results/plan.ts';
import type { Candidate } from '../order/disks.ts';
import type { State } from '../../results/plan-terms.ts';
import { describeLimit, findLimiting } from './capacity.ts';
import type { Resource } from './limits.ts';
import { type Axes, findEdge } from './reach.ts';
import type { Cluster } from '../estimate/cluster.ts';
import { scaleEstimate } from '../estimate/estimate.ts';
import type { Overhead } from '../estimate/needs.ts';
import { growthUntil } from './scaling.ts';

type AllowedJobs = NonNullable<NonNullable<StoredPlan['jobsFit']>['allowed']>;

export function legacyAllowedJobs(
  resources: readonly Resource[],
  instanceDisk: readonly Gauge[],
  axes: Axes,
  { growth, quotaJobs, givenJobs }: Record<'growth' | 'quotaJobs' | 'givenJobs', number>,
): AllowedJobs {
  const hardware = [
    ...resources.filter(({ fields }) => fields.resource !== 'quota'),
    { fields: { resource: 'disk' } as const, gauges: instanceDisk },
  ];
  const axis = axes.jobsAfter(growth);
  const findAllowed = (endState: State): AllowedJobs => {
    const { size, reason } = findEdge(
      axis,
      (use) => hardware.find(({ gauges }) => isAtLeast(readState(gauges, [use]), endState))?.fields.resource,
      { isWhole: true },
    );
    if (size === null || size >= quotaJobs) return { jobs: quotaJobs, limit: 'quota' };
    return { jobs: size, limit: reason === 'disk' ? 'volume' : reason! };
  };
  const known = findAllowed('unknown');
  if (known.jobs > 0 || hardware.some(({ gauges }) => readState(gauges, axis(givenJobs)) === 'short')) return known;
  // A script that sets the CI concurrency from this must not stop all jobs for lack of evidence.
  const jobs = Math.min(givenJobs, findAllowed('tight').jobs);
  return jobs > 0 ? { ...known, jobs, isUnverified: true } : known;
}

/** Counts nodes, even in a plan for jobs. */
export function legacyVolumeLimit(
  gauges: readonly Gauge[],
  copyGauge: Gauge,
  disk: Candidate,
  axes: Axes,
  nodes: number,
): StoredPlan['order']['volumeLimit'] {
  const { size, reason } = findEdge(axes.nodes, (use) => {
    const limiting = findLimiting(gauges, use);
    if (limiting === undefined) return copyGauge.state(use) !== 'fits' && 'mibPerS';
    const { limitedBy } = describeLimit(limiting, gauges, use, disk);
    return limiting.state(use) === 'unknown' ? limitedBy : (limitedBy ?? 'iops');
  });
  return size === null ? undefined : { resource: reason!, growthFactor: size / (nodes || 1) };
}

/** The factor by which the nodes can grow before the disk is too slow. */
export function legacyDiskGrowth(disk: Candidate, axes: Axes, nodes: number): number | null {
  return findEdge(
    (factor) => axes.nodes(factor * (nodes || 1)),
    (use) => !keepsUp(disk, use.writes()),
  ).size;
}

/** Assumed: the uncertainty factor of a volume's scaling limit. */
const VOLUME_SPREAD = 1.5;

type Limit = { readonly growth: Estimate; readonly limit: StoredPlan['carries']['limit'] };

/** The largest supported cluster size and its limiting factor, assuming the maximum quota. */
export function legacyClusterSize(
  cluster: Cluster,
  overhead: Overhead,
  { order, quotaBytes }: StoredNeeds,
  volumeLimit: StoredNeeds['order']['volumeLimit'],
): StoredPlan['carries'] {
  const { nodes, pods } = cluster;
  const database = growthUntil(cluster, overhead, DEFAULT_THRESHOLDS.quotaFullShare.value * maxQuotaOf(cluster));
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
