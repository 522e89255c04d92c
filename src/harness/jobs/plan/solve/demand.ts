/** What a cluster asks of a member with a given setup, on any day and at any size. */
import { newCache } from '../../../../common/base/cache.ts';
import { worstState } from '../../../rules/planning/answer.ts';
import { applyRules, type Check, type Demand, type Rule, type Setup, stateOf } from '../../../rules/planning/check.ts';
import { wholeCount } from '../../../rules/planning/limits.ts';
import { isNearQuota, maxQuotaOf, withVolumeSizes } from '../../../rules/sizing.ts';
import type { State } from '../../../results/plan-terms.ts';
import { worstDatabaseBytes } from '../../../measure/capacity/estimate/assumed-size.ts';
import { type Cluster, countPods, isWorkloadOnly } from '../../../measure/capacity/estimate/cluster.ts';
import { grow, MONTH_S, scaleAt, TODAY } from '../../../measure/capacity/estimate/growth.ts';
import { computeCpuUse, computeWriteLoad } from './estimate/load.ts';
import { highMemoryUsage, memoryUsage } from './estimate/memory.ts';
import { databaseSize, estimateUsage, expectedDatabaseBytes } from '../../../measure/capacity/estimate/needs.ts';
import { sizeCluster, uncompactedGrowth } from '../../../measure/capacity/space/sizing.ts';
import { isUncompacted } from '../../../measure/capacity/space/space.ts';
import type { Subject, Workload } from './subject.ts';

export interface WorkloadDemand extends Demand {
  /** The cluster on that day, without the steps that free space. */
  readonly cluster: Cluster;
}

function lazy<Value>(compute: () => Value): () => Value {
  const cache = newCache<Value, void>();
  return () => cache(undefined, compute);
}

/** The contents after the steps that free space. A new cluster is sized for the whole load that was asked about. */
export function afterRemedies({ isNew }: Subject, { space }: Workload): Cluster {
  return isNew ? space.tuned : space.after;
}

/** The hardware holds the database that the remedies leave, and takes the writes before them. `resize` changes today's cluster. */
export function demandOf(
  subject: Subject,
  workload: Workload,
  { quota, snapshotCount, remedies }: Setup,
  month: number,
  resize = (cluster: Cluster): Cluster => cluster,
): WorkloadDemand {
  const { horizon, options, isResized } = subject;
  const { overhead, space } = workload;
  const withCount = (cluster: Cluster): Cluster => ({
    ...resize(cluster),
    settings: { ...cluster.settings, snapshotCount },
    isSnapshotCountFixed: true,
  });
  const isRemedied = remedies !== undefined && month >= (space.due?.months ?? Infinity);
  const start = withCount(isRemedied ? afterRemedies(subject, workload) : workload.cluster);
  const stored = grow(start, horizon, month);
  const cluster = isRemedied ? grow(withCount(workload.cluster), horizon, month) : stored;
  const bytes = lazy(() => expectedDatabaseBytes(stored, overhead));
  const quotaBytes = (): number => (isNearQuota(bytes(), quota.bytes) ? (quota.nextBytes ?? quota.bytes) : quota.bytes);
  const writes = lazy(() => computeWriteLoad(cluster, options.isStrict));
  const memory = lazy(() => memoryUsage(stored, overhead, quotaBytes()));
  const hasLimits = cluster.hasKubernetes !== false && !options.managed;
  return {
    cluster,
    scale: scaleAt(horizon, month),
    nodes: isWorkloadOnly(cluster) ? 0 : wholeCount(cluster.nodes),
    pods: () => Math.max(stored.pods, countPods(stored)),
    limited: hasLimits ? { nodes: cluster.nodes, pods: cluster.pods } : { nodes: 0, pods: 0 },
    databaseBytes: lazy(() => {
      const history = remedies === undefined && isUncompacted(start) ? uncompactedGrowth(start, overhead) : undefined;
      return Math.max(bytes(), history ? history.usedBytes + month * MONTH_S * history.growthBytesPerS : 0);
    }),
    highDatabaseBytes: lazy(() => {
      const usage = estimateUsage(stored, overhead);
      const worstBytes = worstDatabaseBytes(stored, usage);
      // Growth triggers the alert in time, but an error in today's size does not. Unexplained data may grow with a --what-if.
      const { high } = isResized && stored.unexplained ? usage.databaseBytes : databaseSize(start, overhead);
      const mayFill =
        high >= quota.bytes || isNearQuota(worstBytes, options.managed ? quota.bytes : maxQuotaOf(stored));
      return mayFill ? Math.max(usage.databaseBytes.high, worstBytes) : undefined;
    }),
    writes,
    disk: lazy(() => {
      // etcd rejects writes at the quota, so the database never grows beyond it.
      const databaseBytes = Math.min(bytes(), quotaBytes());
      // Each volume must hold the largest quota of any member.
      const heldBytes = Math.max(quotaBytes(), stored.present?.largestQuotaBytes ?? 0);
      const sizing = withVolumeSizes({ ...sizeCluster(stored, overhead, TODAY), quotaBytes: heldBytes, databaseBytes });
      return { sizing, databaseBytes, ...writes() };
    }),
    memory,
    highMemory: lazy(() => highMemoryUsage(stored, overhead, memory(), quotaBytes())),
    cpu: lazy(() => computeCpuUse(cluster)),
  };
}

/** The demands of all workloads from today to the horizon. Several workloads take the worst check. */
export class Timeline {
  readonly subject: Subject;
  private readonly cache = newCache<readonly WorkloadDemand[]>();

  constructor(subject: Subject) {
    this.subject = subject;
  }

  demands(setup: Setup, month = this.subject.horizon.months): readonly WorkloadDemand[] {
    const { quota, snapshotCount, remedies } = setup;
    const key = [month, quota.bytes, quota.nextBytes, snapshotCount, remedies !== undefined].join();
    return this.cache(key, () => this.subject.workloads.map((each) => demandOf(this.subject, each, setup, month)));
  }

  /** The months in which a need can peak, in order: today, just before the remedies, and the horizon. */
  peakMonths({ remedies }: Setup): number[] {
    const { workloads, horizon } = this.subject;
    const dueMonths = remedies ? workloads.flatMap(({ space }) => space.due?.months ?? []) : [];
    return [...new Set([0, ...dueMonths.map((months) => 0.999 * months), horizon.months])].sort((a, b) => a - b);
  }

  peaks(setup: Setup): WorkloadDemand[] {
    return this.peakMonths(setup).flatMap((month) => this.demands(setup, month));
  }

  /** Without a month, the checks through the horizon. */
  checks(rules: readonly Rule[], setup: Setup, month?: number): Check[] {
    return applyRules(rules, setup, month === undefined ? this.peaks(setup) : this.demands(setup, month));
  }

  state(rules: readonly Rule[], setup: Setup, month?: number): State {
    return worstState(this.checks(rules, setup, month).map(stateOf));
  }

  /** The first day on which any check passes `test`. Undefined if none does through the horizon. */
  firstDay(rules: readonly Rule[], setup: Setup, test: (check: Check) => boolean): string | undefined {
    const holds = (month: number): boolean => this.checks(rules, setup, month).some(test);
    const month = this.peakMonths(setup).find(holds);
    return month === undefined ? undefined : this.subject.forecast.firstDay(holds, month);
  }
}
