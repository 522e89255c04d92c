/**
 * Facts about a volume and its use, from /proc and /sys only, without root.
 *
 * All functions take a `Tree`, so that tests can use the recorded trees of other machines. What cannot be read is undefined, never
 * guessed.
 */
export {
  countersBetween,
  diskCounters,
  otherWriters,
  processWrites,
  type DiskCounters,
  type Writer,
} from './activity.ts';
export { findLiveEtcds, type LiveEtcd } from './live-etcd.ts';
export { stolenSeconds } from './processes.ts';
export { hostTree, type RecordedTree, type Tree } from './tree.ts';
export { recordFacts, volumeFacts, type VolumeFacts } from './volume.ts';
