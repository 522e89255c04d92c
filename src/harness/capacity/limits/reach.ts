/** Searches for the largest cluster that passes a test. The search is over absolute sizes, so the size that was asked about plays no part. */
import { newCache } from '../../../common/base/cache.ts';
import { wholeCount } from '../../judge/plan/limits.ts';
import { maxGrowthFactor } from '../../judge/plan/fit.ts';
import type { Use } from '../../judge/plan/gauges.ts';
import { maxDatabaseBytes } from '../../judge/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import { minSnapshotCount } from '../../judge/wal.ts';
import type { Sizing } from '../../results/run/index.ts';
import { firstTrue } from '../../stats/index.ts';
import { worstDatabaseBytes } from '../estimate/assumed-size.ts';
import { type Cluster, countPods, isWorkloadOnly, scaleAll, scaleJobs, scaleNodes } from '../estimate/cluster.ts';
import { withoutSlack } from '../estimate/file-parts.ts';
import { listShare } from '../estimate/lists.ts';
import { memoryUsage } from '../estimate/memory.ts';
import { databaseSize, estimateUsage, expectedDatabaseBytes, type Overhead } from '../estimate/needs.ts';
import {
  beforeSteps,
  largerOf,
  computeCpuUse,
  computeDiskLoad,
  computeWriteLoad,
  type SizedWorkload,
} from '../order/sized-workload.ts';
import { fitsOwnQuota, sizeCluster } from '../order/sizing.ts';
import type { Forecast } from './forecast.ts';

export interface WorkloadUse extends Use {
  readonly workload: string | undefined;
  readonly cluster: Cluster;
  readonly overhead: Overhead;
}

/** One way to resize a cluster. Returns the use of each workload that it applies to. */
export type Axis = (size: number) => readonly WorkloadUse[];

export interface Axes {
  /** What the user counts. Undefined for a workload that has neither. */
  readonly unit: 'jobs' | 'nodes' | undefined;
  /** Today's number of them, or 1. */
  readonly count: number;
  /** The growth factor at the horizon. */
  readonly horizon: number;
  readonly growth: Axis;
  /** The uses at the horizon and today. */
  readonly ends: () => readonly WorkloadUse[];
  /** Like `growth`, without the free space in the database file. */
  readonly defragmented: Axis;
  /** The uses of the cluster after `change`, if the steps that shrink the database are not taken. */
  readonly withoutSteps: (change: (cluster: Cluster) => Cluster) => readonly WorkloadUse[];
  readonly nodes: Axis;
  readonly jobs: Axis;
  /** Today's jobs, with their use after the whole cluster has grown by `factor`. */
  readonly jobsAfter: (factor: number) => Axis;
  /** The same at the horizon, without the steps that shrink the database or its file. */
  readonly jobsWithoutSteps: Axis;
}

/** The disks of a plan ask for the same sizes. */
function cached<Value, Key = void>(compute: (key: Key) => Value): (key: Key) => Value {
  const cache = newCache<Value, Key>();
  return (key) => cache(key, () => compute(key));
}

interface PlannedSize {
  /** The plan's node count. A workload with another count is scaled by the same factor. */
  readonly nodes: number;
  /** The growth factor at the horizon. */
  readonly horizon: number;
  /** Covers all workloads. */
  readonly sizing: Sizing;
  /** The same with the user's own quota, if that is smaller and the user has a volume. */
  readonly keptSizing: Sizing | undefined;
  readonly isStrict: boolean | undefined;
}

