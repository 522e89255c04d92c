/** Searches for the largest cluster that passes a test. The search is over absolute sizes, so the size that was asked about plays no part. */
import { definedOf } from '../../common/base/defined.ts';
import { maxGrowthFactor } from '../judge/plan/fit.ts';
import type { Gauge, Lack, Use } from '../judge/plan/gauges.ts';
import { cpuUse } from '../judge/plan/instance.ts';
import { writeRatesWithBursts } from '../judge/plan/load.ts';
import { minSnapshotCount } from '../judge/wal.ts';
import type { Reach } from '../results/plan-limits.ts';
import { firstTrue } from '../results/stats/index.ts';
import { type Cluster, isWorkloadOnly, scaleAll, scaleJobs, scaleNodes } from './cluster.ts';
import { withoutSlack } from './file-parts.ts';
import { memoryUsage } from './memory.ts';
import { expectedDatabaseBytes } from './needs.ts';
import { computeDiskLoad, computeWriteLoad, type SizedWorkload } from './sized-workload.ts';

export interface WorkloadUse extends Use {
  readonly workload: string | undefined;
}

/** One way to resize a cluster. Returns the use of each workload that it applies to. */
export type Axis = (size: number) => readonly WorkloadUse[];

export interface Axes {
  /** What the user counts. Undefined for a workload that has neither. */
  readonly unit: 'jobs' | 'nodes' | undefined;
  readonly growth: Axis;
  readonly nodes: Axis;
  readonly jobs: Axis;
  /** Today's jobs, with their use after the whole cluster has grown by `factor`. */
  readonly jobsAfter: (factor: number) => Axis;
}

/** The disks of a plan ask for the same sizes. */
function cached<Value, Key = void>(compute: (key: Key) => Value): (key: Key) => Value {
  const known = new Map<Key, Value>();
  return (key) => known.get(key) ?? known.set(key, compute(key)).get(key)!;
}

/** `nodes` is the plan's node count. A workload with another count is scaled by the same factor. */
export function buildAxes(workloads: readonly SizedWorkload[], nodes: number, isStrict: boolean | undefined): Axes {
  const axis = (subjects: readonly SizedWorkload[], resize: (cluster: Cluster, size: number) => Cluster): Axis =>
    cached((size) => subjects.map((subject) => describeUse(resize(subject.tuned, size), subject, isStrict)));
  const withJobs = workloads.filter(({ tuned }) => tuned.jobs?.atOnce);
  const jobsAfter = (factor: number): Axis =>
    axis(withJobs, (cluster, jobs) => scaleAll(scaleJobs(withoutSlack(cluster), jobs / cluster.jobs!.atOnce), factor));
  const hasNodes = workloads.every(
    ({ tuned }) => tuned.nodes > 0 && tuned.hasKubernetes !== false && !isWorkloadOnly(tuned),
  );
  return {
    unit: withJobs.length > 0 ? 'jobs' : hasNodes ? 'nodes' : undefined,
    growth: axis(workloads, scaleAll),
    nodes: axis(workloads, (cluster, size) => scaleNodes(withoutSlack(cluster), size / (nodes || 1))),
    jobs: jobsAfter(1),
    jobsAfter,
  };
}

function describeUse(
  cluster: Cluster,
  { overhead, sizing, cluster: given }: SizedWorkload,
  isStrict: boolean | undefined,
): WorkloadUse {
  // A plan for this size would choose its own snapshot count.
  const disk = cached(() => ({
    ...computeDiskLoad({ ...cluster, settings: given.settings ?? {} }, overhead),
    isStrict,
  }));
  const memory = cached(() => {
    // The recommended count stays until the write rate makes its snapshots too frequent.
    const isOutgrown = sizing.snapshotCount < minSnapshotCount(computeWriteLoad(cluster).writesPerS);
    const { snapshotCount } = isOutgrown ? disk().sizing : sizing;
    return memoryUsage({ ...cluster, settings: { snapshotCount } }, overhead);
  });
  return {
    workload: cluster.workload,
    databaseBytes: () => expectedDatabaseBytes(cluster, overhead),
    disk,
    memory,
    cpu: () => cpuUse(writeRatesWithBursts(computeWriteLoad(cluster)).burstWritesPerS, memory().listBytes),
  };
}

export interface Edge<Reason> {
  /** Null if no size has a reason against it. */
  readonly size: number | null;
  /** What speaks against the next larger size, and under which workload. */
  readonly reason?: Reason;
  readonly workload?: string | undefined;
}

export function findEdge<Reason>(
  axis: Axis,
  findReason: (use: Use) => Reason | false | undefined,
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
  // That search has steps of under 1%.
  const size = firstTrue(Math.ceil(rough), Math.ceil(1.01 * rough), (count) => isRejected(count + 1));
  return { size, ...nearest };
}

/** The largest cluster without a reason against it, as a growth factor and in the user's unit. */
export function findSize<Reason>(
  axes: Axes,
  findReason: (use: Use) => Reason | false | undefined,
): Omit<Edge<Reason>, 'size'> & { readonly size: Pick<Reach, 'growthFactor' | 'jobs' | 'nodes'> } {
  const grown = findEdge(axes.growth, findReason);
  const counted = axes.unit && findEdge(axes[axes.unit], findReason, { isWhole: true });
  const count = counted && definedOf({ [axes.unit]: counted.size ?? undefined });
  return { ...grown, ...counted, workload: grown.workload, size: { growthFactor: grown.size, ...count } };
}

export function findReach(axes: Axes, { findLack }: Gauge): { reach: Reach; workload: string | undefined } {
  const { size, reason = {}, workload } = findSize<Lack>(axes, findLack);
  const { isUnknown = false, isMeasured = false, resource: limitedBy } = reason;
  // A resource that is certainly short today needs no measurement.
  const isLowerBound =
    isUnknown &&
    !axes
      .growth(1)
      .map(findLack)
      .some((lack) => lack && !lack.isUnknown);
  return { reach: { ...size, isLowerBound, isMeasured, ...definedOf({ limitedBy }) }, workload };
}
