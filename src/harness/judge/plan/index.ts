/**
 * The rules of a plan: what a workload requires of a volume and an instance, and which disk to recommend.
 *
 * `felt.ts` models the latency of the probe's writes under a volume's limits, and `need.ts` finds the lowest limits that pass the disk
 * checks. `fit.ts` compares a known disk with those limits.
 */
export { bestOf, withoutPass } from './choice.ts';
export { feltOn, SYNC_MS, UNLIMITED_MS } from './felt.ts';
export { growthFactor, isProbablySlow, judgeFit, lacksOf, mostGrowth, shortfalls, speedOf, speedUnder } from './fit.ts';
export { isBeyond, KUBERNETES_MOST, nearestLimit, untried } from './limits.ts';
export type { SizeLimit, TriedLimit } from './limits.ts';
export { type DiskLoad, IDLE_CLUSTER, writesOf } from './load.ts';
export { diskNeed, leastSpeed, MARGIN, MOST_SAVED_S } from './need.ts';
export { remediesForFile, remediesForManaged, type Remedy, worthwhile } from './remedies.ts';
