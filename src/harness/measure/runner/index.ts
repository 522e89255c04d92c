/**
 * Runs profiles against targets.
 *
 *     const profile = loadProfile('kubectl-apply-storm');
 *     const target = await startTarget({ kind: 'etcd', binary: 'etcd', members: 1 }, { clock });
 *     const parts = await runProfile({ profile, target, seed: 7, client: 'lean', clock });
 *
 * Generator processes send the workload on a schedule that does not wait for responses, unless the profile asks for a closed loop.
 * Each request has a response time (from its intended send) and a service time (from its actual send). After the workload, all
 * acknowledged writes are audited and the keys are deleted. If the load generator was the bottleneck, the run is marked.
 */
export { assertActionsAllowed } from './actions.ts';
export { findLatencySlo, withSlo } from './objective.ts';
export {
  gateProfileNames,
  loadProfile,
  loadWhenSet,
  listProfileErrors,
  profileNames,
  profileText,
} from '../../workload/profiles/load.ts';
export { fillDatabase, withCompaction, withQuotaFor } from './fill.ts';
export { timeWrites } from './link-writes.ts';
export { startRestored, timeMaintenance, type MaintenanceTimes } from './restored.ts';
export { SliceLoads } from './slice-loads.ts';
export {
  hasCompaction,
  hasLargePreload,
  mayWrite,
  preloadedBytes,
  SLICE_START_AFTER_MS,
  SliceTarget,
  TargetFailure,
  type Slice,
  type Observer,
  type Routing,
} from './slices.ts';
export { type CheckedCluster, checkRunningCluster, chooseRunPrefix, detectKubernetesData } from './safety.ts';
export {
  startLocalGenerator,
  type FromWorker,
  type GeneratorProcess,
  type RemoteGenerators,
  type StartGenerator,
  type ToWorker,
} from './worker/generator.ts';
export { warmUp } from './warm-up.ts';
export type { Progress } from './live.ts';
export { NoRoomError } from './quota/guard.ts';
export { DEFAULT_PREFIX } from '../../workload/index.ts';
export { measureRoom, type RunProfileOptions } from './run-profile.ts';
export type { RunParts } from './summarize.ts';
export { assertWatchesFit, hasLaggingWatches } from './watches.ts';
export { chooseGeneratorCount } from './generator-count.ts';
export { CONNECT_DEFAULTS } from './generators.ts';
export type { SecondRecord } from './worker/recorder.ts';