export function buildAxes(workloads: readonly SizedWorkload[], planned: PlannedSize): Axes {
  const { nodes, horizon } = planned;
  const axis = (subjects: readonly SizedWorkload[], resize: (cluster: Cluster, size: number) => Cluster): Axis =>
    cached((size) => subjects.map((subject) => describeUse((cluster) => resize(cluster, size), subject, planned)));
  const growth = cached((factor: number) => {
    const sizing = plannedSizingAt(factor, workloads, planned);
    const grow = (cluster: Cluster): Cluster => scaleAll(cluster, factor);
    return workloads.map((workload) =>
      describeUse(grow, workload, planned, { sizing, peak: beforeSteps(workload, factor) }),
    );
  });
  const defragmented = cached((factor: number) =>
    workloads.map((workload) => {
      const peak = beforeSteps({ ...workload, tuned: withoutSlack(workload.tuned) }, factor);
      return describeUse((cluster) => scaleAll(withoutSlack(cluster), factor), workload, planned, { peak });
    }),
  );
  const withJobs = workloads.filter(({ tuned }) => tuned.jobs?.atOnce);
  const resizeJobs = (cluster: Cluster, jobs: number, factor: number): Cluster =>
    scaleAll(scaleJobs(cluster, jobs / cluster.jobs!.atOnce), factor);
  const jobsAfter = (factor: number): Axis =>
    axis(withJobs, (cluster, jobs) => resizeJobs(withoutSlack(cluster), jobs, factor));
  const hasNodes = workloads.every(
    ({ tuned }) => tuned.nodes > 0 && tuned.hasKubernetes !== false && !isWorkloadOnly(tuned),
  );
  return {
    unit: withJobs.length > 0 ? 'jobs' : hasNodes ? 'nodes' : undefined,
    count: withJobs[0]?.tuned.jobs!.atOnce ?? (hasNodes ? nodes : 1),
    horizon,
    growth,
    ends: () => [...growth(horizon), ...growth(1)],
    defragmented,
    withoutSteps: (change) => workloads.map((workload) => describeUse(change, withoutSteps(workload), planned)),
    nodes: axis(workloads, (cluster, size) => scaleNodes(withoutSlack(cluster), size / (nodes || 1))),
    jobs: jobsAfter(1),
    jobsAfter,
    jobsWithoutSteps: axis(withJobs.map(withoutSteps), (cluster, jobs) => resizeJobs(cluster, jobs, horizon)),
  };
}

function withoutSteps(workload: SizedWorkload): SizedWorkload {
  return { ...workload, stored: workload.tuned };
}

/** A volume must hold the user's own quota while that is enough, and then the recommended one. Undefined for a size that would get another plan. */
function plannedSizingAt(
  factor: number,
  workloads: readonly SizedWorkload[],
  planned: PlannedSize,
): Sizing | undefined {
  const { horizon, sizing, keptSizing } = planned;
  if (factor > horizon) return undefined;
  const keepsQuota = ({ cluster, overhead, space }: SizedWorkload): boolean =>
    factor < (space.due?.growth ?? Infinity) && fitsOwnQuota(scaleAll(cluster, factor), overhead);
  if (keptSizing && workloads.every(keepsQuota)) return keptSizing;
  return factor < 1 ? undefined : sizing;
}

/** As in the order, the hardware holds the database after the outlook's steps, and takes the writes before them. The memory must also hold `peak`. */
function describeUse(
  resize: (cluster: Cluster) => Cluster,
  { tuned, stored, space, overhead, sizing, cluster: given }: SizedWorkload,
  { horizon, isStrict }: PlannedSize,
  { sizing: plannedSizing, peak }: { sizing?: Sizing | undefined; peak?: Cluster | undefined } = {},
): WorkloadUse {
  const cluster = resize(tuned);
  const kept = space.after === given ? cluster : resize(stored);
  const writes = cached(() => computeWriteLoad(cluster, isStrict));
  const untuned = { ...kept, settings: given.settings ?? {} };
  const ownSizing = cached(() => sizeCluster(untuned, overhead, 1));
  const disk = cached(() => ({ ...computeDiskLoad(untuned, overhead, plannedSizing ?? ownSizing()), ...writes() }));
  const held = cached(() => largerOf(kept, peak, overhead));
  const memory = cached(() => {
    // The recommended count stays until this size needs a lower one, or makes its snapshots too frequent.
    const isOutgrown = sizing.snapshotCount < minSnapshotCount(computeWriteLoad(cluster).writesPerS);
    const snapshotCount = Math.min(ownSizing().snapshotCount, isOutgrown ? Infinity : sizing.snapshotCount);
    return memoryUsage({ ...held(), settings: { snapshotCount } }, overhead);
  });
  return {
    workload: cluster.workload,
    cluster,
    overhead,
    nodes: isWorkloadOnly(cluster) ? 0 : wholeCount(cluster.nodes),
    pods: () => Math.max(kept.pods, countPods(kept), peak ? countPods(peak) : 0),
    databaseBytes: () => expectedDatabaseBytes(cluster, overhead),
    mayFill(quotaBytes) {
      // An unknown quota may be raised to the maximum.
      const fullBytes = sizing.currentQuotaBytes ? quotaBytes : Math.max(quotaBytes, DEFAULT_THRESHOLDS.quotaMax.value);
      const highBytes = databaseSize(scaleAll(cluster, 1 / horizon), overhead).high;
      return (
        highBytes >= fullBytes ||
        worstDatabaseBytes(cluster, estimateUsage(cluster, overhead)) > maxDatabaseBytes(sizing)
      );
    },
    writes,
    disk,
    memory,
    untuned: {
      memory: cached(() => memoryUsage({ ...held(), settings: untuned.settings }, overhead)),
      walBytes: () => (disk().sizing.replacedSnapshotCount ?? disk().sizing).walBytes,
    },
    cpu: () => computeCpuUse(cluster),
    listShare: () => listShare(cluster),
  };
}

