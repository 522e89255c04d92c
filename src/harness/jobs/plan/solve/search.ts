/** Searches for the largest load that passes a test. The search is over absolute sizes, so the size that was asked about plays no part. */
import { newCache } from '../../../../common/base/cache.ts';
import type { Setup } from '../rules/check.ts';
import { maxGrowthFactor } from '../../../rules/planning/fit.ts';
import { firstTrue } from '../../../base/stats/index.ts';
import { demandOf, type WorkloadDemand } from './demand.ts';
import { type Cluster, isWorkloadOnly, scaleAll, scaleJobs } from '../../../rules/estimate/cluster.ts';
import { withoutSlack } from '../../../rules/estimate/file-parts.ts';
import { scaleAt } from '../../../rules/estimate/growth.ts';
import type { Subject } from './subject.ts';

/** One way to resize a cluster. Returns the demand of each workload that it applies to. */
export type Axis = (size: number) => readonly WorkloadDemand[];

export interface Load {
  /** What the user counts. Undefined for a workload that has neither. */
  readonly unit: 'jobs' | 'nodes' | undefined;
  /** Today's number of them, or 1. */
  readonly count: number;
}

export function countLoad({ workloads }: Subject): Load {
  const clusters = workloads.map(({ cluster }) => cluster);
  const jobs = clusters.find((cluster) => cluster.jobs?.atOnce)?.jobs;
  if (jobs) return { unit: 'jobs', count: jobs.atOnce };
  const hasNodes = clusters.every((each) => each.nodes > 0 && each.hasKubernetes !== false && !isWorkloadOnly(each));
  return hasNodes ? { unit: 'nodes', count: clusters[0]!.nodes } : { unit: undefined, count: 1 };
}

/** The disks of a plan ask for the same sizes. */
function cached(axis: Axis): Axis {
  const cache = newCache<ReturnType<Axis>, number>();
  return (size) => cache(size, () => axis(size));
}

/** Scales the whole cluster by a factor. No quota limits its database. */
export function scaleAxis(subject: Subject, setup: Setup): Axis {
  const unlimited = { ...setup, quota: { ...setup.quota, nextBytes: Infinity } };
  return cached((factor) =>
    subject.workloads.map((each) => demandOf(subject, each, unlimited, 0, (cluster) => scaleAll(cluster, factor))),
  );
}

/** Sets today's number of jobs, and returns the demand after `month`. */
export function jobAxis(subject: Subject, setup: Setup, month: number): Axis {
  const workloads = subject.workloads.filter(({ cluster }) => cluster.jobs?.atOnce);
  return cached((jobs) => {
    const resize = (cluster: Cluster): Cluster => scaleJobs(withoutSlack(cluster), jobs / cluster.jobs!.atOnce);
    return workloads.map((each) => demandOf(subject, each, setup, month, resize));
  });
}

/** `maxGrowthFactor` has steps of under 1%. */
const MAX_STEP = 1.01;
/** Divides such a step, which takes weeks of growth, into parts of under an hour at the default rate. */
const PARTS_PER_STEP = 1024;
const ROUNDING = 1 + 1e-9;

export interface Edge<Reason> {
  /** Null if no size has a reason against it. */
  readonly size: number | null;
  /** What speaks against the next larger size. */
  readonly reason?: Reason | undefined;
}

export function findEdge<Reason, Item>(
  axis: (size: number) => readonly Item[],
  findReason: (item: Item) => Reason | false | undefined,
  { isWhole = false } = {},
): Edge<Reason> {
  let nearest: Reason | undefined;
  // A binary search ends next to the last size that it rejected.
  const isRejected = (size: number): boolean =>
    axis(size).some((item) => {
      const reason = findReason(item);
      if (reason) nearest = reason;
      return reason;
    });
  const rough = maxGrowthFactor((size) => !isRejected(isWhole ? Math.ceil(size) : size));
  if (!isWhole || !rough) return { size: rough, reason: nearest };
  const size = firstTrue(Math.ceil(rough), Math.ceil(MAX_STEP * rough), (count) => isRejected(count + 1));
  return { size, reason: nearest };
}

/** The largest multiple of today's load that is not rejected, or null if none is. It is exact for today and for the horizon. */
export function findScale(subject: Subject, setup: Setup, rejects: (demand: WorkloadDemand) => boolean): number | null {
  const axis = scaleAxis(subject, setup);
  const { count } = countLoad(subject);
  const { size } = findEdge((each) => axis(each / count), rejects);
  if (!size) return size;
  const isRejected = (factor: number): boolean => axis(factor).some(rejects);
  const factorAt = (part: number): number => (size / count) * MAX_STEP ** (part / PARTS_PER_STEP);
  const part = firstTrue(1, PARTS_PER_STEP, (each) => isRejected(factorAt(each))) - 1;
  const exact = [scaleAt(subject.horizon), 1].find(
    (factor) => factor >= factorAt(part) && factor < factorAt(part + 1) && !isRejected(factor),
  );
  // An edge at the horizon must not be dated a day before it.
  return exact === undefined ? factorAt(part) : exact * ROUNDING;
}
