/**
 * The rules of a plan: what a workload requires of a volume and an instance, and which disk to recommend.
 *
 * `predicted-latency.ts` models the latency of the probe's writes under a volume's limits, and `need.ts` finds the lowest limits that pass the disk
 * checks. `fit.ts` compares a known disk with those limits.
 */
export { chooseBestDisks, downgradePass } from './chosen.ts';
export { predictLatency, SYNC_MS, UNTHROTTLED_MS } from './predicted-latency.ts';
export {
  growthFactor,
  isProbablySlow,
  judgeFit,
  shortfallsWithNeeds,
  maxGrowthFactor,
  shortfalls,
  diskSpeed,
  speedUnderLoad,
} from './fit.ts';
export { exceedsLimit, KUBERNETES_LIMITS, nearestLimit, exceededValidatedLimit } from './limits.ts';
export type { SizeLimit, ValidatedLimit } from './limits.ts';
export { type DiskLoad, IDLE_CLUSTER, writeRatesWithBursts } from './load.ts';
export { diskNeed, minSpeed, SAFETY_FACTOR, MAX_BURST_BUCKET_S } from './need.ts';
export { remediesForFile, type Remedy } from './remedies.ts';
