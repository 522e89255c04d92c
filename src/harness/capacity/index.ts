/**
 * Capacity planning: the resources that etcd needs for a cluster, how far the cluster can grow, and which disks are sufficient.
 *
 * A `Cluster` lists resource types with their counts, sizes and write rates, and `computePlan` derives everything else. Each input is a
 * `Figure` with a range and a source, and each estimate names the inputs that affect it most.
 */
export { COMPACT_EVERY_S, EVENT_TTL_S, isWorkloadOnly, typicalCluster, type Cluster, type Size } from './cluster.ts';
export { PODS_PER_NODE } from '../workload/index.ts';
export type { Candidate } from './disks.ts';
export type { Input } from './estimate.ts';
export type { GivenObjects } from './given-objects.ts';
export { DEFAULT_HORIZON } from './sizing.ts';
export { computePlan, defaultSizing, type PlanOptions } from './plan.ts';
export { growingLoad, type GrowingLoad, jobLoadOf } from './growing-load.ts';
export { addToTypicalCluster } from './loads.ts';
export { computeTrend, withTrend, type Trend } from './from-history.ts';
export { readMetricAlarms } from './metric-alarms.ts';
export { capacityFacts, clusterFromRun } from './from-run.ts';
export { apiserverRequests, LISTED_OBJECTS, observeApiserver } from './apiserver.ts';
export { findStore, UNSEEN_RETENTION } from './store.ts';
export { watchWrites } from './watch-writes.ts';
export { observeEtcd, readCurrentDatabase } from './database.ts';
export { observeBackup } from './from-backup.ts';
export { resolveCompaction, observedCluster, type Observed, type StatedCompaction } from './observed.ts';
export { hasKnownRates, deriveObjects, observedLoad, observeProfile } from './from-profile.ts';
export { maxBy } from './covering.ts';
