/**
 * Information about a volume and its activity, read from /proc and /sys without root.
 *
 * All functions take a `Tree`, so that tests can use recordings from other hosts. Unreadable values are undefined,
 * never guessed.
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
export { hostTree, type RecordedTree, type Tree } from './tree.ts';
export { recordFacts, volumeFacts, type VolumeFacts } from './volume.ts';
