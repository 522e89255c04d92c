/**
 * The readers of a plan's files, which need schemas and so load on first use. They load together: each lazy import splits the bundle
 * further, and Node.js opens all parts at once.
 */
export { readCandidateDisks } from './candidate-disks.ts';
export { selectPlannedProfiles } from './from-profiles.ts';
export { readPrices } from './price-file.ts';
export { describeRunCluster } from './runs.ts';
