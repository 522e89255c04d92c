/**
 * Capacity planning: the resources that etcd needs for a cluster, how far the cluster can grow, and which disks are sufficient.
 *
 * A `Cluster` lists resource types with their counts, sizes and write rates, and `computePlan` derives everything else. Each input is a
 * `Figure` with a range and a source, and each estimate names the inputs that affect it most.
 */
export {
  COMPACT_EVERY_S,
  EVENT_TTL_S,
  isWorkloadOnly,
  typicalCluster,
  type Cluster,
  type Size,
} from './estimate/cluster.ts';
export { PODS_PER_NODE } from '../workload/index.ts';
export type { Candidate } from './disks/disks.ts';
export type { Input } from './estimate/estimate.ts';
export type { GivenObjects } from './sources/given-objects.ts';
export { DEFAULT_HORIZON, LONG_JOB_S } from './defaults.ts';
export { MIN_GROWTH_DAYS, MONTH_S } from './estimate/growth.ts';
export { computePlan } from './plan.ts';
export type { PlanOptions } from './subject.ts';
export { defaultSizing, growingLoad, type GrowingLoad, jobLoadOf } from './growing-load.ts';
export { addToTypicalCluster } from './sources/loads.ts';
export { computeTrend, withTrend, type Trend } from './sources/from-history.ts';
export { withMetricAlarms } from './sources/metric-alarms.ts';
export { capacityFacts, clusterFromRun } from './sources/from-run.ts';
export { apiserverRequests, LISTED_OBJECTS, observeApiserver, unknownOperationWarnings } from './sources/apiserver.ts';
export { findStore, UNSEEN_RETENTION } from './sources/store.ts';
export { watchWrites } from './sources/watch-writes.ts';
export { observeEtcd } from './sources/database.ts';
export { observeBackup } from './sources/from-backup.ts';
export { resolveCompaction, observedCluster, type Observed, type StatedCompaction } from './sources/observed.ts';
export { hasKnownRates, deriveObjects, observedLoad, observeProfile } from './sources/from-profile.ts';
export { maxBy } from './disks/covering.ts';
