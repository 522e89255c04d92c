/**
 * Workloads as data. A profile and a seed always produce the same operations at the same times, and each operation is a
 * script of the exact requests that kube-apiserver sends. Nothing here sends a request or reads a clock.
 *
 * Typical use: call `parseProfile`, then `composeProfile` to resolve includes, then `planOperations`. For each
 * operation, `startModel` creates a script: send the requests that it returns, and pass the responses back. `newLedger`
 * records acknowledged writes. `KeyAudit`, `WatchChecker` and `RevisionChecker` verify that the cluster kept them.
 */
export { KeyAudit, MAX_VIOLATION_LINES } from './audit.ts';
export type { FoundKey } from './audit.ts';
export { composeProfile, fitProfile, measuredMs, preloadedObjects, scalesBy, timedPhases } from './compose.ts';
export type { ClusterSize } from './compose.ts';
export { RevisionChecker, WatchChecker } from './consistency.ts';
export type { WatchedEvent } from './consistency.ts';
export { dryRun, DryRunSchema, estimatePreloadedBytes, estimateStoredBytes, idleSourcesWarning } from './estimate.ts';
export { buildBlankKeyspace, buildKeyspace, hashText } from './keyspace.ts';
export type { Keyspace, ObjectSpace } from './keyspace.ts';
export { splitGrantedTtl } from './lease-model.ts';
export { iterateEntries, entryOf, newLedger } from './ledger.ts';
export type { Ledger, LedgerEntry, LedgerReport, Write } from './ledger.ts';
export { createTargetObject } from './model.ts';
export type {
  Call,
  Changes,
  LeaseSlot,
  LoadMethod,
  LoadRequest,
  Model,
  ModelContext,
  Operation,
  RangeScan,
  Reads,
  Reply,
  Script,
  TargetObject,
} from './model.ts';
export { DEFAULT_CONTROLLER_QPS, DEFAULT_PREFIX, PODS_PER_NODE, REQUESTS_PER_JOB, TAIL_MS } from './defaults.ts';
export { isCompactor, modelDefinitionOf, rangeScanOf, startModel } from './models.ts';
export type { Source } from './models.ts';
export { type JobsPace, type Pace, computePace, PaceSchema, type RolloutPace } from './pace.ts';
export { ParametersSchema } from './parameters.ts';
export { withPlainSources } from './plain-sources.ts';
export { buildLevels, oversampledClasses, peakLevel, planOperations } from './plan.ts';
export { selectShard, writingShards } from './shards.ts';
export type { ClosedLoop, Levels, OperationPlan } from './plan.ts';
export { ThresholdSchema, parseProfile, resolveWhenSetPath, profileJsonSchema, validateProfile } from './profile.ts';
export type { Action, Profile } from './profile.ts';
export { watchRequest } from './read-models.ts';
export { RENEWALS_PER_TTL } from './standing-leases-model.ts';
export { hasStandingLeases, standingTtlS } from './standing-ttl.ts';
export { withSteadyLoad } from './steady-load.ts';
export { largestSize, readStamp } from './value.ts';
export type { Stamp, Values } from './value.ts';
export { createObject } from './write-models.ts';
export { PercentSchema } from './quantities.ts';
export { minJobsDurationS } from './shorten-jobs.ts';
export { hasPacedWrites, MAX_CHAINS, writeChains, type WriteChain } from './write-chains.ts';
export { parsePercentile, RESPONSE_METRIC, sloThresholds } from './slo.ts';
export type { ErrorSlo, Slo } from './slo.ts';
export { keySizeWarnings, profileWarnings } from './warnings.ts';