/** `maxGrowthFactor` has steps of under 1%. */
const MAX_STEP = 1.01;
/** Divides such a step, which takes weeks of growth, into parts of under an hour at the default rate. */
const PARTS_PER_STEP = 1024;
const ROUNDING = 1 + 1e-9;

export interface Edge<Reason> {
  /** Null if no size has a reason against it. */
  readonly size: number | null;
  /** What speaks against the next larger size, and under which workload. */
  readonly reason?: Reason;
  readonly workload?: string | undefined;
}

export function findEdge<Reason, Subject extends Pick<Cluster, 'workload'>>(
  axis: (size: number) => readonly Subject[],
  findReason: (use: Subject) => Reason | false | undefined,
  { isWhole = false } = {},
): Edge<Reason> {
  let nearest = {};
  // A binary search ends next to the last size that it rejected.
  const isRejected = (size: number): boolean =>
    axis(size).some((use) => {
      const reason = findReason(use);
      if (reason) nearest = { reason, workload: use.workload };
      return reason;
    });
  const rough = maxGrowthFactor((size) => !isRejected(isWhole ? Math.ceil(size) : size));
  if (!isWhole || !rough) return { size: rough, ...nearest };
  const size = firstTrue(Math.ceil(rough), Math.ceil(MAX_STEP * rough), (count) => isRejected(count + 1));
  return { size, ...nearest };
}

/** The growth factor from which a row's count, share and date follow. It is exact for today and for the horizon. */
export function findGrowth<Reason>(
  { growth, count, horizon }: Axes,
  findReason: (use: WorkloadUse) => Reason | false | undefined,
): Edge<Reason> {
  const edge = findEdge((size: number) => growth(size / count), findReason);
  if (!edge.size) return edge;
  const rough = edge.size / count;
  const isRejected = (factor: number): boolean => growth(factor).some(findReason);
  const factorAt = (part: number): number => rough * MAX_STEP ** (part / PARTS_PER_STEP);
  const part = firstTrue(1, PARTS_PER_STEP, (each) => isRejected(factorAt(each))) - 1;
  const exact = [horizon, 1].find(
    (factor) => factor >= factorAt(part) && factor < factorAt(part + 1) && !isRejected(factor),
  );
  // An edge at the horizon must not be dated a day before it.
  return { ...edge, size: exact === undefined ? factorAt(part) : exact * ROUNDING };
}

/** The first day on which the cluster has a reason against it. Null if it has none through the horizon. */
export function findFirstDay(findReason: (use: WorkloadUse) => unknown, axes: Axes, forecast: Forecast): string | null {
  if (axes.growth(1).some(findReason)) return forecast.today;
  if (!axes.growth(axes.horizon).some(findReason)) return null;
  return forecast.laterDay(findGrowth(axes, findReason).size ?? Infinity);
}
